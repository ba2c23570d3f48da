#include "libkv/node/maintenance/tree_answers.h"

#include <algorithm>
#include <utility>

#include "libkv/base/planted.h"
#include "libkv/model/short_nodes.h"
#include "libkv/node/formats/node_limits.h"
#include "libkv/node/maintenance/key_listing.h"
#include "libkv/protocol/messages/answer_to.h"

namespace kv {

Answer TreeAnswers::place(Epoch planned, const PartitionKey& partition) const {
  Standing standing;
  const Answer answer = core_.partitions.place(planned, partition, &standing);
  if (answer != Answer::ok) return answer;
  return standing.holds_own() ? Answer::ok : Answer::not_replica;
}

template <typename Request>
void TreeAnswers::refuse(Asker asker, const Request& request, Answer why) {
  ++core_.counters.refused;
  core_.answers.answer(asker, answer_to(request, why, core_.epoch()));
}

template <typename Request, typename Told>
void TreeAnswers::answer_when_durable(Asker asker, const Request& request, Told told) {
  Told failed = answer_to(request, Answer::io, told.epoch);
  core_.store.durable.when_all_durable(
      [this, asker, told = std::move(told), failed = std::move(failed)](const Status& durable) {
        core_.answers.answer(asker, durable ? told : failed);
      });
}

void TreeAnswers::on(Asker asker, const msg::TreeRoots& request, Instant) {
  msg::TreeRootsTold told = answer_to(request, Answer::ok, core_.epoch());
  told.in_doubt = core_.partitions.in_doubt;
  for (const PartitionKey& partition : request.partitions) {
    if (place(request.epoch, partition) != Answer::ok) continue;
    const MerkleTree* tree = core_.store.leaves.tree(partition);
    if (tree == nullptr) continue;
    told.roots.push_back({partition, tree->root(), is_refilling(partition)});
  }
  answer_when_durable(asker, request, std::move(told));
}

void TreeAnswers::on(Asker asker, const msg::TreeLeaves& request, Instant) {
  const Answer placed = place(request.epoch, request.partition);
  if (placed != Answer::ok) return refuse(asker, request, placed);
  const MerkleTree* tree = core_.store.leaves.tree(request.partition);
  if (tree == nullptr) {
    const bool unreadable =
        core_.store.leaves.state(request.partition) == Leaves::State::unreadable;
    return refuse(asker, request, unreadable ? Answer::corrupt : Answer::busy);
  }
  msg::TreeLeavesTold told = answer_to(request, Answer::ok, core_.epoch());
  if (!request.leaves.empty()) {
    told.short_nodes = encode_short_leaves(request.leaves, *tree, request.salt);
  } else if (request.level == 0) {
    told.leaves = tree->leaves();
  } else {
    const unsigned level = std::min<unsigned>(request.level, tree->depth());
    told.level = level == tree->depth() ? 0 : static_cast<uint8_t>(level);
    told.leaves = tree->children(level, request.within);
    if (request.salt != 0)
      told.short_nodes =
          encode_short_nodes(request.within, std::exchange(told.leaves, {}), request.salt);
  }
  told.refilling = is_refilling(request.partition);
  told.in_doubt = core_.partitions.in_doubt;
  told.keys = tree->keys();
  answer_when_durable(asker, request, std::move(told));
}

void TreeAnswers::on(Asker asker, const msg::LeafKeys& request, Instant deadline) {
  const Answer placed = place(request.epoch, request.partition);
  if (placed != Answer::ok) return refuse(asker, request, placed);
  if (!std::is_sorted(request.leaves.begin(), request.leaves.end()) ||
      request.held.size() > limits::repair_keys_per_page) {
    return refuse(asker, request, Answer::invalid);
  }
  if (core_.walks >= limits::range_walks_max) return refuse(asker, request, Answer::busy);
  KeyListing listing;
  listing.asker = asker;
  listing.id = request.id;
  listing.ranges = {records_between(request.partition, {request.after_keyspace, request.after},
                                    {request.last_keyspace, request.last})};
  if (!request.held.empty()) listing.held.emplace(request.held, request.salt);
  listing.keys_max = limits::repair_keys_per_page;
  if (request.keys_max > 0) listing.keys_max = std::min<size_t>(listing.keys_max, request.keys_max);
  listing.deadline = deadline;
  listing.walk_bytes_max = request.walk_bytes_max;
  if (request.salvage) listing.salvages = request.partition;
  if (!request.all_leaves && !KV_PLANTED(list_equal_leaves)) {
    listing.takes_key = [leaves = request.leaves,
                         bits = core_.partitions.map->partition_bits](const ParsedRecordKey& key) {
      const uint32_t leaf = leaf_of_key(bits, key.keyspace, key.name);
      return std::binary_search(leaves.begin(), leaves.end(), leaf);
    };
  }
  list_keys(core_, std::move(listing));
}

void TreeAnswers::on(Asker asker, const msg::StreamPage& request, Instant /*deadline*/) {
  refuse(asker, request, Answer::invalid);
}

}  // namespace kv
