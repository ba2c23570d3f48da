// The keys on which commands and scripts run together. Pure.
//
// A script may use a key that it has not declared, and that was therefore not read. The set then
// *guesses* that the key does not exist, so that one run finds many such keys. The result of that
// run is worthless: the caller reads wanted_keys(), and runs the script again.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "libkv/gateway/redis/commands/key_commands.h"

namespace kv::redis {

/// How much a run needs a key.
enum class Need : uint8_t {
  none,
  optional,  ///< The script catches the error if the key does not fit into the transaction.
  required,
};

class KeySet {
 public:
  /// `absent` is the state of a key that does not exist. Unless `may_guess`, a key that was not
  /// added gets an error.
  KeySet(KeyState absent, bool may_guess) : absent_(std::move(absent)), may_guess_(may_guess) {}

  void add(const std::string& key, KeyState state, bool is_declared);
  /// REQUIRES for these three: the key was added or guessed.
  KeyState& use(const std::string& key);
  bool is_used(const std::string& key) const { return entries_.at(key).need != Need::none; }
  bool is_written(const std::string& key) const { return entries_.at(key).state.writes > 0; }
  const KeyState& absent() const { return absent_; }
  size_t size() const { return entries_.size(); }
  uint64_t writes() const;
  void refuse_optional_keys() { takes_optional_keys_ = false; }

  /// Runs a command on all of its keys. REQUIRES: check_arguments().
  Reply run(const KeyCommand& command, const Arguments& arguments, Need need = Need::required);

  /// Remembers the keys as they are now, until end_undo() restores or forgets them. Calls may be
  /// nested.
  void begin_undo() { undo_.emplace_back(); }
  void end_undo(bool restores);

  bool has_guessed() const { return has_guessed_; }
  /// True if more keys were required than a transaction may have.
  bool has_overflowed() const { return has_overflowed_; }
  /// Counts the commands that have failed because one of their keys could not be used.
  uint64_t refusals() const { return refusals_; }
  /// Returns the undeclared keys in the order of their need, as far as a transaction has room for
  /// them.
  /// A run that ends early, on a wrong guess, leaves keys unused that a later run may need.
  std::vector<std::string> wanted_keys(bool with_unused) const;

 private:
  struct Entry {
    KeyState state;
    bool is_declared = false;
    Need need = Need::none;
  };
  struct Saved {
    std::optional<std::string> value;  ///< Encoded, which is cheaper than a copy.
    std::optional<Expiry> expiry;
    uint64_t writes = 0;
  };

  KeyState* find(const std::string& key, Need need);
  void save(KeyState* state);

  const KeyState absent_;
  const bool may_guess_;
  std::map<std::string, Entry> entries_;
  size_t declared_ = 0;
  std::vector<std::string> required_keys_;  // Undeclared ones, in the order of their first use.
  std::vector<std::map<KeyState*, Saved>> undo_;
  uint64_t refusals_ = 0;
  bool has_guessed_ = false, has_overflowed_ = false, takes_optional_keys_ = true;
};

}  // namespace kv::redis
