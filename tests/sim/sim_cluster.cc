#include "tests/sim/sim_cluster.h"

#include <algorithm>
#include <cstdio>

#include "libkv/base/byte_coding.h"
#include "libkv/base/contains.h"
#include "libkv/base/hash.h"
#include "libkv/codec/record_codec.h"
#include "libkv/command/report_path.h"
#include "libkv/node/formats/key_layout.h"
#include "libkv/protocol/messages/transaction_request.h"
#include "libkv/ring/map_change.h"
#include "libkv/ring/ring_moves.h"
#include "libkv/ring/shortage.h"
#include "libkv/service/packing.h"

namespace kv {

namespace {

constexpr uint8_t kGrownCopies = 3;

constexpr SimHost kFirstCopyHost = 50'000;
constexpr Duration kFormTimeout = 60s;
constexpr Duration kPoll = 250ms;

// Small enough that flushes and compactions happen within a minute.
EngineOptions small_engine() {
  EngineOptions options;
  options.memtable_bytes = 48u << 10;
  options.log_segment_bytes = 32u << 10;
  options.block_cache_bytes = 256u << 10;
  options.block_bytes = 1u << 10;
  options.section_blocks = 4;
  options.group_prefix_bytes = kPartitionPrefixBytes;
  return options;
}

MemberInfo member_info(MemberNumber number) {
  MemberInfo info;
  info.number = number;
  for (int kind = 0; kind < kDaemonKinds; ++kind)
    info.endpoints[kind] =
        "sim://" + std::to_string(number) + "/" + to_string(static_cast<DaemonKind>(kind));
  return info;
}

std::string centre_name(unsigned centre) {
  return "dc" + std::to_string(centre);
}

/// A member whose change conflicts most with what is under way: a dead one, or a successor that is
/// read already. 0 if there is none.
MemberNumber member_in_transit(const ClusterMap& map) {
  for (const MemberInfo& member : map.members)
    if (member.state == MemberState::dead) return member.number;
  for (const PartitionRow& row : map.placements.front().table)
    for (const Slot& slot : row.slots)
      if (slot.stage == SlotStage::read_new) return slot.successor;
  return 0;
}

/// Shows a frame's messages to a witness, compressed ones too.
template <typename Witness>
void show(const Frame& frame, Witness&& witness) {
  static_cast<void>(FrameParser(frame).for_each(Unpacking(witness)));
}

/// `, such as 2/5: 1 3 1>4`
std::string first_moving_row(const ClusterMap& map) {
  for (const Placement& placement : map.placements) {
    for (PartitionId id = 0; id < placement.table.size(); ++id) {
      std::string text =
          ", such as " + std::to_string(placement.id) + "/" + std::to_string(id) + ":";
      for (const Slot& slot : placement.table[id].slots)
        text += " " + std::to_string(slot.owner) +
                (slot.is_stable() ? "" : ">" + std::to_string(slot.successor));
      if (text.find('>') != std::string::npos) return text;
    }
  }
  return {};
}

}  // namespace

bool has_enough_hosts(const ClusterMap& map) {
  return plan_moves(map) && std::ranges::all_of(map.placements, [&map](const Placement& each) {
           return shortage_text(map, each).empty();
         });
}

void SimTrace::write(LogLevel level, std::string_view line) {
  mix(hash64(line), static_cast<uint64_t>(scheduler_.now().time_since_epoch().count()));
  if (!print_) return;
  std::printf("%12.6f %-7s %.*s\n", seconds_of(scheduler_.now() - SimScheduler::kStart),
              to_string(level), static_cast<int>(line.size()), line.data());
}

struct RepeatWitness {
  History& history;
  void on(msg::ClientPut&& put) const { history.saw_sent_twice(put.key.view(), put.put); }
  void on(msg::Mint&& mint) const { history.saw_sent_twice(mint.key.view(), mint.put); }
};

/// Finds a transaction that changes keys. Clients do resend the others.
struct TransactionFinder {
  bool& has_found;
  void on(msg::ClientTxn&& txn) const { has_found = has_found || changes_keys(txn); }
};

SimCluster::SimCluster(const SimClusterOptions& options)
    : options_(options),
      random_(options.seed),
      trace_(scheduler_, options.trace),
      network_(scheduler_, random_.next()),
      operator_(network_) {
  if (options.clocks_apart > Duration::zero()) history_.note_clocks_apart();
  if (options.tells_breaks) network_.tell_breaks();
  network_.observe(
      [this](SimHost from, SimHost to, const Frame& frame) { observe(from, to, frame); });
  network_.observe_arrivals(
      [this](SimHost from, SimHost to, const Frame& frame) { observe_arrival(from, to, frame); });
  network_.observe_repeats([this](const Frame& frame) { show(frame, RepeatWitness{history_}); });
  // A transaction that arrives twice runs twice (kv-protocol(7)). Only its client can cause that,
  // because no connection repeats a frame.
  network_.limit_repeats([](const Frame& frame) {
    bool has_transaction = false;
    show(frame, TransactionFinder{has_transaction});
    return !has_transaction;
  });
  make_members(options);
}

SimCluster::~SimCluster() {
  for (auto& member : members_) member->kill_all();
  stop_copies();
}

void SimCluster::make_members(const SimClusterOptions& options) {
  const auto apart = static_cast<uint64_t>(options.clocks_apart.count()) * 2 + 1;
  const unsigned all = options.members + options.outsiders;
  for (unsigned i = 1; i <= all; ++i) {
    disks_.push_back(std::make_unique<SimDisk>(random_.next()));
    SimDaemonWorld world{scheduler_,
                         network_,
                         *disks_.back(),
                         logs_.emplace_back(trace_, scheduler_),
                         member_info(static_cast<MemberNumber>(i)),
                         {},
                         options.memory_engine,
                         small_engine(),
                         options.hasty_purges,
                         options.all_purge};
    if (options.centres > 1) {
      world.self.labels.dc = centre_name(centre_of(world.self.number));
      network_.place(world.self.number, centre_of(world.self.number));
    }
    world.has_slow_processors = options.has_slow_processors;
    // With little patience, many attempts are aborted.
    if (options.transactions && options.seed % 4 != 0) world.patience = 200ms;
    world.has_small_budgets = options.has_small_budgets;
    if (options.long_walks) world.purge_walk_bytes = 256U << 20;
    if (options.full_reserve) world.disk_reserve_bytes = 4 * world.engine.log_segment_bytes;
    for (unsigned other = 1; other <= all; ++other)
      if (other != i)
        world.seeds.push_back(
            member_info(static_cast<MemberNumber>(other)).endpoint(DaemonKind::gossip));
    SimMemberOptions member;
    member.seed = random_.next();
    member.wall_offset =
        Duration(static_cast<int64_t>(random_.below(apart))) - options.clocks_apart;
    member.wall_drift = options.drift_max * (2 * random_.unit() - 1);
    members_.push_back(std::make_unique<SimMember>(world, member));
  }
}

/// Parses what the judges must see.
struct SimCluster::Witness {
  SimCluster& cluster;
  SimHost from, to;
  History& history = cluster.history_;
  Instant now = cluster.scheduler_.now();
  MemberNumber sender = static_cast<MemberNumber>(from), receiver = static_cast<MemberNumber>(to);
  MemberNumber addressee = receiver;
  WaitJudge& waits = cluster.wait_judge_;

