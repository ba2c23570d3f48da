#include "libkv/command/keys/condition.h"

#include "libkv/command/context_file.h"

namespace kv {

Result<Condition> read_condition(const ConditionOptions& options) {
  const int conditions = (options.if_absent ? 1 : 0) + (options.if_present ? 1 : 0) +
                         (options.if_context.has_value() ? 1 : 0);
  if (conditions > 1)
    return fail(ErrorKind::invalid,
                "--if-absent, --if-present and --if-context exclude each other");
  if (options.if_absent) return Condition{ConditionKind::absent};
  if (options.if_present) return Condition{ConditionKind::present};
  if (!options.if_context) return Condition{};
  KV_ASSIGN(const CausalContext context, read_context(*options.if_context));
  const std::optional<Version> version = version_in(context);
  if (!version)
    return fail(ErrorKind::invalid,
                *options.if_context + ": not the context of a linearizable key");
  return Condition{ConditionKind::version, *version};
}

void add_condition_options(Program& program, ConditionOptions& options) {
  program.options.push_back(
      {"--if-absent", "", "linearizable keys: only if there is no value", &options.if_absent});
  program.options.push_back(
      {"--if-present", "", "linearizable keys: only if there is a value", &options.if_present});
  program.options.push_back({"--if-context", "FILE",
                             "linearizable keys: only if the key is unchanged since this context",
                             &options.if_context});
}

}  // namespace kv
