// Memory handed out in order and freed all at once: what a memtable's entries live in. One thread
// allocates; any thread may read what was published to it and ask for reserved_bytes().
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <new>
#include <vector>

#include "libkv/storage/memory/memory_budget.h"

namespace kv {

class Arena {
 public:
  /// Charges its blocks to the memtables' part of `budget`, unless that is null. `expected_bytes`
  /// is the size that it will probably reach, and only chooses the size of its first blocks.
  explicit Arena(std::shared_ptr<MemoryBudget> budget = nullptr, size_t expected_bytes = 0)
      : claim_(std::move(budget), MemoryHolder::memtables), expected_bytes_(expected_bytes) {}
  Arena(const Arena&) = delete;
  Arena& operator=(const Arena&) = delete;

  /// `bytes` of memory aligned for pointers, valid as long as the arena; a power of two up to 64
  /// may be asked for as another `alignment`.
  char* allocate(size_t bytes, size_t alignment = alignof(void*));
  /// Memory taken from the system, including what is not handed out yet.
  size_t reserved_bytes() const { return reserved_bytes_.load(std::memory_order_relaxed); }
  /// Memory handed out.
  size_t used_bytes() const { return used_bytes_.load(std::memory_order_relaxed); }

 private:
  struct FreeBlock {
    std::align_val_t alignment;
    void operator()(char* block) const { ::operator delete(block, alignment); }
  };

  char* keep(char* block, FreeBlock free, size_t bytes);
  char* new_block(size_t bytes, size_t alignment);
  void begin_block();
  size_t padding_to(size_t alignment) const;

  MemoryClaim claim_;
  const size_t expected_bytes_;
  std::vector<std::unique_ptr<char, FreeBlock>> blocks_;
  char* free_begin_ = nullptr;
  size_t free_bytes_ = 0;
  std::atomic<size_t> reserved_bytes_{0};
  std::atomic<size_t> used_bytes_{0};
};

}  // namespace kv
