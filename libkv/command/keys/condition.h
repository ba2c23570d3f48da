// --if-absent, --if-present and --if-context of kv-put and kv-del: what must hold for a
// linearizable key to be changed.
#pragma once

#include <optional>
#include <string>

#include "libkv/base/result.h"
#include "libkv/cli/options.h"
#include "libkv/protocol/messages/client_messages.h"

namespace kv {

struct ConditionOptions {
  bool if_absent = false, if_present = false;
  std::optional<std::string> if_context;
  bool any() const { return if_absent || if_present || if_context; }
};

struct Condition {
  ConditionKind kind = ConditionKind::none;
  Version version{};  ///< For ConditionKind::version.

  void set_on(msg::ClientPut* put) const {
    put->condition = kind;
    put->version = version;
  }
};

/// Errors: invalid (more than one, a context of another kind of key), io.
Result<Condition> read_condition(const ConditionOptions& options);

void add_condition_options(Program& program, ConditionOptions& options);

}  // namespace kv
