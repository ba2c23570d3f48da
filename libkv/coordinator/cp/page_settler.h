// Completes a page of a scan in which some records have intents, or are not known to be agreed
// although they must be (ClientScan::is_agreed). It reads each of those keys as a
// get does, which settles the intent, and puts the result in the record's place.
//
// If such a read fails, the page fails. A salvage shows the value beneath the intent instead, and
// marks the page as doubtful. A page that must be agreed ends before that key, unless it is the
// first.
//
// Pure. Not thread-safe. After `finished`, no call.
#pragma once

#include "libkv/coordinator/cp/key_steps.h"

namespace kv {

class PageSettler {
 public:
  static bool is_needed(const msg::ScanDone& page);

  /// REQUIRES: is_needed(page).
  PageSettler(msg::ClientScan request, msg::ScanDone page, size_t reads_at_once)
      : request_(std::move(request)), page_(std::move(page)), reads_at_once_(reads_at_once) {}

  void start(const Moment& at, StepActions* actions);
  void on_answers(StepAnswers answers, const Moment& at, StepActions* actions);
  void on_tick(const Moment& /*at*/, StepActions* /*actions*/) {}
  /// A step waits for a slow link until `end`, and the client has been told to wait.
  void extend(Instant end) { deadline_ = std::max(deadline_, end); }
  void abandon(Answer answer, const std::string& why, StepActions* actions);

  const msg::ClientScan& request() const { return request_; }

 private:
  void read_more(StepActions* actions);

  const msg::ClientScan request_;
  msg::ScanDone page_;
  const size_t reads_at_once_;
  std::vector<size_t> reading_;  ///< Indices into the page.
  Instant deadline_{};
};

}  // namespace kv
