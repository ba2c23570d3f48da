#include "libkv/gateway/http/route.h"

#include <algorithm>
#include <charconv>
#include <format>
#include <map>
#include <ranges>

#include "libkv/base/base64.h"
#include "libkv/base/hash.h"
#include "libkv/base/hex.h"
#include "libkv/base/limits.h"
#include "libkv/cli/message.h"
#include "libkv/cli/units.h"
#include "libkv/command/keys/decimal_sum.h"
#include "libkv/frontend/put_ttl.h"
#include "libkv/gateway/http/console_files.h"
#include "libkv/model/keyspace.h"

namespace kv::http {

namespace {

using Kind = Route::Kind;

Result<std::string> percent_decoded(std::string_view text, bool is_query) {
  std::string bytes;
  for (size_t i = 0; i < text.size(); ++i) {
    if (text[i] != '%') {
      bytes += is_query && text[i] == '+' ? ' ' : text[i];
      continue;
    }
    const std::string_view digits = text.substr(i + 1, 2);
    uint8_t byte = 0;
    const char* end = digits.data() + digits.size();
    if (digits.size() != 2 || std::from_chars(digits.data(), end, byte, 16).ptr != end)
      return fail(ErrorKind::invalid,
                  "a % in the URL must be followed by two hexadecimal digits; write %25 for a %");
    bytes += static_cast<char>(byte);
    i += 2;
  }
  return bytes;
}

/// The parameters of a query. Each is taken once, so that those that are left can be refused.
class Query {
 public:
  static Result<Query> parse(std::string_view text) {
    Query query;
    while (!text.empty()) {
      const std::string_view pair = text.substr(0, text.find('&'));
      text.remove_prefix(std::min(pair.size() + 1, text.size()));
      if (pair.empty()) continue;
      const size_t equals = std::min(pair.find('='), pair.size());
      KV_ASSIGN(const std::string name, percent_decoded(pair.substr(0, equals), true));
      KV_ASSIGN(std::string value,
                percent_decoded(pair.substr(std::min(equals + 1, pair.size())), true));
      if (!query.values_.emplace(name, std::move(value)).second)
        return fail(ErrorKind::invalid, "?" + printable(name) + " is given twice");
    }
    return query;
  }

  bool has(const std::string& name) const { return values_.contains(name); }
  std::optional<std::string> text(const std::string& name) {
    known_.append(known_.empty() ? "" : ", ").append(name);
    auto found = values_.extract(name);
    return found ? std::optional(std::move(found.mapped())) : std::nullopt;
  }
  Status flag(const std::string& name, bool* target) {
    const std::string value = text(name).value_or("false");
    *target = value.empty() || value == "true" || value == "1";
    if (*target || value == "false" || value == "0") return {};
    return fail(ErrorKind::invalid, "?" + name + " takes no value, or true or false");
  }
  template <typename Parse, typename Target>
  Status value(const std::string& name, Parse read, Target* target) {
    const std::optional<std::string> given = text(name);
    if (!given) return {};
    const auto parsed = read(*given);
    if (!parsed) return fail(ErrorKind::invalid, "?" + name + ": " + parsed.error().what);
    *target = *parsed;
    return {};
  }
  Status check_all_taken() const {
    if (values_.empty()) return {};
    for (const char* name : {"txn", "get", "delete"})
      if (values_.contains(name))
        return fail(ErrorKind::invalid,
                    "?" + std::string(name) + " needs the method POST, and no key in the URL");
    if (values_.contains("add"))
      return fail(ErrorKind::invalid, "?add needs the method POST and a key");
    return fail(ErrorKind::invalid, "this request has no parameter ?" +
                                        printable(values_.begin()->first) + "; it has " + known_);
  }

