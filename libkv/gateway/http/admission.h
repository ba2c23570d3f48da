// Decides by a request's head whether kv-http serves it: the token, and the checks that keep web
// pages in the operator's browser away from a gateway on the loopback. Pure.
#pragma once

#include <optional>

#include "libkv/gateway/http/http_settings.h"
#include "libkv/gateway/http_exchange.h"

namespace kv::http {

/// Returns the response if the request ends here: a refusal, or the answer to a CORS preflight.
/// Adds the headers that every response to this request gets.
std::optional<HttpResponse> admit(const HttpSettings& settings, const HttpRequest& request,
                                  HttpHeaders* common_headers);

/// True if the request has the token, or none is needed.
bool is_authorized(const HttpSettings& settings, const HttpRequest& request);

/// True for `SCHEME://HOST` or `SCHEME://HOST:PORT`, as a browser sends it.
bool is_origin(std::string_view text);

}  // namespace kv::http
