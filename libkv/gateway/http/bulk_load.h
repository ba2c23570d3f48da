// POST /v1/KEYSPACE/, which stores a body of JSON Lines. The body is read twice: the first pass
// stores its records, and the second writes the rejected lines. The status can thus depend on all
// outcomes, and the rejected lines need not be kept in memory. Pure. Not thread-safe.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <unordered_set>
#include <vector>

#include "libkv/cli/record_reader.h"
#include "libkv/command/bulk/rejected_keys.h"
#include "libkv/command/keys/record_fields.h"
#include "libkv/gateway/http/route.h"
#include "libkv/protocol/messages/client_messages.h"
#include "libkv/transport/load_limit.h"

namespace kv::http {

class BulkLoad {
 public:
  struct Options {
    msg::ClientPut model;  ///< Has the fields that all puts share.
    bool keeps_expiry = false;
    size_t value_bytes_max = 0;
    Duration timeout{};  ///< If all puts fail for this long, the remaining ones are not sent.
  };
  struct NumberedPut {
    uint64_t number;
    msg::ClientPut put;
  };

  /// `body` must outlive it.
  BulkLoad(BytesView body, Options options, Instant now, WallTime wall);

  /// Estimates the memory that a load needs beside its body and its puts in flight.
  static size_t working_bytes(BytesView body, size_t value_bytes_max);

  // The first pass.
  /// False if a reply must arrive first, or all lines have been read.
  bool can_read(Instant now);
  /// Reads one line, and returns its put if that is to be sent now. REQUIRES: can_read().
  std::optional<NumberedPut> read_line(Instant now, ClusterId cluster);
  void on_reply(uint64_t number, const msg::PutDone& done, Instant now);
  /// Rejects all records that have not been sent.
  void give_up(const Error& why);
  size_t in_flight() const { return sent_.size(); }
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
  struct BodySource final : ByteSource {
    Result<size_t> read(std::span<char> into) override;
    BytesView body;
    size_t offset = 0;
  };
  struct Sent {
    RecordOutline record;  ///< Its place is an index of `outcomes_`.
    uint64_t key_hash;
    PutMode mode;
    LoadLimit::Load load;
  };

  void rewind();
  Result<msg::ClientPut> put_of(const KeyValue& record, ClusterId cluster);
  void reject(size_t record, const Error& error);
  bool is_refused_whole() const { return fatal_ && stored_ == 0 && !has_unknown_; }

  const Options options_;
  RecordFields fields_;
  BodySource source_;
  std::unique_ptr<RecordReader> reader_;
  LoadLimit limit_{LoadLimit::kNarrow};
  uint64_t next_number_ = 0;
  std::optional<msg::ClientPut> held_;  // It waits for an earlier put of its key.
  RecordOutline last_read_{{}, 0};
  std::map<uint64_t, Sent> sent_;
  std::unordered_set<uint64_t> keys_in_flight_;
  Instant last_progress_;
  std::optional<Error> given_up_;
  std::optional<Error> fatal_;     // An error that concerns the whole request.
  std::vector<uint8_t> outcomes_;  // For each well-formed record, an index of `reasons_`.
  std::vector<bool> replaces_;     // For each of them, whether it replaces its key's values.
  std::vector<std::string> reasons_{""};
  RejectedKeys<size_t> rejected_keys_;
  size_t reported_ = 0;  // The second pass has read so many of these records.
  uint64_t stored_ = 0, rejected_ = 0;
  bool is_read_ = false, has_unknown_ = false, has_unavailable_ = false;
};

}  // namespace kv::http
