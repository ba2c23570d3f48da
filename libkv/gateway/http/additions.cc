#include "libkv/gateway/http/additions.h"

#include <algorithm>

#include "libkv/cli/message.h"
#include "libkv/command/keys/decimal_sum.h"
#include "libkv/frontend/put_ttl.h"
#include "libkv/gateway/http/key_requests.h"
#include "libkv/model/register.h"

namespace kv::http {

namespace {

constexpr size_t kSumsBytesMax = 1u << 20;

Status check_addition(const HttpRequest& request) {
  const std::string* match = request.header("if-match");
  if ((match != nullptr && *match != "*") || request.header("if-none-match") != nullptr ||
      request.header("kv-context") != nullptr)
    return fail(ErrorKind::invalid, "the only condition of ?add is If-Match: *");
  if (!request.body.empty()) return fail(ErrorKind::invalid, "?add takes no body");
  return check_write_headers(request);
}

}  // namespace

void Additions::begin(Route route, std::shared_ptr<HttpExchange> exchange) {
  if (const Status valid = check_addition(exchange->request); !valid)
    return exchange->respond(error_response(valid.error()));
  const auto [entry, is_new] = queues_.try_emplace({route.keyspace, route.key.value_or("")});
  entry->second.waiting.push_back({std::move(route), std::move(exchange), link_.now() + timeout_});
  if (is_new) get(entry);
}

void Additions::advance() {
  while (!paused_.empty() && next_wake() <= link_.now())
    get(paused_.extract(paused_.begin()).mapped());
}

void Additions::get(Queues::iterator entry) {
  Queue& queue = entry->second;
  const Instant now = link_.now();
  queue.streak.begin_try(now);
  std::ranges::move(queue.waiting, std::back_inserter(queue.batch));
  queue.waiting.clear();
  std::erase_if(queue.batch, [&](const Addition& each) {
    if (each.deadline > now) return false;
    each.exchange->respond(
        error_response({ErrorKind::busy,
                        printable(entry->first.second) +
                            ": other changes of the key have taken too long; nothing was added"}));
    return true;
  });
  if (queue.batch.empty()) {
    queues_.erase(entry);
    return;
  }
  msg::ClientGet request = get_for(queue.batch.front().route);
  request.time_left = queue.batch.back().deadline - now;
  link_.send(std::move(request), [this, entry](const ClientReply& reply) {
    on_get(entry, std::get<msg::GetDone>(reply));
  });
}

void Additions::on_get(Queues::iterator entry, const msg::GetDone& got) {
  const auto& [keyspace, key] = entry->first;
  Queue& queue = entry->second;
  const bool exists = got.answer == Answer::ok && !got.record.siblings.empty();
  const bool is_read = exists || (got.answer == Answer::not_found && got.detail.empty());
  msg::ClientPut put;
  put.keyspace = keyspace;
  put.key = SharedBytes::copy_of(key);
  put.value = exists ? got.record.siblings.front().value : SharedBytes::copy_of("0");
  put.condition = exists ? ConditionKind::version : ConditionKind::absent;
  if (exists) put.version = version_in(got.record.context).value_or(Version());

  std::vector<Addition> later;
  size_t sums_bytes = 0;
  ExpiryOptions lifetime;
  for (Addition& each : std::exchange(queue.batch, {})) {
    HttpExchange& exchange = *each.exchange;
    if (!is_read) {
      exchange.respond(response_to_get(each.route, exchange.request, got));
    } else if (got.record.kind != RecordKind::linearizable) {
      exchange.respond(text_response(
          400, "?add needs a cp keyspace: make one with kv-keyspace create NAME --kind cp"));
    } else if (!exists && exchange.request.header("if-match") != nullptr) {
      exchange.respond(text_response(412, printable(key) + ": no such key"));
    } else if (sums_bytes > kSumsBytesMax) {
      later.push_back(std::move(each));
    } else if (Result<std::string> sum = add_to_value(key, put.value.view(), each.route.addend);
               !sum) {
      exchange.respond(error_response(sum.error()));
    } else {
      put.value = each.sum = SharedBytes(std::move(*sum));
      sums_bytes += put.value.size();
      if (each.route.lifetime.is_set()) lifetime = each.route.lifetime;
      queue.batch.push_back(std::move(each));
    }
  }
  queue.waiting.insert(queue.waiting.begin(), later.begin(), later.end());
  if (queue.batch.empty()) return get(entry);
  set_expiry_of_edit(lifetime, got.record, Renewal::none, &put);
  link_.send(std::move(put), [this, entry](const ClientReply& reply) {
    on_put(entry, std::get<msg::PutDone>(reply));
  });
}

void Additions::on_put(Queues::iterator entry, const msg::PutDone& done) {
  Queue& queue = entry->second;
  const Instant now = link_.now();
  if (done.answer == Answer::conflict) {
    queue.streak.end();
    return get(entry);
  }
  for (const Addition& each : std::exchange(queue.batch, {}))
    each.exchange->respond(
        done.answer == Answer::ok
            ? HttpResponse{200, {{"Content-Type", "application/octet-stream"}}, each.sum}
            : response_to_put(each.route, each.sum, done));
  const Duration pause = queue.waiting.empty() ? Duration() : queue.streak.next_pause(now);
  if (pause == Duration()) return get(entry);
  paused_.emplace(now + pause, entry);
}

}  // namespace kv::http
