// The settings of kv-http: the section [http] of kv.toml.
#pragma once

#include <string>
#include <vector>

#include "libkv/gateway/gateway_settings.h"

namespace kv::http {

struct HttpSettings {
  GatewaySettings gateway = {};
  std::vector<std::string> origins = {};  ///< Of the web pages that may use the gateway.
  Duration timeout = 5s;
};

}  // namespace kv::http
