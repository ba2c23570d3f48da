#include "libkv/gateway/redis/execution/key_listings.h"

#include <algorithm>

#include "libkv/base/limits.h"
#include "libkv/base/thresholds.h"
#include "libkv/command/bulk/key_scan.h"

namespace kv::redis {

namespace {

constexpr size_t kListingsMax = 1024;
constexpr int64_t kScanPageKeysMin = 100;  // COUNT is only a hint.

}  // namespace

msg::ClientScan scan_request(const std::string& keyspace, const ScanOptions& options) {
  msg::ClientScan request;
  request.keyspace = keyspace;
  request.from = literal_prefix(options.pattern);
  request.to = after_prefix(request.from);
  request.keys_only = !options.type;
  request.records_max = limits::scan_page_records_max;
  return request;
}

bool is_wanted(const msg::KeyRecord& found, const Pattern& pattern, const ScanOptions& options) {
  if (is_hidden(found) || !pattern.matches(found.key.view())) return false;
  return !options.type ||
         *options.type == type_name(decode_value(found.record.siblings.at(0).value.view()));
}

/// Returns null if there is no room for another listing.
KeyListings::Listing* KeyListings::listing_at(const ScanOptions& options,
                                              const std::string& position) {
  for (Listing& each : listings_)
    if (each.options.pattern == options.pattern && each.options.type == options.type &&
        each.from <= position && (each.is_complete || position <= each.next))
      return &each;
  if (listings_.size() == kListingsMax) return nullptr;
  const std::string end = after_prefix(literal_prefix(options.pattern));
  return &listings_.emplace_back(
      Listing{options, position, position, !end.empty() && position >= end});
}

/// Returns the position at which the next page begins, or nothing after the last page.
std::optional<std::string> KeyListings::fill_page(const Listing& listing, const std::string& from,
                                                  size_t count, const Writes& writes, Reply* page) {
  auto key = std::ranges::lower_bound(listing.keys, from);
  for (; key != listing.keys.end() && page->items.size() < count; ++key)
    if (!writes.contains(*key)) page->items.push_back(Reply::bulk(*key));
  std::optional<std::string> end;
  if (key != listing.keys.end() || !listing.is_complete)
    end = key != listing.keys.end() ? *key : listing.next;
  if (writes.existing.empty()) return end;
  const Pattern pattern(listing.options.pattern);
  const std::optional<std::string>& type = listing.options.type;
  for (const auto& [written, state] : writes.existing)
    if (written >= from && (!end || written < *end) && pattern.matches(written) &&
        (!type || *type == type_name(state->value)))
      page->items.push_back(Reply::bulk(written));
  return end;
}

std::optional<Reply> KeyListings::run(const Arguments& arguments, const Writes& writes) {
  const bool lists_all = is_word(arguments[0], "keys");
  ScanOptions options;
  WalkPosition position;
  if (lists_all) {
    if (arguments[1].size() > Pattern::kBytesMax) return pattern_too_long_error();
    options.pattern = arguments[1];
  } else if (auto error = cursors_.parse(keyspace_, arguments, &options, &position)) {
    return error;
  }
  // A cursor from outside a script may repeat keys from here on, which SCAN allows.
  const std::string from = std::max(literal_prefix(options.pattern), position.floor());
  Listing* listing = listing_at(options, from);
  if (listing == nullptr)
    return limit_error(Limit::request,
                       "a script has at most 1024 different patterns in SCAN and KEYS");
  if (!listing->is_complete && (lists_all || from == listing->next)) {
    listing->wanted = lists_all ? SIZE_MAX
                                : std::max({listing->wanted, thresholds.redis_first_listed_keys,
                                            2 * listing->examined});
    return std::nullopt;
  }
  const auto count = static_cast<size_t>(std::max(options.count.value_or(0), kScanPageKeysMin));
  Reply page = Reply::array();
  const auto end = fill_page(*listing, from, lists_all ? SIZE_MAX : count, writes, &page);
  if (lists_all) return page;
  Reply reply =
      Reply::array({Reply::bulk(end ? cursors_.make(keyspace_, WalkPosition(*end)) : "0")});
  reply.items.push_back(std::move(page));
  return reply;
}

std::optional<msg::ClientScan> KeyListings::next_request() const {
  const auto listing = std::ranges::find_if(listings_, &Listing::wants_more);
  if (listing == listings_.end()) return std::nullopt;
  msg::ClientScan request = scan_request(keyspace_, listing->options);
  request.from = listing->next;
  request.records_max = static_cast<uint32_t>(
      std::min<size_t>(request.records_max, listing->wanted - listing->examined));
  return request;
}

size_t KeyListings::take(const msg::ScanDone& page) {
  Listing& listing = *std::ranges::find_if(listings_, &Listing::wants_more);
  const Pattern pattern(listing.options.pattern);
  size_t bytes = 0;
  for (const msg::KeyRecord& found : page.records)
    if (is_wanted(found, pattern, listing.options))
      bytes += sizeof(std::string) + listing.keys.emplace_back(found.key.view()).size();
  listing.examined += page.records.size();
  listing.next = page.next;
  listing.is_complete = !page.more;
  return bytes;
}

}  // namespace kv::redis