  void on(msg::ClientPut&& put) const {
    cluster.round_judge_.saw_put(from, to, put);
    waits.saw_request(from, to, put.id, std::string(put.key.view()) + ": a put", now);
  }
  void on(msg::ClientGet&& get) const {
    waits.saw_request(from, to, get.id, std::string(get.key.view()) + ": a get", now);
  }
  void on(msg::ClientScan&& scan) const {
    waits.saw_request(from, to, scan.id, scan.keyspace + ": a scan", now);
  }
  void on(msg::GetDone&& done) const { waits.saw_reply(to, done.id, now); }
  void on(msg::ScanDone&& done) const { waits.saw_reply(to, done.id, now); }
  void on(msg::PutDone&& done) const {
    waits.saw_reply(to, done.id, now);
    cluster.round_judge_.saw_put_done(from, to, done, now);
    if (from >= kFirstCopyHost && from < kOperatorHost && done.answer == Answer::ok)
      history.stale("a copy of a member has acknowledged a delete");
  }
  void on(msg::RegisterStep&& step) const {
    cluster.ring_judge_.saw_asked(addressee, step.epoch);
    cluster.clock_judge_.saw_record(from, step.record, now);
    if (cluster.accept_observer_ && step.verb == msg::RegisterVerb::accept)
      cluster.accept_observer_(from, step);
  }
  void on(msg::FindPut&& search) const { cluster.round_judge_.saw_search(from, search); }
  void on(msg::Mint&& mint) const {
    history.saw_mint(from, mint);
    waits.saw_asked(from, to, now);
    cluster.ring_judge_.saw_asked(addressee, mint.epoch);
  }
  void on(msg::MintMade&& made) const {
    history.saw_made(to, made, now);
    cluster.clock_judge_.saw_record(from, made.record, now);
    cluster.purge_judge_.saw_record(sender, made.record, made.round);
    cluster.round_judge_.saw_told(to, made.record, made.round);
  }
  void on(msg::MintDurable&& durable) const { history.saw_durable(to, from, durable); }
  void on(msg::Merge&& merge) const {
    history.saw_merge(from, merge, now);
    cluster.purge_judge_.saw_record(sender, merge.record, merge.round);
    cluster.round_judge_.saw_merge(from, receiver, merge);
  }
  void on(msg::Merged&& merged) const {
    history.saw_merged(to, from, merged);
    cluster.merge_judge_.saw_merged(to, sender, merged);
  }
  void on(msg::Read&& read) const {
    history.saw_read(from, read);
    waits.saw_asked(from, to, now);
    cluster.ring_judge_.saw_asked(addressee, read.epoch);
  }
  void on(msg::ReadDone&& done) const {
    history.saw_read_done(to, done);
    cluster.purge_judge_.saw_record(sender, done.record, done.round);
    cluster.round_judge_.saw_told(to, done.record, done.round);
    cluster.round_judge_.saw_read(sender, done);
  }
  void on(msg::PutFound&& found) const {
    cluster.round_judge_.saw_told(to, found.record, found.round);
  }
  void on(msg::Fetched&& fetched) const {
    for (const msg::FetchedRecord& told : fetched.records)
      cluster.round_judge_.saw_told(to, told.record, told.round);
  }
  void on(msg::HintsListed&& listed) const {
    for (const msg::Hint& hint : listed.hints)
      cluster.round_judge_.saw_told(to, hint.record, hint.round);
  }
  void on(msg::CopyWrite&& write) const {
    for (ByteReader reader(write.records.view()); reader.ok() && !reader.at_end();) {
      reader.take_sized();
      cluster.purge_judge_.saw_record(
          sender, decode_record(SharedBytes::copy_of(reader.take_sized())).value(), write.round);
      history.note_copied();
    }
  }
  void on(msg::LeafKeys&& ask) const { cluster.cost_judge_.saw_asked(from, receiver, ask); }
  void on(msg::DeadKeys&& ask) const { cluster.cost_judge_.saw_asked(from, receiver, ask); }
  void on(msg::LeafKeysTold&& told) const {
    cluster.cost_judge_.saw_listed(to, sender, told);
    if (const Engine* engine = cluster.engine_at(from))
      cluster.purge_judge_.saw_listed(to, sender, told, engine->durable_sequence());
  }
  void on(msg::Purge&& purge) const {
    history.saw_purge(purge, now);
    cluster.purge_judge_.saw_purge(from, addressee, purge);
  }
  void on(msg::HintStrikes&& strikes) const { cluster.merge_judge_.saw_strikes(from, strikes); }
  void on(msg::MapPush&& push) const { cluster.ring_judge_.saw_map(push.map); }
  void on(msg::ViewTold&& told) const {
    cluster.ring_judge_.saw_map(told.map);
    cluster.clock_judge_.saw_view(from, told, now);
  }
};

/// Null unless a kv-node runs there.
const Replica* SimCluster::replica_at(SimHost host) const {
  return host <= members_.size() ? members_[host - 1]->replica() : nullptr;
}

/// Null unless a kv-node runs there.
Engine* SimCluster::engine_at(SimHost host) const {
  if (replica_at(host) == nullptr) return nullptr;
  return members_[host - 1]->daemon(DaemonKind::node)->engine();
}

void SimCluster::observe_arrival(SimHost from, SimHost to, const Frame& frame) {
  struct ArrivalWitness {
    SimCluster& cluster;
    SimHost from;
    MemberNumber member;
    Epoch held;
    void on(msg::Merge&& merge) const {
      cluster.merge_judge_.saw_arrive(from, member, held, merge);
    }
    void on(msg::Merged&& merged) const {
      cluster.round_judge_.saw_merged(member, merged, cluster.scheduler_.now());
    }
    void on(msg::LeafKeys&& ask) const { cluster.purge_judge_.saw_asked(from, member, ask); }
    void on(msg::DeadKeys&& ask) const {
      const Sequence written = cluster.engine_at(member)->snapshot()->sequence();
      cluster.purge_judge_.saw_asked(from, member, ask, written);
    }
  };
  const Replica* replica = replica_at(to);
  if (replica == nullptr || is_left_out(from) || is_left_out(to)) return;
  show(frame, ArrivalWitness{*this, from, static_cast<MemberNumber>(to), replica->epoch()});
}

void SimCluster::observe(SimHost from, SimHost to, const Frame& frame) {
  trace_.mix(hash64(frame.view(), (uint64_t{from} << 32) | to),
             static_cast<uint64_t>(scheduler_.now().time_since_epoch().count()));
  if (is_left_out(from) || is_left_out(to)) return;
  if (const Replica* replica = replica_at(from))
    ring_judge_.saw_serving(static_cast<MemberNumber>(from), replica->epoch());
  Witness witness{*this, from, to};
  // A frame for another member is refused by the one that it reaches.
  if (const MemberNumber meant = FrameParser(frame).head().to; meant != 0)
    witness.addressee = meant;
  show(frame, witness);
  if (!options_.watched.empty()) print_watched(from, to, frame);
}

/// Prints what is said about one key; answers are known by the ids of what asked.
struct KeyWitness {
  const std::string& key;
  std::set<std::pair<SimHost, msg::RequestId>>& asked;
  SimHost from, to;
  std::string line;

