// POST /v1/KEYSPACE/?txn, whose body has the lines of `kv-txn --jsonl`. Not thread-safe.
#pragma once

#include <memory>

#include "libkv/gateway/client_link.h"
#include "libkv/gateway/http/route.h"
#include "libkv/gateway/http/streams.h"
#include "libkv/gateway/http_exchange.h"

namespace kv::http {

/// Responds at once if the request is malformed, and otherwise when the cluster has replied.
void begin_transaction(const Route& route, const std::shared_ptr<HttpExchange>& exchange,
                       ClientLink& link, Streams& streams);

}  // namespace kv::http
