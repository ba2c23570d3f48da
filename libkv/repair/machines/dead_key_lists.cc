#include "libkv/repair/machines/dead_key_lists.h"

#include <algorithm>
#include <iterator>
#include <tuple>

#include "libkv/base/contains.h"
#include "libkv/base/planted.h"
#include "libkv/model/value_strip.h"
#include "libkv/ring/slot_members.h"

namespace kv {

namespace {

using KeyDigests = std::vector<msg::KeyDigest>;

auto order_of(const msg::KeyDigest& key) {
  return std::make_tuple(key.keyspace, key.key.view(), key.digest.high, key.digest.low);
}

KeyDigests listed_by_all(const std::vector<DeadKeyList>& lists) {
  KeyDigests agreed = lists.back().told.keys;
  for (size_t i = 0; i + 1 < lists.size() && !KV_PLANTED(purge_unagreed); ++i) {
    KeyDigests both;
    std::ranges::set_intersection(agreed, lists[i].told.keys, std::back_inserter(both), {},
                                  order_of, order_of);
    agreed = std::move(both);
  }
  return agreed;
}

std::optional<KeyPosition> end_of_shortest(const std::vector<DeadKeyList>& lists) {
  std::optional<KeyPosition> shortest;
  for (const auto& [member, told] : lists) {
    if (!told.more) continue;
    const KeyPosition end =
        told.end.key.empty() && !told.keys.empty()
            ? KeyPosition(told.keys.back().keyspace, told.keys.back().key.view())
            : KeyPosition(told.end.keyspace, told.end.key.view());
    shortest = std::min(shortest.value_or(end), end);
  }
  return shortest;
}

/// Returns the keys up to `end` that are not agreed, in order, once for each owner that has them.
KeyDigests unagreed_of_owners(const std::vector<DeadKeyList>& lists, const PartitionRow& row,
                              const KeyDigests& agreed, const std::optional<KeyPosition>& end) {
  KeyDigests keys;
  for (const auto& [member, told] : lists)
    if (std::ranges::contains(row.slots, member, &Slot::owner))
      std::ranges::set_difference(told.keys, agreed, std::back_inserter(keys), {}, order_of,
                                  order_of);
  std::erase_if(keys, [&end](const msg::KeyDigest& key) {
    return end && KeyPosition(key.keyspace, key.key.view()) > *end;
  });
  std::ranges::sort(keys, {}, order_of);
  return keys;
}

}  // namespace

DeadKeyVerdict compare_dead_keys(const std::vector<DeadKeyList>& lists, const PartitionRow& row,
                                 const PurgeChoice& choice) {
  DeadKeyVerdict verdict;
  verdict.end = end_of_shortest(lists);
  KeyDigests agreed = listed_by_all(lists);
  const KeyDigests unagreed = KV_PLANTED(wait_for_full_disks)
                                  ? KeyDigests()
                                  : unagreed_of_owners(lists, row, agreed, verdict.end);
  verdict.has_unagreed = !unagreed.empty();
  // A kv-node ignores the request to strip a cp record, or one that was listed to be trimmed.
  for (auto key = unagreed.begin(), next = key; key != unagreed.end(); key = next) {
    next = std::ranges::upper_bound(key, unagreed.end(), order_of(*key), {}, order_of);
    if (std::cmp_less(next - key, majority_of(row.slots))) continue;
    verdict.to_strip.push_back(*key);
    if (!contains(choice.expired_only, key->keyspace))
      verdict.to_strip.back().digest = strip_digest(key->digest);
  }
  for (msg::KeyDigest& key : agreed)
    (contains(choice.expired_only, key.keyspace) ? verdict.to_strip : verdict.to_drop)
        .push_back(std::move(key));
  return verdict;
}

}  // namespace kv
