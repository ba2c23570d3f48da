// `kv-member downgrade` makes the cluster readable for members of the previous release, which would
// abort a staged transaction although it was acknowledged. It turns staging off, waits until no
// staged intent is left, and then lowers the release in the cluster map. It can be run again after
// a failure at any step.
#pragma once

#include "libkv/cli/message.h"
#include "libkv/command/session.h"

namespace kv {

/// Errors: unavailable (a member does not answer), conflict (another command has cancelled it), and
/// those of change_map().
Status downgrade(Session& session, const Messages& messages);

/// Lets the cluster's release rise again. Errors: those of change_map().
Status cancel_downgrade(Session& session, const Messages& messages);

}  // namespace kv
