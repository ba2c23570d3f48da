#include "libkv/command/admin/repair_command.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "libkv/command/admin/keyspaces.h"
#include "libkv/command/admin/long_wait.h"
#include "libkv/command/admin/reclaim_command.h"
#include "libkv/command/admin/verify_copies.h"
#include "libkv/command/ask_coordinators.h"
#include "libkv/command/outcome.h"
#include "libkv/command/report_path.h"
#include "libkv/command/session.h"
#include "libkv/command/status/findings.h"
#include "libkv/command/text_table.h"

namespace kv {

namespace {

/// Nothing more is proven for so long: it is not waited for any more.
constexpr Duration kPatience = 60s;
/// After so long without progress, the command looks for the cause.
constexpr Duration kStall = 5s;
/// Commands that show proofs beside other things do without members that take longer.
constexpr Duration kLatestTimeout = 500ms;

/// One copy of a partition, as its member's kv-repair knows it.
struct Proof {
  uint64_t member = 0, placement = 0, partition = 0;
  std::optional<double> seconds;  ///< Since it was proven equal; none: it never was.
  std::vector<uint64_t> away;     ///< Members with a copy that cannot be compared now.
};

/// Adds to a row what the proof says.
Report with_proof(Report row, const Proof& proof) {
  row.set("placement", proof.placement).set("partition", proof.partition);
  return row.set("seconds_since_proven_equal", proof.seconds ? Report(*proof.seconds) : Report());
}

class RepairNow {
 public:
  /// `gives_up_after`: of the whole command; absent: it goes on while more is proven.
  RepairNow(Session& session, const RepairOptions& options, const Messages& messages,
            std::optional<Duration> gives_up_after = {})
      : session_(session),
        options_(options),
        messages_(messages),
        started_(session.clock().now()),
        deadline_(gives_up_after ? started_ + *gives_up_after : Instant::max()) {}

  Result<ExitCode> run() {
    KV_TRY(find_members());
    if (!options_.verify) return compare();
    copies_.partition = options_.partition;
    KV_ASSIGN(verified_, verify_copies(session_, copies_, deadline_, messages_));
    const Result<ExitCode> compared = compare();
    const ExitCode code = compared ? *compared : tell_failure(messages_, compared.error());
    return verified_.alone > 0 ? combine(code, ExitCode::corrupt) : code;
  }

  /// Returns when all copies of each partition were last found equal: the latest that any member
  /// tells.
  Result<std::vector<Proof>> latest() {
    if (questions_.empty()) KV_TRY(find_members());
    KV_ASSIGN(const std::vector<Proof> proofs, ask("proofs", kLatestTimeout));
    std::map<std::pair<uint64_t, uint64_t>, Proof> found;
    for (const Proof& proof : proofs) {
      Proof& latest = found.try_emplace({proof.placement, proof.partition}, proof).first->second;
      if (proof.seconds)
        latest.seconds = std::min(latest.seconds.value_or(*proof.seconds), *proof.seconds);
    }
    std::vector<Proof> all;
    for (auto& [partition, proof] : found) all.push_back(std::move(proof));
    return all;
  }
  /// Asks these coordinators in place of all members'.
  void ask_at(const std::vector<Endpoint>& coordinators) {
    for (const Endpoint& endpoint : coordinators) questions_.push_back({endpoint, "", Report()});
  }

 private:
  Result<ExitCode> compare() {
    const Instant begun = session_.clock().now();
    KV_ASSIGN(std::vector<Proof> proofs, ask(options_.show ? "proofs" : "repair"));
    if (proofs.empty() && verified_.copies == 0)
      return fail(ErrorKind::not_found, "there is no such partition with another copy");
    if (options_.show) return show(proofs);
    Instant progress = begun;
    // A proof's age is as of the answer, and some answers take long: what is older than the time
    // from the begin to the question may be from before the begin.
    Instant asked = begun;
    size_t before = 0;
    const char* verb = "repair";
    for (LongWait wait(session_.client());;) {
      const Instant now = session_.clock().now();
      const size_t proven = count_since(proofs, asked - begun);
      if (proven == proofs.size()) return end(proofs, now - started_);
      if (proven > before) progress = now;
      before = std::max(before, proven);
      KV_TRY(check_away(proofs, asked - begun));
      const Duration left = deadline_ - now;
      if (left <= Duration::zero() || now - progress >= kPatience)
        return fail(ErrorKind::unavailable, counted(proven, proofs.size()) + ", and no more in " +
                                                std::to_string((now - progress) / 1s) + " s" +
                                                what_blocks());
      if (wait.is_due())
        messages_.say(counted(proven, proofs.size()) +
                      (now - progress >= kStall ? what_blocks() : ""));
      wait.pause();
      asked = session_.clock().now();
      // The first comparisons are too close to the begin to count for sure. The second ones do.
      KV_ASSIGN(proofs, ask(std::exchange(verb, "proofs"), left));
    }
  }

