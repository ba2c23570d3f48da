#include "tests/sim/centre_scenario.h"

#include <algorithm>

#include "tests/sim/centre_faults.h"
#include "tests/sim/sim_application.h"

namespace kv {

namespace {

class CentreScenario {
 public:
  CentreScenario(SimCluster& cluster, CentreChecker& checker, const CentreRun& run)
      : cluster_(cluster), run_(run), random_(run.seed), checker_(checker) {}

  void run();

 private:
  static constexpr SimHost kFirstHost = 700'000;
  static constexpr unsigned kWriters = 30, kFollowers = 12;
  static constexpr Duration kStep = 50ms;

  void make_applications();
  SimApplicationOptions draw_options(SimHost host);
  bool run_until(const std::function<bool()>& is_over, Duration limit);
  bool has_stopped() { return run_.stops_at_violation && !cluster_.history().violations().empty(); }

  SimCluster& cluster_;
  const CentreRun run_;
  Random random_;
  CentreChecker& checker_;
  std::map<SimHost, unsigned> centres_;  // Of the applications.
  std::vector<std::unique_ptr<SimWriter>> writers_;
  std::vector<std::unique_ptr<SimFollower>> followers_;
};

/// An application lists one coordinator of each data centre, or all of them. Those of its own data
/// centre come first.
SimApplicationOptions CentreScenario::draw_options(SimHost host) {
  SimApplicationOptions options;
  options.seed = random_.next();
  options.host = host;
  options.routes = random_.chance(0.7);
  options.is_daemon = random_.chance(0.25);
  const auto own = static_cast<unsigned>(random_.below(cluster_.centres()));
  centres_[host] = own;
  cluster_.network().place(host, own);
  const bool lists_all = random_.chance(0.4);
  for (unsigned i = 0; i < cluster_.centres(); ++i) {
    std::vector<MemberNumber> members;
    for (const MemberInfo& member : cluster_.map().members)
      if (cluster_.centre_of(member.number) == (own + i) % cluster_.centres())
        members.push_back(member.number);
    const size_t first = random_.below(members.size());
    for (size_t j = 0; j < (lists_all ? members.size() : 1); ++j)
      options.listed.push_back(members[(first + j) % members.size()]);
  }
  std::string listed;
  for (const MemberNumber member : options.listed) listed += " " + std::to_string(member);
  cluster_.trace().info("application", {{"host", host},
                                        {"listed", listed},
                                        {"routes", options.routes},
                                        {"daemon", options.is_daemon}});
  return options;
}

void CentreScenario::make_applications() {
  std::vector<SimHost> hosts;
  for (SimHost i = 0; i < kWriters; ++i) hosts.push_back(kFirstHost + i);
  for (const SimHost host : hosts)
    writers_.push_back(std::make_unique<SimWriter>(cluster_, checker_, draw_options(host), hosts));
  for (SimHost i = 0; i < kFollowers; ++i) {
    WatchTarget target;
    target.keyspace = SimWriter::kKeyspaces.at(random_.below(SimWriter::kKeyspaces.size()));
    // Other clients' keys keep a watch of a whole keyspace busy.
    if (random_.chance(0.5))
      target.keys = {SimWriter::key_name(target.keyspace, hosts[random_.below(kWriters)])};
    SimApplicationOptions options = draw_options(kFirstHost + kWriters + i);
    options.is_daemon = true;
    followers_.push_back(std::make_unique<SimFollower>(cluster_, checker_, options, target));
  }
}

/// Returns false if the time has run out first.
bool CentreScenario::run_until(const std::function<bool()>& is_over, Duration limit) {
  for (Duration done{}; done < limit; done += kStep) {
    if (is_over() || has_stopped()) return true;
    cluster_.run_for(kStep);
    if (done % 1s == Duration::zero())
      for (const auto& follower : followers_) follower->check();
  }
  return false;
}

void CentreScenario::run() {
  constexpr std::array<Duration, 5> kDistances = {1ms, 10ms, 40ms, 80ms, 150ms};
  const Duration distance = kDistances.at(random_.below(kDistances.size()));
  cluster_.network().set_centre_distance(distance);
  cluster_.trace().info("distance", {{"seconds", seconds_of(distance)}});
  make_applications();
  CentreFaults faults(cluster_, centres_, random_.next());
  const auto strike = [&] {
    if (run_.has_faults) faults.advance();
    return false;
  };
  run_until(strike, run_.time);

  // The applications that have been idle for longest wake up while the faults still last.
  for (const auto& writer : writers_) writer->finish();
  if (!run_until([this] { return std::ranges::all_of(writers_, &SimWriter::is_done); }, 60s))
    cluster_.history().violation("an application never had its answer");
  faults.heal();
  if (has_stopped()) return;

  // If the cluster does not settle, the caller reports that.
  if (std::string why; !cluster_.settle(180s, &why)) return;
  run_until([this] { return std::ranges::all_of(followers_, &SimFollower::is_in_sync); },
            WatchChecker::kDelayMax);
  for (const auto& follower : followers_) follower->check_at_rest();
}

}  // namespace

void run_centres(SimCluster& cluster, CentreChecker& checker, const CentreRun& run) {
  CentreScenario(cluster, checker, run).run();
}

}  // namespace kv
