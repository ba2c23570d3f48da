#include "libkv/gateway/redis/scripts/script_keys.h"

#include <algorithm>
#include <map>
#include <vector>

#include "libkv/gateway/redis/commands/key_commands.h"
#include "libkv/gateway/redis/scripts/lua_text.h"

namespace kv::redis {

namespace {

class ScriptText {
 public:
  explicit ScriptText(BytesView source) : tokens_(lua_tokens(source)) {
    for (size_t i = 0; i < tokens_.size(); ++i) note_bindings(i);
  }

  bool uses_only_declared_keys() const {
    for (size_t i = 0; i < tokens_.size(); ++i) {
      if (at(i) == "_G" || at(i) == "_ENV" || (at(i) == "KEYS" && !only_reads_keys(i)))
        return false;
      if (at(i) != "redis" && at(i) != "server") continue;
      if (at(i + 1) != "." || (at(i + 2).ends_with("call") && !has_declared_keys(i + 3)))
        return false;
    }
    return !holds_key_.contains("KEYS");
  }

 private:
  /// Returns an empty token before the start and after the end.
  BytesView at(size_t i) const { return i < tokens_.size() ? tokens_[i] : BytesView(); }
  bool is_name(size_t i) const { return !at(i).empty() && is_name_byte(at(i)[0]); }
  bool is_element(size_t i) const {
    return at(i) == "KEYS" && at(i + 1) == "[" && at(i + 3) == "]";
  }
  bool is_call_on_keys(size_t i, BytesView function) const {
    return at(i) == function && at(i + 1) == "(" && at(i + 2) == "KEYS" && at(i + 3) == ")";
  }
  bool only_reads_keys(size_t i) const {
    return is_element(i) || at(i - 1) == "#" || is_call_on_keys(i - 2, "ipairs") ||
           is_call_on_keys(i - 2, "unpack");
  }

  /// Notes the variables that an assignment, a loop or a function at this token sets.
  void note_bindings(size_t i) {
    if (at(i) == "function")
      for (size_t j = i + 1; !at(j).empty() && at(j) != ")" && at(j) != "function"; ++j)
        holds_key_[at(j)] = false;
    if (at(i) != "=" && at(i) != "in") return;
    const bool ends =
        at(i + 5) == ";" || (is_name(i + 5) && at(i + 5) != "and" && at(i + 5) != "or");
    const bool is_key =
        ends && (at(i - 2) == "," ? is_call_on_keys(i + 1, "ipairs") : is_element(i + 1));
    // This walks back over targets such as `a, b.c, d[e]`.
    for (size_t j = i - 1, depth = 0; !at(j).empty() && at(j) != "=" && at(j) != "in"; --j) {
      if (at(j) == "]") ++depth;
      if (at(j) == "[") --depth;
      if (depth > 0 || !is_name(j) || at(j - 1) == ".") continue;
      holds_key_.try_emplace(at(j), true).first->second &= is_key && j == i - 1;
      if (at(j - 1) != ",") break;
    }
  }

  /// `i` is the parenthesis after `redis.call`.
  bool has_declared_keys(size_t i) const {
    const BytesView name = at(i + 1);
    if (at(i) != "(" || name.size() < 3 || is_name(i + 1) || name.find('\\') != BytesView::npos)
      return false;
    const std::string word = lower_case(name.substr(1, name.size() - 2));
    if (word == "scan" || word == "keys") return false;
    const KeyCommand* command = find_key_command(word);
    for (i += 2; command != nullptr && at(i) == ",";) {
      const auto variable = holds_key_.find(at(++i));
      const bool is_variable = variable != holds_key_.end() && variable->second;
      if (!is_variable && !is_element(i) && !is_call_on_keys(i, "unpack")) return false;
      i += is_variable ? 1 : 4;
      if (command->spread == KeySpread::one) break;
    }
    return at(i) == "," || at(i) == ")";
  }

  std::vector<BytesView> tokens_;
  std::map<BytesView, bool> holds_key_;
};

}  // namespace

bool uses_only_declared_keys(BytesView source) {
  // A long string could be the name of a command. They are rare.
  return source.find("[[") == BytesView::npos && source.find("[=") == BytesView::npos &&
         ScriptText(source).uses_only_declared_keys();
}

}  // namespace kv::redis
