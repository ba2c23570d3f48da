#include "libkv/cli/text_source.h"

#include <algorithm>
#include <bit>
#include <cstring>
#include <locale>
#include <string_view>

namespace kv {
namespace {

using namespace std::string_view_literals;

constexpr size_t kDecodedChunkBytes = 64 << 10;
/// Bytes that are searched for a NUL.
constexpr size_t kLookBytes = 4096;

/// An input that is no text begins with `start`, in which `?` stands for any byte.
struct Foreign {
  BytesView start;
  const char* what;
};

constexpr Foreign kForeign[] = {
    {"\x1f\x8b\x08"sv, "is compressed by gzip: gzip -dc makes text of it"},
    {"BZh?1AY&SY"sv, "is compressed by bzip2: bzip2 -dc makes text of it"},
    {"\xfd"
     "7zXZ\0"sv,
     "is compressed by xz: xz -dc makes text of it"},
    {"\x28\xb5\x2f\xfd"sv, "is compressed by zstd: zstd -dc makes text of it"},
    {"PK\x03\x04?\0"sv,
     "is a ZIP archive, as Excel's .xlsx is: save the sheet as CSV, and use --csv"},
    {"kv-dump\n?\0"sv, "is a dump: kv-restore reads it"},
    {"\xff\xfe\0\0"sv, "is UTF-32: iconv -f UTF-32 -t UTF-8 converts it"},
    {"\0\0\xfe\xff"sv, "is UTF-32: iconv -f UTF-32 -t UTF-8 converts it"},
};

enum class Match { no, not_yet, yes };

Match match(BytesView start, BytesView pattern) {
  const size_t count = std::min(start.size(), pattern.size());
  for (size_t i = 0; i < count; ++i) {
    if (pattern[i] != '?' && pattern[i] != start[i]) return Match::no;
  }
  return count == pattern.size() ? Match::yes : Match::not_yet;
}

// Every second byte of the first four is a NUL, and the others are ASCII, or letters of Western
// Europe. A byte-order mark is missing, so this is a guess, and good enough for a refusal only.
Match looks_like_utf16(BytesView start, size_t first_nul) {
  const size_t count = std::min<size_t>(start.size(), 4);
  for (size_t i = 0; i < count; ++i) {
    const auto byte = static_cast<unsigned char>(start[i]);
    const bool is_text =
        (byte >= ' ' && byte < 0x7f) || byte >= 0xa0 || (i > 1 && byte >= '\t' && byte <= '\r');
    if (i % 2 == first_nul ? byte != 0 : !is_text) return Match::no;
  }
  return count == 4 ? Match::yes : Match::not_yet;
}

// A text of kv's own begins with such a mark where its first key does, but has no NUL, which TSV
// escapes. A compressed file has one soon, and so has UTF-16: in the next tab or line end.
Match has_mark(BytesView start, BytesView mark) {
  const Match marked = match(start, mark);
  if (marked != Match::yes || start.find('\0') != BytesView::npos) return marked;
  return start.size() < kLookBytes ? Match::not_yet : Match::no;
}

}  // namespace

Result<bool> TextSource::read_more() {
  const size_t held = raw_.size();
  raw_.resize(held + kDecodedChunkBytes);
  const auto count = source_.read(std::span(raw_).subspan(held));
  raw_.resize(held + count.value_or(0));
  if (!count) return fail(count.error());
  has_ended_ = *count == 0;
  return !has_ended_;
}

// Finds out what the input is from as few bytes as that takes: whoever writes one line and waits
// for its effect must not be kept waiting.
Status TextSource::begin() {
  for (bool is_open = true; is_open;) {
    KV_ASSIGN(const bool more, read_more());
    is_open = false;
    const auto is = [&](Match match) {
      is_open = is_open || (more && match == Match::not_yet);
      return match == Match::yes;
    };
    for (const Foreign& foreign : kForeign) {
      if (is(has_mark(raw_, foreign.start)))
        return fail(ErrorKind::invalid, std::string("the input ") + foreign.what);
    }
    if (is(looks_like_utf16(raw_, 1)) || is(looks_like_utf16(raw_, 0))) {
      return fail(ErrorKind::invalid,
                  "the input looks like UTF-16 without a byte-order mark: iconv -f UTF-16LE -t "
                  "UTF-8 (or UTF-16BE) converts it");
    }
    if (is(has_mark(raw_, "\xff\xfe"))) encoding_ = Encoding::utf16_little;
    if (is(has_mark(raw_, "\xfe\xff"))) encoding_ = Encoding::utf16_big;
  }
  has_begun_ = true;
  // An empty text is saved as the mark alone.
  if (has_ended_ && (raw_ == "\xff\xfe" || raw_ == "\xfe\xff")) raw_.clear();
  if (encoding_ != Encoding::bytes) raw_.erase(0, 2);
  return {};
}

// Moves all whole characters of raw_ into ready_.
Status TextSource::convert() {
  using Utf16ToUtf8 = std::codecvt<char16_t, char8_t, std::mbstate_t>;
  const bool is_native =
      (encoding_ == Encoding::utf16_little) == (std::endian::native == std::endian::little);
  std::u16string units(raw_.size() / 2, 0);
  std::memcpy(units.data(), raw_.data(), 2 * units.size());
  if (!is_native)
    for (char16_t& unit : units) unit = std::rotl<uint16_t>(unit, 8);
  std::u8string text(3 * units.size(), 0);
  std::mbstate_t state{};
  const char16_t* unread = nullptr;
  char8_t* end = nullptr;
  if (std::use_facet<Utf16ToUtf8>(std::locale::classic())
          .out(state, units.data(), units.data() + units.size(), unread, text.data(),
               text.data() + text.size(), end) == Utf16ToUtf8::error)
    return fail(ErrorKind::invalid, "the input is damaged UTF-16: half of a character is missing");
  ready_.append(text.data(), end);
  raw_.erase(0, 2 * static_cast<size_t>(unread - units.data()));
  if (has_ended_ && !raw_.empty())
    return fail(ErrorKind::invalid, "the input is damaged UTF-16: it ends within a character");
  return {};
}

Result<size_t> TextSource::read(std::span<char> into) {
  if (!has_begun_) KV_TRY(begin());
  while (offset_ == ready_.size()) {
    ready_.clear();
    offset_ = 0;
    if (encoding_ == Encoding::bytes) {
      if (raw_.empty() && !has_ended_) return source_.read(into);
      ready_.swap(raw_);
      if (ready_.empty()) return 0;
      break;
    }
    KV_TRY(convert());
    if (!ready_.empty()) break;
    if (has_ended_) return 0;
    KV_TRY(read_more());
  }
  const size_t count = std::min(into.size(), ready_.size() - offset_);
  std::copy_n(ready_.data() + offset_, count, into.data());
  offset_ += count;
  return count;
}

}  // namespace kv
