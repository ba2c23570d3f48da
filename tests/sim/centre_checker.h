// Checks what the manual promises to applications in a cluster with several data centres.
//
//   stale    a get misses a put that its quorum must meet (kv-consistency(7), "Several data
//   centres") left     a keyspace's local-quorum requests have changed their data centre, although
//   none of
//            its requests has failed there, and coordinators there would have answered
//            (kv-network(7), "Data centres"). Without `stale` and `left`, a client reads its own
//            puts.
//   unsent   a put is in doubt, although no try of it was written to a connection
//   silent   a watch has neither shown a put nor warned (kv-watch(1))
//
// Each key has one writer, whose values are rising numbers. Single-threaded. The cluster must
// outlive the checkers.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "libkv/client/watcher.h"
#include "tests/sim/sim_cluster.h"

namespace kv {

/// Knows the acknowledged puts of all applications, and finds `stale`.
class CentreChecker {
 public:
  struct Served {
    const Keyspace* keyspace = nullptr;
    std::string key;
    Quorum quorum = Quorum::keyspace;  ///< As the request has named it.
    unsigned centre = 0;               ///< Of its coordinator.
  };
  struct Put {
    Served served;
    uint64_t value = 0;
    Instant acknowledged{};
    bool is_at_all_replicas = false;
  };

  explicit CentreChecker(SimCluster& cluster) : cluster_(cluster) {}

  void saw_acknowledged(const Served& put, uint64_t value, unsigned slots);
  void saw_get(const Served& get, Instant begun, const Record& visible);
  /// A complete backup has the puts of all data centres.
  void saw_backup(const Keyspace& keyspace, Instant begun,
                  const std::map<std::string, Record>& rows);
  const std::map<std::string, std::vector<Put>>& puts() const { return puts_; }

 private:
  SimCluster& cluster_;
  std::map<std::string, std::vector<Put>> puts_;
};

/// Follows the requests of one application, of which one is in flight. Finds `left` and `unsent`.
class PlaceChecker {
 public:
  PlaceChecker(SimCluster& cluster, SimHost host, std::vector<MemberNumber> listed)
      : cluster_(cluster), host_(host), listed_(std::move(listed)) {}

  void begin(const Keyspace& keyspace, Quorum quorum);
  /// Returns the data centre that has served the request, unless it has failed.
  std::optional<unsigned> end(Answer answer);
  /// Notes which coordinators cannot answer. Call it whenever the client could notice that.
  void sample();
  void saw_written(MemberNumber to, const Frame& frame);
  void saw_read(MemberNumber from, const Frame& frame);

 private:
  struct Place {
    unsigned centre = 0;
    bool may_leave = false;
  };
  struct FrameWitness;

  bool is_unanswering(unsigned centre) const;
  void violation(const std::string& what);

  SimCluster& cluster_;
  const SimHost host_;
  const std::vector<MemberNumber> listed_;
  std::map<std::string, Place> places_;        // By keyspace.
  std::map<MemberNumber, Instant> failed_at_;  // When each coordinator last could not answer.
  std::set<unsigned> serving_centres_;         // All that ever were.
  bool has_used_ring_ = false;

  const Keyspace* keyspace_ = nullptr;  // Of the request in flight.
  bool is_local_ = false;
  std::map<msg::RequestId, MemberNumber> tries_;
  MemberNumber answered_by_ = 0;
};

/// Follows the output of one watch, and finds `silent`.
class WatchChecker {
 public:
  /// A watch has this time to show a put or to warn. It outlasts a poll that waits, and one that
  /// fails at every coordinator.
  static constexpr Duration kDelayMax = 26s;

  /// `checker` and `target` must outlive it.
  WatchChecker(SimCluster& cluster, const CentreChecker& checker, const WatchTarget& target,
               SimHost host)
      : cluster_(cluster), checker_(checker), target_(target), host_(host) {}

  void saw(const WatcherActions& actions);
  void check();
  /// Returns true if it shows every acknowledged put, and does not warn.
  bool is_in_sync() const;
  void check_at_rest();

 private:
  /// Returns the watched puts that are newer than anything that the watch has shown of their keys.
  std::vector<const CentreChecker::Put*> unshown() const;

  SimCluster& cluster_;
  const CentreChecker& checker_;
  const WatchTarget& target_;
  const SimHost host_;
  std::map<std::string, uint64_t> shown_;    // The last value of each key.
  std::map<std::string, uint64_t> highest_;  // That each key has ever shown.
  bool is_warning_ = false;
  Instant warned_until_{};
  bool has_reported_ = false;
};

}  // namespace kv
