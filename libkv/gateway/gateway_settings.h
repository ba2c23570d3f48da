// The settings that kv-redis and kv-http have in common, each in its own section of kv.toml.
#pragma once

#include <string>
#include <vector>

#include "libkv/base/bytes.h"
#include "libkv/cli/settings.h"

namespace kv {

struct GatewaySettings {
  std::vector<std::string> listen;
  std::string secret;  ///< The password or token; empty if none is needed.
  size_t connections_max = 0;
  size_t memory_bytes_max = 0;  ///< Of all connections' requests and unread responses.
  Duration idle_timeout{};
};

/// `secret_setting` names the secret's file, such as `password_file`.
/// Errors: invalid; denied (others may read that file).
Result<GatewaySettings> gateway_settings(const Settings& settings, const std::string& section,
                                         const std::string& secret_setting);

/// Refuses settings with which a gateway would have more rights than a client's role gives it: the
/// cluster's key without a client's key, or a client's key with an ipc endpoint. Errors: invalid.
Status check_gateway_key(const Settings& settings);

/// Refuses settings with which every user of this host could use the client's key, or the
/// gateway's access to a coordinator's Unix socket, unless they allow that. The arguments are those
/// of gateway_settings(). Errors: invalid.
Status check_gateway_is_closed(const Settings& settings, const std::string& section,
                               const std::string& secret_setting);

/// Reads a file that a setting names. Errors: invalid, whatever went wrong, so that a service
/// manager does not restart the daemon in vain.
Result<std::string> read_setting_file(const std::string& path, size_t bytes_max);

/// Returns a file's one line. Errors: as above.
Result<std::string> read_secret(const std::string& path);

/// Its time does not depend on where the two differ.
bool is_secret(BytesView given, BytesView secret);

}  // namespace kv