  std::string what_blocks() {
    return blockers_text(survey(session_.client(), session_.clock(), {.timeout = kLatestTimeout}));
  }

  Status find_members() {
    const Duration timeout = session_.settings().timeout;
    KV_ASSIGN(const Informed told,
              ask_first(session_.client(), session_.clock(), "cluster", Report(), timeout));
    for (const Report& row : told.report.find("members")->elements()) {
      const uint64_t number = number_at(row, {"member"});
      if (options_.member && *options_.member != number) continue;
      questions_.push_back({text_at(row, {"endpoint"}), "", Report()});
      const std::string state = text_at(row, {"state"});
      if (state != "dead" && (state != "standby" || number_at(row, {"slots"}) > 0))
        copies_.members[number] = questions_.back().endpoint;
    }
    if (questions_.empty())
      return fail(ErrorKind::not_found,
                  "there is no member " + std::to_string(options_.member.value_or(0)));
    if (!options_.keyspace) return {};
    KV_ASSIGN(const Report keyspaces, list_keyspaces(session_.client(), session_.clock(), timeout));
    KV_ASSIGN(const Report keyspace, keyspace_of(keyspaces, *options_.keyspace));
    copies_.placement = number_at(keyspace, {"placement"});
    return {};
  }

  /// A member that does not answer has nothing to say: the others tell that it is away.
  Result<std::vector<Proof>> ask(const char* verb, Duration timeout_max = Duration::max()) {
    for (Question& question : questions_) question.verb = verb;
    const auto answers =
        ask_each(session_.client(), questions_, std::min(session_.settings().timeout, timeout_max));
    std::vector<Proof> proofs;
    std::string silence;
    ErrorKind kind = ErrorKind::unavailable;
    bool any = false;
    for (const Result<Report>& answer : answers) {
      const Report* told = answer ? find_at(*answer, {verb, "partitions"}) : nullptr;
      if (!answer) silence = answer.error().what;
      if (!answer && answer.error().kind == ErrorKind::denied) kind = ErrorKind::denied;
      any = any || told != nullptr;
      if (told == nullptr) continue;
      for (const Report& row : told->elements()) add(number_at(*answer, {"member"}), row, &proofs);
    }
    if (any) return proofs;
    if (options_.member && !silence.empty() && kind == ErrorKind::unavailable)
      silence = "member " + std::to_string(*options_.member) + " does not answer: " + silence;
    return fail(kind, silence.empty() ? "no kv-repair answers" : silence);
  }

  void add(uint64_t member, const Report& row, std::vector<Proof>* proofs) const {
    Proof proof{member, number_at(row, {"placement"}), number_at(row, {"partition"}), {}, {}};
    if (options_.partition && *options_.partition != proof.partition) return;
    if (copies_.placement && *copies_.placement != proof.placement) return;
    const Report* seconds = row.find("seconds_since_proven_equal");
    if (seconds != nullptr) proof.seconds = seconds->as_real();
    const Report* away = row.find("away");
    if (away != nullptr)
      for (const Report& other : away->elements())
        proof.away.push_back(other.as_unsigned().value_or(0));
    proofs->push_back(std::move(proof));
  }

  static bool is_proven(const Proof& proof, Duration within) {
    return proof.seconds && *proof.seconds <= seconds_of(within);
  }
  static size_t count_since(const std::vector<Proof>& proofs, Duration within) {
    return static_cast<size_t>(std::count_if(
        proofs.begin(), proofs.end(), [within](const Proof& p) { return is_proven(p, within); }));
  }
  static std::string counted(size_t proven, size_t all) {
    return std::to_string(proven) + " of " + std::to_string(all) + " copies are proven equal";
  }

