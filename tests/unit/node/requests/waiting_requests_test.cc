#include "libkv/node/requests/waiting_requests.h"

#include <gtest/gtest.h>

#include "libkv/protocol/messages/repair_messages.h"

namespace kv {
namespace {

template <typename Request>
Request with_key(const SharedBytes& key) {
  Request request;
  request.key = key;
  return request;
}

// A small request of a large frame would keep all of it, and thousands may wait.
TEST(WaitingRequests, WhatWaitsDoesNotKeepItsFrame) {
  auto frame = std::make_shared<const std::string>(size_t{8} << 20, 'x');
  const std::weak_ptr<const std::string> left = frame;
  SharedBytes key(frame, BytesView(*frame).substr(0, 5));
  frame.reset();
  const WaitingRequests waiting(1 << 20);
  const auto read = waiting.keep(with_key<msg::Read>(key));
  const auto search = waiting.keep(with_key<msg::FindPut>(key));
  msg::Fetch fetch;
  fetch.keys.push_back({7, key});
  const auto fetched = waiting.keep(std::exchange(fetch, {}));
  msg::Merge merge = with_key<msg::Merge>(key);
  merge.record.siblings.emplace_back().value = key;
  const auto merged = waiting.keep(std::exchange(merge, {}));
  EXPECT_FALSE(left.expired()) << "the key has it";
  key = {};
  EXPECT_TRUE(left.expired());
  EXPECT_EQ(read->key.view(), "xxxxx");
  EXPECT_EQ(search->key.view(), "xxxxx");
  EXPECT_EQ(fetched->keys[0].key.view(), "xxxxx");
  EXPECT_EQ(merged->record.siblings[0].value.view(), "xxxxx");
}

}  // namespace
}  // namespace kv
