// The two actions of kv-member in which an admin's word replaces what kv cannot know. Each shows
// what it gives up, and asks.
#pragma once

#include <set>

#include "libkv/cli/exit_code.h"
#include "libkv/command/admin/member_command.h"
#include "libkv/command/session.h"
#include "libkv/command/status/cluster_survey.h"

namespace kv {

/// Returns false, having said so, if the admin does not agree. Errors: invalid (there is no
/// terminal, and no --yes).
Result<bool> is_agreed(bool yes, const Messages& messages);

/// `kv-member accept-loss`: what is left of the partitions without a whole copy counts from now on.
Result<ExitCode> accept_loss(Session& session, const MemberOptions& options,
                             const Messages& messages);
/// Accepts the loss in those of `agreed` that have one in the map of `epoch` or a later one,
/// without a question, and waits until their copies count. `shown`: the survey that the admin's
/// consent was based on. Errors: unavailable (a holder does not answer, or the loss has grown since
/// `shown`), unknown (the copies do not come to count).
Status accept_loss_in(Session& session, const std::set<PartitionKey>& agreed,
                      const ClusterSurvey& shown, Epoch epoch, const Messages& messages);

/// `kv-member vouch N`: the member counts and votes without the voters' verdict on its start.
Result<ExitCode> vouch(Session& session, MemberNumber member, const MemberOptions& options,
                       const Messages& messages);

}  // namespace kv
