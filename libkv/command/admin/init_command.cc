#include "libkv/command/admin/init_command.h"

#include <algorithm>
#include <bit>
#include <map>
#include <set>
#include <thread>

#include "libkv/base/json_text.h"
#include "libkv/base/limits.h"
#include "libkv/base/posix_environment.h"
#include "libkv/cli/output.h"
#include "libkv/cli/units.h"
#include "libkv/command/admin/ask_gossip.h"
#include "libkv/command/admin/map_wait.h"
#include "libkv/command/admin/peer_search.h"
#include "libkv/command/report_path.h"
#include "libkv/command/session.h"
#include "libkv/frontend/answers.h"
#include "libkv/protocol/first_map.h"
#include "libkv/transport/endpoint.h"

namespace kv {

namespace {

constexpr Duration kInitPause = 100ms;
/// If an existing cluster is accepted, a silent member must not keep kv-init from asking the
/// others.
constexpr Duration kLookTime = 2s, kVoteTime = 5s;
constexpr Duration kFirstProgress = 2s, kProgressInterval = 10s, kTurnTime = 500ms;
constexpr uint64_t kDefaultPartitions = 256;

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

Status check_founder_options(const InitOptions& options) {
  if (options.only_waits && !options.founder)
    return fail(ErrorKind::invalid, "--no-create works only with --founder");
  if (!options.peers) return {};
  if (!options.founder) return fail(ErrorKind::invalid, "--peers works only with --founder");
  KV_ASSIGN(const ParsedEndpoint peers, parse_endpoint(*options.peers));
  if (has_host_name(peers)) return {};
  return fail(ErrorKind::invalid,
              "--peers takes a name with the addresses of all members, as in tcp://kv:7001");
}

/// `report` is the answer of another founder's kv-gossip. One that cannot reach itself has
/// announced no partitions.
Status check_founder(const Endpoint& other, const Report& report, const std::string& wanted_seeds,
                     uint64_t partitions) {
  std::string seeds;
  for (const Report& seed : elements_at(report, {"seeds"}))
    seeds.append(seeds.empty() ? "" : ", ").append(seed.as_text().value_or(""));
  if (seeds != wanted_seeds)
    return fail(ErrorKind::invalid,
                "no cluster is created, because the founders' lists differ: " + other +
                    " has the seeds [" + seeds + "], and this founder has [" + wanted_seeds +
                    "]; give all the same --founders, and no --seed");
  const uint64_t theirs = number_at(report, {"partitions"});
  if (theirs == 0 || theirs == partitions) return {};
  return fail(ErrorKind::invalid, "no cluster is created, because " + other + " wants " +
                                      std::to_string(theirs) + " partitions, and this founder " +
                                      std::to_string(partitions) +
                                      ": give all the same --partitions");
}

std::unexpected<Error> differs(const ClusterMap& map, const std::string& how) {
  return fail(ErrorKind::invalid, "cluster " + map.cluster.to_hex() + " exists, but " + how);
}

class Init {
 public:
  explicit Init(const InitOptions& options)
      : options_(options),
        partitions_(options.partitions.value_or(kDefaultPartitions)),
        accepts_cluster_(options.if_absent || options.founder) {}

  Result<FirstMap> run(const Messages& messages) {
    KV_ASSIGN(const auto members, parse_members(options_.members));
    KV_TRY(check_partitions(partitions_));
    if (options_.founder && (*options_.founder > UINT16_MAX || !members.contains(founder())))
      return fail(ErrorKind::invalid, "--founder must be the number of one --member");
    // Over ipc the settings are not read, so that a broken file does not matter.
    const bool has_tcp = std::any_of(members.begin(), members.end(), [](const auto& member) {
      return member.second.starts_with("tcp:");
    });
    if (has_tcp) {
      KV_ASSIGN(keys_, member_keys());
    }
    KV_TRY(check_founder_options(options_));
    if (options_.founder) {
      // Its daemons may still run with a key that has been replaced in the file.
      const KeyCheck own = try_cluster_key(keys_, {members.at(founder())}, clock_);
      if (own.refusal) return fail(*own.refusal);
    }
    deadline_ = clock_.now() + options_.timeout;
    for (Instant next_report = clock_.now() + kFirstProgress;;) {
      Result<FirstMap> made = try_once(members, deadline_, messages);
      const bool lacks_founder = !made && made.error().kind == ErrorKind::unavailable &&
                                 options_.founder && listeners_.empty();
      if (!made && may_pass(made.error().kind) && clock_.now() + kInitPause < deadline_) {
        if (lacks_founder && clock_.now() >= next_report) {
          // If another founder shares the key, this one waits for the correction of the third.
          const KeyCheck keys = try_key_at_others(members);
          if (keys.refusal && !keys.is_accepted) return fail(*keys.refusal);
          report_waiting(members, keys.refusal.value_or(made.error()), messages);
          next_report = clock_.now() + kProgressInterval;
        }
        std::this_thread::sleep_for(kInitPause);
        continue;
      }
      if (lacks_founder) made.error() = try_key_at_others(members).refusal.value_or(made.error());
      if (!made && made.error().kind == ErrorKind::conflict) made.error().kind = ErrorKind::invalid;
      return made;
    }
  }

