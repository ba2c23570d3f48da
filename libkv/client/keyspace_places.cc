#include "libkv/client/keyspace_places.h"

#include <algorithm>

#include "libkv/base/hash.h"

namespace kv {

namespace {
constexpr Duration kHomeProbeInterval = 30s;
constexpr size_t kPlacesMax = 16'384;
}  // namespace

KeyspacePlaces::Key KeyspacePlaces::key_of(const ClientMessage& request, const RouteTable& table) {
  return std::visit(
      [&table](const auto& message) {
        Quorum quorum = Quorum::majority;
        if constexpr (requires { message.r; }) quorum = Quorum{message.r};
        if constexpr (requires { message.w; }) quorum = Quorum{message.w};
        const bool may_be_local = quorum == Quorum::keyspace || quorum == Quorum::local;
        return Key{hash64(message.keyspace),
                   may_be_local && !table.is_linearizable(message.keyspace)};
      },
      request);
}

std::optional<size_t> KeyspacePlaces::find(const Key& key, bool may_probe, Instant now) {
  const auto found = places_.find(key);
  if (found == places_.end() || found->second.coordinator == kHome) return std::nullopt;
  Place& place = found->second;
  if (key.may_be_local || !may_probe || now < place.next_probe) return place.coordinator;
  place.next_probe = now + kHomeProbeInterval;
  return std::nullopt;
}

void KeyspacePlaces::set(const Key& key, size_t place, Instant now) {
  if (places_.size() >= kPlacesMax) places_.erase(places_.begin());
  Place& known = places_[key];
  if (known.coordinator != place) known = {place, now + kHomeProbeInterval};
}

void KeyspacePlaces::on_failed(const Key& key, size_t coordinator) {
  std::erase_if(places_, [&](const auto& each) {
    return each.second.coordinator == coordinator &&
           (each.first == key || !each.first.may_be_local);
  });
}

bool KeyspacePlaces::is_home_needed_beside(const Key& key) const {
  return std::ranges::any_of(places_, [&](const auto& each) {
    return each.first.may_be_local && each.first != key && each.second.coordinator == kHome;
  });
}

void KeyspacePlaces::forget_home() {
  std::erase_if(places_, [](const auto& each) { return each.second.coordinator == kHome; });
}

}  // namespace kv