  template <typename M>
  void ask(const char* name, const M& m, const std::string& more) {
    if (m.key.view() != key) return;
    asked.insert({from, m.id});
    add(name, m.id, more);
  }
  template <typename M>
  void answer(const char* name, const M& m, const std::string& more) {
    if (asked.count({to, m.id}) != 0) add(name, m.id, to_string(m.answer) + " " + more);
  }
  void add(const char* name, msg::RequestId id, const std::string& more) {
    line += std::string(" ") + name + "#" + std::to_string(id) + " " + more;
  }
  static std::string put_text(const PutId& put, Attempt attempt) {
    return std::to_string(put.client % 1000) + "/" + std::to_string(put.number) + "." +
           std::to_string(attempt);
  }
  static std::string text(const Record& record) {
    std::string siblings = to_string(record.context) + "{";
    for (const Sibling& s : record.siblings) {
      CausalContext dot;
      dot.see(s.dot);
      siblings += to_string(dot) + put_text(s.put, s.attempt) + (s.tombstone ? "x " : " ");
    }
    if (record.intent)
      siblings += (record.intent->is_committed ? "committed " : "locked ") +
                  put_text(record.intent->attempt, 0);
    return siblings + "}";
  }
  static std::string text(const Ballot& ballot) {
    return std::to_string(ballot.epoch) + "." + std::to_string(ballot.time) + "." +
           std::to_string(ballot.step);
  }
  static std::string text(const msg::Members& members) {
    std::string numbers;
    for (const MemberNumber member : members) numbers += " " + std::to_string(member);
    return numbers;
  }