 private:
  using Members = std::map<MemberNumber, Endpoint>;

  /// An attempt can end in a conflict, or without an answer, if another kv-init runs.
  bool may_pass(ErrorKind kind) const {
    return kind == ErrorKind::unavailable ||
           (accepts_cluster_ && (kind == ErrorKind::conflict || kind == ErrorKind::unknown));
  }

  Result<FirstMap> try_once(const Members& members, Instant deadline, const Messages& messages) {
    if (options_.founder) {
      if (const MapPointer map = find_founders_cluster(members)) {
        KV_TRY(check_has_founder(*map));
        messages.say("the cluster exists already");
        return FirstMap{*map, {}};
      }
      if (options_.peers) KV_TRY(ask_peers(members));
      if (options_.only_waits)
        return fail(ErrorKind::unavailable, "no founder has heard of the cluster yet");
      announce_partitions(members);
    } else if (const MapPointer map =
                   options_.if_absent ? find_cluster(members, deadline) : nullptr) {
      KV_TRY(check_is_the_same(members, *map));
      return FirstMap{*map, {}};
    }
    std::vector<msg::Introduced> introduced;
    for (const auto& [number, endpoint] : members) {
      const Instant until =
          accepts_cluster_ ? std::min(deadline, clock_.now() + kLookTime) : deadline;
      Result<msg::Introduced> answer = introduce(keys_, number, endpoint, clock_, until);
      // The member may have got a map since the search, or have been too busy to send it.
      if (!answer && accepts_cluster_ && answer.error().code == ErrorCode::other_cluster)
        answer.error().kind = ErrorKind::conflict;
      if (!answer) listeners_.clear();
      KV_TRY(answer);
      introduced.push_back(std::move(*answer));
    }
    FirstMapOptions first;
    first.cluster = {system_entropy(), system_entropy()};
    first.partitions = static_cast<uint32_t>(partitions_);
    KV_ASSIGN(FirstMap made, first_map(introduced, first));
    if (options_.founder) KV_TRY(listen(members, introduced, messages));
    KV_TRY(propose(members, made.map));
    wait_for_first_map(keys_, clock_, made.map, options_.founder ? kVoteTime : options_.timeout,
                       messages);
    return made;
  }

  MemberNumber founder() const { return static_cast<MemberNumber>(*options_.founder); }

  /// Fails if a peer has a cluster. The founder's kv-gossip then gets its map, since that peer may
  /// not know the founder's address yet.
  Status ask_peers(const Members& members) {
    peers_ = search_peers(keys_, *options_.peers, clock_);
    if (peers_.with_cluster.empty()) return {};
    listeners_.clear();
    MapPointer newest;
    for (const Endpoint& peer : peers_.with_cluster) {
      const MapPointer map = find_cluster({{0, peer}}, Instant::max());
      if (map && newest && map->cluster != newest->cluster)
        return fail(ErrorKind::unavailable,
                    "the peers belong to two clusters: run kv-status there");
      if (map && (!newest || map->epoch > newest->epoch)) newest = map;
    }
    if (newest) {
      KV_TRY(check_has_founder(*newest));
      KV_TRY(push_map(keys_, members.at(founder()), newest, clock_, clock_.now() + kLookTime));
    }
    return peers_.check_no_cluster({});
  }

  /// Fails until the same processes have been without a map for the whole time. A member with seeds
  /// takes the map of any cluster that has it and speaks to it.
  Status listen(const Members& members, const std::vector<msg::Introduced>& introduced,
                const Messages& messages) {
    if (Status none = options_.peers ? peers_.check_no_cluster(introduced) : Status(); !none) {
      listeners_.clear();
      return none;
    }
    std::vector<uint64_t> processes(introduced.size());
    std::ranges::transform(introduced, processes.begin(), &msg::Introduced::process);
    if (processes != listeners_) {
      listeners_ = std::move(processes);
      // The founders take turns, so that their proposals seldom meet.
      listen_until_ = clock_.now() + options_.listen_time +
                      kTurnTime * std::distance(members.begin(), members.find(founder()));
      deadline_ = std::max(deadline_, listen_until_ + 4 * kVoteTime);
      messages.say(
          "all founders answer, and none has a cluster: listening for an existing one for " +
          format_duration(options_.listen_time));
    }
    if (clock_.now() < listen_until_)
      return fail(ErrorKind::unavailable, "the founders are listening");
    return check_founders_agree(members);
  }

