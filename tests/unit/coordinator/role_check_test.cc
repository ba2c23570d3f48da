#include "libkv/coordinator/role_check.h"

#include <gtest/gtest.h>

namespace kv {
namespace {

ClientAccess access_with(ClientRole role, std::vector<std::string> keyspaces = {}) {
  ClientAccess access;
  access.name = "web";
  access.role = role;
  access.keyspaces = std::move(keyspaces);
  return access;
}

template <typename Request>
Request request_in(const char* keyspace) {
  Request request;
  request.keyspace = keyspace;
  return request;
}

msg::Ask ask_with(const char* verb) {
  return {1, {}, verb, {}};
}

TEST(RoleCheckTest, AReaderMayNotWrite) {
  const ClientAccess access = access_with(ClientRole::read);
  const RoleCheck roles(&access);
  EXPECT_FALSE(roles.objection(request_in<msg::ClientGet>("a")));
  EXPECT_FALSE(roles.objection(request_in<msg::ClientScan>("a")));
  EXPECT_TRUE(roles.objection(request_in<msg::ClientPut>("a")));
}

TEST(RoleCheckTest, AMonitorReadsOnlyTheStatus) {
  const ClientAccess access = access_with(ClientRole::monitor);
  const RoleCheck roles(&access);
  for (const char* verb : {"status", "ring", "settings"})
    EXPECT_FALSE(roles.objection(ask_with(verb)));
  for (const char* verb : {"explain", "map", "propose", "new"})
    EXPECT_TRUE(roles.objection(ask_with(verb)));
  EXPECT_TRUE(roles.objection(request_in<msg::ClientGet>("a")));
  EXPECT_TRUE(roles.objection(request_in<msg::ClientScan>("a")));
  EXPECT_TRUE(roles.objection(request_in<msg::ClientTxn>("a")));
  EXPECT_TRUE(roles.objection(request_in<msg::ClientPut>("a")));
}

TEST(RoleCheckTest, AListOfKeyspacesExcludesTheOthers) {
  const ClientAccess access = access_with(ClientRole::write, {"a"});
  const RoleCheck roles(&access);
  EXPECT_FALSE(roles.objection(request_in<msg::ClientPut>("a")));
  EXPECT_TRUE(roles.objection(request_in<msg::ClientPut>("b")));
  EXPECT_TRUE(roles.objection(request_in<msg::ClientGet>("b")));
  EXPECT_TRUE(roles.objection(request_in<msg::ClientScan>("b")));
}

TEST(RoleCheckTest, OnlyAnAdminMayChangeTheClusterOrUseAnUnknownVerb) {
  const ClientAccess writer = access_with(ClientRole::write);
  const ClientAccess admin = access_with(ClientRole::admin);
  for (const char* verb :
       {"coordinator", "cluster", "status", "ring", "keyspaces", "roots", "proofs"})
    EXPECT_FALSE(RoleCheck(&writer).objection(ask_with(verb))) << verb;
  for (const char* verb : {"map", "propose", "keyspace-create", "explain", "verify", "accept-loss",
                           "repair", "vouch", "unknown", ""}) {
    EXPECT_TRUE(RoleCheck(&writer).objection(ask_with(verb))) << verb;
    EXPECT_FALSE(RoleCheck(&admin).objection(ask_with(verb))) << verb;
  }
}

TEST(RoleCheckTest, ARevokedKeyMayDoNothing) {
  const RoleCheck roles(nullptr);
  EXPECT_TRUE(roles.objection(request_in<msg::ClientGet>("a")));
  EXPECT_TRUE(roles.objection(ask_with("status")));
}

}  // namespace
}  // namespace kv