  /// Copies that members who are away have, too, cannot be proven. Errors: unavailable, if no
  /// others are left.
  static Status check_away(const std::vector<Proof>& proofs, Duration within) {
    std::set<uint64_t> away;
    for (const Proof& proof : proofs) {
      if (is_proven(proof, within)) continue;
      if (proof.away.empty()) return {};
      away.insert(proof.away.begin(), proof.away.end());
    }
    std::string members;
    for (const uint64_t member : away)
      members += (members.empty() ? "" : ", ") + std::to_string(member);
    return fail(ErrorKind::unavailable,
                counted(count_since(proofs, within), proofs.size()) +
                    "; the others have one at a member that is away: " + members);
  }

  Result<ExitCode> end(const std::vector<Proof>& proofs, Duration took) {
    if (options_.json) {
      Report report =
          Report::object().set("copies", proofs.size()).set("seconds", seconds_of(took));
      if (options_.verify) report.set("damaged", verified_.damaged);
      return print(messages_, json_line(report));
    }
    if (!proofs.empty()) messages_.say(counted(proofs.size(), proofs.size()));
    return ExitCode::done;
  }

  Result<ExitCode> show(const std::vector<Proof>& proofs) {
    Report all = Report::array();
    TextTable table({"MEMBER", "PLACEMENT", "PARTITION", "PROVEN"});
    std::set<uint64_t> away;
    for (const Proof& proof : proofs) {
      away.insert(proof.away.begin(), proof.away.end());
      all.append(with_proof(Report::object().set("member", proof.member), proof));
      table.add(
          {std::to_string(proof.member), std::to_string(proof.placement),
           std::to_string(proof.partition),
           proof.seconds ? std::to_string(static_cast<uint64_t>(*proof.seconds)) + "s" : "-"});
    }
    for (const uint64_t member : away)
      messages_.say("member " + std::to_string(member) +
                    " is away, so its partitions are not compared");
    return print(messages_, options_.json ? json_line(all) : table.text());
  }

  Session& session_;
  const RepairOptions& options_;
  const Messages& messages_;
  const Instant started_, deadline_;
  CopiesToVerify copies_;
  CopyCounts verified_;
  std::vector<Question> questions_;
};

}  // namespace

ExitCode run_repair(const RepairOptions& options, const ClientFlags& flags,
                    const Messages& messages) {
  if (options.show && options.verify)
    return tell_usage(messages, "--show begins nothing, so it does not go with --verify");
  if (options.reclaim && (options.show || options.verify || options.partition || options.keyspace))
    return tell_usage(messages,
                      "--reclaim compares nothing, and covers all partitions: it goes only with "
                      "--member, --json and --timeout");
  auto session = Session::open(flags);
  if (!session) return tell_failure(messages, session.error());
  std::optional<Duration> gives_up_after;
  if (flags.timeout) gives_up_after = session->settings().timeout;
  ReclaimOptions reclaim{.member = options.member, .json = options.json};
  if (gives_up_after) reclaim.deadline = session->clock().now() + *gives_up_after;
  const Result<ExitCode> code = options.reclaim
                                    ? reclaim_space(*session, reclaim, messages)
                                    : RepairNow(*session, options, messages, gives_up_after).run();
  return code ? *code : tell_failure(messages, code.error());
}

std::optional<double> seconds_since_proven_equal(Session& session, const std::string& keyspace,
                                                 uint64_t partition, const Messages& messages) {
  RepairOptions options;
  options.keyspace = keyspace;
  options.partition = partition;
  const auto proofs = RepairNow(session, options, messages).latest();
  return proofs && !proofs->empty() ? proofs->front().seconds : std::nullopt;
}

Report proofs_of_partitions(Session& session, const std::vector<Endpoint>& coordinators,
                            const Messages& messages) {
  Report all = Report::array();
  if (coordinators.empty()) return all;
  const RepairOptions options;
  RepairNow command(session, options, messages);
  command.ask_at(coordinators);
  const auto proofs = command.latest();
  if (!proofs) return all;
  for (const Proof& proof : *proofs) all.append(with_proof(Report::object(), proof));
  return all;
}

}  // namespace kv
