#include "libkv/gateway/redis/connection/footprint.h"

#include <span>
#include <utility>

#include "libkv/base/hash.h"
#include "libkv/gateway/redis/commands/key_commands.h"

namespace kv::redis {

namespace {

/// Each write to the keyspace holds this mark, and the commands on all keys await it.
uint64_t any_key_mark(const std::string& keyspace) {
  return hash64(keyspace);
}

/// A write to all keys holds this mark, and each command on a key awaits it.
uint64_t all_keys_mark(uint64_t any_key) {
  return ~any_key;
}

}  // namespace

void FootprintFinder::add_key(BytesView key, bool writes, Footprint* footprint) const {
  const uint64_t any_key = any_key_mark(databases_[database_]), mark = any_key + hash64(key);
  if (footprint->awaits.empty()) footprint->awaits.push_back(all_keys_mark(any_key));
  footprint->awaits.push_back(mark);
  if (!writes) return;
  if (footprint->holds.empty()) footprint->holds.push_back(any_key);
  footprint->holds.push_back(mark);
}

void FootprintFinder::add_script(const Arguments& arguments, bool writes,
                                 Footprint* footprint) const {
  const int64_t count = arguments.size() > 2 ? parse_integer(arguments[2]).value_or(0) : 0;
  if (count <= 0 || count > std::ssize(arguments) - 3) return;
  for (const std::string& key : std::span(arguments).subspan(3, static_cast<size_t>(count)))
    add_key(key, writes, footprint);
}

void FootprintFinder::add_database(const std::string& keyspace, bool writes, Footprint* footprint) {
  const uint64_t any_key = any_key_mark(keyspace);
  footprint->awaits.push_back(any_key);
  if (!writes) return;
  footprint->holds.push_back(any_key);
  footprint->holds.push_back(all_keys_mark(any_key));
}

Footprint FootprintFinder::next(const Arguments& arguments) {
  const std::string name = lower_case(arguments[0]);
  Footprint own;
  if (transaction_ && transaction_->awaits.size() > marks_max_) transaction_.emplace();
  Footprint* footprint = transaction_ ? &*transaction_ : &own;
  if (const KeyCommand* command = find_key_command(name)) {
    if (!has_arity(command->arity, arguments.size())) return {};
    if (command->spread == KeySpread::one) {
      add_key(arguments[1], command->writes, footprint);
      own.is_plain_write = command->writes && !transaction_;
    } else {
      for (const size_t position : key_positions(*command, arguments))
        add_key(arguments[position], command->writes, footprint);
      own.is_plain_write = deletes(*command) && arguments.size() == 2 && !transaction_;
    }
  } else if (name.starts_with("eval")) {
    add_script(arguments, !name.ends_with("_ro"), footprint);
  } else if (name == "watch") {
    for (const std::string& key : std::span(arguments).subspan(1)) add_key(key, false, &own);
  } else if (name == "memory" && arguments.size() > 2) {
    add_key(arguments[2], false, footprint);
  } else if (name == "flushall") {
    for (const std::string& keyspace : databases_) add_database(keyspace, true, &own);
  } else if (name == "flushdb" || name == "scan" || name == "keys" || name == "dbsize") {
    add_database(databases_[database_], name == "flushdb", &own);
  } else {
    return follow_connection(name, arguments);
  }
  return own;
}

Footprint FootprintFinder::follow_connection(const std::string& name, const Arguments& arguments) {
  if (name == "select" && arguments.size() == 2 && !transaction_) {
    const int64_t number = parse_integer(arguments[1]).value_or(-1);
    if (number >= 0 && number < std::ssize(databases_)) database_ = static_cast<size_t>(number);
  }
  if (arguments.size() != 1) return {};
  if (name == "multi" && !transaction_) transaction_.emplace();
  if (name == "exec") return std::exchange(transaction_, std::nullopt).value_or(Footprint());
  if (name == "discard" || name == "reset") transaction_.reset();
  if (name == "reset") database_ = 0;
  return {};
}

}  // namespace kv::redis
