// libsodium has base64, too, but it runs in constant time, and takes three times as long: 5.4 ns
// for each byte instead of 1.8 to encode, and 7.5 instead of 2.6 to decode. With binary values of
// 1 kB, that would add over half to the processor time of `kv-scan --jsonl`, and a fifth to that of
// `kv-put --jsonl`.
#include "libkv/base/base64.h"

#include <array>
#include <cstdint>

namespace kv {
namespace {

constexpr std::string_view kAlphabet =
    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
constexpr std::string_view kUrlAlphabet =
    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
constexpr uint8_t kNone = 0xff;

constexpr std::array<uint8_t, 256> make_values(std::string_view alphabet) {
  std::array<uint8_t, 256> values{};
  for (auto& value : values) value = kNone;
  for (size_t i = 0; i < alphabet.size(); ++i) {
    values[static_cast<unsigned char>(alphabet[i])] = static_cast<uint8_t>(i);
  }
  return values;
}
constexpr auto kValues = make_values(kAlphabet);
constexpr auto kUrlValues = make_values(kUrlAlphabet);

Status remove_padding(BytesView& text) {
  if (text.size() % 4 != 0) {
    return fail(ErrorKind::invalid, "base64 must be padded to a multiple of 4 characters");
  }
  for (int i = 0; i < 2 && text.ends_with('='); ++i) text.remove_suffix(1);
  return {};
}

}  // namespace

void append_base64(std::string& out, BytesView bytes, Base64 form) {
  const std::string_view alphabet = form == Base64::url ? kUrlAlphabet : kAlphabet;
  const auto byte = [&](size_t i) {
    return i < bytes.size() ? static_cast<uint32_t>(static_cast<unsigned char>(bytes[i])) : 0u;
  };
  for (size_t i = 0; i < bytes.size(); i += 3) {
    const uint32_t group = byte(i) << 16 | byte(i + 1) << 8 | byte(i + 2);
    out += alphabet[group >> 18];
    out += alphabet[group >> 12 & 63];
    if (i + 1 < bytes.size()) out += alphabet[group >> 6 & 63];
    if (i + 2 < bytes.size()) out += alphabet[group & 63];
  }
  if (form == Base64::standard) out.append((3 - bytes.size() % 3) % 3, '=');
}

Result<std::string> decode_base64(BytesView text, Base64 form) {
  if (form == Base64::standard) KV_TRY(remove_padding(text));
  if (text.size() % 4 == 1) return fail(ErrorKind::invalid, "base64 that is cut short");
  const auto& values = form == Base64::url ? kUrlValues : kValues;
  std::string out;
  out.reserve((text.size() * 3) / 4);
  uint32_t group = 0;
  int bits = 0;
  for (char c : text) {
    const uint8_t value = values[static_cast<unsigned char>(c)];
    if (value == kNone) return fail(ErrorKind::invalid, "a character that is not base64");
    group = (group << 6 | value) & 0xffff;
    bits += 6;
    if (bits >= 8) {
      bits -= 8;
      out += static_cast<char>(group >> bits & 0xff);
    }
  }
  if ((group & ((1u << bits) - 1)) != 0) {
    return fail(ErrorKind::invalid, "base64 with stray bits at its end");
  }
  return out;
}

}  // namespace kv
