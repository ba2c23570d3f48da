#include "libkv/cli/client_options.h"

#include <algorithm>

#include "libkv/base/limits.h"

namespace kv {

namespace {

/// A variable that a shell has kept must not lead a file with a key to another cluster. Over TCP,
/// the handshake checks the key. A Unix socket has no such check.
Status bind_to_cluster_of_file(const Settings& settings, ClientSettings* client) {
  if (settings.find("client.endpoint")->origin != "KV_ENDPOINT") return {};
  const Settings file = settings.of_file();
  const auto text = [&file](const char* name) { return file.has(name) ? file.text(name) : ""; };
  const ClientSettings::KeyOfFile key{text("client.cluster_key"), text("key_file")};
  if (key.cluster_key.empty() && key.key_file.empty()) return {};
  for (const std::string& endpoint : client->endpoints)
    if (endpoint.starts_with("ipc:") && endpoint != text("coordinator.endpoint") &&
        !std::ranges::contains(file.endpoints("client.endpoint"), endpoint))
      return fail(ErrorKind::invalid,
                  "KV_ENDPOINT names " + endpoint +
                      ", which may not be the cluster whose key is in " + client->file +
                      ": unset KV_ENDPOINT to use the file, or set KV_CONFIG=/dev/null to use the "
                      "variable");
  if (settings.has("key_file") && settings.find("key_file")->origin == "KV_KEY_FILE")
    client->overridden_key = key;
  return {};
}

}  // namespace

void add_client_options(Program& program, ClientFlags& flags, bool with_keyspace) {
  auto& options = program.options;
  if (with_keyspace) {
    options.push_back({.names = "--keyspace",
                       .value_name = "NAME",
                       .help = "the keyspace to work in (KV_KEYSPACE; default)",
                       .target = &flags.keyspace});
  }
  options.push_back({.names = "--endpoint",
                     .value_name = "LIST",
                     .help = "the coordinators to try, in order, separated by commas (KV_ENDPOINT)",
                     .target = &flags.endpoint});
  options.push_back({.names = "--timeout",
                     .value_name = "DURATION",
                     .help = "give up after this time (KV_TIMEOUT; 5s)",
                     .target = &flags.timeout});
  options.push_back({.names = "--config",
                     .value_name = "FILE",
                     .help = "read settings from FILE, whose endpoints and key override the "
                             "environment (KV_CONFIG; ~/.config/kv/kv.toml, "
                             "/etc/kv/kv.toml)",
                     .target = &flags.config});
}

void add_trace_option(Program& program, ClientFlags& flags) {
  program.options.push_back({.names = "--trace",
                             .value_name = "",
                             .help = "print on stderr what each replica did, in microseconds",
                             .target = &flags.trace});
}

SettingSources setting_sources(const ClientFlags& flags) {
  SettingSources sources{.file = flags.config,
                         .file_chooses_cluster = flags.config && !flags.is_service};
  auto add = [&](const char* name, const char* option, const std::optional<std::string>& text) {
    if (text) sources.flags.push_back({name, flags.prefix + std::string(option), *text});
  };
  add("client.endpoint", "endpoint", flags.endpoint);
  add("client.keyspace", "keyspace", flags.keyspace);
  add("client.timeout", "timeout", flags.timeout);
  return sources;
}

Result<ClientSettings> load_client_settings(const ClientFlags& flags) {
  KV_ASSIGN(const Settings settings, load_settings(setting_sources(flags)));
  KV_ASSIGN(const uint64_t value_bytes, value_bytes_max(settings));
  ClientSettings client{.endpoints = settings.endpoints("client.endpoint"),
                        .keyspace = settings.text("client.keyspace"),
                        .timeout = settings.duration("client.timeout"),
                        .value_bytes_max = value_bytes};
  for (auto [name, into] : {std::pair("client.cluster_key", &client.cluster_key),
                            std::pair("client.secret_key", &client.secret_key),
                            std::pair("key_file", &client.key_file)})
    if (settings.has(name)) *into = settings.text(name);
  // A key file that the environment names counts above the client's key in the settings' file.
  const SettingValue* key_file = settings.find("key_file");
  if (key_file != nullptr && key_file->origin == "KV_KEY_FILE") {
    client.ignores_client_key = !client.secret_key.empty();
    client.cluster_key = client.secret_key = "";
  }
  client.file = settings.file().value_or("");
  if (client.endpoints.empty()) {
    return fail(ErrorKind::invalid,
                "no coordinator is known: set KV_ENDPOINT (for a local cluster: "
                "eval \"$(kv-cluster env)\"), or endpoint in [client] of kv.toml");
  }
  KV_TRY(bind_to_cluster_of_file(settings, &client));
  // With the flag or the variable, a script chooses its coordinator.
  const bool is_from_file =
      settings.file() && settings.find("client.endpoint")->origin.starts_with(client.file + ":");
  client.routing = settings.has("client.routing") ? settings.flag("client.routing")
                                                  : is_from_file || flags.prefers_routing;
  return client;
}

}  // namespace kv
