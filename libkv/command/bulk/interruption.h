// Lets a bulk command finish its work in flight after SIGINT or SIGTERM. The state belongs to the
// process, so only its main thread may call these functions.
#pragma once

#include "libkv/base/time.h"

namespace kv {

/// From now on, these signals only set a flag, unless the process ignores them. One that comes over
/// a second after the first ends the process: timeout(1) sends two at once, and a person does not.
void defer_stop_signals();

bool is_interrupted();

/// Returns true once the descriptor can be read, and false after `limit` or an interruption.
bool await_input(int descriptor, Duration limit);

/// Ends the process by the deferred signal, if there is one, so that a shell stops its script.
void end_if_interrupted();

}  // namespace kv
