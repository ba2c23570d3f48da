// The keys on which commands and scripts run together. Pure.
//
// A script may use a key that it has not declared, and that was therefore not read. The set then
// *guesses* that the key does not exist, so that one run finds many such keys. The result of that
// run is worthless: the caller reads wanted_keys(), and runs the script again. The same happens if
// it needs the value of a key that was only probed, or lists keys (key_listings.h).
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "libkv/base/limits.h"
#include "libkv/gateway/redis/commands/key_commands.h"
#include "libkv/gateway/redis/execution/key_listings.h"
#include "libkv/gateway/redis/execution/script_times.h"

namespace kv::redis {

/// How much a run needs a key.
enum class Need : uint8_t {
  none,
  optional,  ///< The script catches the error if the key does not fit into the transaction.
  required,
};

using KeyExistence = std::map<std::string, bool>;

/// Counts the keys that reads have found, and those that they have not, as INFO shows them.
struct Lookups {
  uint64_t hits = 0, misses = 0;

  void count(const KeyState& key) { ++(key.exists() ? hits : misses); }
};

class KeySet {
 public:
  struct Options {
    bool may_guess = false;  ///< If not, a key that was not added gets an error.
    size_t keys_max = limits::transaction_keys_max;
    bool takes_optional_keys = true;
    /// If set, DEL only notes a key that was not added, in unread_deletes(), and looks here for
    /// its reply. It guesses that a key exists which is not listed.
    const KeyExistence* unread_keys = nullptr;
    size_t unread_bytes_max = 0;
    KeyListings* listings = nullptr;
    ScriptTimes* times = nullptr;  ///< If null, TIME returns the time of `absent`.
  };
  /// `absent` is the state of a key that does not exist.
  KeySet(KeyState absent, const Options& options) : absent_(std::move(absent)), options_(options) {}

  /// If the key was only probed, its value is an empty string in place of the real one.
  void add(const std::string& key, KeyState state, bool is_declared, bool is_probed = false);
  /// REQUIRES for these three: the key was added or guessed.
  KeyState& use(const std::string& key);
  bool is_used(const std::string& key) const { return entries_.at(key).need != Need::none; }
  bool is_written(const std::string& key) const { return entries_.at(key).state.writes > 0; }
  /// Returns the key's value if the run has not changed it. Afterwards it must not be used.
  Value take_unchanged(const std::string& key) {
    return is_written(key) ? Value() : std::move(entries_.at(key).state.value);
  }
  const KeyState& absent() const { return absent_; }
  size_t size() const { return entries_.size(); }
  uint64_t writes() const;
  const std::set<std::string>& unread_deletes() const { return unread_deletes_; }
  /// Returns the keys of a cache whose members were listed since the last call.
  std::vector<std::string> take_listed_tags() {
    const std::set<std::string> tags = std::exchange(listed_tags_, {});
    return {tags.begin(), tags.end()};
  }

  /// Runs a command on all of its keys. REQUIRES: check_arguments().
  Reply run(const KeyCommand& command, const Arguments& arguments, Need need = Need::required);
  /// Returns the time for one call of TIME.
  WallTime take_time(bool is_same_script = false) const {
    return options_.times != nullptr ? options_.times->next(is_same_script) : absent_.now;
  }
  /// Returns the lookups of the commands that read, since the last call.
  Lookups take_lookups() { return std::exchange(lookups_, {}); }
  /// Runs SCAN or KEYS. REQUIRES: it has the right number of arguments.
  Reply list(const Arguments& arguments);

  /// Remembers the keys as they are now, until end_undo() restores or forgets them. Calls may be
  /// nested.
  void begin_undo() { undo_.emplace_back(); }
  void end_undo(bool restores);

  bool has_guessed() const { return has_guessed_; }
  /// True if more keys were required than a transaction may have.
  bool has_overflowed() const { return has_overflowed_; }
  /// Returns an error once the run has needed more keys, or has written more bytes, than a
  /// transaction may have, or has created a key that kv cannot store. Nothing may then be stored.
  std::optional<Reply> exceeded_limit() const;
  /// True if a script has listed keys. A listing may be older than the snapshot.
  bool has_listed() const { return has_listed_; }
  /// Counts the commands that have failed because one of their keys could not be used.
  uint64_t refusals() const { return refusals_; }
  /// Returns the undeclared keys in the order of their need, as far as a transaction has room for
  /// them.
  /// A run that ends early, on a wrong guess, leaves keys unused that a later run may need.
  std::vector<std::string> wanted_keys(bool with_unused) const;
  /// Adds the keys whose values the run has needed.
  void note_needed_values(std::set<std::string>* keys) const;

 private:
  struct Entry {
    KeyState state;
    bool is_declared = false;
    bool is_probed = false;
    bool needs_value = false;
    Need need = Need::none;
    size_t written_bytes = 0;  ///< Its share of `written_bytes_`.
  };
  struct Saved {
    std::optional<std::string> value;  ///< Encoded, which is cheaper than a copy.
    std::optional<Expiry> expiry;
    WallTime cache_expiry;
    uint64_t writes = 0;
  };

  /// The commit of a flush in parts needs one key for its mark.
  size_t room() const { return options_.keys_max - (options_.unread_keys != nullptr ? 1 : 0); }
  Entry* find(const std::string& key, Need need);
  void need_value(Entry* entry);
  Reply refusal();
  Reply delete_keys(const KeyCommand& command, const Arguments& arguments);
  Reply run_on_entries(const KeyCommand& command, const Arguments& arguments, Need need);
  Reply run_on_states(const KeyCommand& command, const Arguments& arguments, KeyStates states);
  void count_write(Entry* entry);
  size_t bytes_max() const { return limits::transaction_bytes_for(absent_.stored_bytes_max); }
  void save(Entry* entry);

  const KeyState absent_;
  const Options options_;
  std::map<std::string, Entry> entries_;
  Entry impossible_;  // It stands for each key that kv cannot store, and is always missing.
  size_t impossible_key_bytes_ = 0;
  std::optional<Reply> key_error_;  // A command has created such a key.
  Lookups lookups_;
  size_t declared_ = 0, unread_bytes_ = 0, written_bytes_ = 0;
  std::vector<std::string> required_keys_;  // Undeclared ones, in the order of their first use.
  std::set<std::string> unread_deletes_, listed_tags_;
  // These two are for the present command. They are kept for their capacity.
  std::vector<Entry*> command_entries_;
  std::vector<KeyState*> command_states_;
  std::vector<std::map<Entry*, Saved>> undo_;
  uint64_t refusals_ = 0;
  bool has_listed_ = false;
  bool has_guessed_ = false, has_overflowed_ = false, has_written_too_much_ = false;
};

}  // namespace kv::redis
