// Turns a client's settings into the options of a Client, for the commands and for kv::Db. It reads
// key files, and has no other side effects.
#pragma once

#include <string>

#include "libkv/cli/client_options.h"
#include "libkv/client/client.h"

namespace kv {

/// Returns the keys with which a member talks to the others; none if `key_file` is empty.
/// Errors: invalid; denied (others may read the file).
Result<CurveKeys> keys_in(const std::string& key_file);

/// Errors: invalid (a malformed key); io; denied (others may read the file with the secret key).
Result<ClientOptions> client_options_of(const ClientSettings& settings);

}  // namespace kv
