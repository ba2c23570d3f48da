// The commands that walk over a keyspace page by page: SCAN, KEYS, DBSIZE, FLUSHDB and FLUSHALL.
// None of them is atomic.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "libkv/gateway/redis/shared_state.h"

namespace kv::redis {

struct Walk {
  SharedState& shared;
  std::string keyspace;
  std::weak_ptr<void> asker;  ///< A walk that only reads ends early once this has gone.
  Respond respond;
};

void scan_page(const Walk& walk, const Arguments& arguments);
void list_keys(const Walk& walk, const std::string& pattern);
void count_keys(const Walk& walk);
/// Deletes the keys of the walk's keyspace, and then those of the `others`.
void delete_all_keys(const Walk& walk, std::vector<std::string> others);

}  // namespace kv::redis
