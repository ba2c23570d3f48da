// msgpack_bench: reads an array of five fields, like a get, with MsgpackReader and with
// msgpack-cxx's unpack() and convert(). Neither copies the strings. Prints nanoseconds per message
// and the ratio.
#include <algorithm>
#include <chrono>
#include <cstdio>
#include <string_view>
#include <tuple>

#include <msgpack.hpp>

#include "libkv/codec/msgpack_reader.h"
#include "libkv/codec/msgpack_writer.h"

namespace {

constexpr int kMessages = 1'000'000;
constexpr int kRounds = 5;

uint64_t read_with_reader(std::string_view bytes) {
  kv::MsgpackReader reader(bytes);
  reader.fields(5);
  uint64_t sum = reader.unsigned_integer();
  sum += reader.unsigned_integer();
  sum += reader.bytes().size();
  sum += reader.bytes().size();
  return sum + (reader.boolean() ? 1 : 0);
}

uint64_t read_with_library(std::string_view bytes) {
  const auto refer = [](msgpack::type::object_type, size_t, void*) { return true; };
  const msgpack::object_handle tree = msgpack::unpack(bytes.data(), bytes.size(), refer);
  const auto [id, time, keyspace, key, strict] =
      tree->as<std::tuple<uint64_t, uint64_t, std::string_view, std::string_view, bool>>();
  return id + time + keyspace.size() + key.size() + (strict ? 1 : 0);
}

/// Returns nanoseconds per message, and adds what was read to `sum`.
double measure(uint64_t (*read)(std::string_view), std::string_view bytes, uint64_t* sum) {
  const auto began = std::chrono::steady_clock::now();
  for (int i = 0; i < kMessages; ++i) *sum += read(bytes);
  const std::chrono::duration<double, std::nano> took = std::chrono::steady_clock::now() - began;
  return took.count() / kMessages;
}

}  // namespace

int main() try {
  kv::MsgpackWriter writer;
  writer.array(5);
  writer.unsigned_integer(123'456'789);
  writer.unsigned_integer(5'000'000);
  writer.bytes("default");
  writer.bytes("user000000012345");
  writer.boolean(true);
  double own = 1e9, library = 1e9;
  uint64_t own_sum = 0, library_sum = 0;
  for (int round = 0; round < kRounds; ++round) {
    own = std::min(own, measure(read_with_reader, writer.written(), &own_sum));
    library = std::min(library, measure(read_with_library, writer.written(), &library_sum));
  }
  std::printf("MsgpackReader %.0f ns, msgpack::unpack %.0f ns, ratio %.1f\n", own, library,
              library / own);
  return own_sum == library_sum ? 0 : 1;
} catch (const std::exception& error) {
  std::fprintf(stderr, "msgpack_bench: %s\n", error.what());
  return 1;
}
