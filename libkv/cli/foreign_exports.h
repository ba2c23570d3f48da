// Recognises the JSON exports of Consul and etcd. Their member "value" holds base64, which would be
// stored undecoded. Pure.
#pragma once

#include <optional>
#include <string>

#include "libkv/base/bytes.h"

namespace kv {

/// Returns how to convert the export, if the text has the members of one.
inline std::optional<std::string> advice_for_export(BytesView text) {
  const auto has = [text](BytesView member) { return text.find(member) != BytesView::npos; };
  if (has("\"create_revision\":") && has("\"mod_revision\":"))
    return "etcd's export has its keys and values in base64: convert it with jq -c '.kvs[]? | "
           "{key_b64: .key, value_b64: (.value // \"\")}'";
  if (has("\"flags\":") && has("\"key\":") && has("\"value\":"))
    return "Consul's export has its values in base64: convert it with jq -c '.[] | {key, "
           "value_b64: .value}'";
  if (has("\"Flags\":") && has("\"Key\":") && has("\"Value\":"))
    return "Consul's HTTP API returns values in base64: convert them with jq -c '.[] | {key: .Key, "
           "value_b64: (.Value // \"\")}'";
  return std::nullopt;
}

}  // namespace kv
