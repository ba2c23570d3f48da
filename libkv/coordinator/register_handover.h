// Coordinators that bid for one linearizable key at the same time outbid each other, and nobody
// gets far. Who is outbid hands the key's requests to the coordinator beside its first live slot,
// and for a moment all others that come for it. That one hands nothing on.
//
// Not thread-safe. Who has not heard in time is told so: *unknown*, where a change may be made.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "libkv/coordinator/cp/register_request.h"
#include "libkv/service/map_watch.h"
#include "libkv/service/outbox.h"

namespace kv {

class RegisterHandover {
 public:
  RegisterHandover(MemberNumber self, uint64_t first_id, Transport& transport, MapWatch& watch,
                   Routing& routing, Outbox& outbox)
      : self_(self),
        next_id_(first_id),
        transport_(transport),
        watch_(watch),
        routing_(routing),
        outbox_(outbox) {}

  /// The member whose coordinator is to have the key's rounds. None: this one, or nobody is seen.
  std::optional<MemberNumber> leader_of(const Keyspace& keyspace, BytesView key, Instant now) const;

  /// Hands nothing more on to the member's coordinator until that has stopped, and tells it so.
  void on_stopping(MemberNumber member, Instant now);

  /// The key's requests are handed on for a moment, and while any of them is unanswered.
  void begin(const std::string& name, Instant now);
  bool is_contended(const std::string& name, Instant now) const;
  /// Returns true while a request for the key is at another coordinator, or held.
  bool has_requests(const std::string& name) const { return handed_keys_.contains(name); }
  void hand_on(const std::string& name, PeerId client, const RegisterRequest& request,
               MemberNumber to, Instant now);

  /// Returns true if a request that went to `leader` now could overtake an earlier one for the key.
  bool must_hold(const std::string& name, std::optional<MemberNumber> leader) const;
  /// Keeps the request until the earlier ones have ended. REQUIRES: has_requests().
  void hold(const std::string& name, PeerId client, RegisterRequest request);
  using Held = std::vector<std::pair<PeerId, RegisterRequest>>;
  /// Returns the held requests that may go on, in their order. Call it after on_tick().
  Held take_released();

  using Told = std::pair<PeerId, ClientReply>;
  /// None: it was not awaited.
  std::optional<Told> on_reply(ClientReply reply);
  /// Replies for requests that have waited for too long.
  std::vector<Told> on_tick(Instant now);
  Instant next_wake() const { return released_.empty() ? wake_ : Instant(); }
  size_t open() const { return waiting_.size() + held_count_; }

 private:
  struct HandedKey {
    MemberNumber leader = 0;  ///< The one that got the latest request.
    size_t unanswered = 0;
    Held held;
  };
  using HandedKeys = std::map<std::string, HandedKey>;
  struct Waiting {
    PeerId client = PeerId::none;
    msg::RequestId id = 0;  ///< The client's.
    bool is_change = false;
    /// Set if the change was in doubt when it was handed on. It replaces a refusal by the leader.
    std::optional<msg::PutDone> doubt;
    MemberNumber leader = 0;
    Instant deadline{};
    Instant until{};  ///< When it is given up, unless the leader is only slow.
    HandedKeys::iterator key;
  };
  void end_request(HandedKeys::iterator key);
  void refuse_late_held(Instant now, std::vector<Told>* late);
  bool is_connected(MemberNumber member) const;
  bool is_live(MemberNumber member, Instant now) const;
  bool may_wait_longer(const Waiting& waiting, Instant now) const;

  const MemberNumber self_;
  msg::RequestId next_id_;
  Transport& transport_;
  MapWatch& watch_;
  Routing& routing_;
  Outbox& outbox_;
  std::map<std::string, Instant> contended_;  ///< Until when.
  std::map<MemberNumber, Instant> stopping_;  ///< By when each will have stopped.
  HandedKeys handed_keys_;
  std::vector<std::string> released_;  ///< The keys that have only held requests.
  size_t held_count_ = 0;
  std::map<msg::RequestId, Waiting> waiting_;
  Instant wake_ = Instant::max();  ///< Not after the first that has waited for too long.
};

}  // namespace kv
