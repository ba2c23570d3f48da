// Turns a stream of records into puts or deletes, and reports the outcome of each. It has the rules
// that kv-put, kv-del and kv-http's bulk loads share. Its owner reads the input, keeps the rejects,
// and takes the client's turns:
//
//   for (const KeyValue& record : input) {
//     loader.add(record, place);
//     while (!loader.has_room()) { client.turn(1s); loader.take_replies(); }
//   }
//   while (!loader.is_settled()) { client.turn(1s); loader.take_replies(); }
//
// No call blocks. Not thread-safe.
#pragma once

#include <deque>
#include <memory>
#include <optional>
#include <string>

#include "libkv/base/shared_copies.h"
#include "libkv/cli/record.h"
#include "libkv/client/pipeline.h"
#include "libkv/command/keys/record_fields.h"

namespace kv {

class BulkLoader {
 public:
  struct Options {
    msg::ClientPut model;       ///< Has the fields that all puts share.
    bool keeps_expiry = false;  ///< A record's expiry overrides any time to live.
    /// If the pipeline is ordered, all outcomes are reported in the order of the input.
    Pipeline::Options pipeline = {};
  };

  /// A copy of a record, which shares its key and value with its put.
  struct Item {
    uint64_t place = 0;
    SharedBytes key, value;
    std::optional<std::string> context, source, ttl, expiry;
    bool has_null_expiry = false;
    PutMode mode = PutMode::sibling;  ///< Of its put, once its fields have been accepted.

    KeyValue record() const;
    bool replaces() const { return mode == PutMode::over_what_is_there; }
  };

  struct Rejection {
    enum class Cause : uint8_t {
      no_put,            ///< No put could be made of the record.
      earlier_reject,    ///< It is a sibling that the retry of an earlier reject would replace.
      missing_keyspace,  ///< From here on, the error is the answer to the put.
      reply,
      unsent,  ///< The pipeline has given up, and will send no later record either.
    };
    Cause cause = Cause::reply;
    Error error;
  };

  /// Only cluster() and began() may take turns of the client, and no function may add a record.
  class Owner {
   public:
    virtual ~Owner() = default;
    /// It is called for each record that names its source. An error rejects the record.
    virtual Result<ClusterId> cluster() = 0;
    /// Returns the cluster's time at the start of the load.
    virtual WallTime began() = 0;
    /// Returns false if rejects are not kept, so that none will be retried.
    virtual bool keeps_rejects() const = 0;
    /// Returns true if the retry of a reject will replace this key's values.
    virtual bool will_replace(BytesView key) const = 0;
    virtual void on_stored(const Item& item) = 0;
    virtual void on_rejected(const Item& item, const Rejection& rejection) = 0;
  };

  /// `client` and `owner` must outlive it.
  BulkLoader(Client& client, Options options, Owner& owner);

  /// REQUIRES: it is the first record, or has_room() or is_settled() was true after the last one.
  void add(const KeyValue& record, uint64_t place);
  /// Notes a record that an earlier run has stored or rejected. Returns it as for_retry() does.
  KeyValue skip(const KeyValue& record) { return for_retry(record, fields_.skip(record)); }
  /// Returns false if replies must be taken before the next record is added.
  bool has_room();
  /// Returns true if every record has its outcome. Until has_room() is called again, no put waits
  /// for further records to share a frame with.
  bool is_settled();
  /// Reports the outcomes that have arrived. Returns false if there were none.
  bool take_replies();

  /// Returns the record as a reject has it: with the context and the time to live that applied to
  /// it, also if they were options. `replaces` is that of its item. The result is valid until the
  /// next call.
  KeyValue for_retry(KeyValue record, bool replaces);

  Pipeline& pipeline() { return *pipeline_; }

 private:
  struct Held {
    explicit Held(const msg::ClientPut& model) : put(model) {}

    std::unique_ptr<Item> item;
    msg::ClientPut put;
    std::optional<Rejection> rejection;
  };

  SharedBytes copy_of(BytesView bytes);
  Status fill_put(const KeyValue& record, Item* item, msg::ClientPut* put);
  bool release_held();

  const Options options_;
  Owner& owner_;
  const std::shared_ptr<Pipeline> pipeline_;
  RecordFields fields_;
  SharedCopies copies_;
  std::optional<Held> held_;  // The last record, while it waits for the outcomes of earlier ones.
  std::deque<std::unique_ptr<Item>> sent_;     // Null where a reply has overtaken an earlier one.
  uint64_t first_sent_ = 1;                    // The pipeline's number for the front of `sent_`.
  const std::string context_text_, ttl_text_;  // Of the model.
  std::string retry_source_;
};

}  // namespace kv
