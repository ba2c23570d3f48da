#include "libkv/coordinator/register_desk.h"

#include <utility>

#include "libkv/base/assert.h"
#include "libkv/base/thresholds.h"

namespace kv {

namespace {
constexpr size_t kLeadOverhead = 400;  ///< About so much beside name and record.
constexpr size_t kVersionBytes = 32;

size_t bytes_of(const std::string& name, const RegisterLead& lead) {
  return kLeadOverhead + 2 * name.size() + lead.record.value_bytes() +
         kVersionBytes * lead.record.context.puts().size() +
         (lead.record.intent ? lead.record.intent->key_bytes() : 0);
}
}  // namespace

std::string RegisterDesk::name_of(KeyspaceId keyspace, BytesView key) {
  std::string name;
  name.reserve(sizeof keyspace + key.size());
  name.append(reinterpret_cast<const char*>(&keyspace), sizeof keyspace).append(key);
  return name;
}

std::optional<RegisterLead> RegisterDesk::begun(const std::string& name, uint64_t operation) {
  const auto place = places_.find(name);
  if (place == places_.end()) {
    running_.push_front({name, operation});
    places_.emplace(running_.front().name, running_.begin());
    return std::nullopt;
  }
  Entry& entry = *place->second;
  KV_ASSERT(entry.lead.has_value());
  bytes_ -= bytes_of(name, *entry.lead);
  running_.splice(running_.begin(), leads_, place->second);
  entry.operation = operation;
  return std::exchange(entry.lead, std::nullopt);
}

void RegisterDesk::ended(const std::string& name, std::optional<RegisterLead> lead) {
  const auto place = places_.find(name);
  KV_ASSERT(place != places_.end());
  const Entries::iterator entry = place->second;
  const bool is_large = lead && lead->record.value_bytes() > thresholds.lead_value_bytes_max;
  // Every step that resolves an intent may need the value.
  if (!lead || (is_large && lead->record.intent)) {
    places_.erase(place);
    running_.erase(entry);
    return;
  }
  // A value may be a small part of a large message, which would be kept with it.
  lead->lacks_value |= is_large;
  for (Sibling& sibling : lead->record.siblings)
    sibling.value = is_large ? SharedBytes() : SharedBytes::copy_of(sibling.value.view());
  bytes_ += bytes_of(name, *lead);
  entry->operation = 0;
  entry->lead = std::move(lead);
  leads_.splice(leads_.begin(), running_, entry);
  while (bytes_ > thresholds.leads_bytes_max) {
    bytes_ -= bytes_of(leads_.back().name, *leads_.back().lead);
    places_.erase(leads_.back().name);
    leads_.pop_back();
  }
}

}  // namespace kv
