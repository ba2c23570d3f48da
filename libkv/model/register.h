// A linearizable key's value, and the changes that a round makes. The key is a register that a
// majority of its slots agrees on, without a leader (Rystsov, "CASPaxos: Replicated State Machines
// without logs", 2018).
//
//   record    kind linearizable, and one sibling at most: the value, or the tombstone
//             ballot: of the round in which it was accepted
//             context: the versions of its last rounds; the newest has the highest attempt
//   version   the id of the put that made it. "Nothing there" is {0, purge round}, so that nothing
//             after a purge is another version than nothing before it
//
// By its last versions a record tells whether a put has happened, though others have replaced it.
// Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "libkv/base/random.h"
#include "libkv/model/record.h"

namespace kv {

using Version = PutId;

/// A change is made only if this holds. On the wire: never change.
enum class ConditionKind : uint8_t { none = 0, absent = 1, present = 2, version = 3, value = 4 };

/// What a RegisterChange does. All but `put` are steps of a transaction. On the wire: never change.
enum class ChangeVerb : uint8_t {
  put = 0,
  read = 1,    ///< Reads the key as a get does, and checks the condition.
  look = 2,    ///< Returns the intent.
  lock = 3,    ///< Stores an intent, if the condition holds.
  commit = 4,  ///< At the primary: makes the change, if the intent is still pending.
  drop = 5,    ///< Removes a pending intent. At the primary, this aborts the attempt.
  apply = 6,   ///< Makes the intent's change, and removes it. At a staged primary, this commits.
  clear = 7,   ///< At the primary: removes a committed intent.
  fence = 8,   ///< Finds the intent, or makes sure that its staged lock can never be agreed.
};

struct RegisterChange {
  PutId put;
  bool tombstone = false;
  SharedBytes value;
  Duration ttl{};         ///< Zero: it does not expire.
  WallTime expires_at{};  ///< In place of `ttl`. 1970: not set.
  ConditionKind condition = ConditionKind::none;
  Version version;            ///< For ConditionKind::version.
  SharedBytes expected = {};  ///< For ConditionKind::value, which a put cannot have.
  ChangeVerb verb = ChangeVerb::put;
  /// The intent that a lock stores. It gets the change above, unless `put` is unset or this is the
  /// primary. The other steps use only its attempt.
  SharedIntent intent = {};
  bool returns_value = false;
  bool omits_value = false;  ///< The driver needs only the expiry of the value that is returned.
  /// Unless it is 0, a lock is *invalid*, and changes nothing, if the old value is larger than
  /// this.
  uint64_t old_bytes_max = 0;
  bool renews =
      false;  ///< It keeps the key's value. It fails, as a condition does, if there is none.
  /// For a read: it also waits for a committed intent, and returns a ballot for a staged lock.
  bool prepares = false;
  /// For a staged lock: the only ballot under which it can be made. Neither this nor `prepares` is
  /// sent to another coordinator.
  Ballot ballot = {};

  /// Returns true for a lock that only adds its change to the intent of a hold.
  bool continues() const { return verb == ChangeVerb::lock && intent->continued_by != PutId(); }
  bool is_staged_lock() const { return verb == ChangeVerb::lock && intent->is_staged; }
  bool only_reads() const { return verb == ChangeVerb::read || verb == ChangeVerb::look; }
};

/// The newest version. `round`: the purge round that was told with the record.
Version version_of(const Record& record, Round round);
/// True if the record tells of this version among its last ones.
bool has_had(const Record& record, Round round, const Version& version);
/// The context that a client is shown: the newest version alone.
CausalContext context_of(const Version& version);
/// The version that a client's context names. Empty: it is of no linearizable key.
std::optional<Version> version_in(const CausalContext& context);

/// Returns true if the change's condition holds. `value` is null if the key does not exist.
bool is_met(const RegisterChange& change, const Sibling* value, const Version& version);

/// Returns the expiry of the value that this version has removed, if an expiry has made it.
std::optional<WallTime> expiry_behind(const Version& version);
/// True if the value's time is over.
bool has_expired(const Record& record, WallTime now);

/// A round's changes, made one after the other over what is held.
class RegisterDraft {
 public:
  /// A value that has expired becomes a tombstone first: nobody is told "absent" before that is
  /// agreed on, as clocks differ. A value under a pending intent does not expire.
  RegisterDraft(const Record& held, Round round, WallTime now, Random* random);

  /// False: its condition is not met. A delete of nothing is done, and changes nothing.
  bool make(const RegisterChange& change);
  /// Returns false if the condition is not met. REQUIRES: there is no intent, or the change
  /// continues it.
  bool lock(const RegisterChange& change, BytesView key);
  /// Performs any step but a read, look or lock. Returns false, and changes nothing, if the
  /// attempt's intent is not there in the state that the step needs.
  bool resolve(const RegisterChange& step);

  /// Returns true if the change would create the key, or make its value longer.
  bool would_grow(const RegisterChange& change) const;

  size_t value_bytes() const { return sibling_ ? sibling_->value.size() : 0; }
  const SharedIntent& intent() const { return intent_; }
  bool has_changed() const { return changed_ || has_changed_intent_; }
  /// True if the put has made one of the versions.
  bool has(const PutId& put) const;
  const Version& version() const { return versions_.back().put; }
  /// Without a ballot.
  Record record() const;

 private:
  const Sibling* live_value() const;
  Sibling sibling_for(const RegisterChange& change) const;
  void expire();
  void set_intent(SharedIntent intent);
  void replace(Sibling sibling);

  const WallTime now_;
  Random* const random_;
  std::vector<CausalContext::PutEntry> versions_;  ///< The oldest first.
  std::optional<Sibling> sibling_;
  SharedIntent intent_;
  bool changed_ = false;  ///< It has a new version.
  bool has_changed_intent_ = false;
};

}  // namespace kv
