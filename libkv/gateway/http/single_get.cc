// GET /v1/KEYSPACE/KEY.
#include "libkv/gateway/http/key_requests.h"
#include "libkv/gateway/http/stream.h"

namespace kv::http {

namespace {

void append_siblings(const StreamContext& context, const Route& route, const Record& record,
                     ResponseText* text) {
  const KeyspaceName origin{context.link.cluster(), route.keyspace};
  text->append_record(route.key.value_or(""), record, {.siblings = true, .origin = &origin});
}

}  // namespace

HttpResponse response_to_small_get(const StreamContext& context, const Route& route,
                                   const HttpRequest& request, const msg::GetDone& got) {
  HttpResponse response = response_to_get(route, request, got);
  if (lists_siblings(route, got)) {
    ResponseText text;
    append_siblings(context, route, got.record, &text);
    response.body = SharedBytes(text.take(SIZE_MAX));
  } else {
    // A view would keep its whole frame in memory, with the replies to other requests.
    response.body = SharedBytes::copy_of(response.body.view());
  }
  return response;
}

/// Reads the key, and responds with its value or with a line for each of its siblings.
Task<> get_key(Stream& stream, size_t value_bytes) {
  const Route& route = stream.route;
  const Stream::Reply reply = co_await stream.read(get_for(route), value_bytes);
  const auto& got = std::get<msg::GetDone>(reply.message);
  stream.head = response_to_get(route, stream.exchange->request, got);
  if (!lists_siblings(route, got)) co_return co_await stream.respond(std::move(stream.head));
  append_siblings(stream.context, route, got.record, &stream.text);
  co_await stream.finish();
}

}  // namespace kv::http
