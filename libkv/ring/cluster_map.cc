#include "libkv/ring/cluster_map.h"

#include <algorithm>

#include "libkv/base/assert.h"

namespace kv {

namespace {

template <typename Container, typename Id>
auto find_by_id(const Container& container, Id id) -> decltype(&container.front()) {
  const auto found = std::find_if(container.begin(), container.end(),
                                  [id](const auto& element) { return element.id == id; });
  return found == container.end() ? nullptr : &*found;
}

}  // namespace

bool share_host(const Labels& a, const Labels& b) {
  return !a.host.empty() && a.host == b.host && a.dc == b.dc;
}

std::string counts_text(const std::vector<DataCentreCount>& counts) {
  std::string text;
  for (const DataCentreCount& count : counts)
    text.append(text.empty() ? "" : ",")
        .append(count.dc)
        .append("=")
        .append(std::to_string(count.copies));
  return text;
}

const char* to_string(DaemonKind kind) {
  switch (kind) {
    case DaemonKind::node:
      return "kv-node";
    case DaemonKind::gossip:
      return "kv-gossip";
    case DaemonKind::coordinator:
      return "kv-coordinator";
    case DaemonKind::repair:
      return "kv-repair";
  }
  KV_ASSERT(false);
}

const char* to_string(MemberState state) {
  switch (state) {
    case MemberState::active:
      return "active";
    case MemberState::standby:
      return "standby";
    case MemberState::leaving:
      return "leaving";
    case MemberState::dead:
      return "dead";
  }
  KV_ASSERT(false);
}

const MemberInfo* ClusterMap::member(MemberNumber number) const {
  const auto found =
      std::lower_bound(members.begin(), members.end(), number,
                       [](const MemberInfo& info, MemberNumber n) { return info.number < n; });
  return found == members.end() || found->number != number ? nullptr : &*found;
}

const char* to_string(ClientRole role) {
  constexpr std::array kNames = {"read", "write", "admin", "monitor"};
  return kNames.at(static_cast<size_t>(role));
}

const char* to_string(NOrigin origin) {
  constexpr std::array kNames = {"unknown", "chosen", "automatic"};
  return kNames.at(static_cast<size_t>(origin));
}

uint64_t key_fingerprint(const std::string& key) {
  uint64_t fingerprint = 0;
  for (const char byte : key) fingerprint = fingerprint << 8 | static_cast<unsigned char>(byte);
  return fingerprint;
}

bool ClusterMap::has_revoked(const std::string& key) const {
  return std::ranges::count(revoked_keys, key_fingerprint(key)) > 0;
}

Release ClusterMap::release_of_fields() const {
  const auto is_new = [](const Keyspace& each) { return each.pending || each.has_loss; };
  return std::ranges::any_of(keyspaces, is_new) ? Release{8} : kOldestServedRelease;
}

// A member of 0.7.0 would abort a staged transaction that has been acknowledged.
Release ClusterMap::release_needed() const {
  return release >= 8 && may_have_intents() ? Release{8} : release_of_fields();
}

const ClientAccess* ClusterMap::client(const std::string& key) const {
  const auto found = std::find_if(clients.begin(), clients.end(),
                                  [&key](const ClientAccess& client) { return client.key == key; });
  return found == clients.end() ? nullptr : &*found;
}

bool ClusterMap::is_dead(MemberNumber number) const {
  const MemberInfo* info = member(number);
  return info != nullptr && info->state == MemberState::dead;
}

std::vector<MemberInfo> ClusterMap::active_members() const {
  std::vector<MemberInfo> active;
  for (const MemberInfo& info : members)
    if (info.state == MemberState::active) active.push_back(info);
  return active;
}

const Keyspace* ClusterMap::keyspace(const std::string& name) const {
  const auto found = std::find_if(keyspaces.begin(), keyspaces.end(),
                                  [&name](const Keyspace& k) { return k.name == name; });
  return found == keyspaces.end() ? nullptr : &*found;
}

const Keyspace* ClusterMap::keyspace(KeyspaceId id) const {
  return find_by_id(keyspaces, id);
}

const Placement* ClusterMap::placement(PlacementId id) const {
  return find_by_id(placements, id);
}

const PartitionRow* ClusterMap::row(const PartitionKey& key) const {
  const Placement* found = placement(key.placement);
  return found == nullptr || key.partition >= found->table.size() ? nullptr
                                                                  : &found->table[key.partition];
}

}  // namespace kv
