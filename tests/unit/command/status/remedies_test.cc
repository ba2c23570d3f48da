// An operator follows only the advice of kv-status, after a member has failed at any step of any
// change of the ring.
#include "libkv/command/status/remedies.h"

#include <cstdlib>
#include <functional>
#include <sstream>

#include <gtest/gtest.h>

#include "libkv/command/admin/keyspaces.h"
#include "libkv/command/admin/member_change.h"
#include "libkv/command/report_path.h"
#include "libkv/command/status/cluster_status.h"
#include "libkv/command/status/known_losses.h"
#include "libkv/coordinator/keyspace_report.h"
#include "libkv/ring/member_checks.h"
#include "libkv/ring/ring_report.h"
#include "libkv/ring/shortage.h"
#include "libkv/ring/slot_members.h"
#include "tests/unit/command/status/survey_sample.h"
#include "tests/unit/ring/moving_maps.h"

namespace kv {
namespace {

MemberInfo newcomer(MemberNumber number) {
  MemberInfo member;
  member.number = number;
  member.endpoints[0] = "sim://" + std::to_string(number);
  return member;
}

struct Cluster {
  ClusterMap map;
  std::set<MemberNumber> lost = {}, full = {};
  MemberNumber next_number = 20;
  uint64_t silent_seconds = 600;

