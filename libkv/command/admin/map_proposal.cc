#include "libkv/command/admin/map_proposal.h"

#include <algorithm>

#include "libkv/codec/map_codec.h"
#include "libkv/command/admin/map_wait.h"
#include "libkv/command/ask_coordinators.h"
#include "libkv/command/report_path.h"
#include "libkv/frontend/answers.h"

namespace kv {

Result<msg::Told> ask_for_change(Client& client, const Question& change, Duration timeout,
                                 const std::string& doubt) {
  bool is_unsent = false;
  Result<msg::Told> told =
      client.ask(change.endpoint, change.verb, change.arguments, timeout, &is_unsent);
  if (told) return told;
  if (is_unsent) return msg::Told{0, Answer::busy, told.error().what, {}};
  return fail(ErrorKind::unknown, doubt + ": " + told.error().what);
}

Result<HeldMap> held_map(Session& session, bool may_be_old) {
  const Report arguments = may_be_old ? Report::object().set("may_be_old", true) : Report();
  KV_ASSIGN(const Informed told, ask_first(session.client(), session.clock(), "map", arguments,
                                           session.settings().timeout));
  KV_ASSIGN(ClusterMap map, map_in(told.report));
  return HeldMap{told.endpoint, std::move(map),
                 static_cast<MemberNumber>(number_at(told.report, {"member"}))};
}

namespace {

Result<MapChanged> propose_change(Session& session, HeldMap held, const ChangeMap& change) {
  const Instant deadline = session.clock().now() + session.settings().timeout;
  for (;;) {
    KV_ASSIGN(const ClusterMap next, change(held.map));
    const Duration left =
        time_for_change(deadline - session.clock().now(), session.settings().timeout) +
        allowance_for_map(next.partitions());
    const Question proposal{held.endpoint, "propose",
                            Report::object()
                                .set("map", encode_map_for_commands(next))
                                .set("capabilities", kOwnCapabilities)};
    KV_ASSIGN(const msg::Told told,
              ask_for_change(session.client(), proposal, left, "the change may have been made"));
    if (told.answer == Answer::ok) return MapChanged{next.epoch, held.endpoint};
    const bool may_retry = told.answer == Answer::conflict || told.answer == Answer::busy;
    if (!may_retry || session.clock().now() >= deadline)
      return fail(error_of_change(told.answer, told.detail));
    session.client().sleep(kChangeRetryInterval);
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
