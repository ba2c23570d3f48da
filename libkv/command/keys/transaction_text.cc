#include "libkv/command/keys/transaction_text.h"

#include <functional>
#include <map>
#include <optional>

#include "libkv/base/base64.h"
#include "libkv/base/json_text.h"
#include "libkv/base/utf8.h"
#include "libkv/cli/json_record.h"
#include "libkv/cli/message.h"
#include "libkv/cli/text_source.h"
#include "libkv/cli/units.h"
#include "libkv/codec/context_codec.h"
#include "libkv/frontend/answers.h"
#include "libkv/frontend/snapshot_change.h"

namespace kv {

namespace {

/// The members of an object. Each is taken once, so that those that are left can be refused.
class ObjectMembers {
 public:
  static Result<ObjectMembers> parse(BytesView object, const std::string& advice) {
    Result<JsonMemberList> list = json_member_list(object);
    if (!list)
      return fail(ErrorKind::invalid, is_utf8(object) ? "not one JSON object: " + advice
                                                      : "not UTF-8 (iconv converts it)");
    ObjectMembers members;
    for (auto& [name, value] : *list)
      if (!members.left_.emplace(name, std::move(value)).second)
        return refusal(name, "is given twice");
    return members;
  }

  static std::unexpected<Error> refusal(const std::string& name, const std::string& why) {
    return fail(ErrorKind::invalid, '"' + printable(name) + "\" " + why);
  }

  bool has(const std::string& name) const { return left_.contains(name); }
  /// Returns nothing if it is missing or null.
  std::optional<std::string> take(const std::string& name) {
    auto found = left_.extract(name);
    return found ? std::move(found.mapped()) : std::nullopt;
  }

  /// Takes `name` or `name_b64`. A null is refused, since it would silently drop a condition or
  /// change.
  Result<std::optional<SharedBytes>> take_bytes(const std::string& name, const char* advice) {
    const std::string encoded_name = name + "_b64";
    if (!has(name) && !has(encoded_name)) return std::nullopt;
    std::optional<std::string> text = take(name);
    const std::optional<std::string> encoded = take(encoded_name);
    if (text && encoded) return refusal(name, "and \"" + encoded_name + "\" exclude each other");
    if (text) return SharedBytes(std::move(*text));
    if (!encoded) return refusal(name, std::string("is null") + advice);
    Result<std::string> bytes = decode_base64(*encoded);
    if (!bytes) return refusal(encoded_name, "is malformed: " + bytes.error().what);
    return SharedBytes(std::move(*bytes));
  }

  /// False is refused, since it could mean "no condition" or "the opposite condition".
  Result<bool> take_flag(const std::string& name) {
    if (!has(name)) return false;
    if (take(name) != "true") return refusal(name, "must be true, or left out");
    return true;
  }

  Status check_all_taken(const std::string& why) const {
    return left_.empty() ? Status() : refusal(left_.begin()->first, why);
  }

