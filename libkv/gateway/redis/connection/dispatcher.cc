#include "libkv/gateway/redis/connection/dispatcher.h"

#include <algorithm>
#include <utility>

#include "libkv/base/hash.h"
#include "libkv/base/thresholds.h"
#include "libkv/gateway/redis/connection/server_info.h"
#include "libkv/gateway/redis/scripts/script_commands.h"
#include "libkv/ring/map_limits.h"

namespace kv::redis {

namespace {

/// What becomes of a command between MULTI and EXEC.
enum class InTransaction : uint8_t { queued, runs, refused };

Reply ping(const Arguments& arguments, SharedState& /*shared*/) {
  if (arguments.size() > 2) return arity_error("ping");
  return arguments.size() == 1 ? Reply::status("PONG") : Reply::bulk(arguments[1]);
}

Reply echo(const Arguments& arguments, SharedState& /*shared*/) {
  return Reply::bulk(arguments[1]);
}

Reply tell_time(const Arguments& /*arguments*/, SharedState& shared) {
  return time_reply(shared.queues.script_clock().take());
}

/// There are no functions, so removing all of them succeeds.
Reply function_command(const Arguments& arguments, SharedState& /*shared*/) {
  if (is_word(arguments[1], "flush")) return Reply::ok();
  if (is_word(arguments[1], "list")) return Reply::array();
  return unknown_subcommand_error(arguments[0], arguments[1]);
}

Reply other_database_error() {
  return Reply::error(
      "CROSSSLOT with WATCH, a transaction may use only the database of the watched keys");
}

Reply aborted_error() {
  return Reply::error("EXECABORT Transaction discarded because of previous errors.");
}

bool names_any_of(const JobPart& part, const std::vector<uint64_t>& key_hashes) {
  for (const KeyStep& step : part.steps)
    for (const std::string& key : step.keys())
      if (std::ranges::count(key_hashes, hash64(key)) > 0) return true;
  return false;
}

/// go-redis names the database in every COPY, even if it is the selected one.
void drop_database_option(size_t selected, Arguments* copy) {
  for (auto word = copy->begin() + 3; copy->end() - word >= 2;) {
    const bool is_needless = is_word(word[0], "db") && word[1] == std::to_string(selected);
    word = is_needless ? copy->erase(word, word + 2) : word + 1;
  }
}

/// A value is held as an argument, in the key's state, in the put, and in its frame.
size_t estimate_work(const KeyCommand* command, const Arguments& arguments) {
  constexpr size_t kCopies = 4, kBytesForKey = 1536, kBytesForUnstartedKey = 512;
  const size_t keys =
      command == nullptr || command->spread == KeySpread::one ? 1 : arguments.size();
  const size_t started = std::min(keys, thresholds.redis_bulk_arguments);
  return kCopies * bytes_of(arguments) + started * kBytesForKey +
         (keys - started) * kBytesForUnstartedKey;
}

Reply command_entry(std::string_view name, int arity, const KeyCommand* command) {
  const bool has_keys = command != nullptr;
  Reply flags = Reply::array();
  if (has_keys) flags.items.push_back(Reply::status(command->writes ? "write" : "readonly"));
  const KeyPlaces places = has_keys ? places_of(*command) : KeyPlaces();
  if (places.is_counted) flags.items.push_back(Reply::status("movablekeys"));
  const int first = places.last != 0 ? 1 : 0;
  return Reply::array({Reply::bulk(name), Reply::integer(arity), flags, Reply::integer(first),
                       Reply::integer(places.last), Reply::integer(first != 0 ? places.step : 0),
                       Reply::array(), Reply::array(), Reply::array(), Reply::array()});
}

}  // namespace

/// A script has no handler. Between MULTI and EXEC, a command that is queued cannot use `later`.
struct Dispatcher::Command {
  std::string_view name;
  int arity = 0;
  Reply (*stateless)(const Arguments&, SharedState&) = nullptr;
  Reply (Dispatcher::*at_once)(const Arguments&) = nullptr;
  void (Dispatcher::*later)(const Arguments&, const Respond&) = nullptr;
  Overlap overlap = Overlap::freely;
  InTransaction in_transaction = InTransaction::queued;
};

std::span<const Dispatcher::Command> Dispatcher::commands() {
  using enum InTransaction;
  using enum Overlap;
  using D = Dispatcher;
  static constexpr Command kCommands[] = {
      {"ping", -1, ping},
      {"echo", 2, echo},
      {"time", 1, tell_time, {}, {}, never},
      {"info", -1, info_command, {}, &D::on_info},
      {"config", -2, config_command},
      {"script", -2, script_command},
      {"function", -2, function_command},
      {"client", -2, {}, &D::on_client},
      {"command", -1, {}, &D::on_command},
      {"unwatch", 1, {}, &D::on_unwatch},
      {"auth", -2, {}, &D::on_auth, {}, freely, refused},
      {"select", 2, {}, &D::on_select},
      {"hello", -1, {}, &D::on_hello, {}, never, refused},
      {"reset", 1, {}, &D::on_reset, {}, never, runs},
      {"quit", -1, {}, &D::on_quit, {}, freely, runs},
      {"multi", 1, {}, &D::on_multi, {}, freely, runs},
      {"discard", 1, {}, &D::on_discard, {}, freely, runs},
      {"exec", 1, {}, {}, &D::on_exec, costly, runs},
      {"watch", -2, {}, {}, &D::on_watch, never, runs},
      {"scan", -2, {}, {}, &D::on_walk, never, refused},
      {"keys", 2, {}, {}, &D::on_walk, never, refused},
      {"dbsize", 1, {}, {}, &D::on_walk, never, refused},
      {"flushdb", -1, {}, {}, &D::on_walk, never, refused},
      {"flushall", -1, {}, {}, &D::on_walk, never, refused},
      {"eval", -3, {}, {}, {}, costly},
      {"evalsha", -3, {}, {}, {}, costly},
      {"eval_ro", -3, {}, {}, {}, costly},
      {"evalsha_ro", -3, {}, {}, {}, costly},
  };
  return kCommands;
}

const Dispatcher::Command* Dispatcher::find_command(const std::string& name) {
  const auto found = std::ranges::find(commands(), name, &Command::name);
  return found == commands().end() ? nullptr : &*found;
}

Overlap Dispatcher::overlap_of(const Arguments& arguments) const {
  const Command* command = find_command(lower_case(arguments[0]));
  const size_t count = !transaction_                   ? arguments.size()
                       : is_word(arguments[0], "exec") ? transaction_->arguments
                                                       : 0;
  if (count > thresholds.redis_bulk_arguments) return Overlap::never;
  if (command == nullptr) return arguments.size() > 64 ? Overlap::costly : Overlap::freely;
  const bool runs = !transaction_ || command->in_transaction == InTransaction::runs;
  return runs ? command->overlap : Overlap::freely;
}

size_t Dispatcher::work_bytes_of(const Arguments& arguments) const {
  const std::string name = lower_case(arguments[0]);
  if (transaction_) return name == "exec" ? transaction_->work_bytes : 0;
  const KeyCommand* command = find_key_command(name);
  return command != nullptr || name.starts_with("eval") || name == "memory" || name == "watch"
             ? estimate_work(command, arguments)
             : 0;
}

void Dispatcher::note_refusal(const Arguments& arguments) {
  if (is_word(arguments[0], "watch")) note_failed_watch(arguments);
  if (is_word(arguments[0], "exec")) on_discard(arguments);
}

std::optional<Reply> Dispatcher::check_database(const std::string& keyspace) const {
  if (sequence_->is_in_doubt()) return behind_unknown_error();
  if (!select_has_failed_) return shared_.check_keyspace(keyspace);
  return misconfigured_error(
      "no database is selected, because SELECT has failed: select another, or add a keyspace "
      "to redis.databases in kv.toml");
}

std::optional<Reply> Dispatcher::objection(const std::string& name,
                                           const Arguments& arguments) const {
  const bool needs_no_password =
      name == "auth" || name == "hello" || name == "quit" || name == "reset";
  if (!is_authenticated_ && !needs_no_password)
    return Reply::error("NOAUTH Authentication required.");
  if (const KeyCommand* command = find_key_command(name))
    return check_arguments(*command, arguments);
  const Command* command = find_command(name);
  if (command == nullptr) return unknown_command_error(name, arguments);
  if (!has_arity(command->arity, arguments.size())) return arity_error(name);
  if (transaction_ && command->in_transaction == InTransaction::refused)
    return Reply::error("ERR Command not allowed inside a transaction");
  // StackExchange.Redis selects the current database again after each script.
  if (transaction_ && name == "select" &&
      (select_has_failed_ || arguments[1] != std::to_string(database_)))
    return Reply::error("ERR SELECT of another database is not allowed inside a transaction");
  return std::nullopt;
}

void Dispatcher::execute(Arguments arguments, Respond respond, Duration waited) {
  waited_ = waited;
  ++shared_.counters.commands;
  if (arguments.size() > 2 && is_word(arguments[0], "memory") && is_word(arguments[1], "usage")) {
    arguments.erase(arguments.begin());
    arguments[0] = "memory|usage";
  }
  const std::string name = lower_case(arguments[0]);
  if (std::optional<Reply> error = objection(name, arguments)) {
    if (transaction_) transaction_->is_broken = true;
    if (name == "watch") note_failed_watch(arguments);
    if (name == "select" && !transaction_)
      select_has_failed_ = arguments.back() != std::to_string(database_);
    return respond(std::move(*error));
  }
  const Command* command = find_key_command(name) != nullptr ? nullptr : find_command(name);
  if (transaction_ && (command == nullptr || command->in_transaction == InTransaction::queued))
    return respond(enqueue(std::move(arguments)));
  if (command != nullptr && command->later != nullptr)
    return (this->*command->later)(arguments, respond);
  KeyJob job{keyspace()};
  job.parts.push_back(plan(std::move(arguments), nullptr));
  if (job.parts[0].steps.empty()) return respond(std::move(job.parts[0].reply));
  run(std::move(job), std::move(respond));
}

/// A command without a key is carried out here.
JobPart Dispatcher::plan(Arguments arguments, const std::shared_ptr<Duration>& script_time) {
  const std::string name = lower_case(arguments[0]);
  if (name == "copy") drop_database_option(database_, &arguments);
  if (const KeyCommand* command = find_key_command(name))
    return part_of(*command, std::move(arguments), shared_);
  const Command& command = *find_command(name);
  // In a MULTI, the time must fit the values that the other commands read.
  if (name == "time" && script_time)
    return {{{.script = [](KeySet& keys) { return time_reply(keys.take_time()); }}}};
  if (command.stateless != nullptr) return {.reply = command.stateless(arguments, shared_)};
  if (command.at_once != nullptr) return {.reply = (this->*command.at_once)(arguments)};
  // A script that declares no key runs even if the database is not served.
  const bool may_use_keys =
      arguments[2] != "0" || sequence_->is_in_doubt() || !check_database(keyspace());
  return script_part(arguments, shared_, may_use_keys, script_time);
}

void Dispatcher::run(KeyJob job, Respond respond) {
  if (auto error = check_database(job.keyspace)) return respond(std::move(*error));
  job.waited = waited_;
  sequence_->add(std::move(job), std::move(respond));
}

// Transactions.

Reply Dispatcher::on_multi(const Arguments& /*arguments*/) {
  if (transaction_) return Reply::error("ERR MULTI calls can not be nested");
  transaction_ = Transaction{};
  return Reply::ok();
}

Reply Dispatcher::enqueue(Arguments arguments) {
  const size_t bytes = transaction_->bytes + sizeof(Arguments) + bytes_of(arguments);
  if (bytes > shared_.settings.request_bytes_max()) {
    transaction_->is_broken = true;
    return limit_error(Limit::request, "the transaction is too large: a MULTI has at most " +
                                           std::to_string(shared_.settings.request_bytes_max()) +
                                           " bytes; split it");
  }
  transaction_->bytes = bytes;
  transaction_->arguments += arguments.size();
  transaction_->work_bytes += estimate_work(find_key_command(lower_case(arguments[0])), arguments);
  transaction_->commands.push_back(std::move(arguments));
  return Reply::status("QUEUED");
}

Reply Dispatcher::on_discard(const Arguments& arguments) {
  if (!std::exchange(transaction_, std::nullopt)) return Reply::error("ERR DISCARD without MULTI");
  return on_unwatch(arguments);
}

Reply Dispatcher::on_unwatch(const Arguments& /*arguments*/) {
  watch_.reset();
  failed_watch_is_unseen_ = false;
  unwatched_keys_.clear();
  return Reply::ok();
}

void Dispatcher::note_failed_watch(const Arguments& arguments) {
  constexpr size_t kKeysMax = 256;
  failed_watch_is_unseen_ = true;
  if (watch_) watch_->is_incomplete = true;
  for (size_t i = 1; i < arguments.size() && i <= kKeysMax; ++i) {
    if (unwatched_keys_.size() == kKeysMax) unwatched_keys_.erase(unwatched_keys_.begin());
    unwatched_keys_.push_back(hash64(arguments[i]));
  }
}

std::optional<Reply> Dispatcher::check_watch(const std::set<std::string>& added) const {
  if (auto error = check_database(keyspace())) return error;
  if (watch_ && watch_->keyspace != keyspace()) return other_database_error();
  const size_t count = added.size() + (watch_ ? watch_->versions.size() : 0);
  if (count > thresholds.redis_transaction_keys)
    return too_many_keys_error(thresholds.redis_transaction_keys);
  return std::nullopt;
}

void Dispatcher::on_watch(const Arguments& arguments, const Respond& respond) {
  if (transaction_) return respond(Reply::error("ERR WATCH inside MULTI is not allowed"));
  std::set<std::string> added(arguments.begin() + 1, arguments.end());
  std::erase_if(added, [this](const auto& key) {
    return !is_possible_key(key) || (watch_ && watch_->versions.contains(key));
  });
  const std::optional<Reply> error = check_watch(added);
  if (error) note_failed_watch(arguments);
  if (error || added.empty()) return respond(error.value_or(Reply::ok()));
  const auto reads = std::make_shared<WatchReads>(WatchReads{arguments, added.size(), respond});
  for (const std::string& key : added) {
    const auto done = [self = shared_from_this(), key, reads](const KeyOutcome& outcome) {
      if (outcome.failure) reads->reply = *outcome.failure;
      reads->versions[key] = outcome.version;
      if (reads->versions.size() == reads->count) self->finish_watch(*reads);
    };
    shared_.queues.add(keyspace(), key,
                       {.connection = id_,
                        .done = done,
                        .has_waited_for_memory = 2 * waited_ > shared_.settings.timeout},
                       waited_);
  }
}

void Dispatcher::finish_watch(WatchReads& reads) {
  for (const auto& [key, version] : reads.versions) std::erase(unwatched_keys_, hash64(key));
  if (reads.reply.is_error()) {
    note_failed_watch(reads.arguments);
  } else {
    (watch_ ? *watch_ : watch_.emplace(Watch{keyspace()})).versions.merge(reads.versions);
  }
  reads.respond(reads.reply);
}

void Dispatcher::on_exec(const Arguments& /*arguments*/, const Respond& respond) {
  std::optional<Transaction> transaction = std::exchange(transaction_, std::nullopt);
  if (!transaction) return respond(Reply::error("ERR EXEC without MULTI"));
  const std::optional<Watch> watch = std::exchange(watch_, std::nullopt);
  const std::vector<uint64_t> unwatched = std::exchange(unwatched_keys_, {});
  if (std::exchange(failed_watch_is_unseen_, false) || transaction->is_broken ||
      (watch && watch->is_incomplete))
    return respond(aborted_error());
  const auto respond_to_all = [respond, count = transaction->commands.size(),
                               has_watch = watch.has_value()](Reply reply) {
    respond(reply_to_exec(std::move(reply), count, has_watch));
  };
  KeyJob job{keyspace(), {}, true};
  const auto script_time = std::make_shared<Duration>();
  size_t reply_bytes = 0;
  for (Arguments& arguments : transaction->commands) {
    JobPart& part = job.parts.emplace_back(plan(std::move(arguments), script_time));
    reply_bytes += part.reply.bytes();
    if (reply_bytes > kReplyBytesMax) return respond_to_all(reply_too_large_error());
    if (!unwatched.empty() && names_any_of(part, unwatched)) return respond(aborted_error());
    if (watch && watch->keyspace != keyspace() && !part.steps.empty())
      return respond(other_database_error());
  }
  for (const JobPart& part : job.parts)
    if (is_size_error(part.reply)) return respond_to_all(part.reply);
  if (watch) {
    job.keyspace = watch->keyspace;
    job.watched = watch->versions;
  }
  run(std::move(job), respond_to_all);
}

void Dispatcher::on_walk(const Arguments& arguments, const Respond& respond) {
  const std::string name = lower_case(arguments[0]);
  std::vector<std::string> keyspaces{keyspace()};
  if (name == "flushall") keyspaces = shared_.settings.databases;
  for (const std::string& each : keyspaces) {
    if (auto error = check_database(each)) return respond(*error);
    if (name.starts_with("flush") && shared_.has_guard(each))
      return respond(
          Reply::error("NOPERM keyspace " + each + " is protected or read-only: see kv-keyspace(1)",
                       Cause::denied));
  }
  const auto on_reply = [sequence = sequence_, respond](Reply reply) {
    const bool is_in_doubt = is_unknown(reply);
    respond(std::move(reply));
    if (is_in_doubt) sequence->begin_doubt();
  };
  const Walk walk{shared_, keyspaces.back(), weak_from_this(), on_reply};
  keyspaces.pop_back();
  if (name == "scan") return scan_page(walk, arguments);
  if (name == "keys") return list_keys(walk, arguments[1]);
  if (name == "dbsize") return count_keys(walk);
  const bool has_mode = is_word(arguments.back(), "sync") || is_word(arguments.back(), "async");
  if (arguments.size() > (has_mode ? 2u : 1u)) return respond(syntax_error());
  delete_all_keys(walk, std::move(keyspaces));
}

void Dispatcher::on_info(const Arguments& arguments, const Respond& respond) {
  const auto answer = [&shared = shared_, arguments, respond] {
    respond(info_command(arguments, shared));
  };
  if (!asks_for_section(arguments, "keyspace")) return answer();
  shared_.key_counts.when_recent(shared_.link.now(), answer);
}

// The connection.

Reply Dispatcher::authenticate(BytesView user, BytesView password) {
  constexpr unsigned kWrongPasswordsMax = 5;
  const std::string& secret = shared_.settings.gateway.secret;
  if (user == "default" && (secret.empty() || is_secret(password, secret))) {
    is_authenticated_ = true;
    return Reply::ok();
  }
  has_quit_ = ++wrong_passwords_ >= kWrongPasswordsMax;
  return Reply::error("WRONGPASS invalid username-password pair or user is disabled.");
}

Reply Dispatcher::on_auth(const Arguments& arguments) {
  if (arguments.size() > 3) return syntax_error();
  if (arguments.size() == 2 && shared_.settings.gateway.secret.empty())
    return Reply::error(
        "ERR AUTH <password> called without any password configured for the default user. Are you "
        "sure your configuration is correct?");
  return authenticate(arguments.size() == 3 ? BytesView(arguments[1]) : "default",
                      arguments.back());
}

Reply Dispatcher::set_name(const std::string& name) {
  if (name.size() > limits::label_bytes_max ||
      std::ranges::any_of(name, [](char c) { return c < '!' || c > '~'; }))
    return Reply::error("ERR Client names cannot contain spaces, newlines or special characters.");
  name_ = name;
  return Reply::ok();
}

Reply Dispatcher::on_hello(const Arguments& arguments) {
  const std::optional<int64_t> version =
      arguments.size() > 1 ? parse_integer(arguments[1]) : 2 + int{speaks_resp3_};
  if (!version) return Reply::error("ERR Protocol version is not an integer or out of range");
  if (*version != 2 && *version != 3) return Reply::error("NOPROTO unsupported protocol version");
  for (size_t i = 2; i < arguments.size(); i += 2) {
    Reply taken =
        Reply::error("ERR Syntax error in HELLO option '" + arguments[i].substr(0, 128) + "'");
    if (is_word(arguments[i], "auth") && i + 2 < arguments.size()) {
      taken = authenticate(arguments[i + 1], arguments[i + 2]);
      ++i;
    } else if (is_word(arguments[i], "setname") && i + 1 < arguments.size()) {
      taken = set_name(arguments[i + 1]);
    }
    if (taken.is_error()) return taken;
  }
  if (!is_authenticated_)
    return Reply::error(
        "NOAUTH HELLO must be called with the client already authenticated, or with "
        "the option AUTH <user> <pass>");
  speaks_resp3_ = *version == 3;
  const auto text = Reply::bulk;
  return Reply::map({text("server"), text("redis"), text("version"), text(kRedisVersion),
                     text("proto"), Reply::integer(*version), text("id"), Reply::count(id_),
                     text("mode"), text("standalone"), text("role"), text("master"),
                     text("modules"), Reply::array()});
}

Reply Dispatcher::on_select(const Arguments& arguments) {
  const std::optional<int64_t> number = parse_integer(arguments[1]);
  select_has_failed_ = true;
  if (!number) return not_an_integer_error();
  if (*number < 0 || *number >= std::ssize(shared_.settings.databases))
    return Reply::error("ERR DB index is out of range");
  database_ = static_cast<size_t>(*number);
  select_has_failed_ = false;
  return Reply::ok();
}

Reply Dispatcher::on_client(const Arguments& arguments) {
  const std::string action = lower_case(arguments[1]);
  const size_t count = arguments.size() - 2;
  if (action == "id" && count == 0) return Reply::count(id_);
  if (action == "getname" && count == 0) return name_.empty() ? Reply() : Reply::bulk(name_);
  if (action == "setname" && count == 1) return set_name(arguments[2]);
  // A library's name is only ever displayed, and no client or key is evicted anyway.
  if ((action == "setinfo" && count == 2) ||
      ((action == "no-evict" || action == "no-touch") && count == 1))
    return Reply::ok();
  if (action != "info" && action != "list")
    return unknown_subcommand_error(arguments[0], arguments[1]);
  return {Reply::Kind::verbatim, 0,
          "id=" + std::to_string(id_) + " name=" + name_ + " db=" + std::to_string(database_) +
              " user=default resp=" + (speaks_resp3_ ? "3" : "2") + "\n"};
}

Reply Dispatcher::on_command(
    const Arguments& arguments) {  // NOLINT(*-to-static): it is in the table.
  Reply all = Reply::array();
  for (const Command& command : commands())
    all.items.push_back(command_entry(command.name, command.arity, nullptr));
  for (const KeyCommand* command : all_key_commands())
    all.items.push_back(command_entry(command->name, command->arity, command));
  const std::string action = arguments.size() > 1 ? lower_case(arguments[1]) : "info";
  if (action == "count") return Reply::count(all.items.size());
  if (action == "docs") return Reply::map();
  if (action == "list")
    for (Reply& entry : all.items) entry = Reply(entry.items[0]);
  if (action != "info" && action != "list")
    return unknown_subcommand_error(arguments[0], arguments[1]);
  if (action == "list" || arguments.size() <= 2) return all;
  Reply asked = Reply::array();
  for (size_t i = 2; i < std::min(arguments.size(), all.items.size() + 2); ++i) {
    const auto entry = std::ranges::find_if(
        all.items, [&](const Reply& each) { return is_word(arguments[i], each.items[0].text); });
    asked.items.push_back(entry != all.items.end() ? *entry : Reply());
  }
  return asked;
}

Reply Dispatcher::on_quit(const Arguments& /*arguments*/) {
  has_quit_ = true;
  return Reply::ok();
}

Reply Dispatcher::on_reset(const Arguments& arguments) {
  on_unwatch(arguments);
  transaction_.reset();
  is_authenticated_ = shared_.settings.gateway.secret.empty();
  speaks_resp3_ = false;
  database_ = 0;
  select_has_failed_ = false;
  name_.clear();
  return Reply::status("RESET");
}

}  // namespace kv::redis
