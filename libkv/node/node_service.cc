#include "libkv/node/node_service.h"

#include <algorithm>

#include "libkv/base/limits.h"
#include "libkv/base/planted.h"
#include "libkv/meta/lane_commit.h"
#include "libkv/model/latency_report.h"
#include "libkv/node/engine_report.h"
#include "libkv/node/formats/stored_map.h"
#include "libkv/node/key_report.h"
#include "libkv/ring/ring_report.h"
#include "libkv/service/directory_identity.h"
#include "libkv/service/verb_table.h"

namespace kv {

namespace {

/// Ids of requests that the service makes of its own replica: no peer's id has this bit.
constexpr msg::RequestId kOwnRequest = uint64_t{1} << 63;
constexpr Asker kSelf{~uint64_t{0}};

/// The names of the background work that runs or is due, as in kv-protocol(7).
Report pending_work(const EngineStats& engine, const Replica& replica) {
  const std::pair<const char*, bool> kinds[] = {
      {"flush", engine.flush_pending},       {"compaction", engine.compaction_pending},
      {"tidying", engine.tidying_pending},   {"table_removal", engine.removal_pending},
      {"purge", replica.is_purge_pending()}, {"drop", replica.is_drop_pending()},
      {"check", replica.is_check_pending()}};
  Report names = Report::array();
  for (const auto& [name, is_pending] : kinds)
    if (is_pending) names.append(name);
  return names;
}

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
  watch_.want(epoch);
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

void NodeService::on_ask(PeerId from, const msg::Ask& ask) {
  struct Verb {
    std::string_view name;
    void (NodeService::*handler)(PeerId from, const msg::Ask& ask);
    bool needs_serving = false;  ///< Refused while this kv-node is displaced or declared dead.
  };
  static constexpr Verb kVerbs[] = {
      {"status", &NodeService::tell_status},   {"explain", &NodeService::explain},
      {"roots", &NodeService::tell_roots},     {"verify", &NodeService::on_verify},
      {"compact", &NodeService::on_compact},   {"accept-loss", &NodeService::on_accept_loss, true},
      {"vouch", &NodeService::on_vouch, true},
  };
  const Verb* verb = find_verb(kVerbs, ask.verb);
  if (verb == nullptr) return outbox_.add(from, unknown_verb("kv-node", ask));
  if (verb->needs_serving && !watch_.identity().may_serve()) {
    return outbox_.add(
        from, msg::Told{ask.id, Answer::invalid, "its kv-node is displaced or declared dead", {}});
  }
  (this->*verb->handler)(from, ask);
}

void NodeService::tell_status(PeerId from, const msg::Ask& ask) {
  Report report = status();
  if (ask.arguments.find("histograms") != nullptr)
    report_latencies("sync", engine_.stats().sync_times, &report);
  if (ask.arguments.find("sizes") != nullptr) {
    report.set("census_is_new", !replica_->census().is_running());
    for (const auto& [id, count] : replica_->census().counts())
      report["keyspaces"].append(Report::object()
                                     .set("id", id)
                                     .set("partitions", count.partitions)
                                     .set("keys", count.keys)
                                     .set("expiring", count.expiring)
                                     .set("bytes", count.bytes));
  }
  outbox_.add(from, msg::Told{ask.id, Answer::ok, "", std::move(report)});
}

void NodeService::on_verify(PeerId from, const msg::Ask& ask) {
  outbox_.add(from, msg::Told{ask.id, Answer::ok, "", verify(ask.arguments)});
}

/// The engine can tell its garbage only once the records are counted.
void NodeService::on_compact(PeerId from, const msg::Ask& ask) {
  Recount& recount = replica_->recount();
  recount.hurry();
  const bool is_ready = !recount.is_pending() && !replica_->is_drop_running();
  const bool begins = is_ready && ask.arguments.find("begin") != nullptr;
  if (begins) {
    engine_.note_live_bytes(replica_->live_bytes());
    engine_.reclaim_now();
  }
  const EngineStats stats = engine_.stats();
  Report report = Report::object().set("process", replica_->life()).set("begun", begins);
  report.set("left", stats.asked_reclaim_pending ? 1 : 0).set("failure", stats.reclaim_failure);
  report.set("disk_bytes", stats.disk_bytes);
  outbox_.add(from, msg::Told{ask.id, Answer::ok, "", std::move(report)});
}

Report NodeService::size_limits() const {
  Report all = Report::array();
  if (!watch_.map()) return all;
  for (const Keyspace& keyspace : watch_.map()->keyspaces) {
    const auto [bytes, share] = replica_->use_of_limit(keyspace);
    if (share != 0)
      all.append(
          Report::object().set("keyspace", keyspace.name).set("bytes", bytes).set("share", share));
  }
  return all;
}

void NodeService::on_accept_loss(PeerId from, const msg::Ask& ask) {
  // The admin has seen what this kv-node had in that life. It may have lost more since.
  const auto is_of_another_life = [this](const Report& copy) {
    const Report* life = copy.find("life");
    return life != nullptr && life->as_unsigned() != replica_->life();
  };
  if (std::ranges::any_of(ask.arguments.elements(), is_of_another_life)) {
    return outbox_.add(
        from, msg::Told{ask.id,
                        Answer::busy,
                        "its kv-node has restarted since the loss was shown: run the command again",
                        {}});
  }
  accept_loss(ask.arguments);
  outbox_.add(from, msg::Told{ask.id, Answer::ok, "", {}});
}

void NodeService::on_vouch(PeerId from, const msg::Ask& ask) {
  const Status vouched = start_->vouch();
  outbox_.add(from, vouched ? msg::Told{ask.id, Answer::ok, "", {}}
                            : msg::Told{ask.id, Answer::busy, vouched.error().what, {}});
}

void NodeService::accept_loss(const Report& arguments) {
  const auto number_of = [](const Report& copy, const char* name) {
    const Report* number = copy.find(name);
    return number != nullptr ? number->as_unsigned().value_or(UINT32_MAX) : UINT32_MAX;
  };
  std::vector<PartitionKey> partitions;
  std::set<PartitionKey> whole_elsewhere;
  for (const Report& copy : arguments.elements()) {
    partitions.push_back({static_cast<PlacementId>(number_of(copy, "placement")),
                          static_cast<PartitionId>(number_of(copy, "partition"))});
    const Report* is_whole = copy.find("whole_elsewhere");
    if (is_whole != nullptr && is_whole->as_boolean().value_or(false))
      whole_elsewhere.insert(partitions.back());
  }
  environment_.log.warning("loss_accepted", {{"partitions", partitions.size()}});
  replica_->accept_loss(partitions, whole_elsewhere);
}

Report NodeService::verify(const Report& arguments) {
  const auto takes = [&arguments](const char* name, uint64_t number) {
    const Report* only = arguments.find(name);
    return only == nullptr || only->as_unsigned() == number;
  };
  std::vector<PartitionKey> partitions = replica_->held();
  std::erase_if(partitions, [&takes](const PartitionKey& key) {
    return !takes("placement", key.placement) || !takes("partition", key.partition);
  });
  if (arguments.find("begin") != nullptr) replica_->checks().ask(partitions);
  const PartitionChecks::Progress progress = replica_->checks().progress(partitions);
  Report report = Report::object().set("start", replica_->incarnation().start_number());
  report.set("alone", progress.alone);
  return report.set("copies", progress.copies)
      .set("left", progress.left)
      .set("damaged", progress.damaged);
}

void NodeService::explain(PeerId from, const msg::Ask& ask) {
  const Report* keyspace = ask.arguments.find("keyspace");
  const Report* key = ask.arguments.find("key");
  const auto id = keyspace != nullptr ? keyspace->as_unsigned() : std::nullopt;
  const auto name = key != nullptr ? key->as_text() : std::nullopt;
  if (!id || !name) {
    outbox_.add(from, msg::Told{ask.id, Answer::invalid, "keyspace and key are needed", {}});
    return;
  }
  replica_->explain(static_cast<KeyspaceId>(*id), SharedBytes::copy_of(*name),
                    [this, from, ask_id = ask.id](const KeyFacts& facts) {
                      Report report = key_report(facts, watch_.clock().expiry_time());
                      outbox_.add(from, msg::Told{ask_id, facts.answer, "", std::move(report)});
                    });
}

void NodeService::tell_roots(PeerId from, const msg::Ask& ask) {
  if (!watch_.map()) {
    outbox_.add(from, msg::Told{ask.id, Answer::no_map, "no map yet", {}});
    return;
  }
  msg::TreeRoots request;
  request.id = kOwnRequest | (environment_.entropy() >> 1);
  request.epoch = replica_->epoch();
  for (const Placement& placement : watch_.map()->placements)
    for (PartitionId p = 0; p < placement.table.size(); ++p)
      request.partitions.push_back({placement.id, p});
  root_askers_[request.id] = {from, ask.id};
  replica_->on(kSelf, request);
}

void NodeService::take_answer(Asker asker, const AnswerView& told) {
  if (asker == kSelf) return on_own_roots(*std::get<const msg::TreeRootsTold*>(told));
  std::visit([&](const auto* message) { outbox_.add(PeerId{asker.number}, *message); }, told);
}

void NodeService::on_own_roots(const msg::TreeRootsTold& told) {
  const auto found = root_askers_.find(told.id);
  if (found == root_askers_.end()) return;
  const auto [from, ask_id] = found->second;
  root_askers_.erase(found);
  Report roots = Report::array();
  for (const msg::TreeRoot& root : told.roots)
    roots.append(Report::object()
                     .set("placement", root.partition.placement)
                     .set("partition", root.partition.partition)
                     .set("root", root.root)
                     .set("refilling", root.refilling));
  outbox_.add(from, msg::Told{ask_id, told.answer, "", std::move(roots)});
}

Report NodeService::status() const {
  const ReplicaCounters counters = replica_->counters();
  const EngineStats engine = engine_.stats();
  Report report = Report::object();
  report.set("member", self_.number).set("epoch", replica_->epoch());
  report.set("cluster", directory_.cluster().to_hex());
  report.set("start", replica_->incarnation().start_number()).set("life", replica_->life());
  report.set("start_judged", start_->check().is_judged());
  report.set("last_judged_start", start_->check().lineage().judged);
  report.set("verdict_is_overdue", replica_->doubt_is_overdue());
  watch_.identity().report(environment_.clock.now(), &report);
  report.set("mints", counters.mints).set("merges", counters.merges);
  report.set("reads", counters.reads).set("reads_on_disk", counters.reads_on_disk);
  report.set("refused", counters.refused).set("writes_shed", counters.writes_shed);
  report.set("puts_near_sibling_limit", counters.puts_near_sibling_limit);
  report.set("frames_dropped", transport_.frames_dropped());
  report.set("records_ingested", counters.records_ingested)
      .set("bytes_ingested", engine.bytes_written_ingest);
  report.set("hints", counters.hints).set("hint_bytes", counters.hint_bytes);
  report.set("hints_struck", counters.hints_struck).set("purged", counters.purged);
  report.set("clocks_trimmed", counters.clocks_trimmed);
  report.set("hints_unreadable", counters.hints_unreadable);
  const Instant now = environment_.clock.now();
  report.set("uptime_seconds", static_cast<uint64_t>((now - started_) / 1s));
  report.set("backlog_seconds", static_cast<uint64_t>((now - backlog_since_.value_or(now)) / 1s));
  report.set("owed", counters.owed).set("refilling", counters.refilling);
  report.set("filling", counters.filling).set("watchers", counters.watchers);
  Report lacking = Report::array();
  for (const auto& [copy, silent] : replica_->lacking())
    lacking.append(Report::object()
                       .set("placement", copy.placement)
                       .set("partition", copy.partition)
                       .set("silent", silent));
  report.set("copies_refilling", std::move(lacking));
  report.set("copies_damaged", report_of_partitions(replica_->damaged()));
  report.set("copies_outdated", report_of_partitions(replica_->outdated()));
  report.set("copies_not_mended", report_of_partitions(replica_->not_mended()));
  Report dead = Report::array();
  uint64_t dead_bytes = 0;
  for (const auto& [placement, amount] : replica_->dead_records()) {
    dead.append(Report::object()
                    .set("placement", placement)
                    .set("records", static_cast<uint64_t>(amount.records)));
    dead_bytes += static_cast<uint64_t>(amount.bytes);
  }
  report.set("dead", std::move(dead)).set("values_stripped", counters.values_stripped);
  report.set("dead_bytes", engine.on_disk(dead_bytes));
  report.set("reclaimable_bytes", engine.on_disk(dead_bytes + engine.garbage_bytes));
  report.set("size_limits", size_limits());
  replica_->intents().report(&report);
  report.set("pending_work", pending_work(engine, *replica_));
  report.set("trees_ready", counters.trees_ready).set("trees_building", counters.trees_building);
  report.set("trees_unreadable", counters.trees_unreadable);
  report.set("trees_stored", counters.trees_stored);
  report.set("disk_is_full", disk_is_full_).set("log_failed", replica_->log_has_failed());
  report.set("version", KV_VERSION);
  if (reserve_.free()) report.set("disk_free_bytes", *reserve_.free());
  report.set("keys", counters.keys).set("disk_bytes", engine.disk_bytes);
  report.set("memtable_bytes", engine.memtable_bytes).set("log_bytes", engine.log_bytes);
  report.set("sstables", engine.sstables).set("syncs", engine.syncs);
  report.set("sync_us_total", engine.sync_nanoseconds / 1000);
  report.set(
      "sync_us_recent",
      static_cast<uint64_t>(microseconds_of(recent_syncs_.of(environment_.clock.now()).mean())));
  report.set("groups", engine.groups).set("flushes", engine.flushes);
  report.set("compactions", engine.compactions);
  report.set("write_stalls", engine.stalls).set("write_stall_ns_max", engine.stall_nanoseconds_max);
  report.set("write_delays", engine.delays).set("write_delay_ns_max", engine.delay_nanoseconds_max);
  report.set("writes_waiting_for_room", counters.waiting_for_room);
  report.set("cache_hits", engine.cache_hits).set("cache_misses", engine.cache_misses);
  report.set("bloom_checks", engine.bloom_checks);
  report.set("bloom_negatives", engine.bloom_negatives);
  report.set("storage", engine_report(engine, {memory_.bytes_max(), memory_.resident()}));
  report.set("frames", frames_.frames).set("frames_refused", frames_.refused);
  report.set("connections_dismissed", transport_.connections_dismissed());
  return report;
}

}  // namespace kv