 private:
  std::map<std::string, std::string> values_;
  std::string known_;
};

Status read_write_options(Query& query, Route* route) {
  if (route->kind == Kind::add) {
    route->addend = query.text("add").value_or("");
    if (!decimal_sum("0", route->addend))
      return fail(ErrorKind::invalid, "?add=" + printable(route->addend) +
                                          ": not a decimal number such as 1, -5 or 0.25");
    KV_TRY(query.value("initial-ttl", parse_duration, &route->initial_ttl));
  } else if (route->kind != Kind::transaction && route->kind != Kind::renew) {
    KV_TRY(query.value("w", parse_replicas, &route->replicas));
    if (route->kind == Kind::remove || route->kind == Kind::batch_delete) return {};
    KV_TRY(query.flag("sibling", &route->siblings));
  }
  if (route->kind == Kind::load) KV_TRY(query.flag("keep-expiry", &route->keeps_expiry));
  KV_TRY(query.value("ttl", parse_duration, &route->lifetime.ttl));
  KV_TRY(query.flag("no-expiry", &route->lifetime.never));
  if (route->keeps_expiry && route->lifetime.never)
    return fail(ErrorKind::invalid, "?keep-expiry and ?no-expiry exclude each other");
  if (route->kind == Kind::renew && !route->lifetime.is_set())
    return fail(ErrorKind::invalid, "a renewal needs ?ttl=DURATION or ?no-expiry");
  KV_TRY(check_initial_ttl(route->initial_ttl, route->lifetime, "?"));
  return check_expiry_options(route->lifetime, "?");
}

/// A cursor is a checksum and PageStart::contents, both in hexadecimal, and then the next key in
/// base64.
constexpr size_t kCursorSumLength = 8, kCursorHeadLength = kCursorSumLength + 16;

/// Returns nothing unless cursor_text() has made this text for the same scan.
std::optional<PageStart> page_start_in(std::string_view cursor, const Route& scan) {
  if (cursor.size() < kCursorHeadLength) return std::nullopt;
  PageStart start{decode_base64(cursor.substr(kCursorHeadLength), Base64::url).value_or("")};
  std::from_chars(cursor.data() + kCursorSumLength, cursor.data() + kCursorHeadLength,
                  start.contents, 16);
  // A part that could not be parsed makes the texts differ.
  return cursor == cursor_text(scan, start) ? std::optional(std::move(start)) : std::nullopt;
}

Status read_cursor(Query& query, Route* route) {
  constexpr uint64_t kDefaultPageKeys = 1000;
  const std::optional<std::string> cursor = query.text("cursor");
  if (!cursor) return {};
  if (route->limit == 0U) return fail(ErrorKind::invalid, "?cursor needs a ?limit of 1 or more");
  route->is_page = true;
  route->limit = route->limit.value_or(kDefaultPageKeys);
  if (cursor->empty()) return {};
  route->page_start = page_start_in(*cursor, *route);
  if (route->page_start) return {};
  return fail(
      ErrorKind::invalid,
      "?cursor is damaged or belongs to another scan; send the whole Kv-Cursor with the "
      "keyspace, ?prefix, ?from, ?to and ?reverse of the first page, or start again with an "
      "empty ?cursor");
}

/// Returns true if the query has a parameter that a read of one key would refuse. Without one, the
/// URL may be that of a key whose name was empty, or was a dot that a client or proxy has removed.
bool asks_for_range(const Query& query, bool watches) {
  const auto has_any = [&query](std::initializer_list<const char*> names) {
    return std::ranges::any_of(names, [&query](const char* name) { return query.has(name); });
  };
  return has_any({"prefix", "from", "to"}) ||
         (!watches &&
          has_any({"limit", "cursor", "reverse", "keys", "expiry", "count", "snapshot"}));
}

Status read_read_options(Query& query, Route* route) {
  KV_TRY(query.value("r", parse_replicas, &route->replicas));
  if (route->kind == Kind::batch_get) return query.flag("siblings", &route->siblings);
  bool watches = false;
  KV_TRY(query.flag("watch", &watches));
  route->kind = watches ? Kind::watch : route->key ? Kind::get : Kind::scan;
  const bool is_complete = route->key || asks_for_range(query, watches);
  if (!route->key) route->range = {query.text("prefix"), query.text("from"), query.text("to")};
  if (route->kind != Kind::get) KV_TRY(query.flag("keys", &route->keys_only));
  if (watches) KV_TRY(query.flag("warnings", &route->warnings));
  if (!watches) KV_TRY(query.flag("siblings", &route->siblings));
  if (route->kind == Kind::scan) {
    KV_TRY(query.flag("expiry", &route->expiry));
    KV_TRY(query.flag("reverse", &route->reverse));
    KV_TRY(query.value("limit", parse_number, &route->limit));
    KV_TRY(read_cursor(query, route));
    KV_TRY(query.flag("snapshot", &route->is_snapshot));
    if (route->is_snapshot && route->is_page)
      return fail(ErrorKind::invalid, "?snapshot and ?cursor exclude each other");
    KV_TRY(query.flag("count", &route->counts));
    if (route->counts && (route->is_page || route->keys_only || route->expiry || route->siblings))
      return fail(ErrorKind::invalid,
                  "?count cannot be combined with ?cursor, ?keys, ?expiry or ?siblings");
  }
  if (is_complete) return {};
  // A misspelt or misplaced parameter is the more likely fault.
  KV_TRY(query.check_all_taken());
  return fail(ErrorKind::invalid,
              "the URL has neither a key nor a range; name a key, as in /v1/KEYSPACE/KEY, or add "
              "?prefix=P, where an empty P selects all keys");
}

/// Reads what a POST without a key is to do with its body.
Status read_batch_kind(Query& query, Route* route) {
  for (const auto& [name, kind] : {std::pair("txn", Kind::transaction),
                                   {"get", Kind::batch_get},
                                   {"delete", Kind::batch_delete}}) {
    bool is_set = false;
    KV_TRY(query.flag(name, &is_set));
    if (is_set && route->kind != Kind::load)
      return fail(ErrorKind::invalid, "?txn, ?get and ?delete exclude each other");
    if (is_set) route->kind = kind;
  }
  return {};
}

Status check_names(const Route& route) {
  if (!is_keyspace_name(route.keyspace))
    return fail(ErrorKind::invalid, "'" + printable(route.keyspace) +
                                        "' is not a keyspace's name; the path is /v1/KEYSPACE/KEY");
  if (route.key && (route.key->empty() || route.key->size() > limits::key_bytes_max))
    return fail(ErrorKind::invalid, "a key has 1 to " + std::to_string(limits::key_bytes_max) +
                                        " bytes, this one " + std::to_string(route.key->size()));
  return {};
}

/// `rest` is the path after /v1/.
Result<Route> data_route(const HttpRequest& request, std::string_view rest, Query query) {
  Route route;
  const size_t slash = std::min(rest.find('/'), rest.size());
  KV_ASSIGN(route.keyspace, percent_decoded(rest.substr(0, slash), false));
  route.key = query.text("key");
  if (slash + 1 < rest.size()) {
    if (route.key)
      return fail(ErrorKind::invalid, "the key is given twice: in the path and by ?key");
    KV_ASSIGN(route.key, percent_decoded(rest.substr(slash + 1), false));
  }
  KV_TRY(check_names(route));
  KV_TRY(query.flag("strict", &route.strict));
  route.kind = request.method == "PUT" ? Kind::put : Kind::remove;
  if (request.method == "POST")
    route.kind = !route.key ? Kind::load : query.has("add") ? Kind::add : Kind::renew;
  if (route.kind == Kind::load) KV_TRY(read_batch_kind(query, &route));
  const bool reads = request.reads() || route.kind == Kind::batch_get;
  KV_TRY(reads ? read_read_options(query, &route) : read_write_options(query, &route));
  KV_TRY(query.check_all_taken());
  return route;
}

Result<Route> explain_route(Query query) {
  Route route;
  route.kind = Kind::explain;
  route.keyspace = query.text("keyspace").value_or("");
  route.key = query.text("key").value_or("");
  KV_TRY(check_names(route));
  return route;
}

std::optional<Kind> kind_of_page(std::string_view path) {
  if (path == "/health") return Kind::health;
  if (path == "/metrics") return Kind::metrics;
  if (path == "/console/status") return Kind::status;
  if (path == "/console/explain") return Kind::explain;
  return console_file(path) != nullptr ? std::optional(Kind::file) : std::nullopt;
}

/// The methods that a URL takes, and what to add to it for the others.
struct Methods {
  std::string_view allowed = "GET, HEAD";
  const char* hint = "";

