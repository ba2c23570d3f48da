// Reads a request's method and target: what is asked for, and with which options. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "libkv/command/bulk/key_scan.h"
#include "libkv/frontend/put_ttl.h"
#include "libkv/gateway/http_exchange.h"

namespace kv::http {

/// Where a scan by pages continues.
struct PageStart {
  std::string next;       ///< As in msg::ScanDone.
  uint64_t contents = 0;  ///< The contents_id() of the keyspace that the earlier pages have read.
};

struct Route {
  enum class Kind : uint8_t {
    get,
    put,
    remove,
    add,
    renew,
    load,
    batch_get,
    batch_delete,
    transaction,
    scan,
    watch,
    health,
    metrics,
    status,
    explain,
    file
  };
  Kind kind = Kind::file;
  std::string file;  ///< Of the console: its path.
  std::string keyspace;
  std::optional<std::string> key;
  std::string addend;
  ScanRange range;
  std::optional<uint64_t> limit;
  bool is_page = false;                 ///< A scan with ?cursor.
  std::optional<PageStart> page_start;  ///< The first page has none.
  ExpiryOptions lifetime;
  std::optional<Duration> initial_ttl;  ///< For an addition that creates its key.
  uint8_t replicas = 0;                 ///< R or W; 0: the keyspace's.
  bool strict = false, keys_only = false, reverse = false, expiry = false, warnings = false;
  bool keeps_expiry = false;
  bool siblings = false;     ///< A read lists all siblings, and a put adds one.
  bool is_snapshot = false;  ///< A scan reads its range at one moment.
  bool counts = false;       ///< A scan returns only the number of its keys.
  /// A get that shows the key of a write whose condition has failed. Its status is 412.
  bool follows_conflict = false;

  /// Returns the part of `range` that earlier pages have not covered.
  ScanRange unread_range() const;
  bool is_about_keys() const {
    return kind != Kind::health && kind != Kind::metrics && kind != Kind::status &&
           kind != Kind::file;
  }
};

/// The error is the response for the client: 400, 404, 405 or 411.
std::expected<Route, HttpResponse> route_of(const HttpRequest& request);

/// Returns a number that changes when the keyspace is emptied or recreated, and differs between
/// clusters.
uint64_t contents_id(ClusterId cluster, KeyspaceId keyspace);

/// Returns the ?cursor for a page. Only a scan with the same keyspace, range and direction takes
/// it.
std::string cursor_text(const Route& scan, const PageStart& start);

/// Returns the target's path, not decoded.
std::string_view path_of(std::string_view target);

}  // namespace kv::http
