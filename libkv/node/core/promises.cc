#include "libkv/node/core/promises.h"

#include <algorithm>
#include <string>

#include "libkv/base/hash.h"
#include "libkv/base/planted.h"
#include "libkv/base/thresholds.h"
#include "libkv/meta/decimal_row.h"

namespace kv {

namespace {

constexpr const char* kTable = "registers";
constexpr const char* kCeiling = "ceiling";
constexpr size_t kPlaces = 32;  // Of a partition.
/// Microseconds by which the ceiling is raised ahead, and how near to it that is begun.
constexpr uint64_t kAhead = 4'000'000;
constexpr uint64_t kNear = 2'000'000;

}  // namespace

Result<std::unique_ptr<Promises>> Promises::open(MetaStore& meta, Commit commit) {
  KV_ASSIGN(const std::optional<uint64_t> ceiling, read_decimal(meta, kTable, kCeiling));
  return std::unique_ptr<Promises>(new Promises(ceiling.value_or(0), std::move(commit)));
}

Promises::Promises(uint64_t ceiling, Commit commit)
    : commit_(std::move(commit)),
      floor_(KV_PLANTED(forget_ceiling) ? 0 : ceiling),
      ceiling_(ceiling) {
  for (Named* named : {&recent_, &before_}) named->max_load_factor(0.75F);
}

/// The table grows if too many keys collide, so clients must not be able to choose such keys. The
/// seed is an address, which differs between processes. No result depends on the table's order.
size_t Promises::NameHash::operator()(const Name& name) const {
  return hash64({reinterpret_cast<const char*>(&name.key), sizeof name.key},
                reinterpret_cast<uintptr_t>(&kTable));
}

Promises::Name Promises::name_of(const PartitionKey& partition, KeyspaceId keyspace,
                                 BytesView key) {
  Hash128 hash = hash128(key);
  hash.low ^= keyspace;
  return {partition, hash};
}

Ballot Promises::of(const Name& name) const {
  const auto found = recent_.find(name);
  return found != recent_.end() ? found->second : earlier_promise(name);
}

Ballot Promises::earlier_promise(const Name& name) const {
  if (const auto found = before_.find(name); found != before_.end()) return found->second;
  const auto found = together_.find(name.partition);
  return found == together_.end() ? Ballot() : found->second[name.key.low % kPlaces];
}

void Promises::bind(const Name& name, const Ballot& ballot) {
  const auto [entry, is_new] = recent_.try_emplace(name);
  entry.value() = std::max(is_new ? earlier_promise(name) : entry->second, ballot);
  if (recent_.size() <= thresholds.recent_promises) return;
  for (const auto& [old, highest] : before_) {
    std::vector<Ballot>& places = together_[old.partition];
    if (places.empty()) places.resize(kPlaces);
    Ballot& place = places[old.key.low % kPlaces];
    place = std::max(place, highest);
  }
  before_.swap(recent_);
  recent_.clear();
}

void Promises::when_covered(uint64_t time, Then then) {
  if (covers(time)) return then({});
  waiting_.emplace_back(time, std::move(then));
}

bool Promises::covers(uint64_t time) {
  if (time + kNear >= ceiling_) raise(time);
  return time < ceiling_;
}

void Promises::raise(uint64_t time) {
  if (is_raising_) return;
  is_raising_ = true;
  const uint64_t next = time + kAhead;
  MetaTransaction rows;
  rows.put(kTable, kCeiling, std::to_string(next));
  commit_(std::move(rows), [this, next](const Status& kept) {
    is_raising_ = false;
    if (kept) ceiling_ = std::max(ceiling_, next);
    // Each may have to wait for another rise, which it asks for.
    for (auto& [wanted, then] : std::exchange(waiting_, {})) {
      if (kept) {
        when_covered(wanted, std::move(then));
      } else {
        then(kept);
      }
    }
  });
}

}  // namespace kv
