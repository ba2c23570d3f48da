#include "libkv/gateway/redis/import/import_source.h"

#include <cerrno>
#include <span>
#include <sstream>

#include <hiredis/hiredis.h>
#include <poll.h>

#include "libkv/cli/units.h"
#include "libkv/gateway/gateway_settings.h"
#include "libkv/gateway/redis/commands/key_commands.h"

namespace kv::redis {

BytesView text_of(const redisReply& reply) {
  return {reply.str, reply.len};
}

Result<Source> Source::open(const ImportOptions& options, const std::string& address,
                            Duration timeout) {
  const timeval time{timeout / 1s, timeout % 1s / 1us};
  std::string host = address;
  if (host.find("://") != std::string::npos || host.find('@') != std::string::npos)
    return fail(ErrorKind::invalid,
                "SOURCE is HOST[:PORT] or a socket's path, and no URL: see "
                "--database, --user and --password-file");
  const size_t colon =
      host.ends_with(']') || host.starts_with('/') ? std::string::npos : host.rfind(':');
  const uint64_t port =
      colon == std::string::npos ? 6379 : parse_number(host.substr(colon + 1)).value_or(0);
  if (port == 0 || port > UINT16_MAX)
    return fail(ErrorKind::invalid,
                printable(host) + ": the port must be a number from 1 to 65535");
  host = host.substr(0, colon);
  if (host.starts_with('[')) host = host.substr(1, host.size() - 2);
  Source source;
  source.host_ = host.starts_with('/') ? "localhost" : host;
  source.name_ = "Redis at " + printable(address);
  source.context_ = {host.starts_with('/')
                         ? redisConnectUnixWithTimeout(host.c_str(), time)
                         : redisConnectWithTimeout(host.c_str(), static_cast<int>(port), time),
                     redisFree};
  if (source.context_->err != 0)
    return fail(ErrorKind::unavailable, source.name_ + ": " + source.context_->errstr);
  redisSetTimeout(source.context_.get(), time);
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
  redisAppendCommandArgv(context_.get(), static_cast<int>(starts.size()), starts.data(),
                         sizes.data());
}

Result<SourceReply> Source::receive() {
  void* got = nullptr;
  while (redisGetReplyFromReader(context_.get(), &got) != REDIS_OK || got == nullptr)
    if (context_->err != 0 || !move_bytes())
      return fail(
          ErrorKind::unavailable,
          name_ + ": " + (errno == EAGAIN ? "no answer within --timeout" : context_->errstr));
  SourceReply reply(static_cast<redisReply*>(got), freeReplyObject);
  const BytesView why = text_of(*reply);
  if (reply->type != REDIS_REPLY_ERROR || why.starts_with("WRONGTYPE")) return reply;
  for (const char* passing : {"MOVED", "ASK", "CLUSTERDOWN"})
    if (why.starts_with(passing))
      return fail(ErrorKind::unavailable,
                  name_ + ": " + printable(why) +
                      ": run the import again when the Redis Cluster is stable");
  const bool is_denied =
      why.starts_with("NOAUTH") || why.starts_with("WRONGPASS") || why.starts_with("NOPERM");
  return fail(
      is_denied ? ErrorKind::denied : ErrorKind::invalid,
      name_ + ": " + printable(why) + (is_denied ? " (see --password-file and --user)" : ""));
}

bool Source::move_bytes() {
  constexpr int kStallMilliseconds = 20;
  errno = 0;
  for (int is_done = 0; is_done == 0;)
    if (redisBufferWrite(context_.get(), &is_done) != REDIS_OK) return false;
  pollfd input{context_->fd, POLLIN, 0};
  if (on_stall && ::poll(&input, 1, kStallMilliseconds) == 0) on_stall();
  errno = 0;
  return redisBufferRead(context_.get()) == REDIS_OK;
}

/// Any command may be forbidden or renamed, so this tries several. Returns nothing if none tells.
std::optional<bool> Source::is_cluster_node() {
  if (const auto hello = call({"HELLO", "2"})) {
    for (size_t i = 0; i + 1 < (*hello)->elements; i += 2)
      if (text_of(*(*hello)->element[i]) == "mode")
        return text_of(*(*hello)->element[i + 1]) == "cluster";
  }
  if (const auto info = call({"INFO"}))
    return text_of(**info).find("cluster_enabled:1") != BytesView::npos;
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
    ranges[{first, last}] = host + ":" + std::to_string(range->element[2]->element[1]->integer);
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

std::vector<std::string> Source::warnings(uint64_t database) {
  std::vector<std::string> found;
  if (!is_cluster_node().has_value())
    found.push_back(name_ +
                    " refuses HELLO and INFO, so it may be only one shard of a Redis Cluster");
  const Result<SourceReply> info = call({"INFO"});
  std::istringstream lines(info ? std::string(text_of(**info)) : "");
  std::string others;
  for (std::string line; std::getline(lines, line);) {
    if (line.starts_with("master_link_status:down"))
      found.push_back(name_ +
                      " is a replica without a link to its master, so keys may be missing or old");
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
