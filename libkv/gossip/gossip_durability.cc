// The part of GossipService that keeps it from voting with a store that has failed or was rolled
// back.
#include <utility>

#include "libkv/base/planted.h"
#include "libkv/gossip/gossip_service.h"
#include "libkv/ring/map_change.h"

namespace kv {

bool GossipService::commit(const Persist& persist) {
  if (commit_is_retried_) return false;
  const Status status = store_.commit(persist, environment_.clock.wall());
  if (status) return true;
  const Error& error = status.error();
  const bool stored_nothing = error.kind == ErrorKind::busy || error.kind == ErrorKind::no_space;
  if (!stored_nothing || (store_failed_ && !store_error_is_passing_)) {
    fail_for_good(error.what);
    return false;
  }
  if (!store_failed_) {
    environment_.log.error("metadata_failed", {{"reason", error.what},
                                               {"consequence", "no votes until a retry succeeds"}});
  }
  stop_voting();
  store_error_ = error.what;
  store_error_is_passing_ = commit_is_retried_ = true;
  return false;
}

void GossipService::hold_back(GossipActions actions, Instant now) {
  constexpr size_t kHeldBackMax = 256;
  // The proposer stores nothing, so a voter whose disk fails can still lead the others.
  GossipActions more;
  for (const GossipAction& action : actions) {
    const auto* adopted = std::get_if<Adopted>(&action);
    if (adopted != nullptr) proposer_.on_map(adopted->map, now, more);
  }
  if (commit_is_retried_ && held_back_.size() == kHeldBackMax) fail_for_good(store_error_);
  if (commit_is_retried_) held_back_.push_back(std::move(actions));
  perform(std::move(more), now);
}

/// To the other members, the actions that waited look like messages that were slow.
void GossipService::retry_commits(Instant now) {
  if (!commit_is_retried_ || now < retry_commits_at_) return;
  retry_commits_at_ = now + limits::metadata_retry_interval;
  commit_is_retried_ = false;
  for (GossipActions& actions : std::exchange(held_back_, {})) perform(std::move(actions), now);
  if (commit_is_retried_ || !store_error_is_passing_) return;
  store_failed_ = false;
  store_error_.clear();
  voter_.resume();
  starts_.resume();
  environment_.log.info("metadata_recovered", {});
}

void GossipService::fail_for_good(const std::string& reason) {
  environment_.log.error("metadata_failed",
                         {{"reason", reason}, {"consequence", "no votes until a restart"}});
  stop_voting();
  store_error_ = reason;
  store_error_is_passing_ = commit_is_retried_ = false;
  held_back_.clear();
}

void GossipService::stop_voting() {
  store_failed_ = true;
  voter_.stop();
  starts_.stop();
}

void GossipService::show_own_start(Instant now, GossipActions& actions) {
  if (store_failed_ || !identity_.may_serve() || !spread_.held()) return;
  if (spread_.held()->member(self_.number) == nullptr) return;
  // A kv-gossip has no incarnation: it always shows the same one as new.
  if (const auto shown = own_start_.show(1, true, now))
    inquiry_.on_shown(*shown, AskerId::nobody, now, actions, DaemonKind::gossip);
}

void GossipService::on_own_start_judged(const msg::StartJudged& judged, Instant now,
                                        GossipActions& actions) {
  if (!own_start_.awaits(judged)) return;
  const StartCheck::Verdict verdict = own_start_.on_judged(judged, now);
  if (verdict == StartCheck::Verdict::none) return;
  if (verdict == StartCheck::Verdict::behind) {
    if (!store_is_new_ && !KV_PLANTED(vote_from_an_old_store)) renew_store();
    if (store_failed_) return;
    own_start_.restart(own_start_.after_reset());
  }

  actions.push_back(Persist{own_start_.lineage()});
}

/// The store takes the id that the map names, and votes from now on.
Status GossipService::vouch(Instant now) {
  const MemberInfo* own = spread_.held() ? spread_.held()->member(self_.number) : nullptr;
  if (own == nullptr || !identity_.may_serve() || store_failed_)
    return fail(ErrorKind::invalid,
                "its kv-gossip cannot vote: it has no map, is displaced or declared dead, or its "
                "disk has failed");
  environment_.log.warning("start_vouched_for", {{"epoch", spread_.epoch()}});
  if (own->store_id != directory_.store_id()) KV_TRY(set_store_id(own->store_id));
  own_start_.vouch();
  store_is_new_ = false;
  perform({Persist{own_start_.lineage()}}, now);
  return {};
}

// Votes given before the disk was rolled back are not known here any more. So the store gets
// another id, and this member votes again once a map names it. (A store that was wiped looks the
// same, where others remember that its kv-gossip was started more than once.)
void GossipService::renew_store() {
  store_was_old_ = store_is_new_ = true;
  const Status status = set_store_id(environment_.entropy());
  environment_.log.error("store_was_rolled_back",
                         {{"renewed", status ? "yes" : status.error().what}});
  if (!status) fail_for_good(status.error().what);
}

Status GossipService::set_store_id(uint64_t store_id) {
  MetaTransaction transaction;
  KV_TRY(store_.forget_votes(&transaction));
  KV_TRY(directory_.renew_store_id(store_id, std::move(transaction)));
  voter_.renew(directory_.store_id());
  starts_.renew(directory_.store_id());
  spread_.renew(directory_.store_id());
  return {};
}

// A store that was lost has been replaced by one with another id, and this member does not vote
// until a map names it. The others are asked to agree on one that does, while there is a majority
// without this vote.
void GossipService::name_own_store(Instant now, GossipActions& actions) {
  const MapPointer& held = spread_.held();
  if (!held || store_failed_ || !own_start_.is_judged() || now < next_naming_) return;
  const MemberInfo* own = held->member(self_.number);
  if (own == nullptr || own->store_id == directory_.store_id()) return;
  next_naming_ = now + kNamingInterval;
  ClusterMap next = with_store(*held, self_.number, directory_.store_id());
  environment_.log.info("store_to_be_named", {{"epoch", next.epoch}});
  const msg::Propose propose_it{environment_.entropy(), kNamingInterval,
                                std::make_shared<const ClusterMap>(std::move(next)),
                                kOwnCapabilities};
  propose(propose_it, AskerId::nobody, now, actions);
}

}  // namespace kv
