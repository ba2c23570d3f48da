// Accounts for the encrypted copy of a large frame on one TCP connection.
//
// libzmq releases a frame as soon as it has encrypted it, and keeps the copy until the kernel has
// taken all of it and the socket has room again. It encrypts the next frame only then. So the
// connection's position in its stream of bytes shows whether the copy still exists.
//
// on_release() may be called on libzmq's thread, and bytes() on one other thread.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>

namespace kv {

class EncryptedCopy {
 public:
  /// Counting the copy of a smaller frame is not worth a system call.
  static constexpr size_t kFrameBytesMin = 32U << 10;

  explicit EncryptedCopy(int connection) : connection_(connection) {}

  void on_release(size_t frame_bytes);
  /// Returns the size of the copy that libzmq holds, or 0. REQUIRES: the connection is open.
  size_t bytes();

 private:
  const int connection_;
  std::atomic<size_t> bytes_ = 0;
  std::atomic<uint64_t> end_ = 0;  ///< The copy's end in the connection's stream of bytes.
  uint64_t freed_end_ = 0;         ///< That of the last copy that bytes() has found to be gone.
};

}  // namespace kv
