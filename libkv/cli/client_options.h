// The options that all commands have which talk to a cluster, and the settings behind them.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "libkv/base/result.h"
#include "libkv/base/time.h"
#include "libkv/cli/program.h"
#include "libkv/cli/settings.h"

namespace kv {

/// Filled by the parse; must outlive it.
struct ClientFlags {
  std::optional<std::string> config = std::nullopt;
  std::optional<std::string> endpoint = std::nullopt;
  std::optional<std::string> keyspace = std::nullopt;
  std::optional<std::string> timeout = std::nullopt;
  bool trace = false;
  bool prefers_routing = false;  ///< Only the setting client.routing turns routing off.
  /// It is no command, so the environment also overrides the endpoints and the key in `config`.
  bool is_service = false;
  const char* prefix = "--";  ///< Errors put it before the name of a flag.
};

/// --config, --endpoint, --timeout and, where a command works in a keyspace, --keyspace, to be put
/// behind the command's own.
void add_client_options(Program& program, ClientFlags& flags, bool with_keyspace = true);

/// --trace, for a command that gets, puts or scans.
void add_trace_option(Program& program, ClientFlags& flags);

struct ClientSettings {
  std::vector<std::string> endpoints;  ///< Never empty.
  std::string keyspace;
  Duration timeout{};
  uint64_t value_bytes_max = 0;  ///< Of a record that is read.
  /// For tcp, as texts; empty if not set: the cluster's public key and this client's own, or the
  /// file with the key that members have.
  std::string cluster_key = {}, secret_key = {}, key_file = {};
  std::string file = {};            ///< That was read; it may hold the secret.
  bool ignores_client_key = false;  ///< The file has one, and KV_KEY_FILE overrides it.
  bool routing = false;
  /// The key in `file`, as public keys or as a key file.
  struct KeyOfFile {
    std::string cluster_key, key_file;
  };
  /// Is set if KV_ENDPOINT and KV_KEY_FILE both override the file. Then they may name another
  /// cluster, which only a comparison of the keys can show.
  std::optional<KeyOfFile> overridden_key = {};
};

/// Flags over environment over file over defaults. invalid if something is malformed or no endpoint
/// is set at all; the message says how to set one. It is also invalid if the file has a cluster's
/// key, and KV_ENDPOINT names a Unix socket that the file does not name.
Result<ClientSettings> load_client_settings(const ClientFlags& flags);

/// The sources with these flags, for a command that shows settings.
SettingSources setting_sources(const ClientFlags& flags);

}  // namespace kv
