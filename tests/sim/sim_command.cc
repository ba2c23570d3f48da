#include "tests/sim/sim_command.h"

namespace kv {

namespace {

SimApplicationOptions draw_command(SimCluster& cluster, SimHost host, uint64_t seed) {
  Random random(seed);
  SimApplicationOptions options;
  options.seed = random.next();
  options.host = host;
  const std::vector<MemberInfo>& members = cluster.map().members;
  for (size_t i = 0; i < members.size(); ++i)
    options.listed.push_back(members[(seed % members.size() + i) % members.size()].number);
  options.routes = random.chance(0.5);
  options.pauses_timeouts = true;
  if (seed % 4 == 0) options.sockets.clock = kSimClock;
  if (random.chance(0.5)) options.sockets.buffer_bytes = size_t{256} << random.below(6);
  // A gateway never blocks, so its client may delay frames for a saturated coordinator.
  if (seed % 4 == 1) {
    options.is_daemon = options.routes = true;
    options.pauses_timeouts = false;
  }
  return options;
}

}  // namespace

SimCommand::SimCommand(SimCluster& cluster, SimHost host, uint64_t seed)
    : SimApplication(cluster, draw_command(cluster, host, seed)) {
  run();
}

void SimCommand::start(ClientMessage request, std::function<void(ClientReply)> done) {
  input_.emplace_back(std::move(request), std::move(done));
  run();
}

void SimCommand::unblock() {
  next_block_ = Instant::max();
  if (blocked_until_) blocked_until_ = Instant();
  run();
}

Instant SimCommand::next_wake() const {
  return blocked_until_.value_or(SimApplication::next_wake());
}

void SimCommand::advance(Instant /*now*/) {
  for (auto& [request, done] : std::exchange(input_, {}))
    client().start(std::move(request), std::move(done));
}

void SimCommand::end_of_turn(Instant now) {
  if (blocked_until_ > now) return;
  if (std::exchange(blocked_until_, std::nullopt)) {
    cluster().trace().info("unblocked", {{"host", options().host}});
    if (random().chance(0.5)) advance(now);
    client().turn(Duration::zero());
  } else {
    finish_poll();
  }
  advance(now);
  if (options().is_daemon) return client().turn(Duration::zero());
  if (now < next_block_ || random().chance(0.5)) client().flush();
  if (now < next_block_) return;
  cluster().trace().info("blocked", {{"host", options().host}});
  blocked_until_ = now + 1ms * static_cast<int>(random().below(random().chance(0.7) ? 500 : 8000));
  next_block_ = *blocked_until_ + 1ms * static_cast<int>(random().below(1500));
}

}  // namespace kv
