#include "libkv/command/admin/map_wait.h"

#include <algorithm>
#include <functional>
#include <set>
#include <utility>

#include <poll.h>

#include "libkv/base/limits.h"
#include "libkv/command/report_path.h"
#include "libkv/command/status/cluster_status.h"

namespace kv {

namespace {

/// Asks once, gives the answers `patience`, and returns why it must be asked again.
using AskRound = std::function<std::vector<std::string>(Duration patience)>;

void ask_until_none_lags(Clock& clock, Duration timeout, const Messages& messages,
                         const std::function<void(Duration)>& sleep, const AskRound& ask) {
  constexpr Duration kPauseMax = 100ms;
  const Instant deadline = clock.now() + timeout;
  // The patience is short at first, because a paused member costs all of it.
  Duration patience = 500ms;
  std::vector<std::string> reasons;
  Instant reasons_hold_until{};
  for (Duration pause = 2ms;; pause = doubled(pause, kPauseMax)) {
    const Instant asked = clock.now();
    std::vector<std::string> found = ask(patience);
    if (found.empty()) return;
    const Instant now = clock.now();
    // A coordinator waits half of the patience for its member's daemons.
    const bool is_slow = now - asked >= patience / 2;
    // A short pause must not replace the daemons' own answers by "it does not answer".
    if (!is_slow) reasons_hold_until = now + limits::patience_default;
    if (!is_slow || asked >= reasons_hold_until) reasons = std::move(found);
    if (now >= deadline) {
      for (const std::string& reason : reasons) messages.say(reason + ": see kv-status");
      return;
    }
    // A link may be slow.
    if (is_slow) patience = std::max(patience, doubled(patience, deadline - now));
    sleep(pause);
  }
}

/// `status` is the daemon's own, or null if it was silent.
std::string reason_to_wait_for_daemon(uint64_t member, const std::string& daemon,
                                      const Report* status, bool is_up, Epoch epoch) {
  const std::string name = "member " + std::to_string(member) + "'s " + daemon;
  if (status == nullptr || status->find("error") != nullptr)
    return is_up ? name + " has not confirmed the change, as it does not answer" : "";
  // A displaced kv-node takes no new map.
  if (number_at(*status, {"epoch"}) >= epoch || status->find("displaced") != nullptr) return "";
  return name + " does not have the change yet, as it has an older cluster map";
}

/// True if the coordinator still works on writes that the new map would not let begin.
bool finishes_writes(const Report& status) {
  return flag_at(status, {"coordinator", "finishes_writes"});
}

class MapWait {
 public:
  MapWait(Client& client, Clock& clock, const Endpoint& proposer, Epoch epoch, Report view)
      : client_(client),
        clock_(clock),
        proposer_(proposer),
        epoch_(epoch),
        view_(std::move(view)) {}

  std::vector<std::string> ask(Duration patience) {
    const bool is_denied = !update_view(patience);
    std::vector<const Report*> rows;
    std::vector<Question> questions;
    for (const Report& row : elements_at(view_, {"members"})) {
      if (text_at(row, {"state"}) == "dead" || done_.contains(number_of(row))) continue;
      rows.push_back(&row);
      questions.push_back({text_at(row, {"endpoint"}), "status", Report()});
    }
    const auto answers = ask_each(client_, questions, patience);
    // An older view may lack a new member, or have an old address.
    const bool view_is_new = is_denied || number_at(view_, {"epoch"}) >= epoch_;
    std::vector<std::string> reasons;
    for (size_t i = 0; i < rows.size(); ++i) {
      if (answers[i] && number_at(*answers[i], {"epoch"}) >= epoch_ &&
          !finishes_writes(*answers[i]))
        confirmed_.insert(number_of(*rows[i]));
      if (answers[i] && number_at(*answers[i], {"epoch"}) < epoch_) {
        behind_.insert(number_of(*rows[i]));
      } else if (answers[i] || answers[i].error().kind == ErrorKind::denied) {
        behind_.erase(number_of(*rows[i]));
      }
      if (answers[i] || answers[i].error().kind == ErrorKind::denied)
        answered_.insert(number_of(*rows[i]));
      if (std::string reason = reason_to_wait(*rows[i], answers[i], epoch_); !reason.empty()) {
        reasons.push_back(std::move(reason));
      } else if (view_is_new) {
        done_.insert(number_of(*rows[i]));
      }
    }
    if (reasons.empty() && !view_is_new)
      reasons.emplace_back("the change is made, but no coordinator has confirmed that it has it");
    return reasons;
  }

  Confirmations confirmations() const {
    Confirmations result{.any = !confirmed_.empty() || number_at(view_, {"epoch"}) >= epoch_};
    for (const Report& row : elements_at(view_, {"members"}))
      if (text_at(row, {"state"}) != "dead" && !confirmed_.contains(number_of(row)))
        result.missing.push_back(number_of(row));
    for (const MemberNumber member : result.missing)
      if (!answered_.contains(member)) result.silent.push_back(member);
    result.behind.assign(behind_.begin(), behind_.end());
    return result;
  }

