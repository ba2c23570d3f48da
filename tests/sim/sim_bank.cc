#include "tests/sim/sim_bank.h"

namespace kv {

namespace {

constexpr uint64_t kAccounts = 12;

SharedBytes bank_key(const std::string& name) {
  return SharedBytes(std::string(kBankPrefix) + name);
}

int64_t balance_in(const Record& record) {
  return record.siblings.empty() ? 0 : std::stoll(std::string(record.siblings[0].value.view()));
}

msg::TxnKey set_balance(const msg::KeyRecord& read, int64_t balance) {
  msg::TxnKey key{read.key, balance == 0 ? msg::TxnAction::remove : msg::TxnAction::put};
  if (balance != 0) key.value = SharedBytes(std::to_string(balance));
  key.condition = ConditionKind::version;
  key.version = version_in(read.record.context).value();
  return key;
}

}  // namespace

std::string audit_bank(const std::map<std::string, Sibling>& copy, WallTime now) {
  int64_t total = 0;
  std::map<BytesView, int> leases;
  for (const auto& [key, stored] : copy) {
    if (!key.starts_with(kBankPrefix)) continue;
    if (!stored.expiry) total += std::stoll(std::string(stored.value.view()));
    if (stored.expiry && *stored.expiry > now) ++leases[stored.value.view()];
  }
  for (const auto& [holder, count] : leases)
    if (count != 2) return "it has only one lease of " + std::string(holder);
  return total == 0 ? "" : "its total is " + std::to_string(total) + ", and not 0";
}

SimTeller::SimTeller(SimCluster& cluster, SimHost host, uint64_t seed)
    : SimRequester(cluster, host, seed), id_(host) {
  run();
}

void SimTeller::advance(Replies replies, Instant now) {
  if (now >= wake_) {
    wake_ = Instant::max();
    if (!is_finished_) begin();
  }
  for (const auto& [number, reply] : replies) {
    const auto& done = std::get<msg::PutDone>(reply);
    if (std::exchange(is_reading_, false) && done.answer == Answer::ok) {
      write(done);
    } else {
      wake_ = now + 1ms * static_cast<int>(random().below(40));
    }
  }
}

msg::ClientTxn SimTeller::new_transaction() {
  msg::ClientTxn txn;
  txn.keyspace = "cp";
  txn.time_left = 2s;
  txn.put = {id_, ++requests_};
  return txn;
}

void SimTeller::begin() {
  msg::ClientTxn txn = new_transaction();
  is_reading_ = random().chance(0.95);
  const uint64_t first = random().below(kAccounts);
  const uint64_t second = (first + 1 + random().below(kAccounts - 1)) % kAccounts;
  if (is_reading_) {
    txn.keys = {{bank_key(std::to_string(first))}, {bank_key(std::to_string(second))}};
  } else {
    const SharedBytes holder(std::to_string(id_) + "." + std::to_string(requests_));
    const Duration ttl = 10ms * static_cast<int>(1 + random().below(100));
    for (const char* name : {"lease-a", "lease-b"})
      txn.keys.push_back({bank_key(name), msg::TxnAction::put, holder, ttl});
  }
  start(requests_, std::move(txn));
}

void SimTeller::write(const msg::PutDone& snapshot) {
  msg::ClientTxn txn = new_transaction();
  const msg::KeyRecord& from = snapshot.records.at(0);
  const msg::KeyRecord& to = snapshot.records.at(1);
  const int64_t balance = balance_in(from.record);
  if (random().chance(0.2)) {
    // A backup does not follow a batch, which must not hide the transactions before it.
    txn.is_batch = true;
    txn.keys = {set_balance(from, balance), set_balance(to, balance_in(to.record))};
    return start(requests_, std::move(txn));
  }
  if (balance != 0 && random().chance(0.3)) {
    const msg::TxnKey same = set_balance(from, balance);
    msg::ClientPut put;
    put.keyspace = txn.keyspace;
    put.time_left = txn.time_left;
    put.put = txn.put;
    put.key = same.key;
    put.value = same.value;
    put.condition = same.condition;
    put.version = same.version;
    return start(requests_, std::move(put));
  }
  const int64_t amount = balance != 0 && random().chance(0.4)
                             ? balance
                             : 1 + static_cast<int64_t>(random().below(1'000'000));
  txn.keys = {set_balance(from, balance - amount), set_balance(to, balance_in(to.record) + amount)};
  start(requests_, std::move(txn));
}

}  // namespace kv
