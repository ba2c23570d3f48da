#include "libkv/command/admin/init_command.h"

#include <algorithm>
#include <bit>
#include <map>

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
    deadline_ = clock_.now() + options_.timeout;
    KV_ASSIGN(const std::vector<msg::Introduced> introduced, introduce_all(members));
    FirstMapOptions first;
    first.cluster = {system_entropy(), system_entropy()};
    first.partitions = static_cast<uint32_t>(options_.partitions);
    KV_ASSIGN(FirstMap made, first_map(introduced, first));
    KV_TRY(propose(members, made.map));
    wait_for_first_map(keys_, clock_, made.map, options_.timeout, messages);
    return made;
  }

 private:
  Result<std::vector<msg::Introduced>> introduce_all(
      const std::map<MemberNumber, Endpoint>& members) {
    std::vector<msg::Introduced> introduced;
    for (const auto& [number, endpoint] : members) {
      KV_ASSIGN(msg::Introduced answer, introduce(keys_, number, endpoint, clock_, deadline_));
      introduced.push_back(std::move(answer));
    }
    return introduced;
  }

  Status propose(const std::map<MemberNumber, Endpoint>& members, const ClusterMap& map) {
    msg::Propose propose;
    propose.id = system_entropy();
    propose.time_left = deadline_ - clock_.now();
    propose.map = std::make_shared<const ClusterMap>(map);
    KV_ASSIGN(const msg::Proposed proposed,
              (ask_gossip<msg::Proposed>(keys_, members.begin()->second, propose, map.cluster,
                                         clock_, deadline_, ErrorKind::unknown)));
    if (proposed.answer == Answer::ok) return {};
    if (proposed.answer == Answer::conflict)
      return fail(ErrorKind::invalid,
                  "another first map was agreed on at the same time: " + proposed.detail);
    return fail(error_of_change(proposed.answer, proposed.detail));
  }

  const InitOptions& options_;
  CurveKeys keys_;
  SystemClock clock_;
  Instant deadline_{};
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