  /// Tells the founder's kv-gossip which number of partitions it wants, for the others to compare.
  void announce_partitions(const Members& members) {
    const Question question{members.at(founder()), "founder",
                            Report::object().set("partitions", partitions_)};
    ask_each(keys_, {question}, kLookTime);
  }

  /// Founders with different lists could each create a cluster. A difference is reported even if
  /// other founders are silent.
  Status check_founders_agree(const Members& members) {
    std::string wanted;
    std::vector<Question> questions;
    for (const auto& [number, endpoint] : members) {
      wanted.append(wanted.empty() ? "" : ", ").append(endpoint);
      questions.push_back({endpoint, "founder", Report()});
    }
    const std::vector<Result<Report>> answers = ask_each(keys_, questions, kLookTime);
    Status answered;
    for (size_t i = 0; i < answers.size(); ++i) {
      answered = answers[i] ? answered : fail(answers[i].error());
      if (answers[i])
        KV_TRY(check_founder(questions[i].endpoint, *answers[i], wanted, partitions_));
    }
    return answered;
  }

  void report_waiting(const Members& members, const Error& why, const Messages& messages) {
    if (options_.only_waits || !peers_.with_cluster.empty())
      return messages.say("waiting: " + why.what);
    const Status agree = check_founders_agree(members);
    if (!agree && agree.error().kind == ErrorKind::invalid) return messages.say(agree.error().what);
    messages.say("the cluster is created when all founders answer: " + why.what);
  }

  /// A founder that may have a map must be able to restart, whatever the others' keys are.
  KeyCheck try_key_at_others(const Members& members) {
    const Result<msg::Introduced> own = look_at(members.at(founder()), Instant::max());
    if (!own || own->epoch != 0) return {};
    std::set<Endpoint> others;
    for (const auto& [number, endpoint] : members) others.insert(endpoint);
    // The founder of a cluster that has grown has further seeds, and can refill from those.
    const Question question{members.at(founder()), "founder", Report()};
    const Result<Report> answer = ask_each(keys_, {question}, kLookTime).front();
    if (!answer) return {};
    for (const Report& seed : elements_at(*answer, {"seeds"}))
      others.emplace(seed.as_text().value_or(""));
    others.erase(members.at(founder()));
    return try_cluster_key(keys_, {others.begin(), others.end()}, clock_);
  }

  Status check_has_founder(const ClusterMap& map) const {
    if (map.member(founder()) == nullptr || map.is_dead(founder()))
      return differs(map, "member " + std::to_string(founder()) +
                              " is not in it or was declared dead: join with a new number and an "
                              "empty directory, and keep the old one");
    return options_.partitions ? check_has_partitions(map) : Status();
  }

  Status check_has_partitions(const ClusterMap& map) const {
    if (map.partitions() == partitions_) return {};
    return differs(map, "has " + std::to_string(map.partitions()) + " partitions, not " +
                            std::to_string(partitions_));
  }

  /// Returns the newest map that a founder has, or null. The founder's own decides the cluster.
  MapPointer find_founders_cluster(const Members& members) {
    MapPointer newest = find_cluster({*members.find(founder())}, Instant::max());
    for (const auto& member : members) {
      const MapPointer map =
          member.first != founder() ? find_cluster({member}, Instant::max()) : nullptr;
      if (map && (!newest || (map->cluster == newest->cluster && map->epoch > newest->epoch)))
        newest = map;
    }
    return newest;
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
    KV_TRY(check_has_partitions(map));
    for (const auto& [number, endpoint] : members) {
      const std::string name = "member " + std::to_string(number);
      const Result<msg::Introduced> answer = look_at(endpoint, Instant::max());
      if (answer && answer->member.number != number)
        return differs(map, endpoint + " is member " + std::to_string(answer->member.number) +
                                ", not " + std::to_string(number));
      if (answer && answer->epoch != 0 && answer->cluster != map.cluster)
        return differs(map, name + " belongs to cluster " + answer->cluster.to_hex());
      if (map.member(number) == nullptr || map.is_dead(number))
        return differs(map, name + " is not in it: see kv-member");
    }
    return {};
  }

  Status propose(const Members& members, const ClusterMap& map) {
    // The wait for the members must not use up the time of the vote.
    const Duration time =
        accepts_cluster_ ? std::min(options_.timeout, kVoteTime) : options_.timeout;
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
  const uint64_t partitions_;
  const bool accepts_cluster_;
  CurveKeys keys_;
  SystemClock clock_;
  std::vector<uint64_t> listeners_;  // The founders' processes, as long as all answer.
  PeerSearch peers_;
  Instant listen_until_{};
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
  return JsonLine()
      .text("cluster", map.cluster.to_hex())
      .number("epoch", map.epoch)
      .number("members", map.members.size())
      .number("partitions", map.partitions())
      .line();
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
