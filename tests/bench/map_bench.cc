// Measures the map of a large cluster: its size, and each change while one more member joins.
//
// usage: map_bench [MEMBERS] [PARTITION BITS]        1000 14
#include <cstdio>
#include <cstdlib>
#include <ctime>
#include <set>
#include <string>

#include "libkv/codec/map_codec.h"
#include "libkv/ring/map_change.h"
#include "libkv/ring/ring_moves.h"
#include "libkv/ring/voters.h"

namespace kv {
namespace {

double cpu_ms() {
  return static_cast<double>(std::clock()) * 1e3 / CLOCKS_PER_SEC;
}

template <typename Work>
auto timed(const char* what, Work work) {
  const double began = cpu_ms();
  auto result = work();
  std::printf("%-44s %8.1f ms\n", what, cpu_ms() - began);
  return result;
}

/// The cluster has three data centres, and twenty members a rack.
MemberInfo member(MemberNumber number) {
  MemberInfo info;
  info.number = number;
  info.labels = {"dc" + std::to_string(number % 3),
                 "rack" + std::to_string(number % 3) + "-" + std::to_string(number / 60),
                 "host" + std::to_string(number)};
  for (std::string& endpoint : info.endpoints)
    endpoint =
        "tcp://10.0." + std::to_string(number / 250) + "." + std::to_string(number % 250) + ":7001";
  return info;
}

int run(MemberNumber members, uint8_t partition_bits) {
  ClusterMap map;
  map.cluster = {1, 2};
  map.epoch = 1;
  map.partition_bits = partition_bits;
  for (MemberNumber number = 1; number <= members; ++number) map.members.push_back(member(number));
  map.voters = choose_voters(map.members);
  std::vector<std::string> warnings;
  const bool is_made =
      timed("the first table", [&] { return add_keyspace({}, &map, &warnings).has_value(); });
  if (!is_made) return 2;

  const std::string bytes = timed("encoding", [&] { return encode_map(map); });
  std::printf("%-44s %8.0f KiB\n", "the map", static_cast<double>(bytes.size()) / 1024);
  if (!timed("decoding and checking", [&] { return decode_map(bytes).has_value(); })) return 2;

  auto next = with_member(map, member(static_cast<MemberNumber>(members + 1)));
  size_t changes = 0, moved = 0;
  double longest = 0;
  while (next) {
    map = std::move(*next);
    ++changes;
    moved = std::max(moved, moves_left(map).slots);
    MoveWords words;
    std::set<MemberNumber> ready;
    for (const MemberInfo& info : map.members) {
      words[info.number] = {};
      ready.insert(info.number);
    }
    const double began = cpu_ms();
    RingStep step = take_steps(map, words);
    if (!step.next) step = begin_moves(map, ready);
    longest = std::max(longest, cpu_ms() - began);
    if (!step.next) break;
    next = std::move(*step.next);
  }
  std::printf("%-44s %8zu changes, %zu copies move at most at a time\n", "one more member", changes,
              moved);
  std::printf("%-44s %8.1f ms\n", "making the next map, the longest", longest);
  return 0;
}

}  // namespace
}  // namespace kv

int main(int argc, char** argv) {
  const int members = argc > 1 ? std::atoi(argv[1]) : 1000;
  const int bits = argc > 2 ? std::atoi(argv[2]) : 14;
  return kv::run(static_cast<kv::MemberNumber>(members), static_cast<uint8_t>(bits));
}