 private:
  static MemberNumber number_of(const Report& row) {
    return static_cast<MemberNumber>(number_at(row, {"member"}));
  }

  /// If no coordinator answers, the last view stays. Returns false if this client may no longer
  /// ask, because the change has removed it.
  bool update_view(Duration patience) {
    // The change may have removed the proposer's own member.
    const Report arguments = Report::object().set("may_be_old", true);
    Result<msg::Told> told = client_.ask(proposer_, "cluster", arguments, patience);
    if (told && told->answer == Answer::ok) {
      view_ = std::move(told->report);
      return true;
    }
    Result<Informed> other = ask_first(client_, clock_, "cluster", Report(), patience);
    if (other) view_ = std::move(other->report);
    return other || other.error().kind != ErrorKind::denied;
  }

  Client& client_;
  Clock& clock_;
  const Endpoint& proposer_;
  const Epoch epoch_;
  Report view_;                       ///< The members, and which of their daemons run.
  std::set<MemberNumber> done_;       ///< These are not asked again.
  std::set<MemberNumber> confirmed_;  ///< Their coordinators have the map.
  std::set<MemberNumber> answered_;   ///< If only to deny a client that was just removed.
  std::set<MemberNumber> behind_;     ///< Their coordinators have an older one.
};

}  // namespace

std::string reason_to_wait(const Report& row, const Result<Report>& status, Epoch epoch) {
  // This client cannot ask at that endpoint, however long it waits.
  if (!status &&
      (status.error().kind == ErrorKind::denied || status.error().kind == ErrorKind::invalid))
    return "";
  if (status && number_at(*status, {"epoch"}) < epoch)
    return "the coordinator at " + text_at(row, {"endpoint"}) +
           " does not enforce the change yet, as it has an older cluster map";
  if (status && finishes_writes(*status))
    return "the coordinator at " + text_at(row, {"endpoint"}) +
           " has not finished the writes that began before the change";
  for (const std::string place : {"coordinator", "gossip", "node", "repair"}) {
    const std::string daemon = "kv-" + place;
    const bool is_up = text_at(row, {"liveness"}) == "alive" && flag_at(row, {"daemons", daemon});
    std::string reason = reason_to_wait_for_daemon(
        number_at(row, {"member"}), daemon, status ? status->find(place) : nullptr, is_up, epoch);
    // The other daemons can be asked only through the coordinator.
    if (!reason.empty() || !status) return reason;
  }
  return "";
}

Status check_is_enforced(const Confirmations& confirmations, const std::string& done) {
  if (confirmations.behind.empty()) return {};
  return fail(ErrorKind::unknown, done + ", but the coordinator of member " +
                                      listed(confirmations.behind) +
                                      " has not confirmed that, as it lacks the new cluster map: "
                                      "start that member's kv-gossip, or stop the coordinator");
}

Report view_of(const ClusterMap& map) {
  Report rows = Report::array();
  for (const MemberInfo& member : map.members)
    if (!map.is_dead(member.number))
      rows.append(Report::object()
                      .set("member", member.number)
                      .set("endpoint", member.endpoint(DaemonKind::coordinator)));
  return Report::object().set("members", std::move(rows));
}

Confirmations wait_for_map(Client& client, Clock& clock, const Informed& proposer, Epoch epoch,
                           Duration timeout, const Messages& messages) {
  MapWait wait(client, clock, proposer.endpoint, epoch, proposer.report);
  ask_until_none_lags(
      clock, timeout, messages, [&client](Duration time) { client.sleep(time); },
      [&wait](Duration patience) { return wait.ask(patience); });
  return wait.confirmations();
}

void wait_for_first_map(const CurveKeys& keys, Clock& clock, const ClusterMap& map,
                        Duration timeout, const Messages& messages) {
  std::vector<Question> questions;
  for (const MemberInfo& member : map.members)
    for (int index = 0; index < kDaemonKinds; ++index) {
      const auto kind = static_cast<DaemonKind>(index);
      const char* verb = kind == DaemonKind::coordinator ? "coordinator" : "status";
      questions.push_back({member.endpoint(kind), verb, Report()});
    }
  const auto sleep = [](Duration time) { ::poll(nullptr, 0, static_cast<int>(time / 1ms)); };
  ask_until_none_lags(clock, timeout, messages, sleep, [&](Duration patience) {
    // A daemon that stays silent is taken not to run, so the patience must outlast a short pause.
    const auto answers = ask_each(keys, questions, std::max(patience, limits::patience_default));
    std::vector<std::string> reasons;
    for (size_t i = 0; i < answers.size(); ++i) {
      const auto kind = static_cast<DaemonKind>(i % kDaemonKinds);
      // Only the kv-gossips are known to run, as they have just introduced themselves.
      std::string reason = reason_to_wait_for_daemon(
          map.members[i / kDaemonKinds].number, to_string(kind),
          answers[i] ? &*answers[i] : nullptr, kind == DaemonKind::gossip, map.epoch);
      if (!reason.empty()) reasons.push_back(std::move(reason));
    }
    return reasons;
  });
}

}  // namespace kv
