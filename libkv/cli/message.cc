#include "libkv/cli/message.h"

#include <unistd.h>

#include "libkv/base/hex.h"
#include "libkv/base/terminal_text.h"
#include "libkv/base/utf8.h"

namespace kv {
namespace {

constexpr size_t kShownBytesMax = 200;

bool is_control(char c) {
  const auto value = static_cast<unsigned char>(c);
  return value < 0x20 || value == 0x7f;
}

}  // namespace

std::string printable(std::string_view text) {
  const bool cut = text.size() > kShownBytesMax;
  text = text.substr(0, kShownBytesMax);
  const bool as_text = is_utf8(text) && !has_c1_control(text);
  std::string out;
  for (char c : text) {
    if (is_control(c) || (!as_text && static_cast<unsigned char>(c) >= 0x80)) {
      out += hex_escape(c);
    } else {
      out += c;
    }
  }
  return cut ? out + "..." : out;
}

void Messages::write(std::string_view what, std::string_view end) const {
  std::string line = program_ + ": ";
  append_for_terminal(line, what);
  line.append(end);
  if (transcript_ != nullptr) {
    transcript_->append(line);
    return;
  }
  [[maybe_unused]] const auto written = ::write(STDERR_FILENO, line.data(), line.size());
}

void Messages::say(std::string_view what) const {
  write(what, "\n");
}

void Messages::ask(std::string_view what) const {
  write(what, "");
}

void Messages::say(std::string_view key, std::string_view what) const {
  say((key.empty() ? "''" : printable(key)).append(": ").append(what));
}

void Messages::say(std::string_view key, const Error& error) const {
  say(key, std::string(to_string(error.kind)) + ": " + error.what);
}

}  // namespace kv
