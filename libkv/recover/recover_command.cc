#include "libkv/recover/recover_command.h"

#include <algorithm>
#include <cstring>
#include <filesystem>

#include <glob.h>
#include <sys/stat.h>
#include <unistd.h>

#include "libkv/base/posix_environment.h"
#include "libkv/base/thread_executor.h"
#include "libkv/cli/daemon_options.h"
#include "libkv/cli/setting_text.h"
#include "libkv/cli/units.h"
#include "libkv/command/ask_coordinators.h"
#include "libkv/command/outcome.h"
#include "libkv/command/report_path.h"
#include "libkv/command/session.h"
#include "libkv/frontend/client_setup.h"
#include "libkv/recover/member_directories.h"
#include "libkv/recover/recovery_files.h"

namespace kv {

namespace {

/// Root takes on the identity of a directory's owner while this lives, so that the daemons can open
/// the files that it creates there.
class AsOwner {
 public:
  explicit AsOwner(const std::string& directory) {
    struct stat found {};
    if (::geteuid() != 0 || ::stat(directory.c_str(), &found) != 0 || found.st_uid == 0) return;
    has_changed_ = ::setegid(found.st_gid) == 0 && ::seteuid(found.st_uid) == 0;
  }
  AsOwner(const AsOwner&) = delete;
  AsOwner& operator=(const AsOwner&) = delete;
  ~AsOwner() {
    if (has_changed_) KV_ASSERT(::seteuid(0) == 0 && ::setegid(group_) == 0);
  }

 private:
  const gid_t group_ = ::getegid();
  bool has_changed_ = false;
};

Error in_file(const std::string& path, const Error& error) {
  return {error.kind, path + ": " + error.what};
}

Error advise_to_stop(Error error, uint64_t member) {
  if (error.kind == ErrorKind::locked)
    error.what += ": stop all daemons of member " + std::to_string(member) + " first";
  return error;
}

Result<std::vector<std::string>> settings_files(std::vector<std::string> named) {
  if (!named.empty()) return named;
  glob_t found{};
  if (::glob("/etc/kv/member-*.toml", 0, nullptr, &found) == 0)
    named.assign(found.gl_pathv, found.gl_pathv + found.gl_pathc);
  ::globfree(&found);
  if (!named.empty()) return named;
  return fail(ErrorKind::invalid, "there is no /etc/kv/member-N.toml: name the member's kv.toml");
}

MemberInfo member_in(const MemberSettings& settings) {
  MemberInfo member;
  member.number = static_cast<MemberNumber>(settings.member);
  member.endpoints[static_cast<int>(DaemonKind::node)] = settings.node_endpoint;
  member.endpoints[static_cast<int>(DaemonKind::gossip)] = settings.gossip_endpoint;
  member.endpoints[static_cast<int>(DaemonKind::coordinator)] = settings.coordinator_endpoint;
  member.endpoints[static_cast<int>(DaemonKind::repair)] = settings.repair_endpoint;
  return member;
}

/// Asks the kv-gossips at the map's addresses.
Result<std::set<MemberNumber>> running_members(const ClusterMap& map, const std::string& key_file) {
  KV_ASSIGN(const CurveKeys keys, keys_in(key_file));
  std::vector<Question> questions;
  for (const MemberInfo& member : map.members)
    if (!map.is_dead(member.number))
      questions.push_back({member.endpoint(DaemonKind::gossip), "status", Report()});
  const std::string cluster = map.cluster.to_hex();
  std::set<MemberNumber> running;
  for (const Result<Report>& answer : ask_each(keys, questions, 2s))
    if (answer && text_at(*answer, {"cluster"}) == cluster)
      running.insert(static_cast<MemberNumber>(number_at(*answer, {"member"})));
  return running;
}

Result<std::set<MemberNumber>> parse_lost(const std::optional<std::string>& text) {
  std::set<MemberNumber> members;
  for (const std::string& word : split_list(text.value_or(""))) {
    const Result<uint64_t> number = parse_number(word);
    if (!number || *number < 1 || *number > UINT16_MAX)
      return fail(ErrorKind::invalid, "--lost " + *text + ": not a list of members, such as 2,3");
    members.insert(static_cast<MemberNumber>(*number));
  }
  return members;
}

std::string recovery_text(const RecoveryPlan& plan) {
  std::string text = "recovery of cluster " + plan.recovery.from.to_hex() +
                     " from its map of epoch " + std::to_string(plan.recovery.based_on) + ":\n";
  for (const std::string& step : plan.steps) text += "  " + step + "\n";
  text += plan.losses.empty() ? "nothing is lost\n" : "what is lost:\n";
  for (const std::string& loss : plan.losses) text += "  " + loss + "\n";
  return text;
}

Report recovery_report(const RecoveryPlan& plan) {
  Report steps = Report::array(), losses = Report::array();
  for (const std::string& step : plan.steps) steps.append(step);
  for (const std::string& loss : plan.losses) losses.append(loss);
  Report report = Report::object().set("cluster", plan.recovery.from.to_hex());
  report.set("epoch", plan.recovery.based_on)
      .set("new_cluster", plan.recovery.map.cluster.to_hex());
  return report.set("steps", std::move(steps)).set("losses", std::move(losses));
}

class RecoverCommand {
 public:
  RecoverCommand(const RecoverOptions& options, const Messages& messages)
      : options_(options), messages_(messages) {}

