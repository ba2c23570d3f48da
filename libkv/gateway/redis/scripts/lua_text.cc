#include "libkv/gateway/redis/scripts/lua_text.h"

#include <algorithm>
#include <cctype>

namespace kv::redis {

namespace {

/// Returns the length of the long string at the start, such as `[==[text]==]`, or 0.
size_t long_string_length(BytesView text) {
  const size_t second = text.find_first_not_of('=', 1);
  if (!text.starts_with('[') || second == BytesView::npos || text[second] != '[') return 0;
  const size_t end = text.find("]" + std::string(second - 1, '=') + "]", second);
  return end == BytesView::npos ? text.size() : end + second + 1;
}

/// Returns the length of the word, string, comment or sign at the start.
size_t lua_token_length(BytesView text) {
  if (text.starts_with("--")) {
    const size_t length = text.substr(2).starts_with('[') ? long_string_length(text.substr(2)) : 0;
    return length > 0 ? 2 + length : text.find_first_of("\r\n");
  }
  if (const size_t length = text[0] == '[' ? long_string_length(text) : 0) return length;
  size_t end = 1;
  if (text[0] == '"' || text[0] == '\'') {
    while (end < text.size() && text[end] != text[0]) end += text[end] == '\\' ? 2 : 1;
    return end + 1;
  }
  while (is_name_byte(text[0]) && end < text.size() && is_name_byte(text[end])) ++end;
  const bool is_comparison =
      BytesView("=~<>").find(text[0]) != BytesView::npos && text.substr(1, 1) == "=";
  return is_comparison ? 2 : end;
}

/// Returns the index of the comma that ends the expression at `first`. It stops early at a loop or
/// a function, whose statements could have commas.
size_t end_of_expression(const std::vector<BytesView>& tokens, size_t first) {
  int depth = 0;
  size_t i = first;
  for (; i < tokens.size() && tokens[i] != "function" && tokens[i] != "for"; ++i) {
    if (tokens[i] == "," && depth == 0) break;
    if (tokens[i] == "(" || tokens[i] == "[" || tokens[i] == "{") ++depth;
    if (tokens[i] == ")" || tokens[i] == "]" || tokens[i] == "}") --depth;
  }
  return i;
}

}  // namespace

bool is_name_byte(char c) {
  return std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '_';
}

std::vector<BytesView> lua_tokens(BytesView source) {
  std::vector<BytesView> tokens;
  while (!source.empty()) {
    const BytesView token = source.substr(0, lua_token_length(source));
    if (!token.starts_with("--") && std::isspace(static_cast<unsigned char>(token[0])) == 0)
      tokens.push_back(token);
    source.remove_prefix(token.size());
  }
  return tokens;
}

std::string with_numeric_loops(BytesView source) {
  const std::vector<BytesView> tokens = lua_tokens(source);
  std::string text;
  const char* copied = source.data();
  const auto insert_before = [&](BytesView token, BytesView addition) {
    text.append(copied, token.data()).append(addition);
    copied = token.data();
  };
  for (size_t i = 3; i < tokens.size(); ++i) {
    if (tokens[i - 3] != "for" || tokens[i - 1] != "=") continue;
    const size_t end = end_of_expression(tokens, i);
    const bool is_literal =
        end == i + 1 && std::isdigit(static_cast<unsigned char>(tokens[i][0])) != 0;
    if (end == tokens.size() || tokens[end] != "," || is_literal) continue;
    insert_before(tokens[i], "tonumber((");
    insert_before(tokens[end], "))");
  }
  return text.append(copied, source.data() + source.size());
}

}  // namespace kv::redis
