#include "libkv/command/admin/map_proposal.h"

#include <algorithm>

#include <poll.h>

#include "libkv/codec/map_codec.h"
#include "libkv/command/answers.h"
#include "libkv/command/ask_coordinators.h"
#include "libkv/command/report_path.h"
#include "libkv/ring/proposal_check.h"

namespace kv {

namespace {

constexpr Duration kRetryInterval = 50ms;
constexpr Duration kSpreadPollInterval = 20ms;

/// A kv-gossip of this version checks all members. An older one would drop the target N unasked.
Status check_can_pass_on(const HeldMap& held, const ClusterMap& next) {
  for (const Requirement& required : requirements_of(held.map, next)) {
    if (required.bit != kRaisesInSteps || (held.capabilities & required.bit) != 0) continue;
    const std::string name = held.member != 0 ? "member " + std::to_string(held.member)
                                              : "the member at " + held.endpoint;
    return fail(ErrorKind::invalid, name + " runs an older version, which would misread " +
                                        required.change + ": upgrade all members first");
  }
  return {};
}

}  // namespace

Result<HeldMap> held_map(Session& session, bool may_be_old) {
  const Report arguments = may_be_old ? Report::object().set("may_be_old", true) : Report();
  KV_ASSIGN(const Informed told, ask_first(session.client(), session.clock(), "map", arguments,
                                           session.settings().timeout));
  KV_ASSIGN(ClusterMap map, decode_map(text_at(told.report, {"map"})));
  return HeldMap{told.endpoint, std::move(map),
                 static_cast<MemberNumber>(number_at(told.report, {"member"})),
                 number_at(told.report, {"capabilities"})};
}

Result<Epoch> change_map(Session& session, HeldMap held, const ChangeMap& change) {
  const Instant deadline = session.clock().now() + session.settings().timeout;
  for (;;) {
    KV_ASSIGN(const ClusterMap next, change(held.map));
    KV_TRY(check_can_pass_on(held, next));
    const Duration left = std::max<Duration>(deadline - session.clock().now(), 1ms);
    const Result<msg::Told> told = session.client().ask(
        held.endpoint, "propose",
        Report::object().set("map", encode_map(next)).set("capabilities", kOwnCapabilities), left);
    if (!told)
      return fail(ErrorKind::unknown, "the change may have been made: " + told.error().what);
    if (told->answer == Answer::ok) return next.epoch;
    if (told->answer != Answer::conflict || session.clock().now() >= deadline)
      return fail(error_of_change(told->answer, told->detail));
    ::poll(nullptr, 0, static_cast<int>(kRetryInterval / 1ms));
    KV_ASSIGN(held, held_map(session));
  }
}

std::vector<Endpoint> wait_for_coordinators(const Client& client, Clock& clock,
                                            const std::vector<Endpoint>& coordinators, Epoch epoch,
                                            Instant deadline) {
  std::vector<Question> questions;
  questions.reserve(coordinators.size());
  for (const Endpoint& endpoint : coordinators)
    questions.push_back({endpoint, "cluster", Report()});
  std::vector<Endpoint> lagging;
  for (Instant now = clock.now(); now < deadline; now = clock.now()) {
    // The last question gets some time too, so that a coordinator that lags is not taken as silent.
    const auto answers = ask_each(client.keys(), questions, std::max<Duration>(deadline - now, 1s));
    lagging.clear();
    for (size_t i = 0; i < answers.size(); ++i)
      if (answers[i] && number_at(*answers[i], {"epoch"}) < epoch)
        lagging.push_back(coordinators[i]);
    if (lagging.empty()) break;
    ::poll(nullptr, 0, static_cast<int>(kSpreadPollInterval / 1ms));
  }
  return lagging;
}

void wait_until_enforced(Session& session, const ClusterMap& map, Epoch epoch,
                         const Messages& messages) {
  std::vector<Endpoint> coordinators;
  for (const MemberInfo& member : map.members)
    if (!map.is_dead(member.number))
      coordinators.push_back(member.endpoint(DaemonKind::coordinator));
  const Instant deadline = session.clock().now() + session.settings().timeout;
  for (const Endpoint& endpoint :
       wait_for_coordinators(session.client(), session.clock(), coordinators, epoch, deadline))
    messages.say("the coordinator at " + endpoint +
                 " does not enforce the change yet, as it has an older cluster map: see kv-status");
}

}  // namespace kv
