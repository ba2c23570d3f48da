#include "libkv/service/packing.h"

#include <utility>

#include "libkv/base/compression.h"
#include "libkv/base/thresholds.h"
#include "libkv/codec/message_limits.h"

namespace kv {

Frame pack(Frame frame, const FrameHead& head) {
  if (frame.size() < thresholds.packed_frame_bytes_min ||
      frame.size() > limits::packed_frame_bytes_max)
    return frame;
  std::string compressed = compress(frame.view(), Compression::zstd);
  if (compressed.empty()) return frame;
  FrameBuilder builder;
  builder.add(msg::Packed{static_cast<uint32_t>(frame.size()), SharedBytes(std::move(compressed))});
  return builder.take(head);
}

Result<Frame> unpack(const msg::Packed& packed) {
  const auto wrong = [] { return fail(ErrorKind::format, "a packed frame does not unpack"); };
  if (packed.frame_bytes > limits::packed_frame_bytes_max) return wrong();
  std::string bytes(packed.frame_bytes, '\0');
  if (!decompress(packed.compressed.view(), Compression::zstd, bytes.data(), bytes.size()))
    return wrong();
  return Frame(std::move(bytes));
}

}  // namespace kv
