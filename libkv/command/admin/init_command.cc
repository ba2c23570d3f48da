#include "libkv/command/admin/init_command.h"

#include <algorithm>
#include <bit>
#include <map>
#include <thread>

#include "libkv/base/limits.h"
#include "libkv/base/posix_environment.h"
#include "libkv/cli/output.h"
#include "libkv/command/admin/ask_gossip.h"
#include "libkv/command/admin/map_wait.h"
#include "libkv/command/answers.h"
#include "libkv/command/session.h"
#include "libkv/protocol/first_map.h"

namespace kv {

namespace {

constexpr Duration kInitPause = 100ms;
/// With --if-absent, a silent member must not keep it from asking the others.
constexpr Duration kLookTime = 2s, kVoteTime = 5s;

Result<std::map<MemberNumber, Endpoint>> parse_members(const std::vector<std::string>& texts) {
  std::map<MemberNumber, Endpoint> members;
  for (const std::string& text : texts) {
    const auto member = parse_member(text);
    if (!member) return fail(ErrorKind::invalid, "--member " + member.error().what);
    if (!members.insert(*member).second)
      return fail(ErrorKind::invalid, "--member " + text + ": member " +
                                          std::to_string(member->first) + " is given twice");
  }
  if (members.empty()) return fail(ErrorKind::invalid, "no --member is given");
  return members;
}

/// Before it is cut to the map's width, and before anybody is asked.
Status check_partitions(uint64_t partitions) {
  constexpr uint64_t kPartitionsMax = uint64_t{1} << limits::partition_bits_max;
  if (std::has_single_bit(partitions) && partitions <= kPartitionsMax) return {};
  return fail(ErrorKind::invalid, "--partitions " + std::to_string(partitions) +
                                      ": not a power of 2 up to " + std::to_string(kPartitionsMax));
}

class Init {
 public:
  explicit Init(const InitOptions& options) : options_(options) {}

  Result<FirstMap> run(const Messages& messages) {
    KV_ASSIGN(const auto members, parse_members(options_.members));
    KV_TRY(check_partitions(options_.partitions));
    // Over ipc the settings are not read, so that a broken file does not matter.
    const bool has_tcp = std::any_of(members.begin(), members.end(), [](const auto& member) {
      return member.second.starts_with("tcp:");
    });
    if (has_tcp) {
      KV_ASSIGN(keys_, member_keys());
    }
    const Instant deadline = clock_.now() + options_.timeout;
    for (;;) {
      Result<FirstMap> made = try_once(members, deadline, messages);
      if (!made && may_pass(made.error().kind) && clock_.now() + kInitPause < deadline) {
        std::this_thread::sleep_for(kInitPause);
        continue;
      }
      if (!made && made.error().kind == ErrorKind::conflict) made.error().kind = ErrorKind::invalid;
      return made;
    }
  }

 private:
  using Members = std::map<MemberNumber, Endpoint>;

  /// Another kv-init can make a try end in a conflict, or without an answer.
  bool may_pass(ErrorKind kind) const {
    return kind == ErrorKind::unavailable ||
           (options_.if_absent && (kind == ErrorKind::conflict || kind == ErrorKind::unknown));
  }

  Result<FirstMap> try_once(const Members& members, Instant deadline, const Messages& messages) {
    if (const MapPointer map = options_.if_absent ? find_cluster(members, deadline) : nullptr) {
      KV_TRY(check_is_the_same(members, *map));
      return FirstMap{*map, {}};
    }
    std::vector<msg::Introduced> introduced;
    for (const auto& [number, endpoint] : members) {
      const Instant until =
          options_.if_absent ? std::min(deadline, clock_.now() + kLookTime) : deadline;
      Result<msg::Introduced> answer = introduce(keys_, number, endpoint, clock_, until);
      // Another kv-init may have succeeded since the search.
      if (!answer && options_.if_absent && find_cluster({{number, endpoint}}, deadline))
        answer.error().kind = ErrorKind::conflict;
      KV_TRY(answer);
      introduced.push_back(std::move(*answer));
    }
    FirstMapOptions first;
    first.cluster = {system_entropy(), system_entropy()};
    first.partitions = static_cast<uint32_t>(options_.partitions);
    KV_ASSIGN(FirstMap made, first_map(introduced, first));
    KV_TRY(propose(members, made.map));
    wait_for_first_map(keys_, clock_, made.map, options_.timeout, messages);
    return made;
  }

