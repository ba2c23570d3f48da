// The bytes of one block: of a fixed size, moved but not copied, and not cleared before they are
// filled, which would cost a quarter of unpacking them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <cstring>
#include <utility>

#include "libkv/base/bytes.h"
#include "libkv/storage/memory/block_pool.h"

namespace kv {

/// Whose memory a block has.
enum class BlockHome : uint8_t {
  pool,  ///< block_pool.h: for what stays, and is read at random.
  heap,  ///< For blocks that are read once, and must not count as growth of the cache.
};

class BlockBytes {
 public:
  BlockBytes() = default;
  /// A copy.
  explicit BlockBytes(BytesView bytes, BlockHome home = BlockHome::pool)
      : BlockBytes(of_size(bytes.size(), home)) {
    if (!bytes.empty()) std::memcpy(data_, bytes.data(), bytes.size());
  }
  /// With anything in them.
  static BlockBytes of_size(size_t size, BlockHome home = BlockHome::pool) {
    BlockBytes bytes;
    bytes.home_ = home;
    bytes.size_ = bytes.taken_ = size;
    if (size == 0) return bytes;
    bytes.data_ = static_cast<char*>(home == BlockHome::pool ? BlockPool::instance().allocate(size)
                                                             : ::operator new(size));
    return bytes;
  }
  BlockBytes(BlockBytes&& other) noexcept { swap(other); }
  BlockBytes& operator=(BlockBytes&& other) noexcept {
    swap(other);
    return *this;
  }
  ~BlockBytes() {
    if (taken_ == 0) return;
    home_ == BlockHome::pool ? BlockPool::instance().free(data_, taken_) : ::operator delete(data_);
  }
  /// Without what is behind `size` bytes, which stays in memory. REQUIRES: it has as many.
  void cut(size_t size) { size_ = size; }

  char* data() { return data_; }
  const char* data() const { return data_; }
  size_t size() const { return size_; }
  bool empty() const { return size_ == 0; }
  BytesView view() const { return {data_, size_}; }
  /// What they take in memory, of the pool's.
  size_t memory_bytes() const { return taken_ == 0 ? 0 : BlockPool::piece_bytes(taken_); }

 private:
  void swap(BlockBytes& other) noexcept {
    std::swap(data_, other.data_);
    std::swap(size_, other.size_);
    std::swap(taken_, other.taken_);
    std::swap(home_, other.home_);
  }

  char* data_ = nullptr;
  size_t size_ = 0;
  size_t taken_ = 0;  ///< As it was asked for.
  BlockHome home_ = BlockHome::pool;
};

}  // namespace kv
