#include "libkv/node/node_service.h"

#include <algorithm>

#include "libkv/base/limits.h"
#include "libkv/base/planted.h"
#include "libkv/meta/lane_commit.h"
#include "libkv/node/formats/stored_map.h"
#include "libkv/service/directory_identity.h"

namespace kv {

namespace {

/// The room for flushing the memtables, and for rewriting one table: those of a large store have a
/// 1,024th of it.
uint64_t room_for_tables(const EngineStats& engine) {
  return engine.memtable_bytes + engine.disk_bytes / 1024;
}

/// Locks may use the space that values may use. On a disk that is full, or nearly so, they get a
/// quarter of the reserve, as long as half of it is left for plain deletes.
uint64_t room_for_locks(uint64_t free, const EngineStats& engine, uint64_t reserve) {
  const auto free_above = [&](uint64_t kept) {
    return free - std::min(free, room_for_tables(engine) + kept);
  };
  return std::max(free_above(reserve), std::min(free_above(reserve / 2), reserve / 4));
}

}  // namespace

Result<std::unique_ptr<NodeService>> NodeService::open(Environment& environment,
                                                       Transport& transport,
                                                       DataDirectory& directory, Engine& engine,
                                                       const MemberInfo& self,
                                                       const NodeSettings& settings) {
  KV_ASSIGN(const MapPointer held, read_stored_map(directory.meta()));
  KV_ASSIGN(Lineage lineage, NodeStart::begin(directory.meta(), environment.entropy()));
  std::unique_ptr<NodeService> service(
      new NodeService(environment, transport, directory, engine, self, settings, held));
  KV_ASSIGN(service->replica_,
            Replica::open(service->replica_environment_, engine, directory.meta(), self.number,
                          settings.replica, *service, *service));
  service->start_ =
      std::make_unique<NodeStart>(environment, directory.meta(), *service->replica_, self.number,
                                  std::move(lineage), engine.durable_sequence());
  service->replica_->note_disputed_time(service->watch_.clock().is_disputed());
  if (held) service->replica_->set_map(held);
  return service;
}

NodeService::NodeService(Environment& environment, Transport& transport, DataDirectory& directory,
                         Engine& engine, const MemberInfo& self, const NodeSettings& settings,
                         MapPointer held)
    : environment_(environment),
      transport_(transport),
      directory_(directory),
      engine_(engine),
      self_(self),
      settings_(settings),
      outbox_(transport),
      watch_(environment, DaemonKind::node, self, std::move(held), transport, outbox_),
      replica_environment_{environment.files, watch_.clock(), environment.executor, environment.log,
                           environment.entropy},
      memory_(settings.memory_bytes_max),
      reserve_(environment, {.directory = directory.path(),
                             .bytes = settings.disk_reserve_bytes,
                             .unflushed =
                                 [this] {
                                   return room_for_tables(engine_.stats()) +
                                          replica_->lock_space().bytes_needed();
                                 }}),

      tasks_(environment.executor) {}

/// Takes the messages of one frame.
struct NodeService::Receiver {
  NodeService& service;
  PeerId from;
  const Frame& frame;
  Instant now;