  void on(msg::ClientPut&& m) {
    ask("ClientPut", m,
        put_text(m.put, 0) + " mode " + std::to_string(static_cast<int>(m.mode)) + " " +
            to_string(m.context) + (m.tombstone ? " delete" : ""));
  }
  void on(msg::PutDone&& m) {
    answer("PutDone", m,
           std::to_string(m.slots) + "+" + std::to_string(m.hints) + " " + to_string(m.context));
  }
  void on(msg::Mint&& m) {
    ask("Mint", m,
        put_text(m.put, m.attempt) + " over " + to_string(m.context) + " hint_for" +
            text(m.hint_for) + " owed" + text(m.owed));
  }
  void on(msg::MintMade&& m) {
    answer("MintMade", m, text(m.record) + (m.repeated ? " repeated" : ""));
  }
  void on(msg::MintDurable&& m) { answer("MintDurable", m, ""); }
  void on(msg::Merge&& m) {
    ask("Merge", m, text(m.record) + " hint_for" + text(m.hint_for) + " owed" + text(m.owed));
  }
  void on(msg::Merged&& m) {
    answer("Merged", m, m.older_remain ? "older " + to_string(m.older) : "");
  }
  void on(msg::ReadDone&& m) {
    answer("ReadDone", m, text(m.record) + (m.refilling ? " refilling" : ""));
  }
  void on(msg::Read&& m) { ask("Read", m, ""); }
  void on(msg::RegisterStep&& m) {
    static constexpr const char* kVerbs[] = {"read ", "prepare ", "accept "};
    ask("RegisterStep", m,
        kVerbs[static_cast<size_t>(m.verb)] + text(m.ballot) + " " + text(m.record));
  }
  void on(msg::RegisterTold&& m) { answer("RegisterTold", m, text(m.record.ballot)); }
  void on(msg::ClientGet&& m) { ask("ClientGet", m, ""); }
  void on(msg::GetDone&& m) { answer("GetDone", m, text(m.record)); }
  void on(msg::FindPut&& m) { ask("FindPut", m, put_text(m.put, m.attempt)); }
  void on(msg::PutFound&& m) {
    static constexpr const char* kWords[] = {"cannot tell", "no ", "yes "};
    answer("PutFound", m, kWords[static_cast<size_t>(m.known)] + text(m.record));
  }
  template <typename M>
  void rows(const char* name, const M& m, const std::string& more) {
    for (const msg::KeyRecord& row : m.records)
      if (row.key.view() == key) add(name, m.id, text(row.record) + more);
  }
  void on(msg::ScanPageDone&& m) {
    std::string refilling;
    for (const PartitionId partition : m.refilling) refilling += " " + std::to_string(partition);
    rows("ScanPageDone", m, " refilling" + refilling);
  }
  void on(msg::ScanDone&& m) { rows("ScanDone", m, ""); }
  void on(msg::HintStrikes&& m) {
    for (const msg::HintStrike& strike : m.strikes)
      if (strike.key.view() == key) add("HintStrike", m.id, std::to_string(strike.owner));
  }
};

void SimCluster::print_watched(SimHost from, SimHost to, const Frame& frame) {
  KeyWitness witness{options_.watched, watched_ids_, from, to, {}};
  show(frame, witness);
  if (!witness.line.empty())
    std::printf("%12.6f %u>%u%s\n", seconds_of(scheduler_.now() - SimScheduler::kStart), from, to,
                witness.line.c_str());
}

/// Has three replicas in each data centre, as far as its members allow.
WantedKeyspace SimCluster::local_keyspace(const std::string& name) const {
  constexpr auto kLocal = static_cast<uint64_t>(Quorum::local);
  WantedKeyspace keyspace{.name = name, .r = kLocal, .w = kLocal};
  for (unsigned centre = 0; centre < options_.centres; ++centre) {
    uint8_t copies = 0;
    for (MemberNumber member = 1; member <= static_cast<MemberNumber>(options_.members); ++member)
      if (centre_of(member) == centre && copies < 3) ++copies;
    if (copies > 0) keyspace.counts.push_back({centre_name(centre), copies});
  }
  return keyspace;
}

FirstMapOptions SimCluster::first_map_options() {
  FirstMapOptions options;
  options.cluster = {random_.next(), random_.next()};
  options.partitions = options_.partitions;
  options.keyspaces = {{"default"}, {"strict", {}, {}, {}, true}, {"one", {}, 1, 1, false}};
  for (WantedKeyspace& keyspace : options.keyspaces)
    keyspace.last_write_wins = options_.last_write_wins;
  if (options_.registers) {
    WantedKeyspace registers;
    registers.name = "cp";
    registers.kind = KeyspaceKind::cp;
    options.keyspaces.push_back(registers);
  }
  if (options_.lone) options.keyspaces.push_back({.name = "lone", .n = 1, .strict = true});
  if (options_.grows) options.keyspaces.push_back({.name = "narrow", .n = 2, .strict = true});
  if (options_.rises) {
    const uint64_t w = options_.seed % 2 + 1;
    options.keyspaces.push_back({.name = "rising_cp", .n = 2, .kind = KeyspaceKind::cp});
    options.keyspaces.push_back({.name = "rising", .n = 2, .r = 2, .w = w, .strict = true});
  }
  if (options_.relocates)
    options.keyspaces.push_back({.name = "sparse", .n = 4, .r = 4, .w = 1, .strict = true});
  if (options_.centres > 1) {
    options.keyspaces.push_back(local_keyspace("near"));
    options.keyspaces.back().strict = true;
    options.keyspaces.push_back(local_keyspace("near_sloppy"));
  }
  // Keys end in 1000, 1001 and so on, so the first ten are equal up to their second 0.
  for (WantedKeyspace& keyspace : options.keyspaces)
    if (options_.grouped) keyspace.groups = {"0", 2};
  return options;
}

Status SimCluster::form() {
  for (auto& member : members_) KV_TRY(member->start_all());
  std::map<msg::RequestId, MemberNumber> asked;
  for (unsigned i = 0; i < options_.members; ++i) {
    asked[next_id_] = members_[i]->number();
    operator_.send(members_[i]->info().endpoint(DaemonKind::gossip), msg::Introduce{next_id_++});
  }
  run_for(1s);
  std::vector<msg::Introduced> introduced;
  for (const auto& [id, answer] : operator_.introduced) introduced.push_back(answer);
  if (introduced.size() != options_.members)
    return fail(ErrorKind::unavailable,
                "only " + std::to_string(introduced.size()) + " members introduced themselves");
  KV_ASSIGN(FirstMap first, first_map(introduced, first_map_options()));
  map_ = first.map;
  for (const Keyspace& keyspace : map_.keyspaces) {
    if (keyspace.r_quorum) continue;
    keyspaces_.push_back({keyspace.name, map_.placement(keyspace.placement)->n, keyspace.r,
                          keyspace.w, keyspace.strict, keyspace.kind == KeyspaceKind::cp});
    keyspaces_.back().last_write_wins = keyspace.record_kind() == RecordKind::last_write_wins;
  }
  for (SimKeyspace& keyspace : keyspaces_) {
    keyspace.grouped = options_.grouped;
    if (!options_.relocates) continue;
    // With these numbers, the history expects quorums that overlap to do so at any N.
    if (keyspace.r + keyspace.w > keyspace.n) keyspace.r = keyspace.w = limits::copies_max;
    keyspace.n = limits::copies_max;
    keyspace.grows = true;
  }
  if (options_.grows) {
    keyspaces_.back().grows = true;
    keyspaces_.back().n = kGrownCopies;
  }
  if (options_.rises) {
    // Its R + W is above N at every step.
    keyspaces_.back().grows = true;
    keyspaces_.back().n = keyspaces_.back().r = kRisenCopies;
  }
  const msg::RequestId id = next_id_++;
  operator_.send(members_[0]->info().endpoint(DaemonKind::gossip),
                 msg::Propose{id, kFormTimeout, std::make_shared<const ClusterMap>(map_)});
  const Instant deadline = scheduler_.now() + kFormTimeout;
  const auto formed = [&] {
    const auto answer = operator_.proposed.find(id);
    if (answer == operator_.proposed.end() || answer->second.answer != Answer::ok) return false;
    return std::all_of(members_.begin(), members_.begin() + options_.members, [](const auto& m) {
      return m->replica() != nullptr && m->replica()->epoch() >= 1;
    });
  };
  while (!formed() && scheduler_.now() < deadline) run_for(kPoll);
  if (!formed()) return fail(ErrorKind::unavailable, "the first map was not agreed and taken");
  run_for(2s);  // Coordinators take the map and learn who is alive.
  outages_.begin();
  history_.set_outages(&outages_);
  return {};
}

void SimCluster::rotate_slots(const SimMember& through, uint64_t seed) {
  const Endpoint gossip = through.info().endpoint(DaemonKind::gossip);
  operator_.on_next_map([this, gossip, seed](const MapPointer& held) {
    auto next = std::make_shared<ClusterMap>(*held);
    Random random(seed);
    ++next->epoch;
    next->reason = "slots rotated";
    for (Placement& placement : next->placements)
      for (PartitionRow& row : placement.table) {
        if (!random.chance(0.5)) continue;
        std::rotate(row.slots.begin(), row.slots.begin() + 1, row.slots.end());
        row.changed = next->epoch;
      }
    operator_.send(gossip, msg::Propose{next_id_++, 10s, std::move(next), kOwnCapabilities});
  });
  operator_.send(gossip, msg::MapPull{});
}

MapPointer SimCluster::newest_map() const {
  MapPointer newest;
  for (const auto& member : members_) {
    const SimDaemon* gossip = member->daemon(DaemonKind::gossip);
    if (gossip == nullptr || gossip->gossip()->map() == nullptr) continue;
    const MapPointer& held = gossip->gossip()->map();
    if (newest == nullptr || held->epoch > newest->epoch) newest = held;
  }
  return newest;
}

void SimCluster::stop_copies() {
  for (auto& copy : copies_) copy->kill_all();
}

void SimCluster::excuse(const std::string& keyspace, const Mark& since) {
  const auto found = std::ranges::find(keyspaces_, keyspace, &SimKeyspace::name);
  if (found == keyspaces_.end()) return;
  trace_.info("excused", {{"keyspace", keyspace}});
  excused_.insert(keyspace);
  const std::string prefix = keyspace + "/" + std::to_string(found->generation);
  history_.excuse(prefix, since.violations);
  linear_history_.excuse(prefix, since.time);
}

void SimCluster::use_new_keys(const std::string& keyspace) {
  ++std::ranges::find(keyspaces_, keyspace, &SimKeyspace::name)->generation;
  excused_.erase(keyspace);
}

void SimCluster::renew_keyspaces() {
  const MapPointer map = newest_map();
  std::erase_if(keyspaces_, [&](const SimKeyspace& keyspace) {
    return excused_.contains(keyspace.name) && map->keyspace(keyspace.name) == nullptr;
  });
  for (const SimKeyspace& keyspace : keyspaces_)
    if (excused_.contains(keyspace.name)) use_new_keys(keyspace.name);
}

void SimCluster::change_members(const SimMember& through, uint64_t seed) {
  change_map(through, [this, seed](const ClusterMap& held) {
    return with_other_members(held, Random(seed));
  });
}

void SimCluster::begin_purges(const SimMember& through) {
  change_map(through, [](const ClusterMap& held) -> Result<ClusterMap> {
    PurgeStep step;
    for (const Placement& placement : held.placements)
      for (PartitionId id = 0; id < placement.table.size(); ++id)
        step.begun.push_back({placement.id, id});
    return with_purges(held, step);
  });
}

void SimCluster::declare_dead(const SimMember& through, MemberNumber dead) {
  declared_dead_.insert(dead);
  change_map(through, [dead](const ClusterMap& held) -> Result<ClusterMap> {
    KV_ASSIGN(ClusterMap next, with_state(held, dead, MemberState::dead));
    if (has_enough_hosts(next)) return next;
    // Too few would stay: first, who leaves stays after all.
    for (const MemberInfo& member : held.members)
      if (member.state == MemberState::leaving)
        return with_state(held, member.number, MemberState::active);
    return next;
  });
}

bool SimCluster::can_lose(MemberNumber member) const {
  const MapPointer map = newest_map();
  if (map == nullptr || map->member(member) == nullptr) return false;
  const Result<ClusterMap> without = with_state(*map, member, MemberState::dead);
  return without && has_enough_hosts(*without);
}

void SimCluster::change_map(const SimMember& through,
                            std::function<Result<ClusterMap>(const ClusterMap&)> change) {
  operator_.on_next_map([this, &through, change = std::move(change)](const MapPointer& held) {
    if (Result<ClusterMap> next = change(*held)) propose(through, std::move(*next));
  });
  operator_.send(through.info().endpoint(DaemonKind::gossip), msg::MapPull{});
}

void SimCluster::propose(const SimMember& through, ClusterMap next) {
  trace_.info("members_change", {{"epoch", next.epoch}, {"how", next.reason}});
  operator_.send(through.info().endpoint(DaemonKind::gossip),
                 msg::Propose{next_id_++, 10s, std::make_shared<const ClusterMap>(std::move(next)),
                              kOwnCapabilities});
}

SimMember& SimCluster::copy_of(SimMember& original) {
  const SimDaemonWorld& like = original.world();
  const SimHost host = kFirstCopyHost + static_cast<SimHost>(copies_.size());
  MemberInfo self = like.self;
  for (std::string& endpoint : self.endpoints) endpoint += "/copy-" + std::to_string(host);
  disks_.push_back(std::make_unique<SimDisk>(random_.next()));
  disks_.back()->restore(original.disk().snapshot());
  const SimDaemonWorld world{
      scheduler_,         network_,    *disks_.back(),    trace_,         self, like.seeds,
      like.memory_engine, like.engine, like.hasty_purges, like.all_purge, host};
  copies_.push_back(std::make_unique<SimMember>(world, SimMemberOptions{.seed = random_.next()}));
  return *copies_.back();
}

void SimCluster::delete_through(const SimMember& member, const std::string& keyspace,
                                const std::string& key) {
  msg::ClientPut put;
  put.id = next_id_++;
  put.time_left = 2s;
  put.keyspace = keyspace;
  put.key = SharedBytes::copy_of(key);
  put.put = {random_.next(), 1};
  put.tombstone = true;
  operator_.send(member.info().endpoint(DaemonKind::coordinator), put);
}

Result<ClusterMap> SimCluster::with_outsider(const ClusterMap& held, SimMember& member) {
  const SimDaemon* gossip = member.daemon(DaemonKind::gossip);
  const MapPointer newest = newest_map();
  if (gossip == nullptr || newest->member(member.number()) != nullptr)
    return fail(ErrorKind::invalid, "it cannot join now");
  if (gossip->gossip()->map() != nullptr) {
    // It was a member before: it must come as a new one.
    scheduler_.after(Duration::zero(), [&member] {
      member.wipe();
      static_cast<void>(member.start_all());
    });
    return fail(ErrorKind::invalid, "it joins another time");
  }
  MemberInfo newcomer = member.info();
  newcomer.store_id = gossip->store_id();
  return with_member(held, newcomer);
}

Result<ClusterMap> SimCluster::with_other_members(const ClusterMap& held, Random random) {
  const Keyspace* narrow = held.keyspace("narrow");
  const bool may_grow = narrow != nullptr && held.placement(narrow->placement)->n < kGrownCopies;
  if (may_grow && random.chance(0.3))
    return with_changed_keyspace(held, "narrow", {.n = kGrownCopies});
  size_t chosen = random.below(members_.size());
  if (const MemberNumber other = member_in_transit(held); other != 0 && random.chance(0.7))
    chosen = other - 1u;
  SimMember& member = *members_[chosen];
  const MemberInfo* info = held.member(member.number());
  if (info == nullptr) return with_outsider(held, member);
  if (info->state == MemberState::leaving)
    return with_state(held, member.number(), MemberState::active);
  if (random.chance(0.3))
    return random.chance(0.5)
               ? with_labels(held, member.number(), {"", "r" + std::to_string(random.below(3)), ""})
               : with_weight(held, member.number(), 1 + static_cast<uint32_t>(random.below(3)));
  KV_ASSIGN(ClusterMap next, with_state(held, member.number(), MemberState::leaving));
  if (!has_enough_hosts(next)) return fail(ErrorKind::invalid, "too few would stay");
  return next;
}

void SimCluster::owe_everything(const SimMember& debtor) {
  const MapPointer map = newest_map();
  msg::Owe owe{next_id_++, map->epoch, {}, {}};
  for (const Placement& placement : map->placements)
    for (PartitionId id = 0; id < placement.table.size(); ++id)
      if (contains(holders_of(placement.table[id].slots), debtor.number()))
        owe.partitions.push_back({placement.id, id});
  for (const MemberInfo& member : map->members) owe.members.push_back(member.number);
  operator_.send(debtor.info().endpoint(DaemonKind::node), owe);
}

Report SimCluster::ask(const SimMember& member, DaemonKind daemon, const std::string& verb) {
  const msg::RequestId id = next_id_++;
  operator_.send(member.info().endpoint(daemon), msg::Ask{id, 5s, verb, {}});
  run_for(kPoll);
  const auto told = operator_.told.extract(id);
  return told ? told.mapped().report : Report();
}

std::vector<Endpoint> SimCluster::coordinators() const {
  std::vector<Endpoint> endpoints;
  for (const auto& member : members_)
    if (!is_left_out(member->number()))
      endpoints.push_back(member->info().endpoint(DaemonKind::coordinator));
  return endpoints;
}

/// What a replica still has to do; empty: nothing.
std::string SimCluster::unsettled() {
  if (const MapPointer map = newest_map(); map == nullptr || !is_at_rest(*map))
    return "partitions still move" + (map ? first_moving_row(*map) : "");
  for (const auto& member : members_) {
    const std::string name = "member " + std::to_string(member->number()) + ": ";
    if (is_left_out(member->number())) continue;
    if (!member->runs_all()) return name + "a daemon does not run";
    const bool is_in_map = newest_map()->member(member->number()) != nullptr;
    // A dead member that was started again cannot deliver its hints, as nobody listens to it.
    if (!is_in_map && declared_dead_.contains(member->number())) continue;
    if (is_in_map && !member->start_of(DaemonKind::node)->is_judged())
      return name + "its start has no verdict";
    const ReplicaCounters counters = member->replica()->counters();
    if (counters.hints != 0) return name + std::to_string(counters.hints) + " hints";
    if (options_.transactions) {
      Report status = Report::object();
      member->replica()->intents().report(&status);
      if (number_at(status, {"intents"}) != 0 || flag_at(status, {"searches_intents"}))
        return name + "intents";
    }
    if (counters.owed != 0) return name + std::to_string(counters.owed) + " owed repairs";
    if (counters.refilling != 0)
      return name + std::to_string(counters.refilling) + " partitions refilling";
  }
  return {};
}

/// Asks every kv-node for its roots and compares them; empty: all slots are equal.
std::string SimCluster::unequal() {
  const MapPointer map = newest_map();
  std::map<msg::RequestId, MemberNumber> asked;
  for (const MemberInfo& member : map->members) {
    asked[next_id_] = member.number;
    operator_.send(member.endpoint(DaemonKind::node), msg::Ask{next_id_++, 5s, "roots", {}});
  }
  run_for(kPoll);
  std::map<std::pair<PartitionKey, MemberNumber>, uint64_t> roots;
  for (const auto& [id, member] : asked) {
    const auto told = operator_.told.find(id);
    if (told == operator_.told.end() || told->second.answer != Answer::ok)
      return "member " + std::to_string(member) + " told no roots";
    for (const Report& root : told->second.report.elements()) {
      const PartitionKey key{
          static_cast<PlacementId>(root.find("placement")->as_unsigned().value()),
          static_cast<PartitionId>(root.find("partition")->as_unsigned().value())};
      roots[{key, member}] = root.find("root")->as_unsigned().value();
    }
  }
  operator_.told.clear();
  for (const Placement& placement : map->placements)
    for (PartitionId p = 0; p < placement.table.size(); ++p) {
      const PartitionKey key{placement.id, p};
      const std::string name = "partition " + std::to_string(p);
      const auto first = roots.find({key, placement.table[p].slots[0].owner});
      for (const Slot& slot : placement.table[p].slots) {
        const auto root = roots.find({key, slot.owner});
        if (root == roots.end())
          return name + " has no tree at member " + std::to_string(slot.owner);
        if (first == roots.end() || root->second != first->second)
          return name + " differs at member " + std::to_string(slot.owner);
      }
    }
  return {};
}

bool SimCluster::settle(Duration limit, std::string* why) {
  const Instant deadline = scheduler_.now() + limit;
  do {
    *why = unsettled();
    if (why->empty()) *why = unequal();
    if (why->empty()) *why = unsettled();
    if (why->empty()) return true;
    run_for(kPoll);
  } while (scheduler_.now() < deadline);
  return false;
}

}  // namespace kv
