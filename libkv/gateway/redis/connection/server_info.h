// What kv-redis says about itself: INFO, CONFIG, and why it lacks a command of Redis.
#pragma once

#include <string>

#include "libkv/gateway/redis/shared_state.h"

namespace kv::redis {

/// Clients choose commands by the server's version. This is the one whose replies kv-redis gives.
inline constexpr const char* kRedisVersion = "7.0.15";

/// `arguments` are those of INFO, and `section` is in lower case.
bool asks_for_section(const Arguments& arguments, BytesView section);
Reply info_command(const Arguments& arguments, SharedState& shared);
Reply config_command(const Arguments& arguments, SharedState& shared);
/// `name` is in lower case.
Reply unknown_command_error(const std::string& name, const Arguments& arguments);

}  // namespace kv::redis
