// The simulated network: carries frames between simulated processes, and loses, repeats, delays,
// reorders and cuts them from a seed. A frame that arrives is whole, and nothing that was on its
// way to or from a process arrives after that process has died (a connection breaks with its end).
//
// Single-threaded, on a SimScheduler.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "libkv/base/environment.h"
#include "libkv/base/random.h"
#include "libkv/transport/loop_handler.h"
#include "libkv/transport/transport.h"
#include "tests/sim/sim_scheduler.h"

namespace kv {

/// Where processes run: frames within a host are never cut. Hosts are members' numbers; clients
/// have numbers of their own.
using SimHost = uint32_t;

struct NetworkFaults {
  double loss = 0;
  double duplicate = 0;
  Duration delay_min = 20us;
  Duration delay_max = 200us;
  double straggle = 0;  ///< The share of frames that take up to straggle_max more.
  Duration straggle_max = 50ms;
};

/// A fault below TCP. A connection that meets it stalls, with all frames behind the lost one.
struct BadLink {
  double loss = 0;  ///< The share of packets that are lost, in both directions.
  /// A larger frame never reaches the host, so its connection breaks after kTcpSilenceMax.
  size_t frame_bytes_max = SIZE_MAX;
  bool is_at_limit = false;  ///< The host resets the new connections of applications.
};

/// The time that a process needs for what it receives or sends. Each message that it sends also
/// pays for reading one, so a frame that it discards unread costs little more than its bytes.
struct ProcessorCosts {
  Duration per_message{}, per_byte{};
};

class SimNetwork;

/// A process on the network: drives its LoopHandler in turns, as the real event loop does.
class SimProcess final : public Transport {
 public:
  SimProcess(SimNetwork& network, SimHost host, Endpoint endpoint);
  ~SimProcess() override;
  SimProcess(const SimProcess&) = delete;
  SimProcess& operator=(const SimProcess&) = delete;

  /// Begins the turns. REQUIRES: the handler outlives this, or detach() is called.
  void drive(LoopHandler* handler);
  /// The process is dead: nothing reaches the handler any more.
  void detach();
  /// Returns false, and counts the connection, if the host is at its limit.
  bool admits_connection() const;
  ConnectionLimit connection_limit() const override;
  /// A stall: what arrives waits, ticks do not come, until the time given.
  void stall_until(Instant until);
  /// From now on, each turn keeps the process busy for the cost of its frames.
  void set_costs(const ProcessorCosts& costs) { costs_ = costs; }
  /// Runs `task` in a turn of this process (completions of its executor do).
  void in_turn(const std::function<void()>& task);

  PeerId connect(const Endpoint& endpoint) override;
  void disconnect(PeerId peer) override;
  bool send(PeerId peer, Frame frame) override;
  /// Counts the frames that are on their way.
  size_t unsent_bytes(PeerId peer) const override;
  LinkState measure(PeerId peer, Instant now) override;
  bool is_away(PeerId peer) const override;
  bool is_dead(PeerId peer) const override { return is_away(peer); }
  /// Knows only the peers that have called note_handshake().
  std::optional<Duration> connection_age(PeerId peer) const override;
  void note_handshake(Instant at);

  SimHost host() const { return host_; }
  /// No other process has had this number.
  uint64_t id() const { return id_; }
  bool is_stalled(Instant now) const { return now < stalled_until_; }
  const Endpoint& endpoint() const { return endpoint_; }

 private:
  friend class SimNetwork;
  void deliver(uint64_t from_process, Frame frame);
  void take_turn();
  void charge(const Frame& frame, bool is_sent);
  std::vector<std::pair<PeerId, Frame>> take_arrivals();
  void schedule_turn(Instant at);
  PeerId peer_of_process(uint64_t process);
  std::optional<uint64_t> process_of_peer(PeerId peer) const;

  SimNetwork& network_;
  const SimHost host_;
  const Endpoint endpoint_;
  const uint64_t id_;
  LoopHandler* handler_ = nullptr;
  std::vector<std::pair<PeerId, Frame>> arrived_;
  std::vector<std::function<void()>> tasks_;
  Instant stalled_until_{};
  std::optional<ProcessorCosts> costs_;
  Instant turn_at_ = Instant::max();
  uint64_t turn_number_ = 0;  ///< Of the turn that is scheduled; earlier ones are void.
  uint64_t next_peer_ = 1;
  std::map<uint64_t, Endpoint> outgoing_;  ///< By PeerId.
  std::map<Endpoint, PeerId> connected_;
  std::map<uint64_t, uint64_t> inbound_;  ///< PeerId → process.
  std::map<uint64_t, PeerId> inbound_by_process_;
  std::map<uint64_t, size_t> bytes_in_flight_;  ///< By the receiving process.
};

class SimNetwork {
 public:
  SimNetwork(SimScheduler& scheduler, uint64_t seed) : scheduler_(scheduler), random_(seed) {}

