// Applies the fields of a stream's records to their puts: context, source, ttl and expiry. Pure.
// Not thread-safe.
#pragma once

#include <functional>
#include <map>

#include "libkv/base/hash.h"
#include "libkv/cli/record.h"
#include "libkv/frontend/keyspace_name.h"
#include "libkv/protocol/messages/client_messages.h"

namespace kv {

class RecordFields {
 public:
  /// `began` returns when the load began. It is called only for a record with an expiry.
  RecordFields(bool keeps_expiry, std::function<WallTime()> began)
      : keeps_expiry_(keeps_expiry), began_(std::move(began)) {}

  /// `put` has the keyspace, and what the options ask for. `cluster` matters only for a record with
  /// a source. Errors: invalid.
  Status apply(const KeyValue& record, ClusterId cluster, msg::ClientPut* put);
  /// Notes a record that an earlier run has stored or rejected. Returns false if it is a later one
  /// of its key's siblings.
  bool skip(const KeyValue& record);

 private:
  Status apply_context(const KeyValue& record, ClusterId cluster, msg::ClientPut* put);
  Status apply_expiry(const KeyValue& record, msg::ClientPut* put) const;
  bool is_first_sibling(const KeyValue& record, const LineSource& source);

  const bool keeps_expiry_;
  const std::function<WallTime()> began_;
  /// For each key of which only some siblings have come, how many.
  std::map<Hash128, size_t> siblings_seen_;
};

}  // namespace kv
