// kv-import-redis: copies the strings and hashes of a running Redis into a keyspace, as kv-redis
// stores them. Each key is read atomically with its expiry; the whole is no snapshot.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "libkv/cli/client_options.h"
#include "libkv/cli/exit_code.h"
#include "libkv/cli/message.h"

namespace kv::redis {

struct ImportOptions {
  std::string source;  ///< See SourceAddress::parse.
  uint64_t database = 0;
  std::optional<std::string> user, password_file, ca_file;
  std::string pattern = "*";
  bool keep_existing = false;
  bool one_node = false;  ///< Of a Redis Cluster, only the named master is copied.
  bool json = false;
};

ExitCode run_import(const ImportOptions& options, const ClientFlags& flags,
                    const Messages& messages);

}  // namespace kv::redis
