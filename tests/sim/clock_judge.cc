#include "tests/sim/clock_judge.h"

#include "tests/sim/map_log.h"
#include "tests/sim/sim_environment.h"

namespace kv {

namespace {

/// The longest that the network delays a clock's reading, and some more.
constexpr Duration kTimeSlack = 5s;

}  // namespace

void ClockJudge::saw_view(SimHost host, const msg::ViewTold& told, Instant now) {
  Host& known = hosts_[host];
  const bool is_sure =
      told.time_source == msg::TimeSource::agreed || told.time_source == msg::TimeSource::host;
  if (!is_sure || now - known.told_at > 1s) known.excused_until = now + kTimeSlack;
  known.told_at = now;
}

void ClockJudge::saw_record(SimHost host, const Record& record, Instant now) {
  for (const Sibling& sibling : record.siblings) {
    if (!seen_.insert(sibling.put).second || !is_on_) continue;
    const auto error = sibling.timestamp - true_wall_time(now);
    if (std::chrono::abs(error) <= kTimeSlack) continue;
    const Host& known = hosts_[host];
    if (now < known.excused_until || now - known.told_at > 1s || (has_excused_ && error > 0s)) {
      has_excused_ = true;
      history_.excuse_expiry();
      continue;
    }
    history_.stale(member_name(static_cast<MemberNumber>(host)) +
                   ": mistimed: its time is off by " + std::to_string(error / 1s) + " s");
  }
}

}  // namespace kv
