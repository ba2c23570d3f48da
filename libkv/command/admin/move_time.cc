#include "libkv/command/admin/move_time.h"

#include <algorithm>
#include <utility>

#include "libkv/base/planted.h"
#include "libkv/cli/units.h"
#include "libkv/command/report_path.h"

namespace kv {

namespace {

constexpr uint64_t kKeysASecond = 500'000;
constexpr uint64_t kBytesASecond = 200u << 20;
constexpr Duration kChangesOfTheMap = 4s;

}  // namespace

std::optional<CopySize> copy_size(const ClusterSurvey& survey) {
  CopySize all;
  uint64_t slots = 0;
  for (size_t i = 0; i < survey.members.size(); ++i) {
    const auto& status = survey.members[i].status;
    if (!status || find_at(*status, {"node", "disk_bytes"}) == nullptr) continue;
    all.keys += number_at(*status, {"node", "keys"});
    all.bytes += number_at(*status, {"node", "disk_bytes"});
    slots += number_at(survey.ring.find("members")->elements()[i], {"slots"});
  }
  if (slots == 0) return std::nullopt;
  return CopySize{all.keys / slots, all.bytes / slots};
}

Duration time_to_receive(size_t copies, const CopySize& copy) {
  const uint64_t milliseconds =
      copies * copy.keys * 1000 / kKeysASecond + copies * copy.bytes / (kBytesASecond / 1000);
  return kChangesOfTheMap + std::chrono::milliseconds(milliseconds);
}

std::string rough_time(Duration duration) {
  for (const Duration unit : {Duration(1s), Duration(1min)})
    if (duration <= 90 * unit) return format_duration((duration + unit - 1ns) / unit * unit);
  return format_duration((duration + 1h - 1ns) / 1h * 1h);
}

std::string MoveProgress::tell(size_t left, const std::optional<CopySize>& copy, Instant now,
                               bool is_blocked) {
  all_ = std::max(all_, left);
  const size_t filled = all_ - left;
  std::string text =
      std::to_string(filled) + " of " + std::to_string(all_) + " copies of partitions are filled";
  if (filled > std::exchange(filled_, filled)) advanced_at_ = now;
  if (filled == 0) return text;
  // A large partition takes longer than the time between two calls.
  const Duration took = std::max<Duration>(advanced_at_ - began_, 1ms);
  const bool has_stalled = now - advanced_at_ > 4 * took / filled;
  if ((is_blocked || has_stalled) && !KV_PLANTED(promise_an_end)) return text;
  if (copy)
    text += ", " +
            size_text(static_cast<uint64_t>(static_cast<double>(filled * copy->bytes) /
                                            seconds_of(took))) +
            "/s";
  if (left > 0) text += ", about " + rough_time(took / filled * left) + " are left";
  return text;
}

}  // namespace kv
