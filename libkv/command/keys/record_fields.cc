#include "libkv/command/keys/record_fields.h"

#include <utility>

#include "libkv/codec/context_codec.h"
#include "libkv/frontend/put_ttl.h"

namespace kv {

Status RecordFields::apply(const KeyValue& record, ClusterId cluster, msg::ClientPut* put) {
  KV_TRY(apply_expiry(record, put));
  return record.context ? apply_context(record, cluster, put) : Status();
}

bool RecordFields::skip(const KeyValue& record) {
  const std::optional<LineSource> source = parse_source(record.source.value_or(""));
  return !source || is_first_sibling(record, *source);
}

bool RecordFields::is_first_sibling(const KeyValue& record, const LineSource& source) {
  if (source.siblings <= 1) return source.siblings == 1;
  const Hash128 group =
      hash128(record.key, hash64(record.context.value_or(""), hash64(source.name)));
  const size_t seen = ++siblings_seen_[group];
  if (seen == source.siblings) siblings_seen_.erase(group);
  return seen == 1;
}

Status RecordFields::apply_context(const KeyValue& record, ClusterId cluster, msg::ClientPut* put) {
  Result<CausalContext> context = context_from_text(record.context.value_or(""));
  if (!context) return fail(ErrorKind::invalid, context.error().what);
  const std::optional<LineSource> source = parse_source(record.source.value_or(""));
  if (!source || source->name == source_of({cluster, put->keyspace}, record.key, 1)) {
    put->mode = PutMode::over_context;
    put->context = std::move(*context);
    // It is an edit of a value that never expires.
    if (source && record.has_null_expiry && put->ttl == Duration::zero()) put->never_expires = true;
  } else if (!is_first_sibling(record, *source) && !put->tombstone &&
             put->mode == PutMode::over_what_is_there) {
    // The first line has replaced the key's values.
    put->mode = PutMode::sibling;
  }
  return {};
}

Status RecordFields::apply_expiry(const KeyValue& record, msg::ClientPut* put) const {
  if (put->never_expires) return {};
  if (record.ttl) {
    KV_ASSIGN(put->ttl, parse_ttl(*record.ttl));
  }
  if (keeps_expiry_ && record.has_null_expiry && !record.ttl) set_expiry({.never = true}, put);
  if (!record.expiry || (!keeps_expiry_ && put->ttl != Duration::zero())) return {};
  if (record.expiry == kNeverText) {
    set_expiry({.never = true}, put);
    return {};
  }
  KV_ASSIGN(put->expires_at, parse_expiry(*record.expiry));
  if (keeps_expiry_ || put->expires_at > began_()) return {};
  return fail(ErrorKind::invalid,
              "its expiry has passed, so storing it would delete the key's value: "
              "use the option ttl or no-expiry to store it, or keep-expiry to let it expire");
}

}  // namespace kv
