#include "libkv/command/admin/reclaim_command.h"

#include <algorithm>
#include <set>
#include <string>
#include <vector>

#include "libkv/cli/units.h"
#include "libkv/command/admin/long_wait.h"
#include "libkv/command/ask_coordinators.h"
#include "libkv/command/outcome.h"
#include "libkv/command/report_path.h"
#include "libkv/command/status/cluster_status.h"
#include "libkv/command/status/space.h"
#include "libkv/command/text_table.h"

namespace kv {

namespace {

/// A daemon that has answered once may be silent for this long, as it is during a restart.
constexpr Duration kReclaimSilenceMax = 30s;

/// One member's part in one of the two steps.
struct ReclaimTask {
  uint64_t member = 0;
  Endpoint endpoint;
  std::optional<uint64_t> begun_by = {};  ///< Names the process that is doing the work.
  std::optional<Instant> heard_at = {};
  Report last = {};  ///< The daemon's last answer.
  std::string failure = {};
  bool is_over = false;
  bool leads = false;  ///< Its last answer said that it leads purges.
};

class Reclaim {
 public:
  Reclaim(Session& session, const ReclaimOptions& options, const Messages& messages)
      : session_(session), options_(options), messages_(messages) {}

  Result<ExitCode> run() {
    KV_ASSIGN(std::vector<ReclaimTask> purges, members());
    std::vector<ReclaimTask> compactions = purges;
    std::erase_if(compactions, [this](const ReclaimTask& each) {
      return options_.member.value_or(each.member) != each.member;
    });
    if (compactions.empty())
      return fail(ErrorKind::not_found,
                  "there is no member " + std::to_string(options_.member.value_or(0)));
    // This also has the kv-nodes count their records, while the purge runs.
    std::vector<ReclaimTask> before = compactions;
    KV_TRY(poll("compact", false, &before));
    KV_TRY(wait_for("purge", "purging deleted and expired keys", &purges));
    KV_TRY(wait_for("compact", "compacting", &compactions));
    // A member that was removed meanwhile has nothing left to do.
    if (const auto remaining = members()) {
      for (std::vector<ReclaimTask>* tasks : {&purges, &compactions})
        for (ReclaimTask& task : *tasks)
          if (std::ranges::count(*remaining, task.member, &ReclaimTask::member) == 0)
            task.failure.clear();
    }
    const std::set<std::string> problems = problems_of(purges, compactions);
    for (const std::string& problem : problems) messages_.say(problem);
    return combine(print_sizes(before, compactions),
                   problems.empty() ? ExitCode::done : ExitCode::unavailable);
  }

 private:
  Result<std::vector<ReclaimTask>> members() {
    KV_ASSIGN(const Informed told, ask_first(session_.client(), session_.clock(), "cluster",
                                             Report(), session_.settings().timeout));
    std::vector<ReclaimTask> tasks;
    for (const Report& row : elements_at(told.report, {"members"}))
      if (text_at(row, {"state"}) != "dead")
        tasks.push_back({number_at(row, {"member"}), text_at(row, {"endpoint"})});
    return tasks;
  }

  /// Asks the members whose task is not over. With `may_begin`, those that have not begun do so.
  Status poll(const std::string& verb, bool may_begin, std::vector<ReclaimTask>* tasks) {
    std::vector<ReclaimTask*> asked;
    std::vector<Question> questions;
    for (ReclaimTask& task : *tasks) {
      if (task.is_over) continue;
      asked.push_back(&task);
      questions.push_back({task.endpoint, verb, Report::object()});
      if (may_begin && !task.begun_by) questions.back().arguments.set("begin", true);
    }
    const auto answers = ask_each(session_.client(), questions, session_.settings().timeout);
    for (size_t i = 0; i < asked.size(); ++i) {
      const Result<Report>& answer = answers[i];
      if (!answer && answer.error().kind == ErrorKind::denied) return fail(answer.error());
      if (answer && find_at(*answer, {verb, "process"}) != nullptr) {
        note_answer(copy_at(*answer, {verb}), asked[i]);
      } else {
        note_silence(answer ? text_at(*answer, {verb, "detail"}) : answer.error().what, asked[i]);
      }
    }
    return {};
  }

