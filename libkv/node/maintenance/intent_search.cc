#include "libkv/node/maintenance/intent_search.h"

#include <algorithm>

#include "libkv/base/thresholds.h"
#include "libkv/codec/record_codec.h"
#include "libkv/node/formats/key_layout.h"

namespace kv {

namespace {

/// Returns a random sample if they are many, so that those that cannot be settled hide no others.
std::vector<std::string> old_intents(ReplicaCore& core) {
  const Instant then = core.now() - limits::abandoned_intent_age;
  std::vector<std::string> engine_keys;
  size_t count = 0;
  for (const auto& [key, intent] : core.intents) {
    if (intent.since > then) continue;
    if (++count <= thresholds.sampled_intents) {
      engine_keys.push_back(key);
    } else if (const size_t place = core.random.below(count); place < engine_keys.size()) {
      engine_keys[place] = key;
    }
  }
  return engine_keys;
}

}  // namespace

std::vector<msg::KeyName> keys_with_old_intents(ReplicaCore& core) {
  std::vector<msg::KeyName> names;
  for (const std::string& key : old_intents(core))
    if (const auto parsed = parse_record_key(key))
      names.push_back({parsed->keyspace, SharedBytes::copy_of(parsed->name)});
  return names;
}

void IntentSearch::begin() {
  const std::vector<PartitionKey> held = core_.partitions.held();
  for (const Keyspace& keyspace : core_.partitions.map->keyspaces) {
    if (!keyspace.may_have_intents() || KV_PLANTED(txn_forget_intents_at_a_start)) continue;
    for (const PartitionKey& partition : held)
      if (partition.placement == keyspace.placement) unread_.push_back({partition, keyspace.id});
  }
}

void IntentSearch::on_found(const std::string& engine_key, size_t bytes) {
  core_.intents.try_emplace(engine_key, ReplicaCore::KnownIntent{core_.began});
  core_.lock_space.on_locked(engine_key, bytes);
}

void IntentSearch::on_time(Instant now) {
  if (now < next_look_) return;
  next_look_ = now + 1s;
  for (const std::string& key : old_intents(core_)) verify(key);
  core_.lock_space.expire(now, [this](const auto& key) { return core_.intents.contains(key); });
}

void IntentSearch::verify(const std::string& engine_key) {
  core_.turns.run(engine_key, [this, engine_key](const Result<Lookup>& found) {
    if (found && (!found->value || !has_intent(found->value->view())))
      core_.intents.erase(engine_key);
  });
}

void IntentSearch::report(Report* status) const {
  const Instant now = core_.now();
  std::map<KeyspaceId, Duration> oldest;
  for (const auto& [key, intent] : core_.intents)
    if (const auto parsed = parse_record_key(key))
      oldest[parsed->keyspace] = std::max(oldest[parsed->keyspace], now - intent.since);
  Report ages = Report::array();
  for (const auto& [keyspace, age] : oldest)
    ages.append(Report::object()
                    .set("keyspace", keyspace)
                    .set("age_us", static_cast<uint64_t>(microseconds_of(age))));
  status->set("intents", core_.intents.size()).set("searches_intents", is_walking());
  status->set("oldest_intents", std::move(ages));
}

}  // namespace kv
