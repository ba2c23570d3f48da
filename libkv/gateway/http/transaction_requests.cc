#include "libkv/gateway/http/transaction_requests.h"

#include <utility>

#include "libkv/command/keys/transaction_text.h"
#include "libkv/frontend/missing_keyspace.h"
#include "libkv/frontend/put_ttl.h"
#include "libkv/gateway/http/key_requests.h"

namespace kv::http {

namespace {

/// The largest transaction of the default settings fits as base64. Parsing takes a multiple of
/// this.
constexpr size_t kTransactionBodyMax = limits::transaction_bytes_max * 3 / 2;

Result<msg::ClientTxn> transaction_for(const Route& route, HttpRequest& request, WallTime now) {
  KV_TRY(check_write_headers(request));
  if (is_conditional(request))
    return fail(ErrorKind::invalid,
                "a transaction does not take If-Match, If-None-Match or Kv-Context: give each line "
                "its own condition");
  msg::ClientTxn txn;
  txn.keyspace = route.keyspace;
  StringSource body(std::exchange(request.body, {}));
  KV_ASSIGN(txn.keys, read_transaction_lines(body, route.lifetime, [now] { return now; }));
  KV_TRY(check_transaction(txn, limits::value_bytes_max_ceiling));
  return txn;
}

HttpResponse response_to_transaction(const KeyspaceName& origin, const std::vector<size_t>& reads,
                                     const msg::PutDone& done) {
  if (lacks_keyspace(done.answer, done.detail))
    return error_response(missing_keyspace(origin.keyspace));
  if (done.answer != Answer::ok) return error_response(error_of_transaction(done));
  if (reads.empty()) return {204};
  return {200,
          {{"Content-Type", kJsonLinesType}},
          SharedBytes(transaction_result_lines(done, reads, origin))};
}

}  // namespace

void begin_transaction(const Route& route, const std::shared_ptr<HttpExchange>& exchange,
                       ClientLink& link, Streams& streams) {
  const size_t bytes = exchange->request.body.size();
  if (bytes > kTransactionBodyMax)
    return exchange->respond(text_response(413, "the body is over the limit of " +
                                                    std::to_string(kTransactionBodyMax) +
                                                    " bytes for a transaction"));
  if (!link.has_room_for(bytes))
    return exchange->respond(
        busy_response("the values that are being written are over http.memory; retry"));
  Result<msg::ClientTxn> txn = transaction_for(route, exchange->request, link.wall());
  if (!txn) return exchange->respond(error_response(txn.error()));
  auto respond = [&link, &streams, exchange, keyspace = route.keyspace,
                  reads = read_keys_of(*txn)](const ClientReply& reply) {
    const auto& done = std::get<msg::PutDone>(reply);
    if (done.answer == Answer::conflict && !done.records.empty())
      return streams.show_conflict(keyspace, done.records[0].key.view(), true, exchange);
    exchange->respond(response_to_transaction({link.cluster(), keyspace}, reads, done));
  };
  link.send(std::move(*txn), std::move(respond));
}

}  // namespace kv::http