  Result<ExitCode> state() {
    KV_ASSIGN(const std::vector<std::string> files, settings_files(options_.files));
    if (files.size() != 1)
      return fail(ErrorKind::invalid, "state is for one member: name its kv.toml");
    KV_ASSIGN(const Survivor survivor, read_member(files[0]));
    return print(messages_, encode_survivor(survivor));
  }

  Result<ExitCode> plan() {
    if (options_.files.empty())
      return fail(ErrorKind::invalid,
                  "plan needs the state or the kv.toml of each surviving member");
    if (!options_.output && !options_.dry_run)
      return fail(ErrorKind::invalid, "plan needs --output FILE, or --dry-run");
    KV_ASSIGN(const std::set<MemberNumber> lost, parse_lost(options_.lost));
    std::vector<Survivor> survivors;
    for (const std::string& file : options_.files) {
      KV_ASSIGN(Survivor survivor,
                file.ends_with(".toml") ? read_member(file) : read_file(file, decode_survivor));
      survivors.push_back(std::move(survivor));
    }
    Random random(environment_.entropy());
    KV_ASSIGN(const RecoveryPlan plan,
              plan_recovery(survivors, {lost, options_.new_cluster}, random));
    const ExitCode shown =
        print(messages_, options_.json ? json_line(recovery_report(plan)) : recovery_text(plan));
    if (shown != ExitCode::done || options_.dry_run) return shown;
    KV_ASSIGN(const bool is_agreed, confirm());
    if (!is_agreed) return ExitCode::no;
    KV_TRY(write_new(*options_.output, encode_recovery(plan.recovery)));
    messages_.say("next: run kv-recover apply " + *options_.output +
                  " for each of these members, and then start them");
    return ExitCode::done;
  }

  Result<ExitCode> apply() {
    if (options_.files.empty()) return fail(ErrorKind::invalid, "apply needs the recovery file");
    KV_ASSIGN(const Recovery recovery, read_file(options_.files[0], decode_recovery));
    KV_ASSIGN(const std::vector<std::string> files,
              settings_files({options_.files.begin() + 1, options_.files.end()}));
    ExitCode code = ExitCode::done;
    for (const std::string& file : files)
      if (const Status applied = apply_to(file, recovery); !applied)
        code = combine(code, tell_failure(messages_, applied.error()));
    return code;
  }

 private:
  Result<Survivor> read_member(const std::string& settings_file) {
    KV_ASSIGN(const MemberSettings settings, load_member_settings({.config = settings_file}));
    Result<Survivor> survivor = [&] {
      const AsOwner owner(settings.directory);
      return read_survivor(environment_, settings.directory, member_in(settings));
    }();
    if (!survivor) return fail(advise_to_stop(survivor.error(), settings.member));
    if (!survivor->has_counted)
      messages_.say("member " + std::to_string(settings.member) + " has no data in " +
                    settings.directory + "; if it should have, mount its disk and begin again");
    if (survivor->map) {
      KV_ASSIGN(survivor->running, running_members(*survivor->map, settings.key_file));
    }
    return survivor;
  }

