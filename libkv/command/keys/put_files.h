// kv-put --files stores files and trees, a key each. The key is the path as it was
// given, without empty and `.` segments, and below it as the tree has it, with a prefix in front.
// An empty directory is a key that ends in a slash, with an empty value. Links are followed.
// file_tree.h writes them back.
#pragma once

#include "libkv/cli/exit_code.h"
#include "libkv/cli/message.h"
#include "libkv/command/keys/put_command.h"
#include "libkv/command/session.h"

namespace kv {

/// Checks --files against the other options: it goes with few of them, and --prefix only with it.
/// Errors: invalid.
Status check_files(const PutOptions& options);

/// Pipelined, in bounded memory. What cannot be read or stored is told, with its path, and left
/// out; a last line tells how many were stored.
ExitCode put_files(Session& session, const PutOptions& options, const Messages& messages);

}  // namespace kv
