// GET, PUT, DELETE and the renewal of one key: the request to the cluster for each, and the
// response for its reply. Pure.
//
// An entity tag is the hash of the value. In a cp keyspace the key's version stands before it, and
// a conditional write compares that alone: a value that was changed and changed back has a new tag.
#pragma once

#include <string>

#include "libkv/gateway/http/route.h"
#include "libkv/protocol/messages/client_messages.h"

namespace kv::http {

inline constexpr const char* kJsonLinesType = "application/x-ndjson";

msg::ClientGet get_for(const Route& route);
/// Returns true if the response has a line for each sibling.
bool lists_siblings(const Route& route, const msg::GetDone& done);
/// If lists_siblings(), the response lacks its body.
HttpResponse response_to_get(const Route& route, const HttpRequest& request,
                             const msg::GetDone& done);

/// Errors: invalid (the request has a header that no write takes).
Status check_write_headers(const HttpRequest& request);
/// Moves a PUT's body out of the request. For a bulk load it returns what all puts share. Errors:
/// invalid (a header).
Result<msg::ClientPut> put_for(const Route& route, HttpRequest& request);
/// `value` is what was put.
HttpResponse response_to_put(const Route& route, const SharedBytes& value,
                             const msg::PutDone& done);

HttpResponse response_to_renewal(const Route& route, const HttpRequest& request,
                                 const msg::PutDone& done);
/// Returns true if the write has a condition, whose failure gets 412.
bool is_conditional(const HttpRequest& request);

/// Returns the status for the error's kind, with the message of the commands as its body.
HttpResponse error_response(const Error& error);

}  // namespace kv::http