  Status apply_to(const std::string& settings_file, const Recovery& recovery) {
    KV_ASSIGN(const MemberSettings settings, load_member_settings({.config = settings_file}));
    const MemberInfo member = member_in(settings);
    const std::string name = "member " + std::to_string(member.number);
    const MemberInfo* planned = recovery.map.member(member.number);
    if (planned != nullptr && recovery.stores.contains(member.number) &&
        !std::ranges::equal(member.endpoints, planned->endpoints))
      return fail(ErrorKind::invalid,
                  settings_file + ": has other endpoints than the plan has for " + name +
                      ": use the kv.toml that the plan was made with. If that was a copy's, this "
                      "member must not get the recovery");
    const AsOwner owner(settings.directory);
    const Result<bool> is_new =
        apply_recovery(environment_, settings.directory, member.number, recovery);
    if (!is_new) return fail(advise_to_stop(is_new.error(), settings.member));
    messages_.say(name + (*is_new ? " is recovered" : " has this recovery already"));
    return {};
  }

  template <typename Content>
  Result<Content> read_file(const std::string& path, Result<Content> (*decode)(BytesView)) {
    constexpr uint64_t kFileBytesMax = 64u << 20;
    if (!environment_.files.exists(path).value_or(true))
      return fail(ErrorKind::invalid, path + ": there is no such file");
    KV_ASSIGN(const std::unique_ptr<File> file, environment_.files.open(path, OpenMode::read));
    KV_ASSIGN(const uint64_t size, file->size());
    std::string text(std::min(size, kFileBytesMax), '\0');
    KV_TRY(file->read_at(0, text));
    Result<Content> content = decode(text);
    if (!content) return fail(in_file(path, content.error()));
    return content;
  }

  /// A second plan would give another cluster id, so it must not replace one that is half applied.
  Status write_new(const std::string& path, const std::string& text) {
    if (environment_.files.exists(path).value_or(false))
      return fail(ErrorKind::invalid, path +
                                          " exists, and may be applied to some members already: "
                                          "apply it to the others, or remove it if it is unused");
    KV_ASSIGN(const std::unique_ptr<File> file, environment_.files.open(path, OpenMode::write_new));
    KV_TRY(file->write_at(0, text));
    return file->sync();
  }

  Result<bool> confirm() const {
    if (options_.yes) return true;
    if (!can_ask())
      return fail(ErrorKind::invalid,
                  "nothing was written: there is no terminal for a confirmation; --yes agrees");
    if (agree(messages_, "write this recovery?")) return true;
    messages_.say("nothing was written");
    return false;
  }

  const RecoverOptions& options_;
  const Messages& messages_;
  PosixEnvironment posix_;
  ThreadExecutor executor_;
  NullLog log_;
  Environment environment_ = posix_.with(executor_, log_);
};

Result<ExitCode> run_action(const RecoverOptions& options, const Messages& messages) {
  const bool has_plan_options =
      options.output || options.lost || options.new_cluster || options.dry_run || options.json;
  if (options.action != "plan" && has_plan_options)
    return fail(ErrorKind::invalid,
                "--output, --lost, --new-cluster, --dry-run and --json are for plan");
  ::umask(S_IRWXG | S_IRWXO);
  RecoverCommand command(options, messages);
  if (options.action == "state") return command.state();
  if (options.action == "plan") return command.plan();
  if (options.action == "apply") return command.apply();
  return fail(ErrorKind::invalid,
              "there is no action " + options.action + ": state, plan or apply");
}

}  // namespace

ExitCode run_recover(const RecoverOptions& options, const Messages& messages) {
  const Result<ExitCode> code = run_action(options, messages);
  return code ? *code : tell_failure(messages, code.error());
}

}  // namespace kv
