#include "libkv/command/backup/live_keys.h"

#include "libkv/cli/units.h"

namespace kv {

namespace {

msg::ClientScan dump_request(const Session& session, const LiveScanOptions& options) {
  auto request = session.request<msg::ClientScan>();
  request.r = options.r.count;
  request.strict = !options.sloppy;
  request.everywhere = true;
  request.salvage = options.sloppy || options.r.count == 1;
  request.coverage = options.accepts_gaps() || options.is_for_comparison ? msg::Coverage::incomplete
                                                                         : msg::Coverage::complete;
  return request;
}

}  // namespace

LiveKeys::LiveKeys(Session& session, const LiveScanOptions& options)
    : session_(session),
      scan_(session, dump_request(session, options),
            {{.prefix = options.prefix, .from = {}, .to = {}},
             options.partitions,
             options.meanwhile,
             options.reads_what_is_left}),
      began_(session.clock().now()),
      shows_progress_(options.shows_progress) {}

Result<std::optional<DumpedKey>> LiveKeys::next() {
  KV_ASSIGN(const auto row, scan_.next());
  if (!row) {
    progress_.clear();
    return std::nullopt;
  }
  if (shows_progress_ && counts_.keys % 64 == 0)
    if (const Instant now = session_.clock().now(); progress_.is_due(now))
      progress_.show(summary(), now);
  DumpedKey key = dumped_key_of(row->found.key, row->found.record, row->is_outlined);
  ++counts_.keys;
  counts_.siblings += key.siblings.size();
  bytes_ += key.bytes();
  return key;
}

std::string LiveKeys::summary() const {
  std::string text = "dumped " + std::to_string(counts_.keys) + " keys";
  if (counts_.siblings > counts_.keys) text += ", " + std::to_string(counts_.siblings) + " values";
  return text + ", " + std::to_string(bytes_) + " bytes in " +
         took_text(session_.clock().now() - began_) + " from keyspace " +
         session_.settings().keyspace;
}

}  // namespace kv
