#include "libkv/gateway/gateway_settings.h"

#include <map>
#include <string>

#include <gtest/gtest.h>

namespace kv {
namespace {

bool gateway_starts_with(const std::map<std::string, std::string>& values) {
  Settings settings;
  for (const auto& [name, text] : values)
    EXPECT_TRUE(settings.set(*find_setting(name), text, "kv.toml:1"));
  return check_gateway_key(settings).has_value();
}

TEST(GatewayKeyTest, TheClustersKeyAloneIsRefused) {
  EXPECT_FALSE(gateway_starts_with({{"key_file", "cluster.key"}}));
  EXPECT_TRUE(gateway_starts_with({{"key_file", "cluster.key"}, {"client.secret_key", "own"}}));
}

TEST(GatewayKeyTest, AClientsKeyNeedsTcp) {
  const std::string both = "tcp://127.0.0.1:7001,ipc:///run/kv/coordinator";
  EXPECT_FALSE(gateway_starts_with({{"client.endpoint", both}, {"client.secret_key", "own"}}));
  EXPECT_TRUE(gateway_starts_with({{"client.endpoint", both}})) << "a cluster without a key";
}

}  // namespace
}  // namespace kv