  void note_answer(Report answer, ReclaimTask* task) {
    task->heard_at = session_.clock().now();
    const uint64_t process = number_at(answer, {"process"});
    // A daemon that has restarted has forgotten its task.
    if (task->begun_by != process) task->begun_by.reset();
    if (flag_at(answer, {"begun"})) task->begun_by = process;
    task->is_over = task->begun_by && number_at(answer, {"left"}) == 0;
    task->leads = flag_at(answer, {"leads"});
    task->last = std::move(answer);
  }

  void note_silence(const std::string& why, ReclaimTask* task) {
    if (task->heard_at && session_.clock().now() - *task->heard_at < kReclaimSilenceMax) return;
    task->is_over = true;
    task->last = {};
    task->failure = why.empty() ? "it does not answer" : why;
  }

  Status wait_for(const std::string& verb, const std::string& activity,
                  std::vector<ReclaimTask>* tasks) {
    for (LongWait wait(session_.client());; wait.pause()) {
      KV_TRY(poll(verb, true, tasks));
      std::vector<MemberNumber> working;
      for (const ReclaimTask& task : *tasks)
        if (!task.is_over) working.push_back(static_cast<MemberNumber>(task.member));
      if (working.empty()) return {};
      const std::string progress = working.size() == 1
                                       ? "member " + listed(working) + " is still " + activity
                                       : "members " + listed(working) + " are still " + activity;
      if (session_.clock().now() >= options_.deadline)
        return fail(ErrorKind::unavailable, "the time is over: " + progress);
      if (wait.is_due()) messages_.say(progress);
    }
  }

  static std::set<std::string> problems_of(const std::vector<ReclaimTask>& purges,
                                           const std::vector<ReclaimTask>& compactions) {
    std::set<std::string> problems;
    for (const ReclaimTask& task : purges) {
      if (task.leads && !task.failure.empty())
        problems.insert("the kv-repair of member " + std::to_string(task.member) +
                        " has not finished its purge (" + task.failure +
                        "): see kv-status, and run this again");
      for (const Report& each : elements_at(task.last, {"obstacles"}))
        problems.insert(
            "some dead records stay: their purge waits for " +
            purge_obstacle_text(text_at(each, {"kind"}),
                                static_cast<MemberNumber>(number_at(each, {"member"}))));
    }
    if (std::ranges::none_of(purges, &ReclaimTask::leads))
      problems.insert(
          "nothing was purged, because the kv-repair that leads purges has not answered: "
          "see kv-status");
    for (const ReclaimTask& task : compactions) {
      const std::string why = task.failure.empty() ? text_at(task.last, {"failure"}) : task.failure;
      if (!why.empty())
        problems.insert("member " + std::to_string(task.member) +
                        " has not finished its compaction: " + why);
    }
    return problems;
  }

  ExitCode print_sizes(const std::vector<ReclaimTask>& before,
                       const std::vector<ReclaimTask>& after) {
    const auto cell = [](const Report& bytes) {
      return bytes.as_unsigned() ? size_text(bytes.as_unsigned().value_or(0)) : "-";
    };
    Report rows = Report::array();
    TextTable table({"MEMBER", "BEFORE", "AFTER"});
    for (size_t i = 0; i < after.size(); ++i) {
      const Report from = copy_at(before[i].last, {"disk_bytes"});
      const Report to = copy_at(after[i].last, {"disk_bytes"});
      table.add({std::to_string(after[i].member), cell(from), cell(to)});
      rows.append(Report::object()
                      .set("member", after[i].member)
                      .set("bytes_before", from)
                      .set("bytes_after", to));
    }
    return print(messages_, options_.json ? json_line(rows) : table.text());
  }

  Session& session_;
  const ReclaimOptions& options_;
  const Messages& messages_;
};

}  // namespace

Result<ExitCode> reclaim_space(Session& session, const ReclaimOptions& options,
                               const Messages& messages) {
  return Reclaim(session, options, messages).run();
}

}  // namespace kv
