// The settings of kv-http: the section [http] of kv.toml.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "libkv/gateway/gateway_settings.h"

namespace kv::http {

struct HttpSettings {
  GatewaySettings gateway = {};
  std::vector<std::string> origins = {};  ///< Of the web pages that may use the gateway.
  Duration timeout = 5s;
  /// If it is set, the gateway serves no key or value, and this says why.
  std::optional<std::string> why_only_status = {};
};

}  // namespace kv::http
