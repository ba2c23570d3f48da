#include "libkv/gateway/redis/execution/key_set.h"

#include <algorithm>

#include "libkv/gateway/redis/execution/cache_expiry.h"

namespace kv::redis {

void KeySet::add(const std::string& key, KeyState state, bool is_declared, bool is_probed) {
  entries_.emplace(key, Entry{std::move(state), is_declared, is_probed});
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
KeySet::Entry* KeySet::find(const std::string& key, Need need) {
  if (!is_possible_key(key)) {
    impossible_key_bytes_ = key.size();
    return &(impossible_ = {absent_});
  }
  auto found = entries_.find(key);
  if (found == entries_.end()) {
    if (!options_.may_guess || (need == Need::optional && !options_.takes_optional_keys))
      return nullptr;
    const size_t taken =
        need == Need::required ? declared_ + required_keys_.size() : entries_.size();
    if (taken >= room()) {
      has_overflowed_ = has_overflowed_ || need == Need::required;
      return nullptr;
    }
    has_guessed_ = true;
    found = entries_.emplace(key, Entry{absent_}).first;
    unread_deletes_.erase(key);
  }
  Entry& entry = found->second;
  if (!entry.is_declared && need == Need::required && entry.need != need)
    required_keys_.push_back(key);
  entry.need = std::max(entry.need, need);
  return &entry;
}

void KeySet::need_value(Entry* entry) {
  if (entry->state.writes > 0) return;
  entry->needs_value = true;
  if (!std::exchange(entry->is_probed, false) || !entry->state.exists()) return;
  has_guessed_ = true;
  entry->state.value = Value();
}

void KeySet::note_needed_values(std::set<std::string>* keys) const {
  for (const auto& [key, entry] : entries_)
    if (entry.needs_value) keys->insert(key);
}

std::vector<std::string> KeySet::wanted_keys(bool with_unused) const {
  std::vector<std::string> keys = required_keys_;
  for (const Need need : {Need::optional, Need::none})
    for (const auto& [key, entry] : entries_)
      if (!entry.is_declared && entry.need == need && (with_unused || need != Need::none))
        keys.push_back(key);
  keys.resize(std::min(keys.size(), room() - std::min(declared_, room())));
  return keys;
}

Reply KeySet::refusal() {
  ++refusals_;
  if (options_.may_guess) return too_many_keys_error(options_.keys_max);
  return limit_error(Limit::transaction_keys,
                     "Script attempted to access a key that is not its KEYS[1]");
}

Reply KeySet::run(const KeyCommand& command, const Arguments& arguments, Need need) {
  if (auto error = check_pairs(command, arguments, absent_)) return *error;
  if (options_.unread_keys != nullptr && deletes(command)) return delete_keys(command, arguments);
  return run_on_entries(command, arguments, need);
}

Reply KeySet::delete_keys(const KeyCommand& command, const Arguments& arguments) {
  int64_t count = 0;
  for (const std::string& key : std::span(arguments).subspan(1)) {
    if (!is_possible_key(key)) continue;
    if (entries_.contains(key)) {
      Reply deleted = run_on_entries(command, {arguments[0], key}, Need::required);
      count += deleted.number;
    } else if (unread_bytes_ > options_.unread_bytes_max) {
      return list_too_large_error();
    } else if (unread_deletes_.insert(key).second) {
      unread_bytes_ += sizeof(std::string) + key.size();
      const auto known = options_.unread_keys->find(key);
      count += known == options_.unread_keys->end() || known->second ? 1 : 0;
    }
  }
  return Reply::integer(count);
}

Reply KeySet::run_on_entries(const KeyCommand& command, const Arguments& arguments, Need need) {
  if (has_written_too_much_) return too_many_bytes_error(bytes_max());
  const bool reads_values = needs_value(command, arguments);
  const bool lists_tags = absent_.cache_ttl > Duration() && examines_tags(command);
  std::vector<Entry*>& entries = command_entries_;
  std::vector<KeyState*>& states = command_states_;
  entries.clear();
  states.clear();
  for (const size_t position : key_positions(command, arguments)) {
    Entry* entry = find(arguments[position], need);
    if (entry == nullptr) return refusal();
    if (reads_values) need_value(entry);
    if (lists_tags && entry != &impossible_) listed_tags_.insert(arguments[position]);
    entries.push_back(entry);
    states.push_back(&entry->state);
  }
  if (counts_lookups(command))
    for (const KeyState* state : states) lookups_.count(*state);
  if (!command.writes) return run_on_states(command, arguments, states);
  for (Entry* entry : entries) save(entry);
  if (command.spread == KeySpread::one) renew_tag(states[0]);
  Reply reply = run_on_states(command, arguments, states);
  if (impossible_.state.exists() && !key_error_)
    key_error_ = impossible_key_error(impossible_key_bytes_);
  if (key_error_) return *key_error_;
  for (Entry* entry : entries) {
    cut_expiry(&entry->state);
    count_write(entry);
  }
  has_written_too_much_ = written_bytes_ > bytes_max();
  if (has_written_too_much_) return too_many_bytes_error(bytes_max());
  return reply;
}

void KeySet::count_write(Entry* entry) {
  const size_t bytes = entry->state.writes > 0 ? stored_bytes_of(entry->state.value) : 0;
  written_bytes_ += bytes - std::exchange(entry->written_bytes, bytes);
}

std::optional<Reply> KeySet::exceeded_limit() const {
  if (key_error_) return key_error_;
  if (has_overflowed_) return too_many_keys_error(options_.keys_max);
  if (has_written_too_much_) return too_many_bytes_error(bytes_max());
  return std::nullopt;
}

Reply KeySet::run_on_states(const KeyCommand& command, const Arguments& arguments,
                            KeyStates states) {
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

Reply KeySet::list(const Arguments& arguments) {
  has_listed_ = true;
  if (!options_.may_guess) {
    ++refusals_;
    return limit_error(Limit::transaction_keys, "Script attempted to list keys");
  }
  KeyListings::Writes writes{[this](const std::string& key) {
    const auto found = entries_.find(key);
    return found != entries_.end() ? found->second.state.writes > 0 : unread_deletes_.contains(key);
  }};
  for (const auto& [key, entry] : entries_)
    if (entry.state.writes > 0 && entry.state.exists())
      writes.existing.emplace_back(key, &entry.state);
  if (options_.listings != nullptr)
    if (std::optional<Reply> reply = options_.listings->run(arguments, writes))
      return std::move(*reply);
  has_guessed_ = true;
  return is_word(arguments[0], "keys") ? Reply::array()
                                       : Reply::array({Reply::bulk("0"), Reply::array()});
}

void KeySet::save(Entry* entry) {
  if (undo_.empty() || undo_.back().contains(entry)) return;
  const KeyState* state = &entry->state;
  Saved& saved = undo_.back()[entry] = {{}, state->expiry, state->cache_expiry, state->writes};
  if (state->exists()) saved.value = encode_value(state->value);
}

void KeySet::end_undo(bool restores) {
  std::map<Entry*, Saved> level = std::move(undo_.back());
  undo_.pop_back();
  if (!restores) {
    if (!undo_.empty()) undo_.back().merge(level);
    return;
  }
  unread_deletes_.clear();  // Only a single script has any.
  for (const auto& [entry, saved] : level) {
    KeyState* state = &entry->state;
    state->value = saved.value ? decode_value(*saved.value) : Value();
    state->expiry = saved.expiry;
    state->cache_expiry = saved.cache_expiry;
    state->writes = saved.writes;
    count_write(entry);
  }
}

}  // namespace kv::redis
