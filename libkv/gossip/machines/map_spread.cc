#include "libkv/gossip/machines/map_spread.h"

#include <utility>

#include "libkv/base/planted.h"

namespace kv {

MapSpread::MapSpread(const Settings& settings, Random random, MapPointer held, Instant now)
    : settings_(settings),
      random_(random),
      held_(std::move(held)),
      next_tick_(now),
      heard_at_(now),
      next_pull_(now) {}

// A new member has no map and so no addresses: it asks the first member that speaks to it. Every
// second pull takes that way, too, as the addresses in the old map may lead nowhere.
void MapSpread::on_heard(MemberNumber from, AskerId teller, Epoch epoch, Instant now,
                         GossipActions& actions) {
  heard_at_ = now;
  if (epoch <= this->epoch() || now < next_pull_ || from == settings_.self) return;
  next_pull_ = now + settings_.pull_interval;
  const msg::MapPull pull{this->epoch()};
  if (held_ && pulls_++ % 2 == 0) {
    actions.push_back(Send{from, pull, nullptr});
  } else {
    actions.push_back(ReplyTo{teller, pull});
  }
}

void MapSpread::on_pull(const msg::MapPull& pull, AskerId asker, Instant /*now*/,
                        GossipActions& actions) {
  if (epoch() <= pull.have || pushes_ >= settings_.pushes_per_interval_max) return;
  ++pushes_;
  actions.push_back(ReplyTo{asker, msg::MapPush{held_}});
}

void MapSpread::on_push(const msg::MapPush& push, Instant now, GossipActions& actions) {
  heard_at_ = now;
  if (!push.map) return;
  unanswered_pulls_ = 0;
  if (is_for_us(*push.map)) {
    if (push.map->epoch > epoch()) next_pull_ = now;
    return take(push.map, actions);
  }
  // A member that is still to be added waits: once it is, the others speak to it.
  next_seed_ = now + settings_.quiet_after;
  if (push.map->member(settings_.self) != nullptr) next_pull_ = now + settings_.stranger_pause;
}

void MapSpread::on_decided(const MapPointer& map, Instant /*now*/, GossipActions& actions) {
  if (map && is_for_us(*map)) take(map, actions);
}

// Member numbers repeat from cluster to cluster. So a first map counts only if it names this very
// store, or, for one that was lost, if there are seeds, whose word the configuration takes.
bool MapSpread::is_for_us(const ClusterMap& map) const {
  if (held_) return map.cluster == held_->cluster;
  const MemberInfo* self = map.member(settings_.self);
  return self != nullptr && (self->store_id == settings_.store_id || settings_.seeds > 0);
}

void MapSpread::take(const MapPointer& map, GossipActions& actions) {
  const bool older = map->epoch < epoch() && !KV_PLANTED(apply_older_map);
  if (older || map->epoch == epoch() || map->epoch == 0 || !check(*map)) return;
  held_ = map;
  pulls_ = 0;
  actions.push_back(Persist{DecidedRow{map}});
  actions.push_back(Adopted{map});
  tell_some(actions);
}

void MapSpread::tell_some(GossipActions& actions) {
  std::vector<MemberNumber> others;
  for (const MemberInfo& member : held_->members)
    if (member.number != settings_.self) others.push_back(member.number);
  for (size_t told = 0; told < settings_.told_at_once && !others.empty(); ++told) {
    const auto one = others.begin() + static_cast<std::ptrdiff_t>(random_.below(others.size()));
    actions.push_back(Send{*one, msg::Heartbeats{settings_.self, epoch(), {}}, nullptr});
    others.erase(one);
  }
}

void MapSpread::on_tick(Instant now, GossipActions& actions) {
  if (now < next_tick_) return;
  next_tick_ = now + settings_.pull_interval;
  pushes_ = 0;
  const bool alone = !held_ || now - heard_at_ >= settings_.quiet_after;
  if (!alone || settings_.seeds == 0 || now < next_seed_) return;
  if (!KV_PLANTED(hide_silent_seeds)) ++unanswered_pulls_;
  const size_t seed = random_.below(settings_.seeds);
  actions.push_back(SendToSeed{seed, msg::MapPull{epoch()}});
}

}  // namespace kv
