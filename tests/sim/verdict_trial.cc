#include "tests/sim/verdict_trial.h"

#include <algorithm>
#include <deque>

#include "libkv/command/admin/keyspaces.h"
#include "libkv/command/status/availability.h"
#include "libkv/ring/preference_list.h"
#include "tests/sim/sim_admin.h"
#include "tests/sim/sim_application.h"

namespace kv {

namespace {

/// Reads and writes a key in each partition of each keyspace, a few at a time.
class OutageProbe final : public SimApplication {
 public:
  OutageProbe(SimCluster& cluster, const SimApplicationOptions& options, const ClusterMap& map)
      : SimApplication(cluster, options) {
    for (const Keyspace& keyspace : map.keyspaces) {
      std::set<uint64_t> covered;
      for (unsigned number = 0; covered.size() < map.partitions(); ++number) {
        const std::string key = std::to_string(options.host) + "/" + std::to_string(number);
        const uint64_t partition = preference_list(map, keyspace, key).partition.partition;
        if (!covered.insert(partition).second) continue;
        outages_[keyspace.name];
        const auto slots = preference_list(map, keyspace, key).slots;
        const bool all_run = std::ranges::all_of(slots, [&cluster](const Slot& slot) {
          return cluster.members()[slot.owner - 1]->runs(DaemonKind::node);
        });
        for (const bool writes : {false, true})
          left_.push_back({keyspace.name, key, partition, writes, all_run});
      }
    }
    run();
  }

  bool is_done() const { return left_.empty() && open_ == 0; }
  /// By keyspace.
  const std::map<std::string, Outage>& outages() const { return outages_; }

 private:
  struct Request {
    std::string keyspace, key;
    uint64_t partition = 0;
    bool writes = false;
    bool all_replicas_run = false;
  };

  bool may_start() const { return !left_.empty() && open_ < 32; }
  Instant own_wake() const override { return may_start() ? Instant() : Instant::max(); }
  void advance(Instant /*now*/) override {
    for (; may_start(); left_.pop_front()) start(left_.front());
  }

  void start(const Request& request) {
    const auto address = [&request](auto message) {
      message.keyspace = request.keyspace;
      message.key = SharedBytes::copy_of(request.key);
      message.time_left = 2s;
      return message;
    };
    ClientMessage message = address(msg::ClientGet());
    if (request.writes) {
      msg::ClientPut put = address(msg::ClientPut());
      put.put = client().next_put_id();
      put.value = SharedBytes::copy_of("v");
      message = std::move(put);
    }
    ++open_;
    client().start(std::move(message), [this, request](const ClientReply& reply) {
      --open_;
      const Answer answer = std::visit([](const auto& done) { return done.answer; }, reply);
      // A local quorum is invalid in a centre that has no replica of the keyspace.
      bool fails = answer != Answer::ok && answer != Answer::not_found && answer != Answer::invalid;
      // Fallbacks alone answer a sloppy get, but lack the keys that the replicas have.
      if (const auto* got = std::get_if<msg::GetDone>(&reply))
        fails = fails || (got->fallbacks > 0 && got->fallbacks == got->replicas &&
                          !request.all_replicas_run);
      if (!fails) return;
      Outage& outage = outages_[request.keyspace];
      (request.writes ? outage.writes : outage.reads).insert(request.partition);
      outage.keyspaces.insert(request.keyspace);
    });
  }

  std::deque<Request> left_;
  size_t open_ = 0;
  std::map<std::string, Outage> outages_;
};

std::string text_of(const Outage& outage) {
  std::string text = "reads";
  for (const uint64_t partition : outage.reads) text.append(" ").append(std::to_string(partition));
  text += ", writes";
  for (const uint64_t partition : outage.writes) text.append(" ").append(std::to_string(partition));
  return text;
}

class VerdictTrial {
 public:
  VerdictTrial(SimCluster& cluster, uint64_t seed)
      : cluster_(cluster), random_(seed), admin_(cluster, seed) {}

  void run() {
    create_keyspaces();
    std::string why;
    expect(cluster_.settle(180s, &why), "the cluster does not settle: " + why);
    map_ = cluster_.newest_map();
    compare();
    std::vector<SimMember*> members;
    for (const auto& member : cluster_.members()) members.push_back(member.get());
    for (size_t i = members.size(); i > 1; --i)
      std::swap(members[i - 1], members[random_.below(i)]);
    const size_t victims = 2 + random_.below(members.size() - 3);
    for (size_t i = 0; i < victims; ++i) take_away(*members[i]);
    SimMember& returning = *members[random_.below(victims)];
    returning.kill_all();
    returning.wipe();
    expect(returning.start_all().has_value(), "a member does not start");
    compare();
  }