 private:
  std::map<std::string, std::optional<std::string>> left_;
};

Status take_line_condition(ObjectMembers& members, msg::TxnKey* key) {
  KV_ASSIGN(const bool absent, members.take_flag("if_absent"));
  KV_ASSIGN(const bool present, members.take_flag("if_present"));
  KV_ASSIGN(const auto value,
            members.take_bytes("if_value", ": use \"if_absent\":true for a missing key"));
  const bool has_context = members.has("context");
  if (absent + present + value.has_value() + has_context > 1)
    return fail(ErrorKind::invalid,
                "if_absent, if_present, if_value and context exclude each other");
  if (absent) key->condition = ConditionKind::absent;
  if (present) key->condition = ConditionKind::present;
  if (value) {
    key->condition = ConditionKind::value;
    key->expected = *value;
  }
  if (!has_context) return {};
  KV_ASSIGN(const CausalContext context, context_from_text(members.take("context").value_or("")));
  const std::optional<Version> version = version_in(context);
  if (!version) return fail(ErrorKind::invalid, "the context is not of a linearizable key");
  key->condition = ConditionKind::version;
  key->version = *version;
  return {};
}

Status take_line_change(ObjectMembers& members, msg::TxnKey* key) {
  KV_ASSIGN(const auto value,
            members.take_bytes("value", ": use \"delete\":true to delete the key"));
  KV_ASSIGN(const bool deletes, members.take_flag("delete"));
  const bool has_expiry = members.has("expiry");
  const std::optional<std::string> ttl = members.take("ttl"), expiry = members.take("expiry");
  if (value && deletes) return fail(ErrorKind::invalid, "value and delete exclude each other");
  if (ttl && !value && !deletes) {
    if (key->condition == ConditionKind::absent)
      return fail(ErrorKind::invalid,
                  "a line without a value renews its key, which cannot be absent");
    key->action = msg::TxnAction::renew;
    KV_ASSIGN(key->ttl, parse_ttl(*ttl));
    return {};
  }
  // A line that was read has its expiry, also after it was turned into a delete or a condition.
  const bool asks_for_expiry =
      expiry && key->condition != ConditionKind::version && !(deletes && expiry == kNeverText);
  if (!value && (ttl || asks_for_expiry))
    return fail(ErrorKind::invalid, deletes
                                        ? "a delete takes no ttl or expiry"
                                        : "an expiry needs a value: to renew a key, give a ttl");
  if (deletes) key->action = msg::TxnAction::remove;
  if (!value) return {};
  key->action = msg::TxnAction::put;
  key->value = *value;
  if (key->never_expires) return {};
  if (ttl) {
    KV_ASSIGN(key->ttl, parse_ttl(*ttl));
  } else if (expiry == kNeverText) {
    if (key->ttl == Duration::zero()) set_expiry({.never = true}, key);
  } else if (expiry) {
    // A line that kv has printed without --meta is an edit, as with --with.
    const bool is_edit = members.has("source") && !members.has("timestamp");
    KV_ASSIGN((is_edit ? key->earlier_expiry : key->expires_at), parse_expiry(*expiry));
  } else if (has_expiry && members.has("source")) {
    key->never_expires = key->ttl == Duration::zero();
  }
  return {};
}

struct TransactionLine {
  msg::TxnKey key;
  std::optional<std::string> snapshot, source;
};

Result<TransactionLine> parse_transaction_line(BytesView line, const ExpiryOptions& expiry) {
  KV_ASSIGN(ObjectMembers members,
            ObjectMembers::parse(
                line, "give each object a line of its own, as jq -c and curl --data-binary do"));
  KV_ASSIGN(const auto name, members.take_bytes("key", ""));
  if (!name) return ObjectMembers::refusal("key", "is missing");
  msg::TxnKey key{.key = *name};
  set_expiry(expiry, &key);
  KV_TRY(take_line_condition(members, &key));
  if (key.condition != ConditionKind::none) key.action = msg::TxnAction::check;
  KV_TRY(take_line_change(members, &key));
  std::optional<std::string> snapshot = members.take("snapshot"), source = members.take("source");
  if (snapshot) {
    const bool is_guarded =
        key.condition != ConditionKind::none && key.condition != ConditionKind::present;
    if (writes(key) && !is_guarded)
      return ObjectMembers::refusal(
          "context",
          "is missing from a line of a snapshot, which could then replace a newer write: keep the "
          "field, or delete \"snapshot\" from all lines to write without it");
  }
  // kv-get and kv-scan print these.
  for (const char* ignored : {"timestamp", "size", "dot"}) members.take(ignored);
  KV_TRY(
      members.check_all_taken("is unknown: use key, value, ttl, expiry, delete, if_absent, "
                              "if_present, if_value or context"));
  return TransactionLine{std::move(key), std::move(snapshot), std::move(source)};
}

/// Passes each line that is not blank to `take`. An error names its line.
Status for_each_transaction_line(ByteSource& source, size_t bytes_max, const ExpiryOptions& expiry,
                                 const std::function<Status(TransactionLine)>& take) {
  constexpr BytesView kMark = "\xef\xbb\xbf";
  TextSource decoded(source);
  KV_ASSIGN(const std::string text, read_all(decoded, bytes_max));
  size_t number = 0;
  for (BytesView rest = text; !rest.empty();) {
    BytesView line = rest.substr(0, rest.find('\n'));
    rest.remove_prefix(std::min(line.size() + 1, rest.size()));
    ++number;
    if (line.starts_with(kMark)) line.remove_prefix(kMark.size());
    if (line.find_first_not_of(" \t\r") == BytesView::npos) continue;
    if (const Status taken = parse_transaction_line(line, expiry).and_then(take); !taken)
      return fail(ErrorKind::invalid, "line " + std::to_string(number) + ": " + taken.error().what);
  }
  return {};
}

}  // namespace

Result<std::vector<msg::TxnKey>> read_transaction_lines(
    ByteSource& source, const ExpiryOptions& expiry,
    const std::function<WallTime()>& cluster_time) {
  std::vector<msg::TxnKey> keys;
  SnapshotTally snapshots;
  std::optional<WallTime> now;
  KV_TRY(for_each_transaction_line(
      source, kTransactionTextMax, expiry, [&](TransactionLine line) -> Status {
        if (keys.size() == limits::transaction_keys_max)
          return fail(ErrorKind::invalid, "the transaction is over the limit of " +
                                              std::to_string(keys.size()) + " keys");
        // An edit that was overtaken by its key's expiry fails by its context, and can be retried.
        const WallTime ends = line.key.condition == ConditionKind::version
                                  ? line.key.expires_at
                                  : std::max(line.key.expires_at, line.key.earlier_expiry);
        if (ends != WallTime() && !now) now = cluster_time();
        if (ends != WallTime() && ends <= now)
          return fail(ErrorKind::invalid,
                      "its expiry has passed, so storing it would delete the key: remove the "
                      "expiry, or use \"delete\":true");
        keys.push_back(std::move(line.key));
        return line.snapshot ? snapshots.add(*line.snapshot) : Status();
      }));
  KV_TRY(snapshots.check_complete());
  return keys;
}

Result<WantedKeys> read_wanted_lines(ByteSource& source, const ExpiryOptions& expiry,
                                     const KeyspaceName& target) {
  WantedKeys wanted;
  SnapshotTally snapshots;
  uint64_t kept_hashes = 0;
  KV_TRY(for_each_transaction_line(
      source, kWantedBytesMax, expiry, [&](TransactionLine line) -> Status {
        msg::TxnKey& key = wanted.lines.emplace_back(std::move(line.key));
        if (key.action != msg::TxnAction::put && key.action != msg::TxnAction::remove)
          return fail(ErrorKind::invalid,
                      "--sync needs a \"value\" in each line, or \"delete\":true");
        if (key.condition != ConditionKind::none && key.condition != ConditionKind::version)
          return fail(ErrorKind::invalid, "the only condition of --sync is a \"context\"");
        if (line.source && *line.source != source_of(target, key.key.view(), 1)) {
          key.condition = ConditionKind::none;
          key.version = {};
          // A line whose key was renamed counts as removed from its export.
          const bool may_be_renamed =
              line.snapshot && line.source->starts_with(target.keyspace + ":");
          return may_be_renamed ? snapshots.add(*line.snapshot) : Status();
        }
        if (!line.snapshot) return {};
        kept_hashes += hash_of_version(key.key.view(), key.version);
        wanted.kept.emplace(key.key.view());
        return snapshots.add(*line.snapshot);
      }));
  if (const SnapshotLine all = snapshots.total(); all.count > 0)
    wanted.removed = {.name = all.name - kept_hashes, .count = all.count - wanted.kept.size()};
  return wanted;
}

std::vector<size_t> read_keys_of(const msg::ClientTxn& txn) {
  std::vector<size_t> indices;
  for (size_t i = 0; i < txn.keys.size(); ++i)
    if (txn.keys[i].action == msg::TxnAction::read) indices.push_back(i);
  return indices;
}

std::string transaction_result_lines(const msg::PutDone& done, const std::vector<size_t>& indices,
                                     const KeyspaceName& origin) {
  std::string lines;
  for (const size_t index : indices) {
    const msg::KeyRecord& row = done.records.at(index);
    JsonLine line;
    line.bytes("key", row.key.view());
    row.record.siblings.empty() ? line.null("value")
                                : line.bytes("value", row.record.siblings[0].value.view());
    line.text("context", context_to_text(row.record.context));
    line.text("source", source_of(origin, row.key.view(), 1));
    for (const Sibling& sibling : row.record.siblings)
      sibling.expiry ? line.text("expiry", time_text(*sibling.expiry)) : line.null("expiry");
    lines += line.line();
  }
  return lines;
}

Error error_of_transaction(const msg::PutDone& done) {
  Error error = error_of_change(done.answer, done.detail);
  if (done.answer == Answer::conflict && !done.records.empty())
    error.what = printable(done.records[0].key.view()) + ": " + error.what;
  return error;
}

Result<std::string> values_as_object(const std::vector<msg::KeyRecord>& snapshot) {
  JsonLine object;
  for (const msg::KeyRecord& row : snapshot) {
    const auto& siblings = row.record.siblings;
    const BytesView value = siblings.empty() ? BytesView() : siblings[0].value.view();
    if (!is_utf8(row.key.view()) || !is_utf8(value))
      return fail(
          ErrorKind::invalid,
          printable(row.key.view()) +
              ": the key or its value is not UTF-8, so a filter cannot read it: use --jsonl");
    siblings.empty() ? object.null(row.key.view()) : object.text(row.key.view(), value);
  }
  return object.line();
}

Result<std::vector<msg::TxnKey>> changes_to_object(const std::vector<msg::KeyRecord>& snapshot,
                                                   BytesView object, const ExpiryOptions& expiry,
                                                   WallTime now) {
  KV_ASSIGN(ObjectMembers members,
            ObjectMembers::parse(
                object, object.empty() ? "it is empty"
                                       : "it begins with " + printable(object.substr(0, 40))));
  std::vector<msg::TxnKey> keys;
  for (const msg::KeyRecord& row : snapshot) {
    const std::string name(row.key.view());
    if (!members.has(name))
      return ObjectMembers::refusal(name, "is missing: print every key, with null to delete it");
    keys.push_back(change_of_snapshot(row, members.take(name), expiry, now));
  }
  KV_TRY(members.check_all_taken("is not one of the transaction's keys: name it as an argument"));
  return keys;
}

}  // namespace kv
