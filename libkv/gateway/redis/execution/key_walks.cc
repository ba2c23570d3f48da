#include "libkv/gateway/redis/execution/key_walks.h"

#include <algorithm>

#include "libkv/gateway/redis/commands/pattern.h"

namespace kv::redis {

namespace {

/// It gets the position of the next page, unless this one is the last.
using OnPage = std::function<void(const msg::ScanDone&, const std::optional<WalkPosition>&)>;

void read_page(const Walk& walk, const msg::ClientScan& whole, const WalkPosition& position,
               OnPage on_page) {
  const auto take = [position, records_max = whole.records_max,
                     on_page = std::move(on_page)](const msg::ScanDone& page) {
    WalkPosition next = position;
    on_page(page, next.advance(page, records_max) ? std::optional(next) : std::nullopt);
  };
  msg::ClientScan request = position.next_page(whole);
  // A client may change the pattern of its SCAN from page to page.
  if (!request.to.empty() && request.from >= request.to) return take({});
  walk.shared.link.send(
      std::move(request), [respond = walk.respond, take](const ClientReply& reply) {
        const auto& page = std::get<msg::ScanDone>(reply);
        page.answer == Answer::ok ? take(page) : respond(cluster_error(page.answer, page.detail));
      });
}

/// `take` returns the walk's reply once it has one. It must have one after the last page.
void read_pages(
    const Walk& walk, const msg::ClientScan& whole, const WalkPosition& position,
    const std::function<std::optional<Reply>(const msg::ScanDone&, bool is_last)>& take) {
  read_page(walk, whole, position,
            [=](const msg::ScanDone& page, const std::optional<WalkPosition>& next) {
              if (std::optional<Reply> reply = take(page, !next))
                return walk.respond(std::move(*reply));
              if (next && !walk.asker.expired()) read_pages(walk, whole, *next, take);
            });
}

/// Deletes the keys of the last range from `position` on, and then those of the other ranges.
void delete_ranges(const Walk& walk, const std::vector<msg::ClientScan>& ranges,
                   const WalkPosition& position, const std::shared_ptr<bool>& has_deleted) {
  const auto on_page = [walk, ranges, has_deleted](const msg::ScanDone& page,
                                                   const std::optional<WalkPosition>& next) {
    *has_deleted |= !page.records.empty();
    const auto go_on = [walk, ranges, next, has_deleted](const std::optional<Reply>& failure) {
      if (failure) return walk.respond(*failure);
      if (next) return delete_ranges(walk, ranges, *next, has_deleted);
      if (ranges.size() == 1) return walk.respond(Reply::ok());
      delete_ranges(walk, {ranges.begin(), ranges.end() - 1}, {}, has_deleted);
    };
    const auto make = [records = page.records](size_t index) {
      const std::string key(records[index].key.view());
      return std::pair(key, KeyOperation{.steps = {{find_key_command("del"), {"del", key}}},
                                         .deletes_unread = true});
    };
    walk.shared.queues.add_bulk(ranges.back().keyspace, {page.records.size(), make, {}, go_on});
  };
  read_page(walk, ranges.back(), position, on_page);
}

}  // namespace

void scan_page(const Walk& walk, const Arguments& arguments) {
  ScanOptions options;
  WalkPosition position;
  ScanCursors& cursors = walk.shared.queues.cursors();
  if (auto error = cursors.parse(walk.keyspace, arguments, &options, &position))
    return walk.respond(*error);
  // COUNT is only a hint, and smaller pages cost about the same. A span fills half of its page.
  constexpr int64_t kCountMin = 250;
  msg::ClientScan whole = scan_request(walk.keyspace, options);
  whole.records_max = static_cast<uint32_t>(
      2 * std::clamp<int64_t>(options.count.value_or(0), kCountMin, whole.records_max / 2));
  read_page(walk, whole, position,
            [walk, options, &cursors](const msg::ScanDone& page,
                                      const std::optional<WalkPosition>& next) {
              const std::string cursor = next ? cursors.make(walk.keyspace, *next) : "0";
              Reply reply = Reply::array({Reply::bulk(cursor), Reply::array()});
              const Pattern pattern(options.pattern);
              for (const msg::KeyRecord& found : page.records)
                if (is_wanted(found, pattern, options))
                  reply.items[1].items.push_back(Reply::bulk(found.key.view()));
              walk.respond(std::move(reply));
            });
}

void list_keys(const Walk& walk, const std::string& pattern) {
  if (pattern.size() > Pattern::kBytesMax) return walk.respond(pattern_too_long_error());
  const Pattern compiled(pattern);
  const auto keys = std::make_shared<Reply>(Reply::array());
  const auto bytes = std::make_shared<size_t>(0);
  read_pages(walk, scan_request(walk.keyspace, {pattern}), {},
             [=](const msg::ScanDone& page, bool is_last) -> std::optional<Reply> {
               for (const msg::KeyRecord& found : page.records)
                 if (is_wanted(found, compiled, {}))
                   *bytes += keys->items.emplace_back(Reply::bulk(found.key.view())).bytes();
               if (*bytes > kReplyBytesMax)
                 return limit_error(Limit::reply, "too many keys match: use SCAN");
               return is_last ? std::optional(std::move(*keys)) : std::nullopt;
             });
}

void count_keys(const Walk& walk) {
  const auto count = std::make_shared<size_t>(0);
  read_pages(walk, scan_request(walk.keyspace, {}), {},
             [count](const msg::ScanDone& page, bool is_last) {
               *count += page.records.size() - std::ranges::count_if(page.records, is_hidden);
               return is_last ? std::optional(Reply::count(*count)) : std::nullopt;
             });
}

void delete_all_keys(const Walk& walk, std::vector<std::string> others) {
  others.push_back(walk.keyspace);
  std::vector<msg::ClientScan> ranges;
  for (const std::string& keyspace : others) {
    // The lists of unfinished cache flushes go last, so that those can end if this fails.
    ranges.emplace_back(scan_request(keyspace, {})).from = kFlushKeyPrefix;
    ranges.emplace_back(scan_request(keyspace, {})).to = kFlushKeyPrefix;
  }
  const auto has_deleted = std::make_shared<bool>(false);
  Walk deleting = walk;
  deleting.respond = [has_deleted, respond = walk.respond](Reply reply) {
    respond(reply.is_error() && *has_deleted
                ? unknown_error("only some keys were deleted: " + reply.text)
                : std::move(reply));
  };
  delete_ranges(deleting, ranges, {}, has_deleted);
}

}  // namespace kv::redis
