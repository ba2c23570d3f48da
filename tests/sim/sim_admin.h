// Runs the code of the real admin commands against a simulated cluster. Where a command waits for
// an answer or pauses, the scheduler runs. A loss that a command announces before it acts is
// excused in the history, for the keyspaces that it names.
//
// Single-threaded. The cluster must outlive it. REQUIRES: no task of the scheduler calls it.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "libkv/cli/exit_code.h"
#include "libkv/command/session.h"
#include "tests/sim/sim_cluster.h"

namespace kv {

struct CommandResult {
  ExitCode code = ExitCode::done;
  std::string text;  ///< What the command printed and said.

  bool says(std::string_view part) const { return text.find(part) != std::string::npos; }
};

std::vector<std::string> words_of(const std::string& text);

class SimAdmin final : public AdminNetwork {
 public:
  SimAdmin(SimCluster& cluster, uint64_t seed) : cluster_(cluster), random_(seed) {}

  /// Returns a session that lists the coordinators of all members, beginning with any of them.
  Session session();
  /// Runs `kv-member ARGUMENTS --yes`.
  CommandResult run_member(const std::string& arguments);
  /// Runs `kv-keyspace alter ARGUMENTS --yes`, with --n, --placement, --r, --w and --strict.
  CommandResult run_alter(const std::string& arguments);
  /// Starts a machine that has never been a member. Returns null if none is left.
  SimMember* start_spare();
  /// Excuses the keyspaces that `text` names as harmed, from `since` on.
  void excuse_announced(const std::string& text, const SimCluster::Mark& since);
  /// Calls `task` once, just before the next command proposes its map.
  void before_next_proposal(std::function<void()> task) { before_proposal_ = std::move(task); }

  std::vector<Result<msg::Told>> ask(const std::vector<Question>& questions,
                                     Duration timeout) override;
  Result<Frame> exchange(const Endpoint& endpoint, Frame frame, Instant deadline) override;
  void sleep(Duration time) override { cluster_.run_for(time); }

 private:
  void run_until(Instant deadline, const std::function<bool()>& is_done);

  SimCluster& cluster_;
  Random random_;
  size_t spares_used_ = 0;
  std::vector<Endpoint> endpoints_;
  std::function<void()> before_proposal_;
};

}  // namespace kv
