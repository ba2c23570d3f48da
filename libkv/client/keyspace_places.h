// Remembers where a client's requests for each keyspace were served last.
//
// A local quorum is one of the coordinator's data centre, so a get that changes its data centre can
// miss the client's own put. Therefore a keyspace leaves its place only when one of its own
// requests fails there. Requests that cannot have a local quorum have a place apart from those that
// can.
//
// A place is a listed coordinator or the client's home (router.h). Pure. Not thread-safe.
#pragma once

#include <map>
#include <optional>

#include "libkv/client/route_table.h"

namespace kv {

class KeyspacePlaces {
 public:
  static constexpr size_t kHome = SIZE_MAX;

  struct Key {
    uint64_t keyspace = 0;  ///< A hash of its name.
    bool may_be_local = false;
    friend auto operator<=>(const Key&, const Key&) = default;
  };
  static Key key_of(const ClientMessage& request, const RouteTable& table);

  /// Returns the listed coordinator at which the request should begin, if there is one. With
  /// `may_probe`, a request that cannot be local is sent home now and then, which may have
  /// recovered.
  std::optional<size_t> find(const Key& key, bool may_probe, Instant now);
  void set(const Key& key, size_t place, Instant now);
  /// The key leaves this coordinator, and so do all keys that cannot be local.
  void on_failed(const Key& key, size_t coordinator);
  /// Returns true if the home serves another key that may be local.
  bool is_home_needed_beside(const Key& key) const;
  void forget_home();

 private:
  struct Place {
    size_t coordinator = kHome;
    Instant next_probe{};
  };
  std::map<Key, Place> places_;
};

}  // namespace kv
