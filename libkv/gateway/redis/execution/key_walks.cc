#include "libkv/gateway/redis/execution/key_walks.h"

#include <algorithm>

#include "libkv/gateway/redis/commands/pattern.h"

namespace kv::redis {

namespace {

using OnPage = std::function<void(const msg::ScanDone&)>;

void read_page(const Walk& walk, msg::ClientScan request, OnPage on_page) {
  walk.shared.link.send(std::move(request), [respond = walk.respond, on_page = std::move(on_page)](
                                                const ClientReply& reply) {
    const auto& page = std::get<msg::ScanDone>(reply);
    if (page.answer != Answer::ok) return respond(cluster_error(page.answer, page.detail));
    on_page(page);
  });
}

/// `take` returns the walk's reply once it has one. It must have one after the last page.
void read_pages(const Walk& walk, const msg::ClientScan& request,
                const std::function<std::optional<Reply>(const msg::ScanDone&)>& take) {
  read_page(walk, request, [=](const msg::ScanDone& page) {
    if (std::optional<Reply> reply = take(page)) return walk.respond(std::move(*reply));
    msg::ClientScan next = request;
    next.from = page.next;
    if (!walk.asker.expired()) read_pages(walk, next, take);
  });
}

void delete_from(Walk walk, const std::string& from, std::vector<std::string> others) {
  msg::ClientScan request = scan_request(walk.keyspace, {});
  request.from = from;
  read_page(walk, request, [walk, others = std::move(others)](const msg::ScanDone& page) {
    const auto go_on = [walk, others, more = page.more,
                        next = page.next](const std::optional<Reply>& failure) {
      if (failure)
        return walk.respond(unknown_error("only some keys were deleted: " + failure->text));
      if (more) return delete_from(walk, next, others);
      if (others.empty()) return walk.respond(Reply::ok());
      Walk further = walk;
      further.keyspace = others.back();
      delete_from(further, "", {others.begin(), others.end() - 1});
    };
    const auto make = [records = page.records](size_t index) {
      const std::string key(records[index].key.view());
      return std::pair(key, KeyOperation{.steps = {{find_key_command("del"), {"del", key}}}});
    };
    walk.shared.queues.add_bulk(walk.keyspace, {page.records.size(), make, {}, go_on});
  });
}

}  // namespace

void scan_page(const Walk& walk, const Arguments& arguments) {
  ScanOptions options;
  std::string from;
  if (auto error = walk.shared.queues.cursors().parse(walk.keyspace, arguments, &options, &from))
    return walk.respond(*error);
  msg::ClientScan request = scan_request(walk.keyspace, options);
  request.from = std::move(from);
  if (!request.to.empty() && request.from >= request.to)
    return walk.respond(Reply::array({Reply::bulk("0"), Reply::array()}));
  request.records_max = static_cast<uint32_t>(
      std::clamp<int64_t>(options.count.value_or(0), kScanPageKeysMin, request.records_max));
  read_page(walk, std::move(request), [walk, options](const msg::ScanDone& page) {
    const std::string cursor =
        page.more ? walk.shared.queues.cursors().make(walk.keyspace, page.next) : "0";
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
  read_pages(walk, scan_request(walk.keyspace, {pattern}),
             [=](const msg::ScanDone& page) -> std::optional<Reply> {
               for (const msg::KeyRecord& found : page.records)
                 if (is_wanted(found, compiled, {}))
                   *bytes += keys->items.emplace_back(Reply::bulk(found.key.view())).bytes();
               if (*bytes > kReplyBytesMax)
                 return limit_error(Limit::reply, "too many keys match: use SCAN");
               return page.more ? std::nullopt : std::optional(std::move(*keys));
             });
}

void count_keys(const Walk& walk) {
  const auto count = std::make_shared<size_t>(0);
  read_pages(walk, scan_request(walk.keyspace, {}), [count](const msg::ScanDone& page) {
    *count += page.records.size() - std::ranges::count_if(page.records, is_hidden);
    return page.more ? std::nullopt : std::optional(Reply::count(*count));
  });
}

void delete_all_keys(const Walk& walk, std::vector<std::string> others) {
  delete_from(walk, "", std::move(others));
}

}  // namespace kv::redis