  ClusterSurvey survey() const {
    Report members = Report::array(), keyspaces = Report::array();
    for (const MemberInfo& member : map.members)
      members.append(Report::object()
                         .set("member", member.number)
                         .set("liveness", lost.contains(member.number) ? "down" : "alive")
                         .set("silent_seconds", lost.contains(member.number) ? silent_seconds : 0)
                         .set("dc", member.labels.dc)
                         .set("weight", member.weight)
                         .set("state", to_string(member.state))
                         .set("daemons", sample_daemons()));
    for (const Keyspace& keyspace : map.keyspaces) keyspaces.append(report_of(map, keyspace));
    Report view = Report::object().set("cluster", map.cluster.to_hex()).set("epoch", map.epoch);
    view.set("capabilities", kOwnCapabilities).set("release", release_text(map.release));
    view.set("partitions", map.partitions()).set("voters", report_of_members(map.voters));
    view.set("members", std::move(members)).set("keyspaces", std::move(keyspaces));
    ClusterSurvey found{Report(view).set("placements", report_of_placements(map.placements)), {}};
    for (const MemberInfo& info : map.members) {
      MemberSurvey& member = found.members.emplace_back();
      member.member = info.number;
      member.why = "cannot connect: Connection refused";
      member.why_code = ErrorCode::connection_refused;
      if (lost.contains(info.number)) continue;
      member.cluster = view;
      member.status = sample_status();
      edit(member.status, "node")->set("disk_is_full", full.contains(info.number));
      edit(member.status, "node")->set("disk_free_bytes", 1'000'000'000);
    }
    return found;
  }

  std::string advice() const { return text_at(status_of(survey()), {"verdict", "next"}); }

  /// Takes a step as a kv-repair does. A full disk never finishes a fill.
  bool step() {
    MoveWords words = words_of_all(map, full);
    for (const MemberNumber member : lost) words.erase(member);
    const std::set<MemberNumber> ready(std::from_range, words | std::views::keys);
    std::optional<ClusterMap> next = turn_back_moves(map, ready).next;
    if (!next) next = take_steps(map, words).next;
    if (!next) next = begin_moves(map, ready, full).next;
    if (next) map = std::move(*next);
    return next.has_value();
  }

  /// Runs a command with those checks of kv-member and kv-keyspace that need only the map.
  Status run(const std::string& command) {
    std::vector<std::string> words;
    std::istringstream stream(command);
    for (std::string word; stream >> word;) words.push_back(word);
    if (words[0] == "kv-keyspace") return alter(words[2], words[3], words[4]);
    if (words[0] != "kv-member") return fail(ErrorKind::invalid, "not a command");
    if (words[1] == "accept-loss") {
      map = without_losses(map, known_losses(survey()).recorded);
      return {};
    }
    const bool gives_up_copies = std::erase(words, "--last-copies") > 0;
    words.erase(words.begin());
    if (words.size() == 1) words.push_back(std::to_string(next_number) + "=ipc:///new");
    KV_ASSIGN(MemberChange change, parse_member_change(words));
    if (!change.endpoint.empty()) change.newcomer = newcomer(next_number++);
    KV_ASSIGN(ClusterMap next, apply(change, map));
    if (change.action == MemberChange::Action::dead) {
      if (!gives_up_copies)
        KV_TRY(check_given_up(map, change.member, last_copies_at(map, change.member), {}));
      KV_TRY(check_voters_remain(map, change.member));
    } else {
      KV_TRY(check_no_shorter(map, next));
    }
    map = std::move(next);
    return check(map);
  }

  Status alter(const std::string& name, const std::string& option, const std::string& value) {
    KeyspaceChange change;
    if (option == "--n") {
      change.n = std::strtoull(value.c_str(), nullptr, 10);
    } else {
      KV_ASSIGN(change.counts, parse_copies_by_dc(value));
    }
    KV_ASSIGN(map, with_changed_keyspace(map, name, change));
    return {};
  }

  void rest() {
    for (int steps = 0; step(); ++steps) ASSERT_LT(steps, 100);
  }
};

/// Returns the last command of the advice that follows `condition`, or nothing.
std::string alternative(const std::string& advice, const std::string& condition) {
  const std::string phrase = ", or, if " + condition + ", ";
  const size_t at = advice.rfind(phrase);
  return at == std::string::npos ? "" : advice.substr(at + phrase.size());
}

/// The operator cannot start a lost member, and frees space only where nothing else is offered.
void follow_advice(Cluster cluster, bool has_spare_hosts) {
  for (int commands = 0; commands < 10; ++commands) {
    const std::string advice = cluster.advice();
    std::string command = alternative(advice, "it is lost") + alternative(advice, "they are lost");
    if (advice.find("df -h") != std::string::npos) {
      command = alternative(advice, "no space can be freed");
      cluster.rest();
      if (cluster.advice() != advice) continue;
      if (command.empty()) cluster.full.clear();
    } else if (command.empty() && advice.starts_with("kv-member add") && !has_spare_hosts) {
      // The alternative is offered once the replicas have stopped moving.
      if (alternative(advice, "there is no spare host").empty()) cluster.rest();
      command = alternative(cluster.advice(), "there is no spare host");
      ASSERT_NE(command, "") << advice;
    } else if (command.empty() && advice != "kv-wait --settled") {
      command = advice.substr(0, advice.find(','));
    }
    // kv-recover has its own tests.
    if (command.starts_with("recipe \"The voters")) {
      EXPECT_FALSE(cluster.run("kv-member dead " + std::to_string(*cluster.lost.rbegin())));
      return;
    }
    if (!command.empty()) {
      const Status accepted = cluster.run(command);
      ASSERT_TRUE(accepted) << command << ": " << accepted.error().what;
      continue;
    }
    cluster.rest();
    if (!cluster.advice().empty()) continue;
    EXPECT_TRUE(is_at_rest(cluster.map));
    EXPECT_GT(cluster.map.keyspaces[0].r + cluster.map.keyspaces[0].w, cluster.map.placements[0].n);
    return;
  }
  FAIL() << "the advice does not end: " << cluster.advice();
}

struct RingChange {
  MemberNumber members = 0;
  uint64_t n = 0;
  std::vector<std::string> commands;
};

std::vector<RingChange> ring_changes() {
  return {{3, 3, {"kv-member add"}},
          {3, 1, {"kv-member add"}},
          {4, 3, {"kv-member remove 2"}},
          {3, 3, {"kv-member replace 2=ipc:///new"}},
          {4, 3, {"kv-member weight 4=3"}},
          {4, 3, {"kv-member weight 4=0"}},
          {4, 3, {"kv-member standby 4"}},
          {4, 3, {"kv-keyspace alter default --n 4"}},
          {3, 1, {"kv-keyspace alter default --n 3"}},
          {5, 5, {"kv-member dead 5", "kv-keyspace alter default --n 4"}},
          {4, 3, {"kv-member dead 4"}}};
}

/// Calls `visit` with each member of each state that a change passes through.
void for_each_victim(const std::function<void(Cluster, MemberNumber)>& visit) {
  ::unsetenv("KV_CLUSTER_DIR");
  for (const RingChange& change : ring_changes()) {
    Cluster cluster{map_with(change.members, {.n = change.n})};
    for (const std::string& command : change.commands) ASSERT_TRUE(cluster.run(command)) << command;
    for (const MemberInfo& member : cluster.map.members)
      if (member.state == MemberState::dead) cluster.lost.insert(member.number);
    do {
      for (const MemberInfo& member : cluster.map.members) {
        SCOPED_TRACE(change.commands.back() + ", after \"" + cluster.map.reason + "\", member " +
                     std::to_string(member.number));
        if (!cluster.lost.contains(member.number)) visit(cluster, member.number);
      }
    } while (!::testing::Test::HasFailure() && cluster.step());
  }
}

TEST(Remedies, AMemberIsLostDuringAnyChange) {
  for_each_victim([](Cluster cluster, MemberNumber victim) {
    cluster.lost.insert(victim);
    for (const bool has_spare_hosts : {true, false}) follow_advice(cluster, has_spare_hosts);
  });
}

TEST(Remedies, AFullMemberThatLeavesNeedsNoSpace) {
  Cluster cluster{.map = map_with(4, {.n = 3}), .full = {4}};
  cluster.map.members.back().state = MemberState::leaving;
  const std::vector<std::string> found = blockers(cluster.survey());
  ASSERT_EQ(found.size(), 1U);
  EXPECT_TRUE(found[0].ends_with("or wait until it has left")) << found[0];
}

TEST(Remedies, ADiskFillsDuringAnyChange) {
  for_each_victim([](Cluster cluster, MemberNumber victim) {
    cluster.full.insert(victim);
    follow_advice(std::move(cluster), true);
  });
}

TEST(Remedies, AFullDiskBlocksWaitingCommands) {
  Cluster cluster{map_with(3, {.n = 3})};
  ASSERT_TRUE(cluster.run("kv-member add"));
  cluster.full = {20};
  cluster.rest();
  EXPECT_EQ(
      blockers(cluster.survey()),
      std::vector<std::string>{"member 20's kv-node takes deletes only: its disk is full: "
                               "free space there, or, if none can be freed, kv-member remove 20"});
}

TEST(Remedies, NoChangeOfMembersIsAdvisedForAFullDiskWithoutTheVoters) {
  ClusterSurvey survey = Cluster{.map = map_with(3, {.n = 3}), .full = {2}}.survey();
  for (const size_t index : {0u, 1u})
    edit(survey.members[index].status, "gossip")->set("voter", false).set("epoch", 0);
  EXPECT_EQ(remedy_for_full_disk(survey, 2), recipe("The voters have lost their majority"));
}

TEST(Remedies, ALeavingMemberNeedsSpaceForItsRefillBeforeALossIsAccepted) {
  Cluster cluster{.map = map_with(2, {.n = 1}), .full = {2}};
  ASSERT_TRUE(cluster.run("kv-member remove 2"));
  ClusterSurvey survey = cluster.survey();
  const auto node = [&] { return edit(survey.members[1].status, "node"); };
  for (PartitionId id = 0; id < cluster.map.partitions(); ++id)
    node()["copies_refilling"].append(
        Report::object().set("placement", cluster.map.placements[0].id).set("partition", id));
  node()->set("refilling", cluster.map.partitions());
  EXPECT_TRUE(text_at(status_of(survey), {"verdict", "next"}).starts_with("df -h"));
  node()->set("disk_is_full", false);
  EXPECT_EQ(text_at(status_of(survey), {"verdict", "next"}), "kv-member accept-loss");
}

TEST(Remedies, DataIsNotSentToDisksThatCannotHoldIt) {
  ::unsetenv("KV_CLUSTER_DIR");
  ClusterSurvey survey = Cluster{.map = map_with(4, {.n = 3}), .full = {4}}.survey();
  EXPECT_EQ(remedy_for_full_disk(survey, 4), "kv-member remove 4");
  edit(survey.members[3].status, "node")->set("disk_bytes", 4'000'000'000);
  EXPECT_EQ(remedy_for_full_disk(survey, 4), "kv-member add");
}

TEST(Remedies, TheSuccessorOfADeadMemberFillsItsDisk) {
  Cluster cluster{.map = map_with(5, {.n = 3}), .lost = {5}};
  ASSERT_TRUE(cluster.run("kv-member dead 5") && cluster.step());
  cluster.full = {copies_begun(cluster.map).begin()->first};
  follow_advice(cluster, true);
}

TEST(Remedies, DeathIsNotOfferedForAMemberThatMayBeRebooting) {
  const Cluster cluster{.map = map_with(3, {.n = 3}), .lost = {3}, .silent_seconds = 10};
  EXPECT_EQ(alternative(cluster.advice(), "it is lost"), recipe("A member is down"));
}

TEST(Remedies, TheClusterIsHealthyOnlyOnceADeadMembersReplicasAreRebuilt) {
  Cluster cluster{.map = map_with(4, {.n = 3}), .lost = {4}};
  ASSERT_TRUE(cluster.run("kv-member dead 4"));
  do {
    const bool lacks_replicas = std::ranges::any_of(cluster.map.placements[0].table, [](auto& row) {
      return std::ranges::contains(row.slots, 4, reader_of);
    });
    EXPECT_EQ(std::ranges::contains(codes(findings(cluster.survey())), "replicas-missing"),
              lacks_replicas);
  } while (cluster.step());
}

TEST(Remedies, PlannedChangesLackNoReplica) {
  for (const char* command : {"kv-member remove 4", "kv-keyspace alter default --n 4",
                              "kv-keyspace alter default --n 2"}) {
    Cluster cluster{map_with(4, {.n = 3})};
    ASSERT_TRUE(cluster.run(command));
    do {
      EXPECT_TRUE(missing_replicas(cluster.survey()).empty()) << cluster.map.reason;
    } while (cluster.step());
  }
}

TEST(Remedies, AStoredNOfOneBesideMoreHostsIsRaisedOrConfirmed) {
  Cluster stored{map_with(3, {.n = 1})};
  EXPECT_EQ(stored.advice(), "");
  stored.map.placements[0].n_origin = NOrigin::unknown;
  const std::string advice = stored.advice();
  EXPECT_TRUE(blockers(stored.survey()).empty());
  for (const std::string& command :
       {advice.substr(0, advice.find(',')), alternative(advice, "one replica is enough")}) {
    Cluster cluster = stored;
    ASSERT_TRUE(cluster.run(command)) << advice;
    cluster.rest();
    EXPECT_EQ(cluster.advice(), "");
  }
}

TEST(Remedies, VotersAreStartedBeforeAMemberIsDeclaredDead) {
  ::setenv("KV_CLUSTER_DIR", "/tmp/throwaway", 1);
  EXPECT_EQ((Cluster{.map = map_with(3, {.n = 3}), .lost = {2, 3}}.advice()),
            "kv-cluster start 2; kv-cluster start 3, or, if they are lost, recipe "
            "\"The voters have lost their majority\" in troubleshooting.md");
  ClusterSurvey survey = Cluster{.map = map_with(3, {.n = 3}), .lost = {2}}.survey();
  edit(survey.members[2].status, "gossip")->set("store_failed", true);
  EXPECT_EQ(text_at(status_of(survey), {"verdict", "next"}), "kv-cluster restart 3 kv-gossip");
  ::unsetenv("KV_CLUSTER_DIR");
}

TEST(Remedies, AMemberThatAnotherRefillsFromHasLastCopies) {
  ClusterSurvey survey = Cluster{.map = map_with(3, {.n = 3}), .lost = {3}}.survey();
  EXPECT_EQ(remedy_for_loss(survey, 3), "kv-member dead 3");
  const Report copy = Report::object().set("placement", 1).set("partition", 0);
  edit(survey.members[0].status, "node")->set("copies_refilling", Report::array().append(copy));
  EXPECT_EQ(remedy_for_loss(survey, 3), "kv-member dead 3 --last-copies");
  edit(survey.members[0].status, "node")
      ->set("copies_refilling", Report::array().append(Report(copy).set("silent", true)));
  EXPECT_EQ(remedy_for_loss(survey, 3), "kv-member dead 3 --last-copies");
}

TEST(Remedies, WritesThatFindNoSpaceAreTreatedAsAFullDisk) {
  for (const char* error :
       {"7.log: write: No space left on device", "7.log: write: Disk quota exceeded"}) {
    ClusterSurvey survey = Cluster{map_with(4, {.n = 3})}.survey();
    const auto node = [&] { return edit(survey.members[3].status, "node"); };
    node()["storage"].set("refusing", error).set("lacks_space", true);
    EXPECT_EQ(text_at(status_of(survey), {"verdict", "next"}),
              "df -h, df -i and quota, as the writes of member 4 find no disk space; then recipe "
              "\"A disk is full\" in troubleshooting.md, or, if no space can be freed, kv-member "
              "remove 4");
    EXPECT_EQ(blockers(survey).size(), 1u);
    node()->set("log_failed", true);
    EXPECT_NE(text_at(status_of(survey), {"verdict", "next"}).find("restart"), std::string::npos);
  }
}

TEST(Remedies, ARaiseIntoALostDataCentreIsGivenUp) {
  ClusterMap map = map_with(4, {.name = "other", .n = 1});
  for (MemberInfo& member : map.members) member.labels.dc = member.number <= 3 ? "a" : "b";
  Cluster cluster{with_keyspace(map, {.counts = {{"a", 2}}}).value()};
  ASSERT_TRUE(cluster.run("kv-keyspace alter default --placement a=2,b=1"));
  while (!cluster.map.placements[1].grows) ASSERT_TRUE(cluster.step());
  cluster.lost = {4};
  ASSERT_TRUE(cluster.run("kv-member dead 4 --last-copies"));
  const std::string command = alternative(cluster.advice(), "there is no spare host");
  ASSERT_EQ(command, "kv-keyspace alter default --placement a=2");
  ASSERT_TRUE(cluster.run(command));
  cluster.rest();
  EXPECT_TRUE(is_at_rest(cluster.map));
}

TEST(Remedies, FewerReplicasKeepThoseThatAnUnfinishedLoweringHasLeft) {
  ClusterMap map = map_with(5, {.name = "other", .n = 1});
  for (MemberInfo& member : map.members) member.labels.dc = member.number <= 3 ? "a" : "b";
  map = with_keyspace(map, {.counts = {{"a", 3}, {"b", 2}}}).value();
  map = with_changed_keyspace(map, "default", {.counts = {{"a", 3}}}).value();
  const Cluster cluster{with_state(map, 3, MemberState::dead).value()};
  const std::string command = remedy_by_fewer_replicas(cluster.survey(), "default");
  EXPECT_TRUE(command.ends_with(" a=2,b=2") || command.ends_with(" b=2,a=2")) << command;
}

}  // namespace
}  // namespace kv
