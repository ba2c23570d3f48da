#include "libkv/protocol/first_map.h"

#include <algorithm>

#include "libkv/base/limits.h"
#include "libkv/ring/voters.h"

namespace kv {

namespace {

constexpr uint32_t kPartitionsDefault = 256;

Result<std::vector<MemberInfo>> take_members(const std::vector<msg::Introduced>& introduced) {
  std::vector<MemberInfo> members;
  for (const msg::Introduced& one : introduced) {
    const std::string name = "member " + std::to_string(one.member.number);
    if (!one.cluster.is_none() || one.epoch != 0)
      return fail(ErrorKind::invalid, name + " is in a cluster already: " + one.cluster.to_hex());
    members.push_back(one.member);
  }
  if (members.empty()) return fail(ErrorKind::invalid, "a cluster needs at least one member");
  std::sort(members.begin(), members.end(),
            [](const MemberInfo& a, const MemberInfo& b) { return a.number < b.number; });
  for (size_t i = 1; i < members.size(); ++i)
    if (members[i].number == members[i - 1].number)
      return fail(ErrorKind::invalid,
                  "two members call themselves member " + std::to_string(members[i].number));
  return members;
}

Result<uint8_t> partition_bits_of(uint32_t partitions) {
  if (partitions == 0) partitions = kPartitionsDefault;
  for (unsigned bits = 0; bits <= limits::partition_bits_max; ++bits)
    if (partitions == 1u << bits) return static_cast<uint8_t>(bits);
  return fail(ErrorKind::invalid, "the number of partitions must be a power of 2 up to " +
                                      std::to_string(1u << limits::partition_bits_max) + ", and " +
                                      std::to_string(partitions) + " is not");
}

}  // namespace

Result<FirstMap> first_map(const std::vector<msg::Introduced>& members,
                           const FirstMapOptions& options) {
  FirstMap first;
  ClusterMap& map = first.map;
  map.cluster = options.cluster;
  map.epoch = 1;
  map.reason = "created";
  KV_ASSIGN(map.members, take_members(members));
  KV_ASSIGN(map.partition_bits, partition_bits_of(options.partitions));
  map.voters = choose_voters(map.members);
  for (const WantedKeyspace& keyspace : options.keyspaces)
    KV_TRY(add_keyspace(keyspace, &map, &first.warnings));
  KV_TRY(check(map));
  return first;
}

}  // namespace kv
