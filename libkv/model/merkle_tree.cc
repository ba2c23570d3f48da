#include "libkv/model/merkle_tree.h"

#include <algorithm>
#include <array>
#include <bit>
#include <utility>

#include "libkv/base/assert.h"
#include "libkv/base/planted.h"

namespace kv {

namespace {

constexpr unsigned kBitsPerLevel = 4;
static_assert(1u << kBitsPerLevel == MerkleTree::kChildren);

// Hashed as little-endian bytes, so that members of any make agree. Compared between members:
// never change.
template <size_t kCount>
uint64_t hash_of_words(const std::array<uint64_t, kCount>& words) {
  static_assert(std::endian::native == std::endian::little);
  return hash64(BytesView(reinterpret_cast<const char*>(words.data()), sizeof(words)));
}

}  // namespace

LeafSum& LeafSum::operator+=(const LeafSum& other) {
  hash += other.hash;
  keys = static_cast<uint16_t>(keys + other.keys);
  return *this;
}

LeafSum& LeafSum::operator-=(const LeafSum& other) {
  hash -= other.hash;
  keys = static_cast<uint16_t>(keys - other.keys);
  return *this;
}

MerkleTree::MerkleTree(unsigned partition_bits)
    : partition_bits_(partition_bits),
      leaf_count_(1u << (kLeafBits - partition_bits)),
      depth_((kLeafBits - partition_bits + kBitsPerLevel - 1) / kBitsPerLevel) {
  KV_ASSERT(partition_bits < kLeafBits && depth_ <= kDepthMax);
  for (unsigned level = 0; level < depth_; ++level)
    first_[level + 1] = first_[level] + node_count(level);
}

uint32_t MerkleTree::leaf_of(Token token, unsigned partition_bits) {
  const Token below_partition = token << partition_bits;
  return static_cast<uint32_t>(below_partition >> (64 - (kLeafBits - partition_bits)));
}

const MerkleTree::Page* MerkleTree::find_page(uint32_t number) const {
  return pages_.empty() || page_places_[number] == 0 ? nullptr : &pages_[page_places_[number] - 1];
}

void MerkleTree::add(uint32_t leaf, const LeafSum& sum) {
  static_assert((1U << kLeafBits) / kPageLeaves <= UINT16_MAX);
  KV_ASSERT(leaf < leaf_count_);
  if (pages_.empty()) {
    page_places_.resize(page_count());
    inner_.resize(first_[depth_]);
    is_known_.resize(first_[depth_], 1);  // Above empty leaves every node is 0.
  }
  uint16_t& place = page_places_[leaf / kPageLeaves];
  if (place == 0) {
    pages_.emplace_back();
    place = static_cast<uint16_t>(pages_.size());
  }
  Page& page = pages_[place - 1];
  page.hashes[leaf % kPageLeaves] += sum.hash;
  uint16_t& count = page.keys[leaf % kPageLeaves];
  keys_ -= count;
  count = static_cast<uint16_t>(count + sum.keys);
  keys_ += count;
  forget_above(leaf);
}

void MerkleTree::forget_above(uint32_t leaf) {
  uint32_t index = leaf;
  for (unsigned level = depth_; level > 0; --level) {
    index /= kChildren;
    // Nor is any above it.
    if (std::exchange(is_known_[first_[level - 1] + index], uint8_t{0}) == 0) return;
  }
}

void MerkleTree::add(const MerkleTree& other) {
  KV_ASSERT(leaf_count_ == other.leaf_count_);
  for (uint32_t number = 0; number < page_count(); ++number) {
    const Page* page = other.find_page(number);
    for (uint32_t i = 0; page != nullptr && i < kPageLeaves; ++i)
      if (const LeafSum sum{page->hashes[i], page->keys[i]}; sum != LeafSum{})
        add(number * kPageLeaves + i, sum);
  }
}

LeafSum MerkleTree::sum(uint32_t leaf) const {
  KV_ASSERT(leaf < leaf_count_);
  const Page* page = find_page(leaf / kPageLeaves);
  if (page == nullptr) return {};
  return {page->hashes[leaf % kPageLeaves], page->keys[leaf % kPageLeaves]};
}

uint32_t MerkleTree::node_count(unsigned level) const {
  KV_ASSERT(level <= depth());
  const unsigned shift = kBitsPerLevel * (depth() - level);
  return static_cast<uint32_t>((uint64_t{leaf_count_} + (uint64_t{1} << shift) - 1) >> shift);
}

uint64_t MerkleTree::node(unsigned level, uint32_t index) const {
  KV_ASSERT(index < node_count(level));
  if (pages_.empty()) return 0;
  if (level == depth()) return leaf(index);
  const uint32_t place = first_[level] + index;
  if (is_known_[place] == 0) {
    inner_[place] = hash_of_children(level, index);
    is_known_[place] = 1;
  }
  return inner_[place];
}

uint64_t MerkleTree::hash_of_children(unsigned level, uint32_t index) const {
  std::array<uint64_t, kChildren> children{};
  const uint32_t first = index * kChildren;
  const uint32_t end = std::min(first + kChildren, node_count(level + 1));
  for (uint32_t child = first; child < end; ++child) {
    children[child - first] = node(level + 1, child);
  }
  if (KV_PLANTED(hash_without_a_child)) children.back() = 0;
  const bool nothing =
      std::all_of(children.begin(), children.end(), [](uint64_t hash) { return hash == 0; });
  return nothing ? 0 : hash_of_words(children);
}

uint64_t MerkleTree::root() const {
  return node(0, 0);
}

std::vector<std::pair<uint32_t, uint64_t>> MerkleTree::leaves() const {
  std::vector<std::pair<uint32_t, uint64_t>> found;
  for (uint32_t number = 0; number < page_count(); ++number) {
    const Page* page = find_page(number);
    for (uint32_t i = 0; page != nullptr && i < kPageLeaves; ++i)
      if (page->hashes[i] != 0) found.emplace_back(number * kPageLeaves + i, page->hashes[i]);
  }
  return found;
}

std::vector<std::pair<uint32_t, uint64_t>> MerkleTree::children(
    unsigned level, const std::vector<uint32_t>& parents) const {
  std::vector<std::pair<uint32_t, uint64_t>> found;
  for (const uint32_t parent : parents) {
    if (parent >= node_count(level - 1)) continue;
    const uint32_t end = std::min((parent + 1) * kChildren, node_count(level));
    for (uint32_t index = parent * kChildren; index < end; ++index) {
      const uint64_t hash = node(level, index);
      if (hash != 0) found.emplace_back(index, hash);
    }
  }
  return found;
}

bool MerkleTree::operator==(const MerkleTree& other) const {
  if (leaf_count_ != other.leaf_count_) return false;
  static constexpr Page kEmpty;
  for (uint32_t number = 0; number < page_count(); ++number) {
    const Page *own = find_page(number), *others = other.find_page(number);
    if (own != others && *(own ? own : &kEmpty) != *(others ? others : &kEmpty)) return false;
  }
  return true;
}

uint32_t short_hash(uint64_t hash, uint64_t salt) {
  if (hash == 0) return 0;
  return std::max(uint32_t{1}, static_cast<uint32_t>(hash_of_words(std::array{hash, salt})));
}

uint64_t leaf_hash(KeyspaceId keyspace, Token token, const Hash128& record_digest) {
  return hash_of_words(
      std::array{token, uint64_t{keyspace}, record_digest.high, record_digest.low});
}

}  // namespace kv
