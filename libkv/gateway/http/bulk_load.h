// POST /v1/KEYSPACE/, which stores a body of JSON Lines, or deletes its keys. The body is read
// twice: the first pass sends its records, and the second writes the rejected lines. The status can
// thus depend on all outcomes, and the rejected lines need not be kept in memory. Not thread-safe.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

#include "libkv/cli/record_reader.h"
#include "libkv/client/pipeline.h"
#include "libkv/command/bulk/rejected_keys.h"
#include "libkv/command/keys/record_fields.h"
#include "libkv/gateway/http/body_source.h"
#include "libkv/gateway/http/route.h"

namespace kv::http {

class BulkLoad {
 public:
  struct Options {
    msg::ClientPut model;  ///< Has the fields that all puts share.
    bool keeps_expiry = false;
    size_t value_bytes_max = 0;
  };

  /// `body` and `pipeline` must outlive it.
  BulkLoad(BytesView body, Options options, Pipeline& pipeline, WallTime wall);

  /// Estimates the memory that a load needs beside its body and its pipeline.
  static size_t working_bytes(BytesView body, size_t value_bytes_max);

  // The first pass.
  /// False if a reply must arrive first, or all lines have been read.
  bool can_read();
  /// Reads one line, and adds its put to the pipeline. REQUIRES: can_read().
  void read_line(ClusterId cluster);
  /// Returns true if there were any.
  bool take_replies();
  bool is_settled() const { return is_read_ && sent_.empty(); }

  // The second pass. REQUIRES: is_settled().
  HttpResponse response() const;
  /// True if the rejected lines are the body of response().
  bool lists_rejects() const { return rejected_ > 0 && !is_refused_whole(); }
  /// Reads one line, and appends it if it was rejected. Returns false at the end.
  bool append_next_reject(std::string* lines);
  /// The number of the body's bytes that the present pass has read.
  size_t offset() const { return source_.offset; }

 private:
  struct Sent {
    RecordOutline record;  ///< Its place is an index of `outcomes_`.
    PutMode mode;
  };

  void rewind();
  Result<msg::ClientPut> put_of(const KeyValue& record, ClusterId cluster);
  void send_held();
  /// `may_be_replaced` is false if no later line of its key will be sent.
  void reject(const RecordOutline& record, const Error& error, bool may_be_replaced = true);
  bool is_refused_whole() const { return fatal_ && stored_ == 0 && !has_unknown_; }

  const Options options_;
  RecordFields fields_;
  BodySource source_;
  std::unique_ptr<RecordReader> reader_;
  Pipeline& pipeline_;
  std::optional<msg::ClientPut> held_;  // It waits for the outcome of an earlier put of its key.
  RecordOutline last_read_{{}, 0};
  std::unordered_map<uint64_t, Sent> sent_;  // By their numbers in the pipeline.
  std::optional<Error> fatal_;               // An error that concerns the whole request.
  std::vector<uint8_t> outcomes_;            // For each well-formed record, an index of `reasons_`.
  std::vector<bool> replaces_;  // For each of them, whether it replaces its key's values.
  std::vector<std::string> reasons_{""};
  RejectedKeys<size_t> rejected_keys_;
  size_t reported_ = 0;  // The second pass has read so many of these records.
  uint64_t stored_ = 0, rejected_ = 0;
  bool is_read_ = false, has_unknown_ = false, has_unavailable_ = false;
};

}  // namespace kv::http
