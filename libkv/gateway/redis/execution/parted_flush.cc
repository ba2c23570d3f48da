#include "libkv/gateway/redis/execution/parted_flush.h"

#include <algorithm>
#include <utility>

#include "libkv/base/planted.h"

namespace kv::redis {

namespace {

constexpr size_t kIdDigits = 16;
/// A part's keys are deleted in much less than kMarkedPatience.
constexpr size_t kPartKeysMax = 500;
constexpr Duration kSearchPause = 1s;
constexpr Duration kMarkedPatience = 3s;
/// A list without a mark belongs to a flush that has failed, or is about to commit.
constexpr Duration kUnmarkedPatience = 1h;

KeyOperations::value_type operation_for(Arguments arguments) {
  std::string key = arguments[1];
  const KeyCommand* command = find_key_command(arguments[0]);
  return {std::move(key), KeyOperation{.steps = {{command, std::move(arguments)}}}};
}

}  // namespace

FlushList PartedFlushes::new_list(Random& random) {
  FlushList list{std::string(kFlushKeyPrefix)};
  for (size_t i = 0; i < kIdDigits; ++i) list.mark += "0123456789abcdef"[random.next() % 16];
  return list;
}

void PartedFlushes::run_command(const std::string& keyspace, Arguments arguments, OnEnd done,
                                std::function<void(KeyOutcome)> take_outcome) {
  auto operation = operation_for(std::move(arguments));
  operation.second.done = std::move(take_outcome);
  run_(keyspace, {1, [operation](size_t) { return operation; }, {}, std::move(done)});
}

void PartedFlushes::delete_keys(const std::string& keyspace, const Keys& keys, OnEnd done) {
  const auto make = [keys](size_t i) { return operation_for({"del", (*keys)[i]}); };
  run_(keyspace, {keys->size(), make, {}, std::move(done)});
}

/// The deletes come first, because they make room for the list in a full keyspace.
void PartedFlushes::delete_first(const std::string& keyspace, const Keys& keys, FlushList* list,
                                 OnEnd done) {
  if (list == nullptr) return delete_keys(keyspace, keys, std::move(done));
  constexpr size_t kElementOverhead = 16;
  struct Part {
    std::string name;
    size_t first = 0, count = 0, bytes = 0;
  };
  std::vector<Part> parts;
  for (size_t i = 0; i < keys->size(); ++i) {
    const size_t bytes = (*keys)[i].size() + kElementOverhead;
    if (parts.empty() || parts.back().count == kPartKeysMax ||
        parts.back().bytes + bytes > stored_bytes_max_) {
      list->parts.push_back(list->mark + ':' + std::to_string(list->parts.size()));
      parts.push_back({list->parts.back(), i});
    }
    ++parts.back().count;
    parts.back().bytes += bytes;
  }
  const auto make = [keys, parts](size_t index) {
    const Part& part = parts[index];
    Arguments arguments{"rpush", part.name};
    for (size_t i = 0; i < part.count; ++i) arguments.push_back((*keys)[part.first + i]);
    return operation_for(std::move(arguments));
  };
  const BulkFeeder::Bulk storing{parts.size(), make, {}, std::move(done)};
  delete_keys(keyspace, keys, [this, keyspace, storing](const std::optional<Reply>& failure) {
    failure ? storing.on_end(failure) : run_(keyspace, storing);
  });
}

/// Each part is removed after its keys, which shows the progress to other gateways.
void PartedFlushes::finish(const std::string& keyspace, FlushList list, OnEnd done) {
  if (list.parts.empty()) return run_command(keyspace, {"del", list.mark}, std::move(done));
  const std::string part = list.parts.back();
  list.parts.pop_back();
  const auto unless_failed = [&done](std::function<void()> next) -> OnEnd {
    return [done, next = std::move(next)](const std::optional<Reply>& failure) {
      failure ? done(failure) : next();
    };
  };
  const auto keys = std::make_shared<std::vector<std::string>>();
  const OnEnd next_part = unless_failed([=, this] { finish(keyspace, list, done); });
  const OnEnd remove_part = unless_failed([=, this] {
    run_command(keyspace, {"del", part}, next_part);
  });
  const OnEnd delete_listed =
      unless_failed([=, this] { delete_keys(keyspace, keys, remove_part); });
  run_command(keyspace, {"lrange", part, "0", "-1"}, delete_listed, [keys](KeyOutcome outcome) {
    for (Reply& reply : outcome.replies)
      for (Reply& key : reply.items) keys->push_back(std::move(key.text));
  });
}

void PartedFlushes::finish_abandoned(const std::string& keyspace) {
  Search& search = searches_[keyspace];
  if (link_.now() < search.next || KV_PLANTED(redis_abandon_flushes)) return;
  search.next = Instant::max();
  read_lists(keyspace, std::string(kFlushKeyPrefix), {});
}

void PartedFlushes::read_lists(const std::string& keyspace, const std::string& from,
                               Sightings found) {
  msg::ClientScan request = scan_request(keyspace, {std::string(kFlushKeyPrefix) + '*'});
  request.from = from;
  link_.send(std::move(request), [=, this](const ClientReply& reply) mutable {
    const auto& page = std::get<msg::ScanDone>(reply);
    if (page.answer != Answer::ok) {
      searches_[keyspace].next = link_.now() + kSearchPause;
      return;
    }
    for (const msg::KeyRecord& record : page.records) {
      const std::string key(record.key.view());
      const std::string mark = key.substr(0, kFlushKeyPrefix.size() + kIdDigits);
      Sighting& sighting = found.try_emplace(mark, Sighting{{mark}}).first->second;
      sighting.is_marked = sighting.is_marked || key == mark;
      if (key != mark) sighting.list.parts.push_back(key);
    }
    page.more ? read_lists(keyspace, page.next, std::move(found))
              : on_lists(keyspace, std::move(found));
  });
}

void PartedFlushes::on_lists(const std::string& keyspace, Sightings found) {
  Search& search = searches_[keyspace];
  const Instant now = link_.now();
  std::optional<Sighting> abandoned;
  for (auto& [mark, sighting] : found) {
    const auto before = search.found.find(mark);
    const bool is_same = before != search.found.end() &&
                         before->second.is_marked == sighting.is_marked &&
                         before->second.list.parts == sighting.list.parts;
    sighting.since = is_same ? before->second.since : now;
    if (now - sighting.since >= (sighting.is_marked ? kMarkedPatience : kUnmarkedPatience))
      abandoned = sighting;
  }
  search.found = std::move(found);
  const auto search_again = [this, &search](const std::optional<Reply>&) {
    search.next = link_.now() + kSearchPause;
  };
  if (!abandoned) return search_again(std::nullopt);
  if (abandoned->is_marked) return finish(keyspace, abandoned->list, search_again);
  delete_keys(keyspace, std::make_shared<const std::vector<std::string>>(abandoned->list.parts),
              search_again);
}

}  // namespace kv::redis
