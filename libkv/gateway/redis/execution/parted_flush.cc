#include "libkv/gateway/redis/execution/parted_flush.h"

#include <algorithm>
#include <charconv>
#include <set>
#include <utility>

#include "libkv/base/hash.h"
#include "libkv/base/hex.h"
#include "libkv/base/planted.h"
#include "libkv/base/thresholds.h"

namespace kv::redis {

namespace {

constexpr size_t kIdDigits = 16;
constexpr size_t kDigestDigits = 8;
constexpr Duration kSearchPause = 1s;
constexpr Duration kMarkedPatience = 3s;
/// A list without a mark belongs to a flush that has failed, or is about to commit.
constexpr Duration kUnmarkedPatience = 1h;

std::pair<std::string, KeyOperation> operation_for(Arguments arguments) {
  std::string key = arguments[1];
  const KeyCommand* command = find_key_command(arguments[0]);
  return {std::move(key), KeyOperation{.steps = {{command, std::move(arguments)}}}};
}

PartedFlushes::OnEnd unless_failed(PartedFlushes::OnEnd done, std::function<void()> next) {
  return [done = std::move(done), next = std::move(next)](const std::optional<Reply>& failure) {
    failure ? done(failure) : next();
  };
}

std::string digest_of(const std::string& tag) {
  return hex_text(hash64(tag), kDigestDigits);
}

std::string id_of(const FlushList& list) {
  return list.mark.substr(kFlushKeyPrefix.size());
}

const std::string& add_part(FlushList* list) {
  return list->parts.emplace_back(list->mark + ':' + std::to_string(list->parts.size()));
}

std::string index_member_of(const FlushList& list) {
  std::string member = id_of(list) + ':';
  for (const std::string& tag : list.tags) member += digest_of(tag);
  return member;
}

/// Returns the marks of the flushes that have a tag with one of these digests.
std::vector<std::string> marks_in_index(const std::vector<Reply>& members,
                                        const std::set<std::string>& digests) {
  std::set<std::string> marks;
  for (const Reply& member : members)
    for (size_t at = kIdDigits + 1; at < member.text.size(); at += kDigestDigits)
      if (digests.contains(member.text.substr(at, kDigestDigits)))
        marks.insert(std::string(kFlushKeyPrefix) + member.text.substr(0, kIdDigits));
  return {marks.begin(), marks.end()};
}

FlushList list_of_mark(const std::string& mark, BytesView value) {
  constexpr size_t kPartsMax = 1u << 20;  // Any client can write to the mark's key.
  size_t count = 0;
  std::from_chars(value.data(), value.data() + value.size(), count);
  FlushList list{mark};
  while (list.parts.size() < std::min(count, kPartsMax)) add_part(&list);
  return list;
}

}  // namespace

FlushList PartedFlushes::new_list(Random& random) {
  return {std::string(kFlushKeyPrefix) + hex_text(random.next(), kIdDigits)};
}

void PartedFlushes::run_command(const std::string& keyspace, Arguments arguments, OnEnd done,
                                const std::shared_ptr<Reply>& reply) {
  auto operation = operation_for(std::move(arguments));
  operation.second.done = [reply](KeyOutcome outcome) {
    if (!outcome.failure) *reply = std::move(outcome.replies[0]);
  };
  const auto on_end = [reply, done = std::move(done)](const std::optional<Reply>& failure) {
    done(reply->is_error() ? *reply : failure);
  };
  run_(keyspace, {1, [operation](size_t) { return operation; }, {}, on_end});
}

void PartedFlushes::delete_keys(const std::string& keyspace, const Keys& keys, OnEnd done) {
  const auto make = [keys](size_t i) { return operation_for({"del", (*keys)[i]}); };
  run_(keyspace, {keys->size(), make, {}, std::move(done)});
}

void PartedFlushes::probe(const std::string& keyspace, const Keys& keys, KeyExistence* existence,
                          OnEnd done) {
  const auto make = [keys, existence](size_t i) {
    auto operation = operation_for({"exists", (*keys)[i]});
    operation.second.done = [keys, existence, i](const KeyOutcome& outcome) {
      if (!outcome.failure) existence->emplace((*keys)[i], outcome.replies[0].number > 0);
    };
    return operation;
  };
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
    if (parts.empty() || parts.back().count == thresholds.redis_flush_part_keys ||
        parts.back().bytes + bytes > stored_bytes_max_) {
      parts.push_back({add_part(list), i});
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
  const Arguments indexing{"zadd", std::string(kFlushKeyPrefix), "0", index_member_of(*list)};
  const OnEnd add_to_index =
      unless_failed(done, [=, this] { run_command(keyspace, indexing, done); });
  const BulkFeeder::Bulk storing{parts.size(), make, {}, add_to_index};
  delete_keys(keyspace, keys, unless_failed(done, [=, this] { run_(keyspace, storing); }));
}

void PartedFlushes::finish(const std::string& keyspace, FlushList list, OnEnd done) {
  std::vector<OnEnd>& waiting = finishing_[list.mark];
  waiting.push_back(std::move(done));
  if (waiting.size() > 1) return;
  const auto notify_waiters = [this, mark = list.mark](const std::optional<Reply>& failure) {
    const auto ended = finishing_.extract(mark);
    for (const OnEnd& each : ended.mapped()) each(failure);
  };
  finish_parts(keyspace, std::move(list), notify_waiters);
}

/// Each part is removed after its keys, which shows the progress to other gateways.
void PartedFlushes::finish_parts(const std::string& keyspace, FlushList list, OnEnd done) {
  if (list.parts.empty())
    return remove_from_index(keyspace, list, unless_failed(done, [=, this] {
                               run_command(keyspace, {"del", list.mark}, done);
                             }));
  const std::string part = list.parts.back();
  list.parts.pop_back();
  const auto listed = std::make_shared<Reply>();
  const OnEnd next_part = unless_failed(done, [=, this] { finish_parts(keyspace, list, done); });
  const OnEnd remove_part = unless_failed(done, [=, this] {
    run_command(keyspace, {"del", part}, next_part);
  });
  const OnEnd delete_listed = unless_failed(done, [=, this] {
    const auto keys = std::make_shared<std::vector<std::string>>();
    for (Reply& key : listed->items) keys->push_back(std::move(key.text));
    delete_keys(keyspace, keys, remove_part);
  });
  run_command(keyspace, {"lrange", part, "0", "-1"}, delete_listed, listed);
}

void PartedFlushes::remove_from_index(const std::string& keyspace, const FlushList& list,
                                      OnEnd done) {
  const std::string id = id_of(list);
  run_command(keyspace, {"zremrangebylex", std::string(kFlushKeyPrefix), '[' + id, '(' + id + ';'},
              std::move(done));
}

void PartedFlushes::finish_for(const std::string& keyspace, const std::vector<std::string>& tags,
                               OnEnd done) {
  std::set<std::string> digests;
  for (const std::string& tag : tags) digests.insert(digest_of(tag));
  const auto index = std::make_shared<Reply>();
  const OnEnd on_index = unless_failed(
      done, [=, this] { finish_marked(keyspace, marks_in_index(index->items, digests), done); });
  run_command(keyspace, {"zrange", std::string(kFlushKeyPrefix), "0", "-1"}, on_index, index);
}

/// A flush without a mark has ended, or had not changed its tags when the caller listed them.
void PartedFlushes::finish_marked(const std::string& keyspace, std::vector<std::string> marks,
                                  OnEnd done) {
  if (marks.empty()) return done(std::nullopt);
  const std::string mark = std::move(marks.back());
  marks.pop_back();
  const auto value = std::make_shared<Reply>();
  const OnEnd next_mark = unless_failed(done, [=, this] { finish_marked(keyspace, marks, done); });
  const OnEnd on_mark = unless_failed(done, [=, this] {
    if (value->text.empty()) return next_mark(std::nullopt);
    finish(keyspace, list_of_mark(mark, value->text), next_mark);
  });
  run_command(keyspace, {"get", mark}, on_mark, value);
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
      if (key == kFlushKeyPrefix) continue;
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
  const Keys parts = std::make_shared<const std::vector<std::string>>(abandoned->list.parts);
  remove_from_index(keyspace, abandoned->list, unless_failed(search_again, [=, this] {
                      delete_keys(keyspace, parts, search_again);
                    }));
}

}  // namespace kv::redis
