#include "libkv/frontend/client_setup.h"

#include <algorithm>
#include <utility>

#include "libkv/cli/setting_text.h"

namespace kv {

namespace {

Result<CurveKeys> keys_of(const ClientSettings& settings) {
  if (settings.secret_key.empty()) return keys_in(settings.key_file);
  KV_TRY(check_secret_file(settings.file));
  const auto wrong = [&settings](const Error& error) {
    return fail(ErrorKind::invalid, settings.file + ": cluster_key and secret_key: " + error.what);
  };
  const auto own = parse_secret_key(settings.secret_key);
  if (!own) return wrong(own.error());
  CurveKeys keys{{}, *own};
  for (const std::string& text : split_list(settings.cluster_key)) {
    auto key = parse_key(text);
    if (!key) return wrong(key.error());
    keys.other_server_keys.push_back(std::move(*key));
  }
  if (keys.other_server_keys.empty())
    return wrong({ErrorKind::invalid, "a key has 64 hexadecimal digits"});
  keys.server_key = std::move(keys.other_server_keys.front());
  keys.other_server_keys.erase(keys.other_server_keys.begin());
  return keys;
}

std::vector<std::string> server_keys(const CurveKeys& keys) {
  std::vector<std::string> all = keys.other_server_keys;
  all.push_back(keys.server_key);
  return all;
}

/// While a cluster's key is changed, each side may have two, so one key in common is enough.
Status check_overridden_key(const ClientSettings& settings, const CurveKeys& used) {
  const auto& key = settings.overridden_key;
  if (!key) return {};
  std::vector<std::string> of_file;
  for (const std::string& text : split_list(key->cluster_key))
    if (const auto parsed = parse_key(text)) of_file.push_back(*parsed);
  if (key->cluster_key.empty())
    of_file = keys_in(key->key_file).transform(server_keys).value_or(of_file);
  const auto is_of_file = [&](const std::string& each) {
    return std::ranges::contains(of_file, each);
  };
  if (std::ranges::any_of(server_keys(used), is_of_file)) return {};
  return fail(ErrorKind::invalid,
              "KV_ENDPOINT and KV_KEY_FILE might not name the cluster whose key is in " +
                  settings.file +
                  ": unset both to use the file, or set KV_CONFIG=/dev/null to use the variables");
}

}  // namespace

Result<CurveKeys> keys_in(const std::string& key_file) {
  if (key_file.empty()) return CurveKeys();
  KV_ASSIGN(const std::vector<KeyPair> keys, read_key_file(key_file));
  CurveKeys all{keys.front().public_key, keys.front()};
  for (size_t i = 1; i < keys.size(); ++i) all.other_server_keys.push_back(keys[i].public_key);
  return all;
}

Result<ClientOptions> client_options_of(const ClientSettings& settings) {
  KV_ASSIGN(CurveKeys keys, keys_of(settings));
  KV_TRY(check_overridden_key(settings, keys));
  return ClientOptions{.endpoints = settings.endpoints,
                       .keys = std::move(keys),
                       .routing = {.enabled = settings.routing}};
}

}  // namespace kv
