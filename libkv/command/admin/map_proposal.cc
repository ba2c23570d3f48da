#include "libkv/command/admin/map_proposal.h"

#include <algorithm>

#include "libkv/codec/map_codec.h"
#include "libkv/command/admin/map_wait.h"
#include "libkv/command/ask_coordinators.h"
#include "libkv/command/report_path.h"
#include "libkv/frontend/answers.h"
#include "libkv/ring/proposal_check.h"

namespace kv {

namespace {

constexpr Duration kRetryInterval = 50ms;

/// A kv-gossip of this version checks all members. An older one would silently drop fields.
Status check_can_pass_on(const HeldMap& held, const ClusterMap& next) {
  for (const Requirement& required : requirements_of(held.map, next)) {
    if ((required.bit & kBitsOfSkippedFields & ~held.capabilities) == 0) continue;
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
  Result<Informed> answer =
      ask_first(session.client(), session.clock(), "map", arguments, session.settings().timeout);
  if (!answer && answer.error().what.ends_with("knows no verb map"))
    answer.error().what += ", as it runs an older version: upgrade all members first";
  KV_ASSIGN(const Informed told, std::move(answer));
  KV_ASSIGN(ClusterMap map, map_in(told.report));
  return HeldMap{told.endpoint, std::move(map),
                 static_cast<MemberNumber>(number_at(told.report, {"member"})),
                 number_at(told.report, {"capabilities"})};
}

namespace {

Result<MapChanged> propose_change(Session& session, HeldMap held, const ChangeMap& change) {
  const Instant deadline = session.clock().now() + session.settings().timeout;
  for (;;) {
    KV_ASSIGN(const ClusterMap next, change(held.map));
    KV_TRY(check_can_pass_on(held, next));
    const Duration left = std::max<Duration>(deadline - session.clock().now(), 1ms) +
                          allowance_for_map(next.partitions());
    // The map of an older member lacks the keyspaces' guards and limits, so the voters must restore
    // them.
    const Capabilities known =
        kOwnCapabilities &
        (held.capabilities | ~(kKnowsKeyspaceGuards | kKnowsSizeLimits | kKnowsLargeTransactions));
    const Result<msg::Told> told = session.client().ask(
        held.endpoint, "propose",
        Report::object().set("map", encode_map(next)).set("capabilities", known), left);
    if (!told)
      return fail(ErrorKind::unknown, "the change may have been made: " + told.error().what);
    if (told->answer == Answer::ok) return MapChanged{next.epoch, held.endpoint};
    if (told->answer != Answer::conflict || session.clock().now() >= deadline)
      return fail(error_of_change(told->answer, told->detail));
    session.client().sleep(kRetryInterval);
    KV_ASSIGN(held, held_map(session));
  }
}

}  // namespace

Result<MapChanged> change_map(Session& session, HeldMap held, const Messages& messages,
                              const ChangeMap& change, const std::function<void()>& on_agreed) {
  const Report view = view_of(held.map);
  KV_ASSIGN(MapChanged changed, propose_change(session, std::move(held), change));
  if (on_agreed) on_agreed();
  changed.confirmations = wait_for_map(session.client(), session.clock(), {changed.proposer, view},
                                       changed.epoch, session.settings().timeout, messages);
  return changed;
}

}  // namespace kv
