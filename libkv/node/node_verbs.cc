// The part of NodeService that answers admin verbs.
#include <algorithm>
#include <set>

#include "libkv/model/latency_report.h"
#include "libkv/node/key_report.h"
#include "libkv/node/node_service.h"
#include "libkv/protocol/status_fields.h"
#include "libkv/protocol/status_of_node.h"
#include "libkv/ring/ring_report.h"
#include "libkv/service/verb_table.h"

namespace kv {

namespace {

/// Ids of requests that the service makes of its own replica: no peer's id has this bit.
constexpr msg::RequestId kOwnRequest = uint64_t{1} << 63;

/// The names of the background work that runs or is due.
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

Report refills_report(const Replica& replica) {
  Report refills = Report::array();
  for (const auto& [copy, silent] : replica.lacking())
    refills.append(Report::object()
                       .set("placement", copy.placement)
                       .set("partition", copy.partition)
                       .set("silent", silent)
                       .set("caught_up", replica.has_caught_up(copy)));
  return refills;
}

Report levels_report(const EngineStats& engine) {
  Report levels = Report::array();
  for (const LevelStats& level : engine.by_level)
    levels.append(Report::object().set("tables", level.tables).set("bytes", level.bytes));
  return levels;
}

}  // namespace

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
      {"vouch", &NodeService::on_vouch, true}, {"settings", &NodeService::tell_settings},
  };
  const Verb* verb = find_verb(kVerbs, ask.verb);
  if (verb == nullptr) return outbox_.add(from, unknown_verb("kv-node", ask));
  if (verb->needs_serving && !watch_.identity().may_serve()) {
    return outbox_.add(
        from, msg::Told{ask.id, Answer::invalid, "its kv-node is displaced or declared dead", {}});
  }
  (this->*verb->handler)(from, ask);
}

void NodeService::tell_settings(PeerId from, const msg::Ask& ask) {
  outbox_.add(from, msg::Told{ask.id, Answer::ok, "", watch_.identity().settings()});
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
  const bool strips_hints = replica_->hint_expiry().hurry();
  const bool is_ready = !recount.is_pending() && !replica_->is_drop_running() && !strips_hints;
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
  const Instant now = environment_.clock.now();
  Report dead = Report::array();
  uint64_t dead_bytes = 0;
  for (const auto& [placement, amount] : replica_->dead_records()) {
    dead.append(Report::object()
                    .set("placement", placement)
                    .set("records", static_cast<uint64_t>(amount.records)));
    dead_bytes += static_cast<uint64_t>(amount.bytes);
  }
  Report report = watch_.identity().status(replica_->epoch(), now);
  KV_NODE_STATUS(KV_SET_STATUS_FIELD)
  KV_STORAGE_STATUS(KV_SET_STATUS_FIELD)
  replica_->intents().report(&report);
  return report;
}

}  // namespace kv