  void set_faults(const NetworkFaults& faults) { faults_ = faults; }
  /// From now on who is connected to a process learns of its death, as of a closed socket.
  void tell_breaks() { tells_breaks_ = true; }
  /// Frames from `from` to `to` vanish until healed.
  void cut(SimHost from, SimHost to) { cuts_.insert({from, to}); }
  void heal(SimHost from, SimHost to) { cuts_.erase({from, to}); }
  void heal_all() {
    cuts_.clear();
    dark_.clear();
    rates_.clear();
    bad_links_.clear();
  }
  /// Cuts the host off from all others until heal_all().
  void darken(SimHost host) { dark_.insert(host); }
  bool is_cut(SimHost from, SimHost to) const;
  /// Returns true if a fault may keep the two hosts from hearing each other for a second.
  bool is_impaired(SimHost one, SimHost other) const;
  /// Puts the host into a data centre. A host without one is near to all.
  void place(SimHost host, unsigned centre) { centres_[host] = centre; }
  /// Frames between data centres take so much longer.
  void set_centre_distance(Duration one_way) { centre_distance_ = one_way; }
  Duration distance(SimHost one, SimHost other) const;
  /// As cut(), but only mend_links() ends it.
  void break_link(SimHost from, SimHost to) { broken_.insert({from, to}); }
  void mend_links() { broken_.clear(); }
  /// Each connection between this host and another carries so many bytes a second; 0 ends that.
  void throttle(SimHost host, uint64_t bytes_per_second) { rates_[host] = bytes_per_second; }
  void damage_link(SimHost host, const BadLink& link) { bad_links_[host] = link; }
  /// Returns true if a stall has ended the connection from one process to another.
  bool has_broken(uint64_t from_process, uint64_t to_process) const;
  bool was_throttled() const { return !sent_until_.empty(); }
  /// For all hosts but `owner`, the endpoint leads to the process at `to`.
  void mislead(SimHost owner, const Endpoint& endpoint, const Endpoint& to) {
    misled_[endpoint] = {owner, to};
  }
  void lead_right() { misled_.clear(); }
  /// Whether a process listens there.
  bool is_listening(const Endpoint& endpoint) const { return listening_.count(endpoint) != 0; }
  /// Returns that process, or null.
  const SimProcess* listener(const Endpoint& endpoint) const;
  /// Sees every frame that is sent to a process, living or dead, before any fault.
  void observe(std::function<void(SimHost from, SimHost to, const Frame&)> observer) {
    observer_ = std::move(observer);
  }
  /// Sees every frame as it arrives.
  void observe_arrivals(std::function<void(SimHost from, SimHost to, const Frame&)> observer) {
    arrival_observer_ = std::move(observer);
  }
  /// Sees those that arrive twice.
  void observe_repeats(std::function<void(const Frame&)> observer) {
    repeat_observer_ = std::move(observer);
  }
  /// Only frames for which this returns true are delivered twice.
  void limit_repeats(std::function<bool(const Frame&)> may_repeat) {
    may_repeat_ = std::move(may_repeat);
  }

  struct Counters {
    uint64_t sent = 0, lost = 0, duplicated = 0, cut = 0, straggled = 0;
  };
  const Counters& counters() const { return counters_; }
  SimScheduler& scheduler() { return scheduler_; }

 private:
  friend class SimProcess;
  void carry(SimProcess& from, uint64_t to_process, const Frame& frame);
  void carry_once(uint64_t from_process, uint64_t to_process, Frame frame);
  /// Returns how long the frame waits for retransmissions, or nothing if its connection breaks.
  std::optional<Duration> stall(uint64_t from_process, uint64_t to_process, size_t bytes);
  unsigned timeouts(uint64_t from_process, uint64_t to_process) const;
  Duration delay();
  uint64_t rate_between(uint64_t one_process, uint64_t other_process) const;
  const Endpoint& resolve(SimHost from, const Endpoint& endpoint) const;

  SimScheduler& scheduler_;
  Random random_;
  NetworkFaults faults_;
  bool tells_breaks_ = false;
  std::set<std::pair<SimHost, SimHost>> cuts_, broken_;
  std::set<SimHost> dark_;
  std::map<SimHost, unsigned> centres_;
  Duration centre_distance_{};
  std::map<SimHost, uint64_t> rates_;
  std::map<SimHost, BadLink> bad_links_;
  std::map<uint64_t, uint64_t> turned_away_;  ///< Connections, by process.
  struct Stall {
    Instant begin{}, end{};
    bool breaks = false;
  };
  std::map<std::pair<uint64_t, uint64_t>, Stall> stalls_;  ///< From one process to another.
  /// From one process to another: when the last frame will have left.
  std::map<std::pair<uint64_t, uint64_t>, Instant> sent_until_;
  std::map<uint64_t, SimProcess*> processes_;
  std::map<uint64_t, SimHost> hosts_;  // Of the dead, too.
  std::map<Endpoint, uint64_t> listening_;
  std::map<uint64_t, Instant> handshakes_;  ///< By the process that has connected.
  std::map<Endpoint, std::pair<SimHost, Endpoint>> misled_;
  uint64_t next_process_ = 1;
  std::function<void(SimHost, SimHost, const Frame&)> observer_, arrival_observer_;
  std::function<void(const Frame&)> repeat_observer_;
  std::function<bool(const Frame&)> may_repeat_;
  Counters counters_;
};

/// An executor whose completions run in turns of the process, so that what they answer is sent.
class TurnExecutor final : public Executor {
 public:
  TurnExecutor(Executor& inner, SimProcess& process) : inner_(inner), process_(process) {}
  void run(Lane lane, std::function<void()> work, std::function<void()> done) override;
  bool begin_read(const std::shared_ptr<FileRead>& read, std::function<void()> done) override;
  void finish_read(FileRead& read) override;

 private:
  Executor& inner_;
  SimProcess& process_;
};

}  // namespace kv
