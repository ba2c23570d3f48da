// Reads a request's body without copying all of it. The body must outlive it.
#pragma once

#include "libkv/cli/byte_source.h"

namespace kv::http {

struct BodySource final : ByteSource {
  explicit BodySource(BytesView whole) : body(whole) {}

  Result<size_t> read(std::span<char> into) override {
    const size_t count = body.copy(into.data(), into.size(), offset);
    offset += count;
    return count;
  }

  BytesView body;
  size_t offset = 0;
};

}  // namespace kv::http
