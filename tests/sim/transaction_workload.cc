#include "tests/sim/transaction_workload.h"

#include <algorithm>

#include "libkv/protocol/messages/transaction_request.h"

namespace kv {

namespace {

using SerialResult = LinearOperation::Result;

constexpr uint64_t kWorkloadClient = 7;

std::string workload_key(size_t key) {
  return "cp/100" + std::to_string(key);
}

size_t index_of_key(BytesView name) {
  return static_cast<size_t>(name.back() - '0');
}

SharedBytes workload_value(size_t key, const Version& version) {
  return SharedBytes(workload_key(key) + "=" + std::to_string(version.number));
}

template <typename Request>
Request workload_request(Duration time) {
  Request request;
  request.keyspace = "cp";
  request.time_left = time;
  return request;
}

}  // namespace

ClientMessage TransactionWorkload::begin_get(const std::string& key, Instant now, size_t* number) {
  *number = operations_.size();
  operations_.push_back({.begun = now, .accesses = {{.key = index_of_key(key), .reads = true}}});
  auto get = workload_request<msg::ClientGet>(2s);
  get.key = SharedBytes::copy_of(key);
  return get;
}

/// Adds an access to the newest operation.
msg::TxnKey TransactionWorkload::draw_access(size_t key, bool writes, ConditionKind condition_max,
                                             Instant now) {
  KeyAccess access{.key = key, .reads = !writes && random_.chance(0.9), .writes = writes};
  msg::TxnKey asked{.key = SharedBytes(workload_key(key)),
                    .action = access.reads ? msg::TxnAction::read : msg::TxnAction::check};
  // The checker takes a value for the version that wrote it, which a renewal would replace.
  if (has_ranges_) condition_max = ConditionKind::version;
  if (random_.chance(0.2) && last_seen_[key] != Version()) {
    asked.condition = access.condition =
        static_cast<ConditionKind>(1 + random_.below(static_cast<uint64_t>(condition_max)));
    asked.version = access.expected = last_seen_[key];
    if (asked.condition == ConditionKind::value)
      asked.expected = workload_value(key, last_seen_[key]);
  }
  if (writes)
    asked.action =
        random_.chance(has_ranges_ ? 0.45 : 0.2) ? msg::TxnAction::remove : msg::TxnAction::put;
  if (asked.action == msg::TxnAction::put) {
    const Version version{kWorkloadClient, operations_.size() - 1};
    access.written = version;
    if (has_ranges_ && asked.condition != ConditionKind::absent && random_.chance(0.2)) {
      asked.action = msg::TxnAction::renew;
      const bool has_version = asked.condition == ConditionKind::version;
      renewals_[{key, version}] = has_version ? std::optional(asked.version) : std::nullopt;
      if (!has_version) access.condition = ConditionKind::present;
    } else {
      asked.value = workload_value(key, version);
    }
    if (random_.chance(expiries_)) {
      asked.ttl = 1ms * static_cast<int>(1 + random_.below(300));
      possible_expiries_.push_back({.begun = now,
                                    .accesses = {{.key = key,
                                                  .condition = ConditionKind::version,
                                                  .expected = version,
                                                  .writes = true}}});
    }
  }
  operations_.back().accesses.push_back(access);
  return asked;
}

ClientMessage TransactionWorkload::begin_any(Instant now, size_t* number) {
  // The last key rests now and then, so that it can be purged.
  const bool rests = last_seen_.size() > 2 && now.time_since_epoch() / 3s % 2 == 0;
  const size_t keys = last_seen_.size() - (rests ? 1 : 0), first = random_.below(keys);
  const double kind = random_.unit();
  // Right after a commit, a scan is most likely to meet intents.
  const bool must_scan = std::exchange(has_just_committed_, false) && random_.chance(0.5);
  if (kind < 0.2 && !must_scan) return begin_get(workload_key(first), now, number);
  *number = operations_.size();
  operations_.push_back({.begun = now});
  const Duration time = random_.chance(0.7) ? 1s : 3s;
  if (has_ranges_ && (kind < 0.27 || must_scan || random_.chance(0.2)))
    return begin_range_read(*number, now);
  if (kind < 0.27 || must_scan) return workload_request<msg::ClientScan>(time);
  if (kind < 0.4) {
    const msg::TxnKey asked = draw_access(first, true, ConditionKind::version, now);
    auto put = workload_request<msg::ClientPut>(time);
    put.put = {kWorkloadClient, *number};
    put.key = asked.key;
    put.tombstone = asked.action == msg::TxnAction::remove;
    if (asked.action == msg::TxnAction::renew) put.mode = PutMode::renewal;
    put.value = asked.value;
    put.ttl = asked.ttl;
    put.condition = asked.condition;
    put.version = asked.version;
    return put;
  }
  auto txn = workload_request<msg::ClientTxn>(time);
  txn.put = {kWorkloadClient, *number};
  if (!holds_.empty()) return continue_hold(std::move(txn), now);
  txn.holds = kind < 0.6 && random_.chance(0.4);
  if (txn.holds) holding_.insert(*number);
  for (size_t i = 0; i < keys; ++i) {
    if (i > 0 && random_.chance(0.3)) continue;
    const bool writes = kind >= 0.6 && (i == 0 || random_.chance(0.6));
    txn.keys.push_back(draw_access((first + i) % keys, writes, ConditionKind::value, now));
  }
  return txn;
}

ClientMessage TransactionWorkload::begin_range_read(size_t number, Instant now) {
  scheduler_.set_now(now);
  RangeRead& read = range_reads_[number];
  read.task = read_range_snapshot(
      {.keyspace = "cp", .range = {"cp/", {}, {}}, .timeout = 1s},
      [this, &read](ClientMessage request) { return ask(read, std::move(request)); },
      [this] { return scheduler_.now(); });
  return read.request;
}

Task<ClientReply> TransactionWorkload::ask(RangeRead& read, ClientMessage request) {
  if (auto* scan = std::get_if<msg::ClientScan>(&request); scan != nullptr && random_.chance(0.5))
    scan->records_max = static_cast<uint32_t>(1 + random_.below(3));
  if (auto* txn = std::get_if<msg::ClientTxn>(&request))
    txn->put = {kWorkloadClient + 1, ++range_requests_};
  read.request = std::move(request);
  co_await scheduler_.wait(read.answered);
  co_return read.reply;
}

std::optional<ClientMessage> TransactionWorkload::go_on(size_t number, const ClientReply& reply,
                                                        Instant now) {
  const auto found = range_reads_.find(number);
  if (found == range_reads_.end()) {
    end(number, reply, now);
    return std::nullopt;
  }
  RangeRead& read = found->second;
  read.reply = reply;
  read.answered.notify();
  scheduler_.run(now);
  if (!read.task.value().is_done()) return read.request;
  operations_[number].ended = now;
  end_range_read(&operations_[number], read.task.value().take());
  range_reads_.erase(found);
  return std::nullopt;
}

/// A snapshot has read every key, also those that it lacks.
void TransactionWorkload::end_range_read(SerialOperation* operation,
                                         const Result<RangeSnapshot>& snapshot) {
  operation->result = snapshot ? SerialResult::done : SerialResult::nothing;
  if (!snapshot && snapshot.error().kind != ErrorKind::unavailable &&
      snapshot.error().kind != ErrorKind::busy)
    history_.violation("a snapshot was refused: " + snapshot.error().what);
  if (!snapshot) return;
  history_.checked_scan();
  for (size_t key = 0; key < last_seen_.size(); ++key)
    operation->accesses.push_back({.key = key, .reads = true});
  for (const msg::KeyRecord& row : snapshot->records)
    note_read(row.record, &operation->accesses.at(index_of_key(row.key.view())));
}

/// Any client continues the oldest hold, which may have been broken long ago.
msg::ClientTxn TransactionWorkload::continue_hold(msg::ClientTxn txn, Instant now) {
  const std::vector<size_t> keys = std::move(holds_.front().second);
  txn.continues = holds_.front().first;
  holds_.erase(holds_.begin());
  for (const size_t key : keys) {
    const bool writes = random_.chance(key == keys.front() ? 0.85 : 0.6);
    txn.keys.push_back(draw_access(key, writes, ConditionKind::value, now));
  }
  // It then only ends the hold.
  if (!changes_keys(txn)) operations_.back().accesses.clear();
  return txn;
}

void TransactionWorkload::note_read(const Record& record, KeyAccess* access) {
  if (record.intent)
    history_.violation(workload_key(access->key) + ": a client has received an intent");
  if (record.siblings.empty()) return;
  const Sibling& value = record.siblings[0];
  access->seen = last_seen_[access->key] = value.put;
  bool is_right = value.value == workload_value(access->key, value.put);
  if (const auto renewal = renewals_.find({access->key, value.put}); renewal != renewals_.end())
    is_right = renewal->second ? value.value == values_.at({access->key, *renewal->second})
                               : value.value.view().starts_with(workload_key(access->key) + "=");
  if (has_ranges_) values_[{access->key, value.put}] = value.value;
  if (!is_right)
    history_.violation(workload_key(access->key) + ": a version has another one's value");
}

void TransactionWorkload::end(size_t number, const ClientReply& reply, Instant now) {
  SerialOperation& operation = operations_[number];
  operation.ended = now;
  if (const auto* page = std::get_if<msg::ScanDone>(&reply))
    return check_scan(operation.begun, *page);
  if (const auto* got = std::get_if<msg::GetDone>(&reply)) {
    if (got->answer == Answer::ok || got->answer == Answer::not_found)
      operation.result = SerialResult::done;
    return note_read(got->record, operation.accesses.data());
  }
  const auto& done = std::get<msg::PutDone>(reply);
  if (done.answer == Answer::ok) {
    operation.result = SerialResult::done;
    for (size_t i = 0; i < done.records.size(); ++i)
      note_read(done.records[i].record, &operation.accesses.at(i));
    if (holding_.contains(number)) {
      holds_.emplace_back(version_in(done.context).value(), std::vector<size_t>());
      for (const KeyAccess& each : operation.accesses) holds_.back().second.push_back(each.key);
    }
    if (done.records.size() > 1) history_.note_transaction();
    has_just_committed_ = std::ranges::count(operation.accesses, true, &KeyAccess::writes) > 1;
  } else if (done.answer == Answer::conflict) {
    operation.result = SerialResult::refused;
    // The condition of the key that it names must be one that failed.
    for (const msg::KeyRecord& named : done.records)
      std::erase_if(operation.accesses, [&](const KeyAccess& each) {
        return each.key != index_of_key(named.key.view());
      });
  } else if (done.answer == Answer::unavailable ||
             (done.answer == Answer::denied && history_.allows_denials())) {
    operation.result = SerialResult::nothing;
  } else if (done.answer != Answer::unknown) {
    history_.violation("a valid request was refused: " + done.detail);
  }
}

void TransactionWorkload::check_scan(Instant begun, const msg::ScanDone& page) {
  if (page.answer == Answer::ok) history_.checked_scan();
  for (const msg::KeyRecord& row : page.records) {
    if (!row.key.view().starts_with("cp/")) continue;
    KeyAccess shown{.key = index_of_key(row.key.view())};
    note_read(row.record, &shown);
    const SerialOperation& writer = operations_.at(row.record.siblings.at(0).put.number);
    const auto replaces_it = [&](const SerialOperation& later) {
      return later.result == SerialResult::done && writer.ended < later.begun &&
             later.ended < begun && std::ranges::any_of(later.accesses, [&](const KeyAccess& each) {
               return each.writes && each.key == shown.key;
             });
    };
    if (writer.result == SerialResult::done && std::ranges::any_of(operations_, replaces_it))
      history_.violation(workload_key(shown.key) +
                         ": a scan shows a value that was replaced before it began");
  }
}

void TransactionWorkload::saw_proposed(const Record& record) {
  for (const auto& version : record.context.puts()) proposed_.insert(version.put);
}

void TransactionWorkload::check() {
  std::vector<SerialOperation> all = possible_expiries_;
  for (size_t i = 0; i < operations_.size(); ++i)
    if (operations_[i].result != SerialResult::unknown || proposed_.contains({kWorkloadClient, i}))
      all.push_back(operations_[i]);
  bool judged = true;
  if (const std::string what = not_serializable(all, &judged); !what.empty())
    history_.violation("not serializable: " + what);
  if (!judged) history_.violation("the transactions have too many orders to look at");
  // The run ends with a get of each key.
  for (size_t i = operations_.size() - last_seen_.size(); i < operations_.size(); ++i)
    if (operations_[i].result != SerialResult::done)
      history_.violation("a key cannot be read in the end");
}

}  // namespace kv
