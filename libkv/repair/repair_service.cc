#include "libkv/repair/repair_service.h"

#include <algorithm>

#include "libkv/protocol/status_fields.h"
#include "libkv/protocol/status_of_repair.h"
#include "libkv/ring/ring_report.h"
#include "libkv/service/verb_table.h"

namespace kv {

namespace {
template <typename Message, typename... Some>
concept OneOf = (std::same_as<Message, Some> || ...);

Report report_of(const std::set<PurgeObstacle>& obstacles) {
  Report all = Report::array();
  for (const PurgeObstacle& each : obstacles)
    all.append(Report::object().set("kind", to_string(each.kind)).set("member", each.member));
  return all;
}
}  // namespace

RepairSettings repair_settings(uint32_t timer_speedup) {
  // An idle kv-repair polls at these intervals, so shorter ones would only cost processor time.
  constexpr Duration kIntervalMin = 100ms;
  RepairSettings settings;
  for (Duration* interval :
       {&settings.hints.interval, &settings.anti_entropy.interval,
        &settings.anti_entropy.owed_interval, &settings.moves.interval, &settings.moves.rest,
        &settings.moves.pause_min, &settings.moves.pause_max, &settings.purges.interval})
    *interval = std::max<Duration>(*interval / timer_speedup, kIntervalMin);
  settings.purges.record_age /= timer_speedup;
  return settings;
}

RepairService::RepairService(Environment& environment, Transport& transport, const MemberInfo& self,
                             const RepairSettings& settings)
    : environment_(environment),
      transport_(transport),
      resident_bytes_(settings.resident_bytes),
      self_(self),
      outbox_(transport),
      watch_(environment, DaemonKind::repair, self, nullptr, transport, outbox_),
      process_(environment.entropy()),
      calls_(process_ / 2),
      hints_(self.number, calls_, settings.hints),
      anti_entropy_(self.number, calls_, settings.anti_entropy, environment.entropy()),
      mover_(self.number, calls_, settings.moves),
      purger_(self.number, calls_, settings.purges),
      rounds_(self.number) {}

/// Takes the messages of one frame.
struct RepairService::Receiver {
  RepairService& service;
  PeerId from;
  Instant now;

