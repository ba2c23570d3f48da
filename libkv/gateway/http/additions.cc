#include "libkv/gateway/http/additions.h"

#include <algorithm>

#include "libkv/cli/message.h"
#include "libkv/client/contention.h"
#include "libkv/command/keys/decimal_sum.h"
#include "libkv/frontend/put_ttl.h"
#include "libkv/gateway/http/ask.h"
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
  const auto [queue, is_new] = queues_.try_emplace({route.keyspace, route.key.value_or("")});
  queue->second.push_back({std::move(route), std::move(exchange), link_.now() + timeout_});
  if (is_new) tasks_.add(serve_key(queue));
}

/// Takes all additions that wait, gets the key, puts the sum if the key is still unchanged, and
/// responds. After a conflict, the same additions wait again. It ends when none is left.
Task<> Additions::serve_key(Queues::iterator queue) {
  Batch& waiting = queue->second;
  WriteStreak streak;
  for (refuse_overdue(&waiting); !waiting.empty(); refuse_overdue(&waiting)) {
    streak.begin_try(link_.now());
    Batch batch = std::exchange(waiting, {});
    msg::ClientGet get = get_for(batch.front().route);
    get.time_left = std::max<Duration>(batch.back().deadline - link_.now(), 1us);
    msg::ClientPut put = add_up(
        std::get<msg::GetDone>(co_await ask(link_, scheduler_, std::move(get))), &batch, &waiting);
    if (batch.empty()) continue;

    const auto done = std::get<msg::PutDone>(co_await ask(link_, scheduler_, std::move(put)));
    if (done.answer == Answer::conflict) {
      streak.end();
      waiting.insert(waiting.begin(), batch.begin(), batch.end());
      continue;
    }
    for (const Addition& each : batch)
      each.exchange->respond(
          done.answer == Answer::ok
              ? HttpResponse{200, {{"Content-Type", "application/octet-stream"}}, each.sum}
              : response_to_put(each.route, each.sum, done));
    if (!waiting.empty()) co_await scheduler_.sleep(streak.next_pause(link_.now()));
  }
  queues_.erase(queue);
}

void Additions::refuse_overdue(Batch* batch) const {
  std::erase_if(*batch, [now = link_.now()](const Addition& each) {
    if (each.deadline > now) return false;
    each.exchange->respond(
        error_response({ErrorKind::busy,
                        printable(each.route.key.value_or("")) +
                            ": other changes of the key have taken too long; nothing was added"}));
    return true;
  });
}

/// Returns the put that makes the additions of `batch`. It responds to those that cannot be made,
/// and moves those whose sums take too much memory back to `waiting`. The others stay in `batch`.
msg::ClientPut Additions::add_up(const msg::GetDone& got, Batch* batch, Batch* waiting) {
  const std::string key = batch->front().route.key.value_or("");
  const bool exists = got.answer == Answer::ok && !got.record.siblings.empty();
  const bool is_read = exists || (got.answer == Answer::not_found && got.detail.empty());
  msg::ClientPut put;
  put.keyspace = batch->front().route.keyspace;
  put.key = SharedBytes::copy_of(key);
  put.value = exists ? got.record.siblings.front().value : SharedBytes::copy_of("0");
  put.condition = exists ? ConditionKind::version : ConditionKind::absent;
  if (exists) put.version = version_in(got.record.context).value_or(Version());

  Batch later;
  size_t sums_bytes = 0;
  ExpiryOptions lifetime;
  for (Addition& each : std::exchange(*batch, {})) {
    HttpExchange& exchange = *each.exchange;
    if (!is_read) {
      exchange.respond(response_to_get(each.route, exchange.request, got));
    } else if (got.record.kind != RecordKind::linearizable) {
      exchange.respond(text_response(
          400, "?add needs a cp keyspace: make one with kv-keyspace create NAME --kind cp"));
    } else if (!exists && exchange.request.header("if-match") != nullptr) {
      each.route.follows_conflict = true;
      exchange.respond(response_to_get(each.route, exchange.request, got));
    } else if (sums_bytes > kSumsBytesMax) {
      later.push_back(std::move(each));
    } else if (Result<std::string> sum = add_to_value(key, put.value.view(), each.route.addend);
               !sum) {
      exchange.respond(error_response(sum.error()));
    } else {
      put.value = each.sum = SharedBytes(std::move(*sum));
      sums_bytes += put.value.size();
      if (!exists && batch->empty()) lifetime.ttl = each.route.initial_ttl;
      if (each.route.lifetime.is_set()) lifetime = each.route.lifetime;
      batch->push_back(std::move(each));
    }
  }
  waiting->insert(waiting->begin(), later.begin(), later.end());
  set_expiry_of_edit(lifetime, got.record, Renewal::none, &put);
  return put;
}

}  // namespace kv::http
