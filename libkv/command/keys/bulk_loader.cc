#include "libkv/command/keys/bulk_loader.h"

#include <utility>

#include "libkv/codec/context_codec.h"
#include "libkv/frontend/answers.h"
#include "libkv/frontend/missing_keyspace.h"

namespace kv {

KeyValue BulkLoader::Item::record() const {
  return {key.view(), value.view(), context, ttl, expiry, has_null_expiry, source};
}

BulkLoader::BulkLoader(Client& client, Options options, Owner& owner)
    : options_(std::move(options)),
      owner_(owner),
      pipeline_(Pipeline::open(client, options_.pipeline)),
      fields_(options_.keeps_expiry, [&owner] { return owner.began(); }),
      context_text_(context_to_text(options_.model.context)),
      ttl_text_(
          std::to_string(std::chrono::ceil<std::chrono::milliseconds>(options_.model.ttl).count()) +
          "ms") {}

/// Without order, a few slow puts would keep all the shared buffers in memory.
SharedBytes BulkLoader::copy_of(BytesView bytes) {
  return options_.pipeline.queue.is_ordered ? copies_.copy_of(bytes) : SharedBytes::copy_of(bytes);
}

void BulkLoader::add(const KeyValue& record, uint64_t place) {
  using Text = std::optional<std::string>;
  auto& [item, put, rejection] = held_.emplace(options_.model);
  item = std::make_unique<Item>(place, copy_of(record.key), copy_of(record.value),
                                Text(record.context), Text(record.source), Text(record.ttl),
                                Text(record.expiry), record.has_null_expiry);
  if (const Status filled = fill_put(record, item.get(), &put); !filled)
    rejection = {Rejection::Cause::no_put, filled.error()};
  release_held();
}

Status BulkLoader::fill_put(const KeyValue& record, Item* item, msg::ClientPut* put) {
  put->key = item->key;
  put->value = item->value;
  const Result<ClusterId> cluster = record.source ? owner_.cluster() : ClusterId();
  // This comes first even without a cluster, because it counts the siblings of a key.
  KV_TRY(fields_.apply(record, cluster.value_or(ClusterId()), put));
  item->mode = put->mode;
  if (!cluster) return fail(cluster.error());
  return {};
}

/// Sends or rejects the last record. Returns false if it must wait for earlier ones.
///
/// A key's first line replaces its values, and its other lines add siblings. If the first one is
/// kept as a reject, its retry would delete those siblings, so they become rejects too. If rejects
/// are not kept, the siblings are stored, because they would be lost otherwise.
bool BulkLoader::release_held() {
  if (!held_) return true;
  auto& [item, put, rejection] = *held_;
  if (!rejection && item->mode == PutMode::sibling && options_.model.mode != PutMode::sibling &&
      owner_.keeps_rejects()) {
    if (pipeline_->has_write_of(item->key.view())) return false;
    if (owner_.will_replace(item->key.view()))
      rejection = {
          Rejection::Cause::earlier_reject,
          {ErrorKind::invalid,
           "an earlier line of its key was rejected, and its retry would replace this one"}};
  }
  if (rejection) {
    if (options_.pipeline.queue.is_ordered && !sent_.empty()) return false;
    owner_.on_rejected(*item, *rejection);
  } else {
    pipeline_->add(std::move(put));
    sent_.push_back(std::move(item));
  }
  held_.reset();
  return true;
}

bool BulkLoader::has_room() {
  const bool is_released = release_held();
  pipeline_->expect_more(is_released);
  return is_released && pipeline_->has_room();
}

bool BulkLoader::is_settled() {
  pipeline_->expect_more(false);
  return release_held() && sent_.empty();
}

bool BulkLoader::take_replies() {
  bool has_taken = false;
  while (const std::optional<RunQueue::Done> taken = pipeline_->take()) {
    has_taken = true;
    const std::unique_ptr<Item> item = std::move(sent_[taken->number - first_sent_]);
    for (; !sent_.empty() && !sent_.front(); ++first_sent_) sent_.pop_front();
    const auto& done = std::get<msg::PutDone>(taken->reply);
    if (done.answer == Answer::ok) {
      owner_.on_stored(*item);
      continue;
    }
    Rejection rejection{Rejection::Cause::reply, error_of_change(done.answer, done.detail)};
    if (lacks_keyspace(done.answer, done.detail))
      rejection.cause = Rejection::Cause::missing_keyspace;
    if (!taken->was_sent) rejection.cause = Rejection::Cause::unsent;
    owner_.on_rejected(*item, rejection);
  }
  return has_taken;
}

KeyValue BulkLoader::for_retry(KeyValue record, bool replaces) {
  const msg::ClientPut& model = options_.model;
  if (record.source) record.source = retry_source_ = source_for_retry(*record.source, replaces);
  if (!record.context && model.mode == PutMode::over_context) record.context = context_text_;
  const bool has_own_expiry = options_.keeps_expiry && (record.expiry || record.has_null_expiry);
  if (model.never_expires) {
    record.ttl = record.expiry = std::nullopt;
    record.has_null_expiry = false;
  } else if (model.ttl != Duration::zero() && !record.ttl && !has_own_expiry) {
    record.ttl = ttl_text_;
  }
  return record;
}

}  // namespace kv