 private:
  /// Each kind of quorum gets its own placement, in which a centre may have one replica or none.
  void create_keyspaces() {
    std::map<std::string, unsigned> sizes;
    for (const MemberInfo& member : cluster_.newest_map()->members) ++sizes[member.labels.dc];
    const auto named = [](Quorum quorum) { return static_cast<uint64_t>(quorum); };
    std::vector<WantedKeyspace> keyspaces = {
        {.name = "local", .r = named(Quorum::local), .w = named(Quorum::local)},
        {.name = "each", .r = named(Quorum::local), .w = named(Quorum::each)},
        {.name = "numbers"},
        {.name = "rounds", .kind = KeyspaceKind::cp}};
    for (WantedKeyspace& wanted : keyspaces) {
      uint64_t n = 0;
      for (const auto& [dc, members] : sizes) {
        const uint64_t most = std::min<uint64_t>(members, n == 0 ? 3 : 2);
        const uint64_t copies = std::max<uint64_t>(random_.below(most + 1), n == 0 ? 1 : 0);
        n += copies;
        if (sizes.size() > 1 && copies > 0)
          wanted.counts.push_back({dc, static_cast<uint8_t>(copies)});
      }
      wanted.n = n;
      wanted.strict = wanted.kind == KeyspaceKind::ap && random_.chance(0.5);
      if (wanted.name == "numbers") {
        wanted.r = 1 + random_.below(n);
        wanted.w = 1 + random_.below(n);
      }
      Session session = admin_.session();
      std::string said;
      const Result<Report> made = create_keyspace(session.client(), session.clock(), wanted, 20s,
                                                  Messages("kv-keyspace", &said));
      expect(made.has_value(), "keyspace " + wanted.name + (made ? "" : ": " + made.error().what));
    }
  }

  /// By data centre and keyspace.
  using Outages = std::map<std::pair<std::string, std::string>, Outage>;

  /// Each keyspace is judged alone, so that the outage of one hides no mistake about another.
  Outages verdicts(MemberNumber stopped = 0) {
    Session session = admin_.session();
    Result<ClusterSurvey> found = survey(session.client(), session.clock(), {.timeout = 20s});
    expect(found.has_value(), "no coordinator answers");
    if (!found) return {};
    Outages judged;
    const std::vector<Report> keyspaces = elements_at(found->ring, {"keyspaces"});
    for (const Report& keyspace : keyspaces) {
      found->ring.set("keyspaces", Report::array().append(keyspace));
      for (const auto& [dc, outage] : outages(*found, stopped))
        judged[{dc, text_at(keyspace, {"name"})}] = outage;
    }
    return judged;
  }

  Outages probe() {
    std::map<std::string, std::vector<MemberNumber>> coordinators;
    for (const auto& member : cluster_.members())
      if (member->runs(DaemonKind::coordinator))
        coordinators[map_->member(member->number())->labels.dc].push_back(member->number());
    std::deque<OutageProbe> probes;
    for (const auto& [dc, listed] : coordinators)
      probes.emplace_back(cluster_,
                          SimApplicationOptions{.seed = random_.next(),
                                                .host = next_host_++,
                                                .listed = listed,
                                                .is_daemon = true,
                                                .sockets = {}},
                          *map_);
    while (!std::ranges::all_of(probes, &OutageProbe::is_done)) cluster_.run_for(200ms);
    Outages seen;
    auto next = probes.begin();
    for (const auto& [dc, listed] : coordinators)
      for (const auto& [keyspace, outage] : (next++)->outages()) seen[{dc, keyspace}] = outage;
    return seen;
  }

  void take_away(SimMember& member) {
    if (random_.chance(0.3)) {
      member.kill(DaemonKind::node);
      compare();
      return;
    }
    const Outages foreseen = verdicts(member.number());
    member.kill_all();
    expect_equal("kv-can-stop", foreseen, compare());
  }

  /// Returns what the clients have seen.
  Outages compare() {
    cluster_.run_for(20s);
    const Outages judged = verdicts();
    Outages seen = probe();
    expect_equal("kv-status", judged, seen);
    return seen;
  }

  void expect_equal(const std::string& command, Outages judged, const Outages& seen) {
    // A centre without a coordinator appears only for a keyspace that no client can use.
    for (const auto& [where, outage] : judged)
      expect(seen.contains(where) || outage.count() > 0, command + " judges a dark data centre");
    for (const auto& [where, outage] : seen)
      expect(judged[where] == outage, command + " says that in " + where.first + " and keyspace " +
                                          where.second + " fail " + text_of(judged[where]) +
                                          ", and not " + text_of(outage));
  }

  void expect(bool holds, const std::string& otherwise) {
    if (!holds) cluster_.history().violation("verdict: " + otherwise);
  }

  SimCluster& cluster_;
  Random random_;
  SimAdmin admin_;
  MapPointer map_;
  SimHost next_host_ = 800'000;
};

}  // namespace

void try_verdicts(SimCluster& cluster, uint64_t seed) {
  cluster.network().observe({});
  cluster.network().observe_arrivals({});
  VerdictTrial(cluster, seed).run();
}

}  // namespace kv
