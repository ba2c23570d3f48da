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
  return request;
}

}  // namespace

LiveKeys::LiveKeys(Session& session, const LiveScanOptions& options)
    : session_(session),
      scan_(session, {.prefix = options.prefix, .from = {}, .to = {}},
            dump_request(session, options)),
      began_(session.clock().now()),
      shows_progress_(options.shows_progress) {}

Result<std::optional<DumpedKey>> LiveKeys::next() {
  if (position_ == page_.size()) {
    page_.clear();
    position_ = 0;
    KV_ASSIGN(page_, scan_.next());
    if (page_.empty()) {
      progress_.clear();
      return std::nullopt;
    }
    const Instant now = session_.clock().now();
    if (shows_progress_ && progress_.is_due(now)) progress_.show(summary(), now);
  }
  const msg::KeyRecord& found = page_[position_++];
  DumpedKey key{found.key, {}};
  for (const Sibling& sibling : found.record.siblings)
    key.siblings.push_back({sibling.value, sibling.expiry});
  key.sort_siblings();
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
