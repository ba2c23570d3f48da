#include "libkv/storage/memory/arena.h"

#include <algorithm>

#include "libkv/base/assert.h"
#include "libkv/base/thresholds.h"
#include "libkv/storage/memory/huge_page.h"

namespace kv {

namespace {
constexpr size_t kSmallBlockBytes = 64 << 10;
/// Every block begins at a multiple of it. So what padding costs depends on the pieces alone, not
/// on where the system puts a block: a memtable is full after the same writes each time.
constexpr size_t kAlignmentMax = 64;
}  // namespace

char* Arena::allocate(size_t bytes, size_t alignment) {
  KV_ASSERT(alignment <= kAlignmentMax);
  bytes = (bytes + alignof(void*) - 1) & ~(alignof(void*) - 1);
  // A large piece gets a block of its own, so that the rest of the current one is not wasted.
  if (bytes > thresholds.arena_shared_bytes_max) {
    used_bytes_.fetch_add(bytes, std::memory_order_relaxed);
    return new_block(bytes, kAlignmentMax);
  }
  size_t padding = padding_to(alignment);
  if (padding + bytes > free_bytes_) {
    begin_block();
    padding = padding_to(alignment);
  }
  used_bytes_.fetch_add(padding + bytes, std::memory_order_relaxed);
  char* piece = free_begin_ + padding;
  free_begin_ += padding + bytes;
  free_bytes_ -= padding + bytes;
  return piece;
}

/// Small blocks until there is enough that a huge one is not mostly air; at once for a memtable
/// that will fill some: small ones would leave holes in the heap that hardly anything fits in.
void Arena::begin_block() {
  const bool huge = std::max(reserved_bytes(), expected_bytes_) >= kHugePageBytes;
  free_bytes_ = huge ? kHugePageBytes : kSmallBlockBytes;
  free_begin_ = huge ? keep(new_huge_page(), {kHugePageAlignment}, free_bytes_)
                     : new_block(free_bytes_, kAlignmentMax);
}

size_t Arena::padding_to(size_t alignment) const {
  return -reinterpret_cast<uintptr_t>(free_begin_) & (alignment - 1);
}

char* Arena::new_block(size_t bytes, size_t alignment) {
  const auto align = std::align_val_t{alignment};
  return keep(static_cast<char*>(::operator new(bytes, align)), {align}, bytes);
}

char* Arena::keep(char* block, FreeBlock free, size_t bytes) {
  blocks_.emplace_back(block, free);
  reserved_bytes_.fetch_add(bytes, std::memory_order_relaxed);
  claim_.grow(bytes);
  return blocks_.back().get();
}

}  // namespace kv
