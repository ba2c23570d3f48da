#include "libkv/gateway/http/key_requests.h"

#include <algorithm>
#include <array>

#include "libkv/base/hash.h"
#include "libkv/base/hex.h"
#include "libkv/base/json_text.h"
#include "libkv/cli/setting_text.h"
#include "libkv/cli/units.h"
#include "libkv/codec/context_codec.h"
#include "libkv/frontend/answers.h"
#include "libkv/frontend/missing_keyspace.h"
#include "libkv/frontend/put_ttl.h"
#include "libkv/model/register.h"

namespace kv::http {

namespace {

/// Stands for a tag that no cp key has. A cp keyspace then answers *conflict*, and an ap keyspace
/// refuses the condition.
constexpr Version kNoSuchVersion{UINT64_MAX, UINT64_MAX};

std::string entity_tag(bool has_version, const std::string& context, BytesView value) {
  const Hash128 hash = hash128(value);
  return '"' + (has_version ? context + "." : "") + hex_text(hash.high) + hex_text(hash.low) + '"';
}

/// Returns the tag as entity_tag() has made it, without quotes. They are optional, because shells
/// tend to eat them. A proxy that compresses a response marks its tag as weak, or appends a suffix
/// such as `-gzip`. The tag still names the same value, so If-Match takes it, although RFC 9110
/// (13.1.1) asks for a strong comparison: the client could never get a tag that matches.
std::string_view bare_tag(std::string_view tag) {
  if (tag.starts_with("W/")) tag.remove_prefix(2);
  if (tag.size() >= 2 && tag.front() == '"' && tag.back() == '"')
    tag = tag.substr(1, tag.size() - 2);
  // The version may contain a hyphen, but the hash behind it does not.
  return tag.substr(0, tag.find('-', tag.find('.') + 1));
}

Version version_in_tag(std::string_view tag) {
  tag = bare_tag(tag);
  const Result<CausalContext> context = context_from_text(tag.substr(0, tag.find('.')));
  return context ? version_in(*context).value_or(kNoSuchVersion) : kNoSuchVersion;
}

bool lists_tag(const std::string& header, const std::string& tag) {
  return std::ranges::any_of(split_list(header), [&](std::string_view each) {
    return each == "*" || bare_tag(each) == bare_tag(tag);
  });
}

bool is_overload(const Error& error) {
  return error.kind == ErrorKind::busy || error.code == ErrorCode::overloaded;
}

HttpResponse key_error(const Route& route, Answer answer, const std::string& detail, Error error) {
  if (lacks_keyspace(answer, detail)) return error_response(missing_keyspace(route.keyspace));
  HttpResponse response = error_response(error);
  const std::string what = error.kind == ErrorKind::not_found
                               ? "no such key"
                               : std::string(to_string(error.kind)) + ": " + error.what;
  response.body = SharedBytes(printable(route.key.value_or("")) + ": " + what + "\n");
  return response;
}

/// Returns the status for a read of the value with this tag.
unsigned status_of_read(const HttpRequest& request, const std::string& tag) {
  const std::string* wanted = request.header("if-match");
  if (wanted != nullptr && !lists_tag(*wanted, tag)) return 412;
  const std::string* known = request.header("if-none-match");
  return known != nullptr && lists_tag(*known, tag) ? 304 : 200;
}

HttpResponse value_response(const HttpRequest& request, const Record& record,
                            const std::string& context) {
  const Sibling& sibling = record.siblings.front();
  const std::string tag =
      entity_tag(record.kind == RecordKind::linearizable, context, sibling.value.view());
  // A 304 has the value only for its Content-Length: the server sends no body with it.
  HttpResponse response{status_of_read(request, tag),
                        {{"Content-Type", "application/octet-stream"}, {"ETag", tag}},
                        sibling.value};
  if (sibling.expiry) response.headers.emplace_back("Kv-Expiry", time_text(*sibling.expiry));
  // A cache keeps each header that a 304 does not replace. In a cp keyspace, the tag would differ.
  if (!sibling.expiry && response.status == 304 && record.kind != RecordKind::linearizable)
    response.headers.emplace_back("Kv-Expiry", " ");
  return response;
}

Status set_condition(const HttpRequest& request, msg::ClientPut* put) {
  const auto invalid = [](const std::string& what) { return fail(ErrorKind::invalid, what); };
  const std::string* match = request.header("if-match");
  const std::string* none = request.header("if-none-match");
  const std::string* context = request.header("kv-context");
  if ((match != nullptr) + (none != nullptr) + (context != nullptr) +
          (put->mode == PutMode::sibling) >
      1)
    return invalid("If-Match, If-None-Match, Kv-Context and ?sibling exclude each other");
  if (none != nullptr && *none != "*") return invalid("a write takes only If-None-Match: *");
  if (match != nullptr && split_list(*match).size() != 1)
    return invalid("a write takes If-Match with * or with one entity tag");
  if (none != nullptr) put->condition = ConditionKind::absent;
  if (match != nullptr) {
    put->condition = *match == "*" ? ConditionKind::present : ConditionKind::version;
    if (*match != "*") put->version = version_in_tag(*match);
  }
  if (context == nullptr) return {};
  Result<CausalContext> parsed = context_from_text(*context);
  if (!parsed) return invalid("Kv-Context must be that header of an earlier response, unchanged");
  put->context = std::move(*parsed);
  put->mode = PutMode::over_context;
  return {};
}

Status make_renewal(const HttpRequest& request, msg::ClientPut* put) {
  if (!request.body.empty())
    return fail(ErrorKind::invalid, "a renewal takes no body: use PUT to store a value");
  if (put->condition == ConditionKind::absent)
    return fail(ErrorKind::invalid, "a renewal needs its key, so it does not take If-None-Match");
  if (put->mode == PutMode::over_context) {
    put->condition = ConditionKind::version;
    put->version = version_in(std::exchange(put->context, {})).value_or(kNoSuchVersion);
  }
  put->mode = PutMode::renewal;
  return {};
}

}  // namespace

HttpResponse error_response(const Error& error) {
  const auto with = [&error](unsigned status) { return text_response(status, error.what); };
  switch (error.kind) {
    case ErrorKind::invalid:
      if (error.code == ErrorCode::no_keyspace)
        return text_response(400, "no_keyspace", error.what);
      if (error.code == ErrorCode::too_many_siblings)
        return text_response(400, "too_many_siblings", error.what);
      return with(400);
    case ErrorKind::denied:
      return with(error.code == ErrorCode::size_limit ? 507 : 403);
    case ErrorKind::not_found:
      return with(404);
    case ErrorKind::conflict:
      return with(412);
    case ErrorKind::unknown:
      return with(504);
    case ErrorKind::unavailable:
    case ErrorKind::busy:
      return busy_response(error.what, is_overload(error) ? "overloaded" : "unavailable");
    case ErrorKind::corrupt:
      return text_response(500, "corrupt", error.what);
    default:
      return with(500);
  }
}

msg::ClientGet get_for(const Route& route) {
  msg::ClientGet get;
  get.keyspace = route.keyspace;
  get.key = SharedBytes::copy_of(route.key.value_or(""));
  get.r = route.replicas;
  get.strict = route.strict;
  return get;
}

bool lists_siblings(const Route& route, const msg::GetDone& done) {
  return done.answer == Answer::ok && (route.siblings || done.record.siblings.size() != 1);
}

HttpResponse response_to_get(const Route& route, const HttpRequest& request,
                             const msg::GetDone& done) {
  const bool is_missing = done.answer == Answer::not_found && done.detail.empty();
  const std::string context = context_to_text(done.record.context);
  HttpResponse response;
  if (is_missing && route.follows_conflict && route.siblings) {
    JsonLine line;
    line.bytes("key", route.key.value_or("")).null("value").text("context", context);
    response = {412, {{"Content-Type", kJsonLinesType}}, SharedBytes(line.line())};
  } else if (done.answer != Answer::ok) {
    response = key_error(route, done.answer, done.detail, error_of_read(done.answer, done.detail));
    if (!is_missing) return response;
  } else if (lists_siblings(route, done)) {
    response = {route.siblings ? 200U : 300U, {{"Content-Type", kJsonLinesType}}};
  } else {
    response = value_response(request, done.record, context);
  }
  if (route.follows_conflict) response.status = 412;
  response.headers.emplace_back("Kv-Context", context);
  response.headers.emplace_back("Cache-Control", "no-cache");
  return response;
}

Status check_write_headers(const HttpRequest& request) {
  // Ignoring one of these would store something other than what the client means.
  for (const char* name : {"content-range", "content-encoding", "if-unmodified-since"})
    if (const std::string* value = request.header(name); value != nullptr && *value != "identity")
      return fail(ErrorKind::invalid, std::string("a write does not take the header ") + name);
  return {};
}

Result<msg::ClientPut> put_for(const Route& route, HttpRequest& request) {
  KV_TRY(check_write_headers(request));
  msg::ClientPut put;
  put.keyspace = route.keyspace;
  put.key = SharedBytes::copy_of(route.key.value_or(""));
  put.tombstone = route.kind == Route::Kind::remove || route.kind == Route::Kind::batch_delete;
  if (route.kind == Route::Kind::put) {
    request.body.shrink_to_fit();
    put.value = SharedBytes(std::exchange(request.body, {}));
  }
  set_expiry(route.lifetime, &put);
  put.w = route.replicas;
  put.strict = route.strict;
  if (route.siblings) put.mode = PutMode::sibling;
  KV_TRY(set_condition(request, &put));
  if (route.kind == Route::Kind::renew) KV_TRY(make_renewal(request, &put));
  if (!route.key && (put.condition == ConditionKind::version || put.mode == PutMode::over_context))
    return fail(ErrorKind::invalid,
                "an entity tag or Kv-Context is for one key; give each line its own \"context\"");
  return put;
}

HttpResponse response_to_put(const Route& route, const SharedBytes& value,
                             const msg::PutDone& done) {
  if (done.answer != Answer::ok)
    return key_error(route, done.answer, done.detail, error_of_change(done.answer, done.detail));
  const std::string context = context_to_text(done.context);
  HttpResponse response{204, {{"Kv-Context", context}}};
  // The context of a new sibling names only its put, as a version does.
  const bool has_version = version_in(done.context) && !route.siblings;
  if (route.kind == Route::Kind::put)
    response.headers.emplace_back("ETag", entity_tag(has_version, context, value.view()));
  return response;
}

HttpResponse response_to_renewal(const Route& route, const HttpRequest& request,
                                 const msg::PutDone& done) {
  if (done.answer == Answer::conflict)
    return key_error(route, done.answer, "", {ErrorKind::not_found, ""});
  HttpResponse response = response_to_put(route, {}, done);
  // The value was not sent, but its hash is that in the tag which has matched.
  const std::string* match = request.header("if-match");
  const std::string_view tag = match != nullptr ? bare_tag(*match) : "";
  if (done.answer == Answer::ok && tag.contains('.'))
    response.headers.emplace_back(
        "ETag", '"' + context_to_text(done.context).append(tag.substr(tag.find('.'))) + '"');
  return response;
}

bool is_conditional(const HttpRequest& request) {
  return std::ranges::any_of(
      std::array{"if-match", "if-none-match", "kv-context"},
      [&request](const char* name) { return request.header(name) != nullptr; });
}

}  // namespace kv::http
