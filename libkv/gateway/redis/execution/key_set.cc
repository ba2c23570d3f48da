#include "libkv/gateway/redis/execution/key_set.h"

#include <algorithm>

#include "libkv/base/limits.h"

namespace kv::redis {

void KeySet::add(const std::string& key, KeyState state, bool is_declared) {
  entries_.emplace(key, Entry{std::move(state), is_declared});
  if (is_declared) ++declared_;
}

KeyState& KeySet::use(const std::string& key) {
  Entry& entry = entries_.at(key);
  entry.need = Need::required;
  return entry.state;
}

uint64_t KeySet::writes() const {
  uint64_t sum = 0;
  for (const auto& [key, entry] : entries_) sum += entry.state.writes;
  return sum;
}

/// Returns null if the key cannot be used.
KeyState* KeySet::find(const std::string& key, Need need) {
  auto found = entries_.find(key);
  if (found == entries_.end()) {
    if (!may_guess_ || (need == Need::optional && !takes_optional_keys_)) return nullptr;
    const size_t taken =
        need == Need::required ? declared_ + required_keys_.size() : entries_.size();
    if (taken >= limits::transaction_keys_max) {
      has_overflowed_ = has_overflowed_ || need == Need::required;
      return nullptr;
    }
    has_guessed_ = true;
    found = entries_.emplace(key, Entry{absent_}).first;
  }
  Entry& entry = found->second;
  if (!entry.is_declared && need == Need::required && entry.need != need)
    required_keys_.push_back(key);
  entry.need = std::max(entry.need, need);
  return &entry.state;
}

std::vector<std::string> KeySet::wanted_keys(bool with_unused) const {
  std::vector<std::string> keys = required_keys_;
  for (const Need need : {Need::optional, Need::none})
    for (const auto& [key, entry] : entries_)
      if (!entry.is_declared && entry.need == need && (with_unused || need != Need::none))
        keys.push_back(key);
  keys.resize(std::min(keys.size(), limits::transaction_keys_max - declared_));
  return keys;
}

Reply KeySet::run(const KeyCommand& command, const Arguments& arguments, Need need) {
  if (auto error = check_pairs(command, arguments, absent_)) return *error;
  std::vector<KeyState*> states;
  for (const size_t position : key_positions(command, arguments)) {
    if (states.emplace_back(find(arguments[position], need)) != nullptr) continue;
    ++refusals_;
    if (may_guess_) return too_many_keys_error();
    return needs_transactions_error("ERR Script attempted to access a key that is not its KEYS[1]");
  }
  if (command.writes)
    for (KeyState* state : states) save(state);
  if (command.spread == KeySpread::together) return command.run_together(states, arguments);
  if (command.spread == KeySpread::one) return command.run(*states[0], arguments);
  std::vector<Reply> replies;
  size_t bytes = 0;
  for (const Arguments& part : split_by_key(command, arguments)) {
    if (bytes > kReplyBytesMax) return reply_too_large_error();
    bytes += replies.emplace_back(command.run(*states[replies.size()], part)).bytes();
  }
  return join_replies(command.spread, replies);
}

void KeySet::save(KeyState* state) {
  if (undo_.empty() || undo_.back().contains(state)) return;
  Saved& saved = undo_.back()[state] = {{}, state->expiry, state->writes};
  if (state->exists()) saved.value = encode_value(state->value);
}

void KeySet::end_undo(bool restores) {
  std::map<KeyState*, Saved> level = std::move(undo_.back());
  undo_.pop_back();
  if (!restores) {
    if (!undo_.empty()) undo_.back().merge(level);
    return;
  }
  for (const auto& [state, saved] : level) {
    state->value = saved.value ? decode_value(*saved.value) : Value();
    state->expiry = saved.expiry;
    state->writes = saved.writes;
  }
}

}  // namespace kv::redis