  bool has(std::string_view method) const {
    return std::ranges::any_of(std::views::split(allowed, std::string_view(", ")),
                               [method](auto each) { return std::string_view(each) == method; });
  }
};

/// `rest` is the path after /v1/.
Methods data_methods(std::string_view rest, const Query& query) {
  const size_t slash = std::min(rest.find('/'), rest.size());
  if (slash + 1 >= rest.size() && !query.has("key"))
    return {"GET, HEAD, POST", ", or name a key: /v1/KEYSPACE/KEY"};
  if (query.has("add") || query.has("ttl") || query.has("no-expiry"))
    return {"GET, HEAD, PUT, DELETE, POST"};
  return {"GET, HEAD, PUT, DELETE", ", or POST with ?add=N or ?ttl=DURATION"};
}

HttpResponse not_allowed(const HttpRequest& request, const Methods& methods) {
  HttpResponse response =
      text_response(405, std::format("{} is not allowed here; use {}{}", printable(request.method),
                                     methods.allowed, methods.hint));
  response.headers.emplace_back("Allow", methods.allowed);
  return response;
}

/// HTTP gives such a request an empty body, whatever the client sends after the head.
bool lacks_body(const HttpRequest& request, const Route& route) {
  const bool needs_body = request.method == "PUT" || (request.method == "POST" && !route.key);
  return needs_body && request.header("content-length") == nullptr &&
         request.header("transfer-encoding") == nullptr;
}

HttpResponse length_required() {
  HttpResponse response = text_response(
      411,
      "the request has no length; send Content-Length, which is 0 for an empty value, or "
      "Transfer-Encoding: chunked");
  // If a body follows, it must not be taken for the next request.
  response.headers.emplace_back("Connection", "close");
  return response;
}

}  // namespace

ScanRange Route::unread_range() const {
  ScanRange rest = range;
  if (!page_start) return rest;
  const std::string& next = page_start->next;
  if (reverse) rest.to = std::min(range.to.value_or(next), next);
  if (!reverse) rest.from = std::max(range.from.value_or(next), next);
  return rest;
}

uint64_t contents_id(ClusterId cluster, KeyspaceId keyspace) {
  return hash64(cluster.to_hex(), keyspace);
}

std::string cursor_text(const Route& scan, const PageStart& start) {
  std::string text = hex_text(start.contents);
  append_base64(text, start.next, Base64::url);
  // An empty ?prefix or ?from is the same as none, but an empty ?to excludes all keys.
  uint64_t sum = (scan.reverse ? 1U : 0U) | (scan.range.to ? 2U : 0U);
  for (const std::string& part : {scan.keyspace, scan.range.prefix.value_or(""),
                                  scan.range.from.value_or(""), scan.range.to.value_or(""), text})
    sum = hash64(part, sum);
  return hex_text(sum, kCursorSumLength) + text;
}

std::string_view path_of(std::string_view target) {
  // A proxy may send the whole URL.
  if (target.starts_with("http://") || target.starts_with("https://"))
    target.remove_prefix(std::min(target.find('/', sizeof "https:/"), target.size()));
  return target.substr(0, target.find('?'));
}

std::expected<Route, HttpResponse> route_of(const HttpRequest& request) {
  constexpr std::string_view kData = "/v1/";
  const std::string_view target = request.target, path = path_of(target);
  const bool is_data = path.starts_with(kData);
  const std::optional<Kind> page = is_data ? std::nullopt : kind_of_page(path);
  if (!is_data && !page)
    return std::unexpected(
        text_response(404, "no_route", "no such page; keys are at /v1/KEYSPACE/KEY"));

  const size_t mark = target.find('?');
  Result<Query> query = Query::parse(mark == std::string_view::npos ? "" : target.substr(mark + 1));
  if (!query) return std::unexpected(text_response(400, query.error().what));
  const Methods methods = is_data ? data_methods(path.substr(kData.size()), *query) : Methods();
  if (!methods.has(request.method)) return std::unexpected(not_allowed(request, methods));

  Result<Route> route = Route();
  if (is_data) {
    route = data_route(request, path.substr(kData.size()), std::move(*query));
  } else if (page == Kind::explain) {
    route = explain_route(std::move(*query));
  } else {
    route->kind = page.value_or(Kind::file);
    route->file = path;
  }
  if (!route) return std::unexpected(text_response(400, route.error().what));
  if (lacks_body(request, *route)) return std::unexpected(length_required());
  return std::move(*route);
}

}  // namespace kv::http