  Asker asker() const { return {static_cast<uint64_t>(from)}; }
  /// All that the replica serves.
  template <NodeRequest Request>
  void on(Request&& request) {
    if (!service.watch_.identity().may_serve()) {
      const Epoch epoch = service.watch_.view().epoch();
      service.outbox_.add(from, answer_to(request, Answer::not_replica, epoch));
    } else {
      service.replica_->on(asker(), request);
    }
  }
  void on(msg::ViewTold&& told) {
    const bool has_changed = service.watch_.on_view_told(told, now);
    service.replica_->note_disputed_time(service.watch_.clock().is_disputed());
    if (has_changed) service.take_newest_map();
    service.show_start(now);
    service.give_map_to_gossip(told, now);
  }
  void on(msg::MapPull&& pull) { service.watch_.on_map_pull(pull, from); }
  void on(msg::MapPush&& push) {
    if (service.watch_.on_map_push(push)) service.take_newest_map();
  }
  void on(msg::StartJudged&& judged) {
    service.start_->on_judged(judged, FrameParser(frame).head().epoch, now);
  }
  void on(msg::Hello&& hello) {
    service.outbox_.note_capabilities(from, hello.capabilities);
    msg::HelloDone done =
        service.watch_.identity().introduce(hello.id, msg::kTakesPacked, service.replica_->epoch());
    done.now = service.replica_->time();
    done.padding = std::move(hello.padding);
    service.outbox_.add(from, done);
  }
  void on_malformed(const Malformed& request) const {
    refuse_malformed(request, from, service.outbox_);
  }
  void on(msg::Ask&& ask) { service.on_ask(from, ask); }
};

void NodeService::on_frame(PeerId from, Frame frame, Instant now) {
  engine_.begin_turn();
  const uint64_t foreign = frames_.wrong_cluster;
  const Epoch epoch = dispatch(from, frame, now, watch_.identity(), directory_.cluster(),
                               environment_.log, &frames_, Receiver{*this, from, frame, now});
  if (frames_.wrong_cluster != foreign) return on_frame_of_another_cluster(from, frame);
  watch_.want(epoch, from, now);
}

// A stranger's frame is nothing but refused. But where this member's own kv-gossip is of another
// cluster, the directory is in the wrong place, and serving from it would never begin.
void NodeService::on_frame_of_another_cluster(PeerId from, const Frame& frame) {
  if (from != watch_.gossip().peer || !settings_.give_up) return;
  settings_.give_up(Error{
      ErrorKind::wrong_cluster,
      directory_.path() + ": belongs to cluster " + directory_.cluster().to_hex() +
          ", but this member's kv-gossip is of " + FrameParser(frame).head().cluster.to_hex()});
}

Instant NodeService::next_wake() const {
  // No event reports that libzmq has written a frame.
  const Instant poll = replica_->awaits_askers() ? environment_.clock.now() + 2ms : Instant::max();
  return std::min(
      {poll, watch_.next_wake(), next_tick_, engine_.next_wake(), replica_->next_wake()});
}

void NodeService::on_tick(Instant now) {
  watch_.on_tick(now);
  engine_.on_tick(now);
  replica_->on_room_time(now);
  if (now < next_tick_) return;
  next_tick_ = now + settings_.tick_interval;
  watch_memory(now);
  watch_disk(now);
  watch_directory(now);
  if (!stop_at_) start_->renew(engine_.durable_sequence(), now, false);
  if (!map_again_at_ || now >= *map_again_at_) take_newest_map();
  replica_->on_tick();
  backlog_since_ =
      replica_->has_backlog() ? std::optional(backlog_since_.value_or(now)) : std::nullopt;
  show_start(now);
}

void NodeService::watch_memory(Instant now) {
  if (!settings_.resident_bytes) return;
  const MemoryWatch::Relief relief = memory_.on_resident(settings_.resident_bytes(), now);
  engine_.withhold_memory(relief.withheld);
  engine_.limit_cache_growth(relief.growth_max);
  if (relief.trim) engine_.trim_memory();
}

void NodeService::watch_disk(Instant now) {
  reserve_.on_time(now);
  const EngineStats stats = engine_.stats();
  recent_syncs_.add(
      Duration(stats.sync_nanoseconds - std::exchange(sync_nanoseconds_, stats.sync_nanoseconds)),
      now, stats.syncs - std::exchange(syncs_, stats.syncs));
  if (std::exchange(damaged_in_jobs_, stats.damaged_in_jobs) != stats.damaged_in_jobs)
    replica_->look_for_damage();
  replica_->note_waits(stats);
  disk_is_full_ = reserve_.is_full() || stats.merges_lack_room;
  engine_.want_room(disk_is_full_);
  watch_.note_full_disk(disk_is_full_);
  replica_->note_full_disk(disk_is_full_);
  if (const std::optional<uint64_t> free = reserve_.free())
    replica_->lock_space().set_room(room_for_locks(*free, stats, settings_.disk_reserve_bytes));
}

/// Open files take writes even after they were deleted.
void NodeService::watch_directory(Instant now) {
  if (!settings_.give_up || now < next_directory_check_) return;
  next_directory_check_ = now + 500ms;
  if (environment_.files.exists(metadata_path(directory_.path())).value_or(true)) return;
  settings_.give_up(
      Error{ErrorKind::io, directory_.path() +
                               ": was removed or moved while kv-node ran: put it back, or start "
                               "kv-node with an empty directory, which then refills"});
}

/// If every kv-gossip has lost its directory, only the kv-nodes still have the map. The seeds are
/// given time to answer first.
void NodeService::give_map_to_gossip(const msg::ViewTold& told, Instant now) {
  const MemberInfo* own = watch_.map() ? watch_.map()->member(self_.number) : nullptr;
  if (told.epoch != 0 || own == nullptr || !watch_.identity().may_serve())
    return gossip_lacks_map_since_.reset();
  if (!gossip_lacks_map_since_) gossip_lacks_map_since_ = now;
  if (now - *gossip_lacks_map_since_ >= 3s)
    outbox_.add(watch_.gossip(), msg::MapPush{watch_.map()});
}

void NodeService::stop(std::function<void(const Status&)> stopped) {
  const Instant now = environment_.clock.now();

  start_->renew(engine_.durable_sequence(), now, true);
  stopped_ = std::move(stopped);
  stop_at_ = start().is_judged() ? now + 300ms : now;
  go_on_stopping(now);
}

void NodeService::go_on_stopping(Instant now) {
  if (!stopped_) return;
  show_start(now);
  if (start().is_recorded() || now >= *stop_at_ || transport_.is_away(watch_.gossip().peer))
    replica_->stop(std::exchange(stopped_, nullptr));
}

void NodeService::end_of_turn(Instant now) {
  go_on_stopping(now);
  // First what others wait for: a record that was minted travels while the log is synced.
  outbox_.flush();
  replica_->on_answers_taken();
  outbox_.flush();
  engine_.end_turn();
  replica_->answer_watchers();
  outbox_.flush();  // What writes answer that waited for room in the log.
}

// Without its row a restart would make this node older: it does not serve by a map before that is
// kept, beside the loop. One at a time; then the newest there is.
void NodeService::take_newest_map() {
  const MapPointer& map = watch_.map();
  if (map_is_being_kept_ || !map || map->epoch <= replica_->newest_epoch()) return;
  // A copy of a member must not follow the original's moves and purges.
  if (watch_.identity().is_displaced()) return;
  MetaTransaction rows;
  if (const Status bound = directory_.add_binding(map->cluster, &rows); !bound)
    return on_map_kept(map, bound);
  add_map_row(*map, &rows);
  map_is_being_kept_ = true;
  if (KV_PLANTED(serve_by_unkept_map)) replica_->set_map(map);
  commit_on_lane(tasks_, directory_.meta(), std::move(rows), [this, map](const Status& kept) {
    map_is_being_kept_ = false;
    on_map_kept(map, kept);
    if (kept) take_newest_map();
  });
}

void NodeService::on_map_kept(const MapPointer& map, const Status& kept) {
  if (!kept) {
    if (!map_again_at_)
      environment_.log.error("map_not_kept", {{"epoch", map->epoch}, {"why", kept.error().what}});
    map_again_at_ = environment_.clock.now() + limits::metadata_retry_interval;
    return;
  }
  map_again_at_.reset();
  directory_.note_bound_to(map->cluster);
  environment_.log.info("map", {{"epoch", map->epoch}, {"reason", map->reason}});
  engine_.begin_turn();  // For writes that have waited for it.
  replica_->set_map(map);
}

/// Not before kv-gossip has reported the map and the time, which the verdict lets the node serve
/// by.
void NodeService::show_start(Instant now) {
  if (!watch_.map() || !watch_.was_told() || watch_.clock().is_pending()) return;
  if (!watch_.identity().may_serve()) return;
  start_->on_map(*watch_.map());
  if (const auto shown = start_->show(now)) outbox_.add(watch_.gossip(), *shown);
}

void NodeService::incarnation_drawn(uint64_t incarnation, uint64_t start_number) {
  environment_.log.info("incarnation", {{"drawn", incarnation}, {"start", start_number}});
  start_->on_incarnation_drawn();
}

void NodeService::take_answer(Asker asker, const AnswerView& told) {
  if (asker == kSelf) return on_own_roots(*std::get<const msg::TreeRootsTold*>(told));
  std::visit([&](const auto* message) { outbox_.add(PeerId{asker.number}, *message); }, told);
}

}  // namespace kv
