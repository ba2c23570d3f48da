// GET /v1/KEYSPACE/KEY.
#include "libkv/gateway/http/key_requests.h"
#include "libkv/gateway/http/stream.h"

namespace kv::http {

/// Reads the key, and responds with its value or with a line for each of its siblings.
Task<> get_key(Stream& stream) {
  const Route& route = stream.route;
  const Stream::Reply reply = co_await stream.read(get_for(route));
  const auto& got = std::get<msg::GetDone>(reply.message);
  stream.head = response_to_get(route, stream.exchange->request, got);
  if (!lists_siblings(route, got)) co_return co_await stream.respond(std::move(stream.head));
  const KeyspaceName origin{stream.context.link.cluster(), route.keyspace};
  stream.text.append_record(route.key.value_or(""), got.record,
                            {.siblings = true, .origin = &origin});
  co_await stream.finish();
}

}  // namespace kv::http
