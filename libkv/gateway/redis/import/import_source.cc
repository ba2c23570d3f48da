#include "libkv/gateway/redis/import/import_source.h"

#include <array>
#include <span>
#include <sstream>
#include <utility>

#include <hiredis/hiredis.h>

#include "libkv/cli/units.h"
#include "libkv/gateway/gateway_settings.h"
#include "libkv/gateway/redis/commands/key_commands.h"

namespace kv::redis {

namespace {

/// Returns the value of a field in the reply to INFO.
std::optional<std::string> info_field(BytesView info, const std::string& name) {
  const size_t line = info.find("\n" + name + ":");
  if (line == BytesView::npos) return std::nullopt;
  const BytesView rest = info.substr(line + name.size() + 2);
  return std::string(rest.substr(0, rest.find_first_of("\r\n")));
}

}  // namespace

BytesView text_of(const redisReply& reply) {
  return {reply.str, reply.len};
}

Result<Source> Source::open(const ImportOptions& options, const std::string& address,
                            Duration timeout) {
  KV_ASSIGN(const SourceAddress named, SourceAddress::parse(options.source));
  KV_ASSIGN(const SourceAddress node, SourceAddress::parse(address));
  if (options.ca_file && !node.has_tls)
    return fail(ErrorKind::invalid, "--ca-file needs TLS: write SOURCE as rediss://HOST[:PORT]");
  Source source;
  source.host_ = node.is_path() ? "localhost" : node.host;
  source.scheme_ = node.has_tls ? "rediss://" : "";
  source.name_ = "Redis at " + printable(address);
  source.reader_.reset(redisReaderCreate(), redisReaderFree);
  Status linked = source.link_.connect(node, timeout);
  // The shards of a managed cluster may announce IP addresses, and share the certificate of its
  // name.
  if (linked && node.has_tls)
    linked = source.link_.start_tls({node.host, named.host}, options.ca_file);
  if (!linked) return fail(linked.error().kind, source.name_ + ": " + linked.error().what);
  if (options.password_file) {
    KV_ASSIGN(const std::string password, read_secret(*options.password_file));
    KV_TRY(source.call(options.user ? Arguments{"AUTH", *options.user, password}
                                    : Arguments{"AUTH", password}));
  }
  if (options.database != 0) KV_TRY(source.call({"SELECT", std::to_string(options.database)}));
  return source;
}

void Source::send(const Arguments& arguments) {
  std::vector<const char*> starts;
  std::vector<size_t> sizes;
  for (const std::string& argument : arguments) {
    starts.push_back(argument.data());
    sizes.push_back(argument.size());
  }
  char* command = nullptr;
  const auto size = redisFormatCommandArgv(&command, static_cast<int>(starts.size()), starts.data(),
                                           sizes.data());
  unsent_.append(command, static_cast<size_t>(size));
  redisFreeCommand(command);
}

Result<SourceReply> Source::receive() {
  KV_ASSIGN(SourceReply reply, next_reply());
  if (reply->type != REDIS_REPLY_ERROR || text_of(*reply).starts_with("WRONGTYPE")) return reply;
  return fail(error_of(text_of(*reply)));
}

Error Source::error_of(BytesView error_reply) const {
  const BytesView code = error_reply.substr(0, error_reply.find(' '));
  const std::string what = name_ + ": " + printable(error_reply);
  if (code == "MOVED" || code == "ASK" || code == "CLUSTERDOWN")
    return {ErrorKind::unavailable,
            what + ": run the import again when the Redis Cluster is stable"};
  if (code == "LOADING" || code == "MASTERDOWN" || code == "BUSY")
    return {ErrorKind::unavailable, what + ": run the import again when it serves its data"};
  if (code == "NOAUTH" || code == "WRONGPASS" || code == "NOPERM")
    return {ErrorKind::denied, what + " (see --password-file and --user)"};
  return {ErrorKind::invalid, what};
}

Result<SourceReply> Source::next_reply() {
  if (failure_) return fail(*failure_);
  Result<SourceReply> reply = exchange();
  if (reply) {
    has_replied_ = true;
    return reply;
  }
  failure_.emplace(ErrorKind::unavailable,
                   name_ + ": " + reply.error().what + (has_replied_ ? "" : link_.tls_advice()));
  return fail(*failure_);
}

/// It sends only when the replies have run out, so that commands leave in batches.
Result<SourceReply> Source::exchange() {
  for (;;) {
    void* reply = nullptr;
    if (redisReaderGetReply(reader_.get(), &reply) != REDIS_OK)
      return fail(ErrorKind::unavailable, reader_->errstr);
    if (reply != nullptr) return SourceReply(static_cast<redisReply*>(reply), freeReplyObject);
    KV_TRY(link_.write(std::exchange(unsent_, {})));
    std::array<char, 16U << 10> buffer{};
    KV_ASSIGN(const size_t count, link_.read(buffer));
    redisReaderFeed(reader_.get(), buffer.data(), count);
  }
}

std::optional<std::string> Source::hello_field(BytesView name) {
  const Result<SourceReply> hello = call({"HELLO", "2"});
  for (size_t i = 0; hello && i + 1 < (*hello)->elements; i += 2)
    if (text_of(*(*hello)->element[i]) == name)
      return std::string(text_of(*(*hello)->element[i + 1]));
  return std::nullopt;
}

/// Any command may be forbidden or renamed, so this tries several. Returns nothing if none tells.
std::optional<bool> Source::is_cluster_node() {
  if (const auto mode = hello_field("mode")) return mode == "cluster";
  if (const auto info = call({"INFO"}))
    return info_field(text_of(**info), "cluster_enabled") == "1";
  return std::nullopt;
}

Result<SlotRanges> Source::slot_ranges() {
  constexpr int64_t kSlots = 16384;
  const Result<SourceReply> reply = call({"CLUSTER", "SLOTS"});
  if (!reply && reply.error().kind == ErrorKind::unavailable) return fail(reply.error());
  if (!reply) {
    if (!is_cluster_node().value_or(false)) return SlotRanges();
    return fail(reply.error().kind,
                "the source is a Redis Cluster, whose shards cannot be listed: allow CLUSTER "
                "SLOTS, or use --one-node on each master: " +
                    reply.error().what);
  }
  SlotRanges ranges;
  int64_t slots = 0;
  for (const redisReply* range : std::span((*reply)->element, (*reply)->elements)) {
    if (range->elements < 3 || range->element[2]->elements < 2) continue;
    const int64_t first = range->element[0]->integer, last = range->element[1]->integer;
    std::string host(text_of(*range->element[2]->element[0]));
    if (host.empty()) host = host_;
    ranges[{first, last}] =
        scheme_ + host + ":" + std::to_string(range->element[2]->element[1]->integer);
    slots += last - first + 1;
  }
  if (slots == kSlots) return ranges;
  return fail(ErrorKind::unavailable, name_ + ": " + std::to_string(kSlots - slots) +
                                          " slots of the Redis Cluster have no master: repair it, "
                                          "or use --one-node on each master");
}

Status Source::check_no_slot_moves() {
  KV_ASSIGN(const SourceReply nodes, call({"CLUSTER", "NODES"}));
  if (text_of(*nodes).find("->-") == BytesView::npos) return {};
  return fail(ErrorKind::unavailable,
              name_ + " is moving a slot: run the import again when the Redis Cluster is stable");
}

Result<std::string> Source::replication_id() {
  const Result<SourceReply> info = call({"INFO"});
  if (!info) {
    if (info.error().kind == ErrorKind::unavailable) return fail(info.error());
    if (hello_field("role") != "replica") return "";
    return fail(info.error().kind,
                "the source is a replica, and only INFO shows whether it has its master's data: "
                "allow INFO, or import from the master: " +
                    info.error().what);
  }
  // The link is also down during a full resynchronization, until the data is loaded.
  const std::optional<std::string> link = info_field(text_of(**info), "master_link_status");
  if (!link) return "";
  if (link == "up") return info_field(text_of(**info), "master_replid").value_or("unknown");
  return fail(ErrorKind::unavailable,
              name_ +
                  " is a replica that is not in sync with its master, so keys may be missing or "
                  "old: import from the master, or wait until INFO shows master_link_status:up; "
                  "if the master is lost for good, run REPLICAOF NO ONE there");
}

Result<bool> Source::has_field_expiry(const std::string& hash) {
  if (has_field_expiry_) return *has_field_expiry_;
  send({"HTTL", hash, "FIELDS", "1", "any"});
  KV_ASSIGN(const SourceReply reply, next_reply());
  // An unknown command gets ERR. After any other error, the command itself will be tried.
  has_field_expiry_ = reply->type != REDIS_REPLY_ERROR || !text_of(*reply).starts_with("ERR ");
  return *has_field_expiry_;
}

std::vector<std::string> Source::warnings(uint64_t database) {
  std::vector<std::string> found;
  // Without its password, Redis refuses every command, and the import ends with that error.
  if (!is_cluster_node().has_value() && call({"SCAN", "0", "COUNT", "1"}))
    found.push_back(name_ +
                    " refuses HELLO and INFO, so it may be only one shard of a Redis Cluster, or a "
                    "replica that lacks its master's data");
  const Result<SourceReply> info = call({"INFO"});
  std::istringstream lines(info ? std::string(text_of(**info)) : "");
  std::string others;
  for (std::string line; std::getline(lines, line);) {
    const size_t end = line.find(":keys=");
    if (line.starts_with("db") && end != std::string::npos &&
        line.substr(2, end - 2) != std::to_string(database))
      others.append(others.empty() ? "" : ", ").append(line, 2, end - 2);
  }
  if (!others.empty())
    found.push_back(name_ + " also has keys in database " + others +
                    ", which this run does not copy: see --database");
  return found;
}

}  // namespace kv::redis
