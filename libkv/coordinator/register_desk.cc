#include "libkv/coordinator/register_desk.h"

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

std::optional<RegisterLead> RegisterDesk::begun(const std::string& name, uint64_t operation) {
  running_[name] = operation;
  const auto place = places_.find(name);
  if (place == places_.end()) return std::nullopt;
  RegisterLead lead = std::move(place->second->second);
  bytes_ -= bytes_of(name, lead);
  leads_.erase(place->second);
  places_.erase(place);
  return lead;
}

void RegisterDesk::ended(const std::string& name, std::optional<RegisterLead> lead) {
  running_.erase(name);
  if (!lead || lead->record.value_bytes() > thresholds.lead_value_bytes_max) return;
  // A value may be a small part of a large message, which would be kept with it.
  for (Sibling& sibling : lead->record.siblings)
    sibling.value = SharedBytes::copy_of(sibling.value.view());
  leads_.emplace_front(name, std::move(*lead));
  places_[name] = leads_.begin();
  bytes_ += bytes_of(name, leads_.front().second);
  while (bytes_ > thresholds.leads_bytes_max) {
    bytes_ -= bytes_of(leads_.back().first, leads_.back().second);
    places_.erase(leads_.back().first);
    leads_.pop_back();
  }
}

}  // namespace kv
