// Records what clients did with linearizable keys, and checks that it fits one order
// (order_search.h). The model has a version for each key.
//
// A put whose answer is *unknown* may have happened at any moment from its beginning on, or never.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "libkv/base/time.h"
#include "libkv/model/register.h"
#include "tests/sim/order_search.h"

namespace kv {

struct LinearOperation {
  enum class Result { unknown, done, refused, nothing };
  Instant begun{};
  Instant ended = Instant::max();
  bool is_get = false;
  bool is_delete = false;
  ConditionKind condition = ConditionKind::none;
  Version expected;             ///< For ConditionKind::version.
  Version put;                  ///< What it makes, unless it is a get.
  std::optional<Version> seen;  ///< What a get has shown; nothing: the key was absent.
  Result result = Result::unknown;
};

/// What a transaction does with one key.
struct KeyAccess {
  size_t key = 0;
  ConditionKind condition = ConditionKind::none;  ///< A value stands for the version that wrote it.
  Version expected = {};
  bool reads = false;
  std::optional<Version> seen = {};
  bool writes = false;
  std::optional<Version> written = {};  ///< Nothing for a delete.
  friend bool operator==(const KeyAccess&, const KeyAccess&) = default;
};

/// An operation on several keys at one moment. It is refused if any condition fails.
struct SerialOperation {
  Instant begun{};
  Instant ended = Instant::max();
  std::vector<KeyAccess> accesses = {};
  LinearOperation::Result result = LinearOperation::Result::unknown;
};

/// As not_linearizable(), for strict serializability.
std::string not_serializable(const std::vector<SerialOperation>& operations, bool* judged);

/// A phrase that says what fits no order; empty: all is well, unless `*judged` is false: then there
/// were too many orders to look at.
std::string not_linearizable(const std::vector<LinearOperation>& operations, bool* judged);

class LinearHistory {
 public:
  /// Where the operation is kept until it ends.
  size_t begin(const std::string& key, const LinearOperation& operation);
  LinearOperation& operation(const std::string& key, size_t place) { return keys_[key][place]; }
  /// Keys with this prefix are judged only up to `since`.
  void excuse(const std::string& prefix, Instant since) { excused_.emplace(prefix, since); }
  /// A line for each key whose history is not linearizable, or cannot be judged.
  std::vector<std::string> violations() const;
  /// Returns a line for each key of the keyspace that a backup has in a state which a write had
  /// replaced before `began`.
  std::vector<std::string> unsaved(const std::string& keyspace, Instant began,
                                   const std::map<std::string, Record>& rows) const;
  uint64_t operations() const;

 private:
  std::map<std::string, std::vector<LinearOperation>> keys_;
  std::map<std::string, Instant> excused_;
};

}  // namespace kv
