#include "libkv/command/verify_copies.h"

#include <string>
#include <utility>
#include <vector>

#include "libkv/command/ask_coordinators.h"
#include "libkv/command/long_wait.h"
#include "libkv/command/report_path.h"

namespace kv {

namespace {

/// How far one kv-node has come.
struct DiskReading {
  uint64_t member = 0;
  std::optional<uint64_t> start;  ///< Of the kv-node that has begun. None: it is to begin.
  uint64_t copies = 0, left = 0, damaged = 0;

  bool is_over() const { return start && left == 0; }
};

Question question_for(const DiskReading& reading, const CopiesToVerify& copies) {
  Report arguments = Report::object();
  if (copies.placement) arguments.set("placement", *copies.placement);
  if (copies.partition) arguments.set("partition", *copies.partition);
  if (!reading.start) arguments.set("begin", true);
  return {copies.members.at(reading.member), "verify", std::move(arguments)};
}

Status note_answer(const Result<Report>& answer, DiskReading* reading) {
  if (!answer && answer.error().kind == ErrorKind::denied) return fail(answer.error());
  if (!answer || find_at(*answer, {"verify", "copies"}) == nullptr)
    return fail(
        ErrorKind::unavailable,
        "member " + std::to_string(reading->member) + " cannot verify its copies: " +
            (answer ? "kv-node: " + text_at(*answer, {"verify", "detail"}) : answer.error().what));
  const uint64_t start = number_at(*answer, {"verify", "start"});
  const bool has_forgotten = reading->start && *reading->start != start;  // It was restarted.
  reading->start = has_forgotten ? std::nullopt : std::optional(start);
  reading->copies = number_at(*answer, {"verify", "copies"});
  reading->left = has_forgotten ? reading->copies : number_at(*answer, {"verify", "left"});
  reading->damaged = number_at(*answer, {"verify", "damaged"});
  return {};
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
  const auto answers = ask_each(session.client().keys(), questions, session.settings().timeout);
  bool are_over = true;
  for (size_t i = 0; i < asked.size(); ++i) {
    KV_TRY(note_answer(answers[i], asked[i]));
    are_over = are_over && asked[i]->is_over();
  }
  return are_over;
}

std::string progress_of(const std::vector<DiskReading>& readings) {
  uint64_t copies = 0, left = 0;
  for (const DiskReading& reading : readings) {
    copies += reading.copies;
    left += reading.left;
  }
  return std::to_string(copies - left) + " of " + std::to_string(copies) +
         " copies are read through";
}

}  // namespace

Result<uint64_t> verify_copies(Session& session, const CopiesToVerify& copies, Instant deadline,
                               const Messages& messages) {
  std::vector<DiskReading> readings;
  for (const auto& [member, endpoint] : copies.members) readings.emplace_back().member = member;
  for (LongWait wait(session.clock());; wait.pause()) {
    KV_ASSIGN(const bool are_over, ask_readers(session, copies, &readings));
    if (are_over) break;
    if (session.clock().now() >= deadline)
      return fail(ErrorKind::unavailable, "the time is over: " + progress_of(readings));
    if (wait.is_due()) messages.say(progress_of(readings));
  }
  uint64_t read = 0, damaged = 0;
  for (const DiskReading& reading : readings) {
    read += reading.copies;
    damaged += reading.damaged;
    if (reading.damaged > 0)
      messages.say("member " + std::to_string(reading.member) + " has damaged blocks in " +
                   std::to_string(reading.damaged) + " of " + std::to_string(reading.copies) +
                   " copies");
  }
  if (read > 0) messages.say(progress_of(readings));
  return damaged;
}

}  // namespace kv
