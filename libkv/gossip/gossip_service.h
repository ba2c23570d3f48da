// kv-gossip: tells who is alive, votes on the cluster map and spreads it, and lets the daemons of
// its own member watch both.
//
// The decisions are the machines' (protocol/); here messages are handed to them, what they want
// durable is committed before what follows it is sent, and sends become frames. Without sockets or
// threads: the event loop and the simulator drive it alike.
//
// It votes on maps only once the voters have judged its own start: a store that was set back has
// forgotten its promises. A displaced kv-gossip (identity.h) sends no heartbeats and judges
// nothing, and its only vote is for the map that gives it its new address.
//
// It accepts only heartbeats from a member whose release is too old. They show its upgrade.
//
// After a failed commit it goes on gossiping, but neither votes nor records starts. If the commit
// stored nothing (a full disk, no free descriptor), it is retried, and the actions behind it wait.
// After any other failure, voting resumes only with a restart.
#pragma once

#include <deque>
#include <memory>
#include <vector>

#include "libkv/base/environment.h"
#include "libkv/gossip/gossip_store.h"
#include "libkv/gossip/liveness_log.h"
#include "libkv/gossip/machines/failure_detector.h"
#include "libkv/gossip/machines/link_check.h"
#include "libkv/gossip/machines/map_register.h"
#include "libkv/gossip/machines/map_spread.h"
#include "libkv/gossip/machines/proposal_relay.h"
#include "libkv/gossip/machines/start_registry.h"
#include "libkv/protocol/cluster_time.h"
#include "libkv/protocol/start_check.h"
#include "libkv/protocol/view_watch.h"
#include "libkv/service/data_directory.h"
#include "libkv/service/dispatch.h"
#include "libkv/service/outbox.h"
#include "libkv/service/peers.h"
#include "libkv/transport/loop_handler.h"

namespace kv {

struct GossipSettings {
  std::vector<Endpoint> seeds;             ///< kv-gossips of other members, by the configuration.
  uint64_t (*resident_bytes)() = nullptr;  ///< Measures the process for its status, if set.
};

class GossipService final : public LoopHandler {
 public:
  /// Reads the directory and raises the start number. Errors: as of the metadata; wrong_cluster if
  /// the map is not of the cluster to which the directory is bound. What is referred to must
  /// outlive it.
  static Result<std::unique_ptr<GossipService>> open(Environment& environment, Transport& transport,
                                                     DataDirectory& directory,
                                                     const MemberInfo& self,
                                                     const GossipSettings& settings);

  void on_frame(PeerId from, Frame frame, Instant now) override;
  Instant next_wake() const override;
  void on_tick(Instant now) override;
  void end_of_turn(Instant now) override;

  const MapPointer& map() const { return spread_.held(); }
  const StartCheck& start() const { return own_start_; }

 private:
  struct Receiver;
  struct HeartbeatReceiver;
  /// A proposal that waits for the map that it was made from.
  struct WaitingProposal {
    msg::Propose propose;
    AskerId asker = AskerId::nobody;
    Instant came{};
  };
  GossipService(Environment& environment, Transport& transport, DataDirectory& directory,
                const MemberInfo& self, const GossipSettings& settings,
                GossipStore::Contents contents, Instant now, GossipActions& actions);

  void perform(GossipActions actions, Instant now);
  /// False: a commit failed, and what follows must not be done.
  bool perform_one(const GossipAction& action, Instant now, GossipActions& more);
  bool commit(const Persist& persist);
  void hold_back(GossipActions actions, Instant now);
  void retry_commits(Instant now);
  void fail_for_good(const std::string& reason);
  void adopt(const MapPointer& map, Instant now, GossipActions& more);
  void tell_if_given_up(const ClusterMap& map);
  void tell_differences(const ClusterMap& map);
  uint8_t state_bits() const;
  void renew_store();
  Status set_store_id(uint64_t store_id);
  void show_own_start(Instant now, GossipActions& actions);
  void on_own_start_judged(const msg::StartJudged& judged, Instant now, GossipActions& actions);
  Status vouch(Instant now);
  void on_heartbeats(const msg::Heartbeats& heartbeats, AskerId asker, Instant now,
                     GossipActions& actions);
  bool judges(Epoch epoch, AskerId asker, GossipActions& actions) const;
  void send(const Send& send, Instant now, GossipActions& more);
  void transmit(Addressee to, const GossipMessage& message, Instant now);
  void set_abstention(bool is_own_proposal);
  bool may_lead(const msg::Prepare& prepare) const;
  void upgrade_map(Instant now, GossipActions& actions);
  void stop_voting();
  void name_own_store(Instant now, GossipActions& actions);
  void ask_for_known_members(Instant now);
  void on_known_members(const Report& members);
  void confirm_addresses(Instant now, GossipActions& actions);
  void tell_own_cluster(PeerId from, const Frame& frame);
  void describe_cluster_to(PeerId stranger, bool is_reply);
  void on_other_cluster(PeerId from, const Report& summary, Instant now);
  void note_first_map();
  uint64_t cluster_age_seconds() const;
  Addressee peer_of(const Send& send);
  void take_own(const GossipMessage& message, Instant now, GossipActions& more);
  void vet(WaitingProposal proposal, Instant now, GossipActions& actions);
  void propose(const msg::Propose& propose, AskerId asker, Instant now, GossipActions& actions);
  WatchBoard::News news(Instant now) const;
  void tell_news(Instant now);
  void on_ask(PeerId from, const msg::Ask& ask, Instant now);
  Report status(Instant now) const;
  Result<Report> known_members();

  Environment& environment_;
  Transport& transport_;
  DataDirectory& directory_;
  const MemberInfo self_;
  GossipStore store_;
  Outbox outbox_;
  Peers peers_;
  Identity identity_;
  const GossipSettings settings_;
  std::vector<PeerId> seeds_;
  DispatchCounters counters_;
  bool store_failed_ = false;
  bool store_error_is_passing_ = false;  ///< The failed commit stored nothing.
  bool commit_is_retried_ = false;       ///< Later commits wait behind it.
  std::string store_error_;
  /// Each begins with a commit that has not been made. They are performed in order.
  std::deque<GossipActions> held_back_;
  Instant retry_commits_at_{};
  bool store_was_old_ = false;
  bool store_is_new_ = false;  ///< This process has drawn its id, so it has forgotten no vote.
  static constexpr Duration kNamingInterval = 2s;
  Instant next_naming_{};
  Instant next_confirming_{};
  Instant next_upgrade_{};
  Duration upgrade_pause_{};
  Instant next_members_question_{};
  size_t members_questions_ = 0;
  uint64_t founders_partitions_ = 0;  ///< As its own `kv-init --founder` has announced them.
  std::optional<WallTime> first_map_at_;
  Report other_cluster_;  ///< The summary of another cluster that this one has met.
  Instant other_cluster_until_{}, next_description_{};

  FailureDetector detector_;
  LinkCheck links_;
  MapSpread spread_;
  Voter voter_;
  Proposer proposer_;
  ProposalRelay relay_;
  StartRegistry starts_;
  StartInquiry inquiry_;
  StartCheck own_start_;
  std::vector<WaitingProposal> waiting_proposals_;
  ClockAgreement clocks_;
  WatchBoard board_;
  Instant ticked_at_{};
  LivenessLog liveness_log_;
  bool told_given_up_ = false;
  bool settings_differ_ = false;  // From the map's.
  Epoch told_epoch_ = 0;
  uint64_t told_version_ = 0;
  msg::TimeSource told_time_source_ = msg::TimeSource::host;
};

}  // namespace kv
