#include "libkv/gateway/gateway_settings.h"

#include <algorithm>

#include "libkv/base/planted.h"
#include "libkv/base/utf8.h"
#include "libkv/command/context_file.h"
#include "libkv/zmtp/key_pair.h"

namespace kv {

Result<std::string> read_setting_file(const std::string& path, size_t bytes_max) {
  return read_file(path, bytes_max).transform_error([](Error error) {
    error.kind = ErrorKind::invalid;
    return error;
  });
}

Result<std::string> read_secret(const std::string& path) {
  constexpr size_t kSecretBytesMax = 1024;
  KV_ASSIGN(std::string secret, read_setting_file(path, kSecretBytesMax));
  KV_TRY(check_secret_file(path));
  if (secret.starts_with(kByteOrderMark)) secret.erase(0, kByteOrderMark.size());
  secret.erase(secret.find_last_not_of(" \t\r\n") + 1);
  const auto is_control = [](unsigned char byte) { return byte < ' '; };
  if (secret.empty() || std::ranges::any_of(secret, is_control))
    return fail(ErrorKind::invalid, path + ": must hold the secret alone, as one line of UTF-8");
  return secret;
}

bool is_secret(BytesView given, BytesView secret) {
  if (secret.empty()) return false;
  volatile size_t difference = given.size() ^ secret.size();
  for (size_t i = 0; i < given.size(); ++i)
    difference = difference | static_cast<unsigned char>(given[i] ^ secret[i % secret.size()]);
  return difference == 0;
}

Status check_gateway_key(const Settings& settings) {
  if (KV_PLANTED(gateway_takes_cluster_key)) return {};
  if (!settings.has("client.secret_key")) {
    if (!settings.has("key_file")) return {};
    return fail(ErrorKind::invalid,
                settings.find("key_file")->origin +
                    " names the cluster's key, which a gateway must not use: make a client's file "
                    "with kv-access add NAME --role ROLE, and name it with --config");
  }
  for (const std::string& endpoint : settings.endpoints("client.endpoint"))
    if (endpoint.starts_with("ipc:"))
      return fail(ErrorKind::invalid,
                  settings.find("client.endpoint")->origin + " names " + endpoint +
                      ", where the client's key and role would not apply: use the coordinators' "
                      "tcp endpoints");
  return {};
}

Status check_gateway_is_closed(const Settings& settings, const std::string& section,
                               const std::string& secret_setting) {
  // Without a key and a Unix socket, the gateway reaches only what every user can reach.
  const bool has_own_access =
      settings.has("client.secret_key") ||
      std::ranges::any_of(settings.endpoints("client.endpoint"),
                          [](const std::string& each) { return each.starts_with("ipc:"); });
  if (!has_own_access || settings.has(section + "." + secret_setting) ||
      settings.flag(section + ".allow_local_users"))
    return {};
  const std::vector<std::string> endpoints = settings.endpoints(section + ".listen");
  const auto open = std::ranges::find_if(
      endpoints, [](const std::string& endpoint) { return endpoint.starts_with("tcp:"); });
  if (open == endpoints.end()) return {};
  return fail(ErrorKind::invalid,
              "at " + *open +
                  ", every user of this host could reach the data through this gateway: set " +
                  secret_setting + " in [" + section +
                  "], or admit them all with allow_local_users = true there or "
                  "KV_ALLOW_LOCAL_USERS=true; see kv-" +
                  section + "(8)");
}

Result<GatewaySettings> gateway_settings(const Settings& settings, const std::string& section,
                                         const std::string& secret_setting) {
  const auto too_low = [&](const char* name, const char* least) {
    const std::string full_name = section + "." + name;
    return fail(ErrorKind::invalid,
                settings.find(full_name)->origin + ": " + full_name + " must be at least " + least);
  };
  GatewaySettings gateway;
  gateway.listen = settings.endpoints(section + ".listen");
  gateway.connections_max = settings.number(section + ".connections_max");
  gateway.memory_bytes_max = settings.size(section + ".memory");
  gateway.idle_timeout = settings.duration(section + ".idle_timeout");
  if (gateway.connections_max == 0) return too_low("connections_max", "1");
  if (gateway.memory_bytes_max < (1u << 20)) return too_low("memory", "1MiB");
  if (gateway.idle_timeout < 1s) return too_low("idle_timeout", "1s");
  if (const std::string name = section + "." + secret_setting; settings.has(name)) {
    KV_ASSIGN(gateway.secret, read_secret(settings.text(name)));
  }
  return gateway;
}

}  // namespace kv