  Result<msg::Introduced> look_at(const Endpoint& endpoint, Instant deadline) {
    return ask_gossip<msg::Introduced>(keys_, endpoint, msg::Introduce{1}, {}, clock_,
                                       std::min(deadline, clock_.now() + kLookTime));
  }

  /// Returns the map of the first member that answers with one, or null.
  MapPointer find_cluster(const Members& members, Instant deadline) {
    for (const auto& [number, endpoint] : members) {
      const Result<msg::Introduced> answer = look_at(endpoint, deadline);
      if (!answer || answer->epoch == 0) continue;
      const auto pushed = ask_gossip<msg::MapPush>(keys_, endpoint, msg::MapPull{}, answer->cluster,
                                                   clock_, clock_.now() + kLookTime);
      if (pushed && pushed->map) return pushed->map;
    }
    return nullptr;
  }

  /// A member that is silent, or has lost its disk, is no difference.
  Status check_is_the_same(const Members& members, const ClusterMap& map) {
    const auto differs = [&map](const std::string& how) {
      return fail(ErrorKind::invalid, "cluster " + map.cluster.to_hex() + " exists, but " + how);
    };
    if (map.partitions() != options_.partitions)
      return differs("has " + std::to_string(map.partitions()) + " partitions, not " +
                     std::to_string(options_.partitions));
    for (const auto& [number, endpoint] : members) {
      const std::string name = "member " + std::to_string(number);
      const Result<msg::Introduced> answer = look_at(endpoint, Instant::max());
      if (answer && answer->member.number != number)
        return differs(endpoint + " is member " + std::to_string(answer->member.number) + ", not " +
                       std::to_string(number));
      if (answer && answer->epoch != 0 && answer->cluster != map.cluster)
        return differs(name + " belongs to cluster " + answer->cluster.to_hex());
      if (map.member(number) == nullptr || map.is_dead(number))
        return differs(name + " is not in it: see kv-member");
    }
    return {};
  }

  Status propose(const Members& members, const ClusterMap& map) {
    // The wait for the members must not use up the time of the vote.
    const Duration time =
        options_.if_absent ? std::min(options_.timeout, kVoteTime) : options_.timeout;
    const Instant deadline = clock_.now() + time;
    msg::Propose propose;
    propose.id = system_entropy();
    propose.time_left = time;
    propose.map = std::make_shared<const ClusterMap>(map);
    KV_ASSIGN(const msg::Proposed proposed,
              (ask_gossip<msg::Proposed>(keys_, members.begin()->second, propose, map.cluster,
                                         clock_, deadline, ErrorKind::unknown)));
    if (proposed.answer == Answer::ok) return {};
    if (proposed.answer == Answer::conflict || proposed.answer == Answer::wrong_cluster)
      return fail(ErrorKind::conflict,
                  "another kv-init has created the cluster at the same time: " + proposed.detail);
    return fail(error_of_change(proposed.answer, proposed.detail));
  }

  const InitOptions& options_;
  CurveKeys keys_;
  SystemClock clock_;
};

std::string shown(const ClusterMap& map) {
  std::string text = "cluster " + map.cluster.to_hex() + "\n";
  text += "members " + std::to_string(map.members.size()) + ", partitions " +
          std::to_string(map.partitions()) + ", voters";
  for (const MemberNumber voter : map.voters) text += " " + std::to_string(voter);
  for (const Keyspace& keyspace : map.keyspaces)
    text += "\nkeyspace " + keyspace.name +
            " N=" + std::to_string(map.placement(keyspace.placement)->n) +
            " R=" + std::to_string(keyspace.r) + " W=" + std::to_string(keyspace.w);
  return text + "\n";
}

std::string shown_as_json(const ClusterMap& map) {
  return "{\"cluster\":\"" + map.cluster.to_hex() + "\",\"epoch\":" + std::to_string(map.epoch) +
         ",\"members\":" + std::to_string(map.members.size()) +
         ",\"partitions\":" + std::to_string(map.partitions()) + "}\n";
}

}  // namespace

ExitCode run_init(const InitOptions& options, const Messages& messages) {
  const Result<FirstMap> made = Init(options).run(messages);
  if (!made) {
    messages.say(made.error().what);
    return exit_code_of(made.error().kind);
  }
  for (const std::string& warning : made->warnings) messages.say(warning);
  const ClusterMap& map = made->map;
  Output output;
  Status written = output.write(options.json ? shown_as_json(map) : shown(map));
  if (written) written = output.finish();
  if (written) return ExitCode::done;
  messages.say(written.error().what);
  return ExitCode::local;
}

}  // namespace kv
