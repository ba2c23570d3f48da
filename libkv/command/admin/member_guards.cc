#include "libkv/command/admin/member_guards.h"

#include <algorithm>

#include "libkv/command/admin/ask_gossip.h"
#include "libkv/command/admin/long_wait.h"
#include "libkv/command/ask_coordinators.h"
#include "libkv/command/report_path.h"
#include "libkv/command/status/remedies.h"
#include "libkv/ring/member_checks.h"

namespace kv {

namespace {

Status check_nothing_at_stake(Session& session, const ClusterMap& map, MemberNumber member,
                              const std::set<PartitionKey>& given_up) {
  KV_ASSIGN(const ClusterSurvey found,
            survey(session.client(), session.clock(), {.timeout = session.settings().timeout}));
  return check_given_up(map, member, partitions_at_stake(found, map, member), given_up);
}

bool is_alive(Session& session, MemberNumber member) {
  const auto told =
      ask_first(session.client(), session.clock(), "cluster", Report(), session.settings().timeout);
  if (!told) return false;
  for (const Report& row : elements_at(told->report, {"members"}))
    if (number_at(row, {"member"}) == member) return text_at(row, {"liveness"}) == "alive";
  return false;
}

/// A member on the other side of a split network is down to the coordinator that was asked.
Status check_does_not_answer(Session& session, const ClusterMap& map, MemberNumber member) {
  const MemberInfo* info = map.member(member);
  if (info == nullptr) return {};
  const auto answers =
      ask_each(session.client(), {{info->endpoint(DaemonKind::coordinator), "status", Report()}},
               std::min<Duration>(session.settings().timeout / 4, 1s));
  if (!answers[0] || number_at(*answers[0], {"member"}) != member ||
      text_at(*answers[0], {"gossip", "cluster"}) != map.cluster.to_hex())
    return {};
  return fail(ErrorKind::invalid,
              "member " + std::to_string(member) +
                  " runs, although the others do not hear it: repair the network");
}

}  // namespace

Status check_is_off(Session& session, const ClusterMap& map, MemberNumber member,
                    const std::set<PartitionKey>& given_up, Instant deadline) {
  const std::string number = std::to_string(member);
  KV_TRY(check_nothing_at_stake(session, map, member, given_up));
  const std::string refusal =
      "member " + number + " is alive: to move its data away while it runs, use kv-member remove " +
      number;
  // One that was stopped just now is still held to be alive.
  bool has_waited = false;
  for (; is_alive(session, member); has_waited = true) {
    if (session.clock().now() >= deadline) return fail(ErrorKind::invalid, refusal);
    LongWait(session.client()).pause();
  }
  // During the wait, another member may have learnt that it lost its data.
  if (has_waited) KV_TRY(check_nothing_at_stake(session, map, member, given_up));
  KV_TRY(check_does_not_answer(session, map, member));
  return check_voters_remain(map, member);
}

Status check_has_moved(Session& session, const ClusterMap& map, const msg::Introduced& moved) {
  const MemberInfo* mapped = map.member(moved.member.number);
  if (mapped == nullptr) return {};
  const Endpoint& old = mapped->endpoint(DaemonKind::gossip);
  const Instant deadline =
      session.clock().now() + std::min<Duration>(session.settings().timeout / 4, 1s);
  const auto there =
      introduce(session.client(), mapped->number, old, session.clock(), deadline, map.cluster);
  if (!there || (there->process == moved.process && there->member == moved.member)) return {};
  return fail(ErrorKind::invalid,
              "another process still answers as member " + std::to_string(mapped->number) + " at " +
                  old + ": stop it first, because a clone must not replace a running member");
}

Status check_never_was_member(Session& session, const ClusterMap& map, MemberNumber member) {
  std::vector<Question> questions;
  questions.reserve(map.voters.size());
  for (const MemberNumber voter : map.voters)
    questions.push_back(
        {map.member(voter)->endpoint(DaemonKind::gossip), "known-members", Report()});
  size_t answers = 0;
  Status silence;
  for (const Result<Report>& known :
       ask_each(session.client(), questions, session.settings().timeout / 4)) {
    if (known && std::ranges::count(known->elements(), Report(member)) > 0)
      return fail(ErrorKind::invalid, "member " + std::to_string(member) +
                                          " was removed or declared dead: join with a new number "
                                          "and an empty directory, and keep the old one");
    if (known) {
      ++answers;
    } else {
      silence = fail(known.error());
    }
  }
  return 2 * answers > questions.size() ? Status() : silence;
}

Status check_version(Session& session, const Endpoint& gossip) {
  KV_ASSIGN(const msg::HelloDone answer,
            ask_gossip<msg::HelloDone>(session.client(), gossip, msg::Hello{1, 0, ""}, {},
                                       session.clock(),
                                       session.clock().now() + session.settings().timeout));
  if (!is_too_old(release_of(answer.capabilities))) return {};
  return fail(ErrorKind::invalid, "member " + std::to_string(answer.member) + " runs " +
                                      too_old_text() + ": upgrade it first");
}

}  // namespace kv
