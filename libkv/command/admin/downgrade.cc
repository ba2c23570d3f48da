#include "libkv/command/admin/downgrade.h"

#include <format>

#include "libkv/command/admin/map_proposal.h"
#include "libkv/command/status/cluster_status.h"
#include "libkv/command/status/wait.h"

namespace kv {

namespace {

using EditMap = std::function<Status(ClusterMap& next)>;

Result<MapChanged> edit_map(Session& session, const Messages& messages, const std::string& reason,
                            const EditMap& edit) {
  KV_ASSIGN(HeldMap held, held_map(session));
  return change_map(session, std::move(held), messages, [&](ClusterMap next) -> Result<ClusterMap> {
    ++next.epoch;
    next.reason = reason;
    KV_TRY(edit(next));
    return next;
  });
}

Status check_all_confirm(const MapChanged& changed) {
  if (changed.confirmations.missing.empty()) return {};
  return fail(ErrorKind::unavailable,
              std::format("the downgrade is not complete, because member {} has not confirmed it: "
                          "start that member, and run this command again",
                          listed(changed.confirmations.missing)));
}

Status wait_until(WaitGoal goal, Session& session, const Messages& messages) {
  const Waited waited =
      wait_for_cluster(session.client(), session.clock(),
                       {.goal = goal, .timeout = 1h, .on_blocked = [&](const std::string& cause) {
                          messages.say(cause);
                        }});
  if (waited.hopeless) return fail(*waited.hopeless);
  if (waited.missing.empty()) return {};
  return fail(
      ErrorKind::unavailable,
      std::format("the downgrade is not complete, because the cluster has not settled ({}): "
                  "see kv-status, and run this command again",
                  waited.missing.front()));
}

}  // namespace

Status downgrade(Session& session, const Messages& messages) {
  const std::string previous = release_text(kOldestServedRelease);
  Epoch began = 0;
  KV_TRY(edit_map(session, messages, "a downgrade begins", [&](ClusterMap& next) {
           if (next.downgrade == 0) next.downgrade = next.epoch;
           began = next.downgrade;
           return Status();
         }).and_then(check_all_confirm));
  messages.say("waiting until the cluster has settled");
  // A settled cluster has no intent from before the wait.
  KV_TRY(wait_until(WaitGoal::settled, session, messages));
  KV_TRY(edit_map(
      session, messages, "the cluster's release is " + previous, [&](ClusterMap& next) -> Status {
        if (next.downgrade != began && (next.downgrade != 0 || next.release == kOwnRelease))
          return fail(ErrorKind::conflict, "another command has cancelled the downgrade");
        if (next.release_of_fields() > kOldestServedRelease)
          return fail(ErrorKind::conflict,
                      "the downgrade is not complete, because quorums have changed or data was "
                      "lost meanwhile: see kv-status, and run this command again");
        next.release = kOldestServedRelease;
        return {};
      }));
  // A daemon that has not stored this map could not start with the previous release.
  KV_TRY(wait_until(WaitGoal::ready, session, messages));
  messages.say("the members can now be restarted with release " + previous);
  return {};
}

Status cancel_downgrade(Session& session, const Messages& messages) {
  KV_TRY(edit_map(session, messages, "the downgrade is cancelled", [](ClusterMap& next) {
    next.downgrade = 0;
    return Status();
  }));
  return {};
}

}  // namespace kv
