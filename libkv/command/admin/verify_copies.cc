#include "libkv/command/admin/verify_copies.h"

#include <string>
#include <utility>
#include <vector>

#include "libkv/command/admin/long_wait.h"
#include "libkv/command/ask_coordinators.h"

namespace kv {

namespace {

Question question_for(const DiskReading& reading, const CopiesToVerify& copies) {
  Report arguments = Report::object();
  if (copies.placement) arguments.set("placement", *copies.placement);
  if (copies.partition) arguments.set("partition", *copies.partition);
  if (reading.is_to_begin()) arguments.set("begin", true);
  return {copies.members.at(reading.member()), "verify", std::move(arguments)};
}

/// Asks those that are still reading. Returns true once none is.
Result<bool> ask_readers(Session& session, const CopiesToVerify& copies,
                         std::vector<DiskReading>* readings) {
  std::vector<DiskReading*> asked;
  std::vector<Question> questions;
  for (DiskReading& reading : *readings) {
    if (reading.is_over()) continue;
    asked.push_back(&reading);
    questions.push_back(question_for(reading, copies));
  }
  const auto answers = ask_each(session.client(), questions, session.settings().timeout);
  bool are_over = true;
  for (size_t i = 0; i < asked.size(); ++i) {
    KV_TRY(asked[i]->on_answer(answers[i], session.clock().now()));
    are_over = are_over && asked[i]->is_over();
  }
  return are_over;
}

CopyCounts sum_of(const std::vector<DiskReading>& readings) {
  CopyCounts all;
  for (const DiskReading& reading : readings) all.add(reading.counts());
  return all;
}

std::string progress_of(const CopyCounts& all) {
  return std::to_string(all.copies - all.left) + " of " + std::to_string(all.copies) +
         " copies are read through";
}

void tell_damage(const DiskReading& reading, const Messages& messages) {
  const CopyCounts& counts = reading.counts();
  if (counts.damaged == 0) return;
  std::string text = "member " + std::to_string(reading.member()) + " has damaged blocks in " +
                     std::to_string(counts.damaged) + " of " + std::to_string(counts.copies) +
                     " copies";
  if (counts.alone > 0)
    text += "; " + std::to_string(counts.alone) + " of them cannot be mended, as N is 1";
  messages.say(text);
}

}  // namespace

Result<CopyCounts> verify_copies(Session& session, const CopiesToVerify& copies, Instant deadline,
                                 const Messages& messages) {
  std::vector<DiskReading> readings;
  readings.reserve(copies.members.size());
  for (const auto& [member, endpoint] : copies.members) readings.emplace_back(member);
  for (LongWait wait(session.client());; wait.pause()) {
    KV_ASSIGN(const bool are_over, ask_readers(session, copies, &readings));
    if (are_over) break;
    if (session.clock().now() >= deadline)
      return fail(ErrorKind::unavailable, "the time is over: " + progress_of(sum_of(readings)));
    if (wait.is_due()) messages.say(progress_of(sum_of(readings)));
  }
  for (const DiskReading& reading : readings) tell_damage(reading, messages);
  const CopyCounts all = sum_of(readings);
  if (all.copies > 0) messages.say(progress_of(all));
  return all;
}

}  // namespace kv
