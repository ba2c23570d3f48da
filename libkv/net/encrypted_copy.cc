#include "libkv/net/encrypted_copy.h"

#include <optional>

#include <poll.h>

#include "libkv/zmtp/tcp_state.h"

namespace kv {

namespace {

std::optional<uint64_t> bytes_written(int connection) {
  return sample_tcp(connection).transform([](const TcpSample& sample) {
    return sample.acknowledged + sample.unacknowledged;
  });
}

bool is_freed(int connection, uint64_t end) {
  // At the release, libzmq may still have had 8 KiB of earlier frames to write.
  constexpr uint64_t kEndErrorBytes = 16U << 10;
  const std::optional<uint64_t> written = bytes_written(connection);
  if (!written || *written >= end + kEndErrorBytes) return true;
  pollfd room{connection, POLLOUT, 0};
  return *written >= end && ::poll(&room, 1, 0) != 0;
}

}  // namespace

void EncryptedCopy::on_release(size_t frame_bytes) {
  const std::optional<uint64_t> written = bytes_written(connection_);
  if (!written) return;
  bytes_ = frame_bytes;
  end_ = *written + frame_bytes;
}

size_t EncryptedCopy::bytes() {
  const uint64_t end = end_;
  if (end != freed_end_ && !is_freed(connection_, end)) return bytes_;
  freed_end_ = end;
  return 0;
}

}  // namespace kv
