#include "libkv/service/map_watch.h"

#include <algorithm>

namespace kv {

MapWatch::MapWatch(Environment& environment, DaemonKind daemon, const MemberInfo& self,
                   MapPointer held, Transport& transport, Outbox& outbox)
    : watch_({daemon, self.number}, std::move(held), environment.clock.now()),
      outbox_(outbox),
      peers_(transport),
      identity_(environment, daemon, self, transport, outbox, peers_),
      clock_(environment.clock),
      gossip_(transport.connect(self.endpoint(DaemonKind::gossip)), self.number) {
  if (map()) take_map();
}

void MapWatch::take_map() {
  peers_.set_map(*map());
  identity_.on_map(map());
  clock_.on_map(*map());
  outbox_.set_head({map()->cluster, map()->epoch});
  if (fetch_ && fetch_->epoch <= map()->epoch) fetch_.reset();
}

bool MapWatch::on_view_told(const msg::ViewTold& told, Instant now) {
  was_told_ = true;
  clock_.on_view_told(told);
  const MapPointer before = map();
  const bool changed = watch_.on_view_told(told, now);
  if (map() != before) take_map();
  if (changed) identity_.on_view(view());
  return changed;
}

void MapWatch::want(Epoch epoch) {
  wanted_ = wanted_ || epoch > view().epoch();
}

void MapWatch::want(Epoch epoch, PeerId peer, Instant now) {
  want(epoch);
  if (!map() || epoch <= view().epoch() || peer == gossip_.peer) return;
  if (!fetch_) fetch_ = Fetch{epoch, peer, gossip_is_lost(now) ? now : now + kFetchAfter};
  fetch_->epoch = std::min(fetch_->epoch, epoch);
  fetch_->peer = peer;
}

void MapWatch::on_map_pull(const msg::MapPull& pull, PeerId from) {
  if (view().epoch() > pull.have) outbox_.add(from, msg::MapPush{map()});
}

bool MapWatch::on_map_push(const msg::MapPush& push) {
  if (!fetch_ || !watch_.on_map(push.map)) return false;
  take_map();
  return true;
}

Instant MapWatch::next_wake() const {
  return std::min({watch_.next_wake(), identity_.next_wake(),
                   wanted_ ? asked_at_ + kAskAgainAfter : Instant::max(),
                   fetch_ ? fetch_->due : Instant::max()});
}

void MapWatch::on_tick(Instant now) {
  if (fetch_ && now >= fetch_->due) {
    outbox_.add(fetch_->peer, msg::MapPull{view().epoch()});
    fetch_->began = fetch_->began.value_or(now);
    fetch_->pause = doubled(fetch_->pause, kFetchAfterMax);
    fetch_->due = now + fetch_->pause;
  }
  identity_.on_tick(now);
  watch_.note_displaced(identity_.is_displaced());
  std::vector<msg::Watch> watches;
  watch_.on_tick(now, watches);
  const bool ask = wanted_ && now >= asked_at_ + kAskAgainAfter;
  if (watches.empty() && ask) watch_.ask_now(now, watches);
  if (!watches.empty()) {
    asked_at_ = now;
    wanted_ = false;
  }
  for (const msg::Watch& watch : watches) outbox_.add(gossip_, watch);
}

}  // namespace kv
