#include "libkv/gateway/redis/scripts/script_commands.h"

#include <set>

#include "libkv/gateway/redis/scripts/lua_sandbox.h"

namespace kv::redis {

namespace {

constexpr Duration kTransactionScriptTimeMax = 1s;

Reply scripts_are_off() {
  return misconfigured_error("scripts are turned off: see scripts in [redis] of kv.toml");
}

/// Returns the script's hash, or an error.
Reply load_script(const std::string& source, SharedState& shared) {
  if (source.size() > kScriptBytesMax) return script_too_large_error();
  const std::string hash = sha1_hex(source);
  if (!shared.scripts.find(hash)) {
    if (auto error = check_script(source)) return *error;
    shared.scripts.add(hash, source);
  }
  return Reply::bulk(hash);
}

std::optional<Reply> take_keys(const Arguments& arguments, ScriptCall* call) {
  const std::optional<int64_t> count = parse_integer(arguments[2]);
  if (!count) return not_an_integer_error();
  if (*count < 0) return Reply::error("ERR Number of keys can't be negative");
  if (*count > std::ssize(arguments) - 3)
    return Reply::error("ERR Number of keys can't be greater than number of args");
  call->keys.assign(arguments.begin() + 3, arguments.begin() + 3 + *count);
  call->values.assign(arguments.begin() + 3 + *count, arguments.end());
  return std::nullopt;
}

}  // namespace

JobPart script_part(const Arguments& arguments, SharedState& shared, bool may_use_keys,
                    const std::shared_ptr<Duration>& spent) {
  if (!shared.settings.has_scripts) return {.reply = scripts_are_off()};
  const std::string name = lower_case(arguments[0]);
  ScriptCall call{{},
                  {},
                  {},
                  name.ends_with("_ro"),
                  {shared.settings.script_time, shared.settings.script_bytes_max()}};
  if (auto error = take_keys(arguments, &call)) return {.reply = *error};
  const std::set<std::string> declared(call.keys.begin(), call.keys.end());
  const Reply hash = name.starts_with("evalsha") ? Reply::bulk(lower_case(arguments[1]))
                                                 : load_script(arguments[1], shared);
  if (hash.is_error()) return {.reply = hash};
  const RecentTexts::Text source = shared.scripts.find(hash.text);
  if (!source) return {.reply = Reply::error("NOSCRIPT No matching script. Please use EVAL.")};
  call.source = *source;
  // Only the first run counts: after a conflict the transaction must do what it did before.
  const auto run = [source, call, spent, has_run = std::make_shared<bool>(),
                    &link = shared.link](KeySet& keys) {
    if (*has_run || !spent) return run_script(call, keys);
    if (*spent > kTransactionScriptTimeMax)
      return limit_error(Limit::transaction_time,
                         "the script was not run: those of this transaction have taken 1 s");
    const Duration used_before = link.processor_time();
    Reply reply = run_script(call, keys);
    *has_run = true;
    *spent += link.processor_time() - used_before;
    return reply;
  };
  JobPart part;
  if (!may_use_keys) {
    ScriptTimes times(shared.queues.script_clock());
    KeySet none(shared.queues.empty_state({}), {.times = &times});
    part.reply = run(none);
  } else {
    part.steps.push_back({.arguments = {declared.begin(), declared.end()}, .script = run});
  }
  return part;
}

Reply script_command(const Arguments& arguments, SharedState& shared) {
  if (!shared.settings.has_scripts) return scripts_are_off();
  const std::string action = lower_case(arguments[1]);
  if (action == "load")
    return arguments.size() == 3 ? load_script(arguments[2], shared) : arity_error("script|load");
  if (action == "kill")
    return arguments.size() == 2 ? Reply::error("NOTBUSY No scripts in execution right now.")
                                 : arity_error("script|kill");
  if (action == "flush") {
    if (arguments.size() > 3 || (arguments.size() == 3 && !is_word(arguments[2], "sync") &&
                                 !is_word(arguments[2], "async")))
      return Reply::error("ERR SCRIPT FLUSH only support SYNC|ASYNC option");
    shared.scripts.clear();
    return Reply::ok();
  }
  if (action != "exists") return unknown_subcommand_error(arguments[0], arguments[1]);
  if (arguments.size() < 3) return arity_error("script|exists");
  Reply known = Reply::array();
  for (size_t i = 2; i < arguments.size(); ++i)
    known.items.push_back(Reply::integer(shared.scripts.find(lower_case(arguments[i])) ? 1 : 0));
  return known;
}

}  // namespace kv::redis