  void on(msg::ViewTold&& told) {
    if (service.watch_.on_view_told(told, now)) service.on_view();
  }
  void on(msg::MapPull&& pull) { service.watch_.on_map_pull(pull, from); }
  void on(msg::MapPush&& push) {
    if (service.watch_.on_map_push(push)) service.on_view();
  }
  template <OneOf<msg::HintsListed, msg::Merged, msg::TreeRootsTold, msg::TreeLeavesTold,
                  msg::LeafKeysTold, msg::Fetched, msg::CopyPage, msg::CopyWritten, msg::OwedTold,
                  msg::MoveStatusTold, msg::PurgeStatusTold, msg::Done, msg::Proposed>
                Told>
  void on(Told&& told) {
    if constexpr (std::same_as<Told, msg::Merged>) service.watch_.want(told.epoch);
    if (service.calls_.on_answer(std::forward<Told>(told), now)) service.perform();
  }
  void on(msg::GetDone&& done) { service.rounds_.on_done(done); }
  void on(msg::HelloDone&& told) { service.outbox_.note_capabilities(from, told.capabilities); }
  void on(msg::Hello&& hello) {
    service.outbox_.add(
        from, service.watch_.identity().introduce(hello.id, 0, service.watch_.view().epoch()));
  }
  void on_malformed(const Malformed& request) const {
    refuse_malformed(request, from, service.outbox_);
  }
  void on(msg::Ask&& ask) {
    struct Verb {
      std::string_view name;
      Report (Receiver::*handler)(const Report& arguments);
    };
    static constexpr Verb kVerbs[] = {
        {"status", &Receiver::status},   {"settings", &Receiver::settings},
        {"proofs", &Receiver::proofs},   {"repair", &Receiver::compare_now},
        {"purge", &Receiver::purge_now},
    };
    const Verb* verb = find_verb(kVerbs, ask.verb);
    if (verb == nullptr) return service.outbox_.add(from, unknown_verb("kv-repair", ask));
    service.outbox_.add(from,
                        msg::Told{ask.id, Answer::ok, "", (this->*verb->handler)(ask.arguments)});
  }
  Report status(const Report&) { return service.status(now); }
  Report settings(const Report&) { return service.watch_.identity().settings(); }
  Report proofs(const Report&) { return service.proofs(now); }
  Report purge_now(const Report& arguments) {
    Purger& purger = service.purger_;
    const bool begins = arguments.find("begin") != nullptr && service.watch_.map();
    if (begins) purger.purge_now();
    Report report = Report::object().set("process", service.process_).set("begun", begins);
    report.set("leads", purger.own_share().any()).set("left", purger.asked_left());
    return report.set("obstacles", report_of(purger.asked_obstacles()));
  }
  Report compare_now(const Report&) {
    service.anti_entropy_.compare_now();
    return service.proofs(now);
  }
};

void RepairService::on_frame(PeerId from, Frame frame, Instant now) {
  calls_.set_now(now);
  const Epoch epoch = dispatch(from, frame, now, watch_.identity(), watch_.cluster(),
                               environment_.log, &counters_, Receiver{*this, from, now});
  watch_.want(epoch, from, now);
  calls_.run_woken(now);
  perform();
}

void RepairService::on_view() {
  hints_.on_view(watch_.view());
  anti_entropy_.on_view(watch_.view());
  mover_.on_view(watch_.view());
  purger_.on_view(watch_.view());
  calls_.run_woken(calls_.now());
  perform();
}

Instant RepairService::next_wake() const {
  return std::min({watch_.next_wake(), calls_.next_wake(), rounds_.next_wake()});
}

void RepairService::on_tick(Instant now) {
  calls_.set_now(now);
  watch_.on_tick(now);
  if (const Transfers* transfers = watch_.measure_nodes(now)) {
    calls_.on_transfers(*transfers);
    purger_.on_transfers(*transfers);
  }
  calls_.run(now);
  perform();
}

void RepairService::end_of_turn(Instant now) {
  for (const RoundQueue::Get& get : rounds_.take_gets(watch_.view(), now, purger_.hurries()))
    outbox_.add(watch_.coordinator(get.coordinator), get.message);
  purger_.note_rounds(rounds_.size());
  outbox_.flush();
}

/// On one host bytes cost nothing, and to pack them would cost time.
bool RepairService::is_beyond_host(MemberNumber member) const {
  const MemberInfo* info = watch_.map() ? watch_.map()->member(member) : nullptr;
  return info != nullptr && member != self_.number &&
         !info->endpoint(DaemonKind::node).starts_with("ipc:");
}

void RepairService::perform() {
  RepairActions actions = std::exchange(calls_.actions, {});
  if (!watch_.identity().may_serve()) return;
  for (const RepairActions::Send& send : actions.sends) {
    const Addressee to = watch_.node(send.to);
    // Said before each comparison, as a kv-node that has restarted packs only after a Hello.
    if (is_beyond_host(send.to) && std::holds_alternative<msg::TreeRoots>(send.message))
      outbox_.add(to, msg::Hello{0, msg::kTakesPacked, "kv-repair " KV_VERSION});
    std::visit([&](const auto& message) { outbox_.add(to, message); }, send.message);
  }
  for (msg::Propose& propose : actions.proposals) {
    propose.capabilities = kOwnCapabilities;
    outbox_.add(watch_.gossip(), propose);
  }
  rounds_.add(watch_.view(), &actions);
}

/// How long ago each shared partition was last found equal, and who is away that has one, too.
Report RepairService::proofs(Instant now) const {
  const auto proven = anti_entropy_.proven_equal();
  std::map<PartitionKey, Report> away;
  for (const auto& [peer, partitions] : anti_entropy_.shared())
    for (const PartitionKey& partition : partitions) {
      Report& members = away.try_emplace(partition, Report::array()).first->second;
      if (!watch_.view().is_up(peer, DaemonKind::node)) members.append(peer);
    }
  Report all = Report::array();
  for (auto& [partition, members] : away) {
    Report one = Report::object();
    one.set("placement", partition.placement).set("partition", partition.partition);
    const auto at = proven.find(partition);
    one.set("seconds_since_proven_equal",
            at == proven.end() ? Report() : Report(seconds_of(now - at->second)));
    all.append(one.set("away", std::move(members)));
  }
  return Report::object().set("member", self_.number).set("partitions", std::move(all));
}

Report RepairService::status(Instant now) const {
  const auto& hints = hints_.counters();
  const auto& trees = anti_entropy_.counters();
  Report waits_for = Report::array();
  for (const PurgeObstacle& obstacle : purger_.obstacles())
    if (obstacle.kind == PurgeObstacle::Kind::away) waits_for.append(obstacle.member);
  Report pending = Report::array();
  if (purger_.is_purging() || rounds_.size() > 0) pending.append("purge");
  const auto proven = anti_entropy_.proven_equal();
  Duration oldest_proof{};
  for (const auto& [partition, at] : proven) oldest_proof = std::max(oldest_proof, now - at);
  Report report = watch_.identity().status(watch_.view().epoch(), now);
  KV_REPAIR_STATUS(KV_SET_STATUS_FIELD)
  return report;
}

}  // namespace kv
