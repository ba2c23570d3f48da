#include "libkv/command/admin/disk_reading.h"

#include <string>

#include "libkv/command/report_path.h"

namespace kv {

void CopyCounts::add(const CopyCounts& other) {
  copies += other.copies;
  left += other.left;
  damaged += other.damaged;
  alone += other.alone;
}

Status DiskReading::on_answer(const Result<Report>& answer, Instant now) {
  if (!answer && answer.error().kind == ErrorKind::denied) return fail(answer.error());
  if (!answer || find_at(*answer, {"verify", "copies"}) == nullptr) {
    if (heard_at_ && now - *heard_at_ < kSilenceMax) return {};
    const std::string why =
        answer ? "kv-node: " + text_at(*answer, {"verify", "detail"}) : answer.error().what;
    return fail(ErrorKind::unavailable,
                "member " + std::to_string(member_) + " cannot verify its copies: " + why);
  }
  heard_at_ = now;
  const auto number = [&answer](const char* name) { return number_at(*answer, {"verify", name}); };
  if (start_ && *start_ != number("start")) {
    start_.reset();
    counts_ = {.copies = counts_.copies, .left = counts_.copies};
    return {};
  }
  start_ = number("start");
  counts_ = {number("copies"), number("left"), number("damaged"), number("alone")};
  return {};
}

}  // namespace kv
