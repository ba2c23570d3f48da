#include "tests/sim/centre_faults.h"

#include <set>

namespace kv {

Duration CentreFaults::between(Duration min, Duration max) {
  return min +
         Duration(static_cast<int64_t>(random_.below(static_cast<uint64_t>((max - min).count()))));
}

void CentreFaults::advance() {
  if (network_.steps.empty()) plan_network_fault();
  if (processes_.steps.empty()) plan_process_fault();
  advance(&network_);
  advance(&processes_);
}

void CentreFaults::advance(Lane* lane) {
  const Instant now = cluster_.scheduler().now();
  if (lane->last == Instant()) lane->last = now;
  for (; !lane->steps.empty() && now >= lane->last + lane->steps.front().after;
       lane->steps.pop_front()) {
    lane->steps.front().take();
    lane->last = now;
  }
}

void CentreFaults::heal() {
  network_ = processes_ = {};
  cluster_.network().heal_all();
  for (const auto& member : cluster_.members())
    if (const Status started = member->start_all(); !started)
      cluster_.history().violation("a member does not start: " + started.error().what);
}

std::vector<SimMember*> CentreFaults::members_of_any_centre() {
  const uint64_t centre = random_.below(cluster_.centres());
  std::vector<SimMember*> members;
  for (const auto& member : cluster_.members())
    if (cluster_.centre_of(member->number()) == centre) members.push_back(member.get());
  return members;
}

void CentreFaults::split(const std::function<bool(SimHost)>& is_apart, bool with_applications) {
  std::vector<SimHost> hosts;
  for (const auto& member : cluster_.members()) hosts.push_back(member->number());
  for (const auto& [host, centre] : applications_)
    if (with_applications) hosts.push_back(host);
  std::string apart;
  for (const SimHost one : hosts) {
    if (is_apart(one)) apart += " " + std::to_string(one);
    for (const SimHost other : hosts)
      if (is_apart(one) != is_apart(other)) cluster_.network().cut(one, other);
  }
  cluster_.trace().info("split", {{"apart", apart}});
}

void CentreFaults::plan_network_fault() {
  const std::vector<SimMember*> members = members_of_any_centre();
  std::set<SimHost> apart;
  std::function<void()> strike;
  if (random_.chance(0.25)) {
    strike = [this, members] {
      cluster_.trace().info("dark", {{"centre", cluster_.centre_of(members.front()->number())}});
      for (const SimMember* member : members) cluster_.network().darken(member->number());
    };
  } else if (random_.chance(0.35)) {
    while (apart.size() < cluster_.members().size() / 2)
      apart.insert(1 + static_cast<SimHost>(random_.below(cluster_.members().size())));
    strike = [this, apart] {
      split([&apart](SimHost host) { return apart.contains(host); }, false);
    };
  } else {
    for (const SimMember* member : members) apart.insert(member->number());
    for (const auto& [host, centre] : applications_)
      if (centre == cluster_.centre_of(members.front()->number())) apart.insert(host);
    strike = [this, apart, with_applications = random_.chance(0.4)] {
      split([&apart](SimHost host) { return apart.contains(host); }, with_applications);
    };
  }
  network_.steps.push_back({between(1s, 10s), std::move(strike)});
  network_.steps.push_back({random_.chance(0.3) ? between(200ms, 12s) : between(30s, 60s), [this] {
                              cluster_.trace().info("healed", {});
                              cluster_.network().heal_all();
                            }});
}

void CentreFaults::plan_restart(const std::vector<SimMember*>& members, bool is_whole,
                                Duration after) {
  processes_.steps.push_back({after, [members, is_whole] {
                                for (SimMember* member : members)
                                  is_whole ? member->kill_all()
                                           : member->kill(DaemonKind::coordinator);
                              }});
  processes_.steps.push_back({between(50ms, 1s), [members] {
                                for (SimMember* member : members)
                                  static_cast<void>(member->start_all());
                              }});
}

void CentreFaults::plan_process_fault() {
  const std::vector<SimMember*> members = members_of_any_centre();
  SimMember* const one = members[random_.below(members.size())];
  const Duration calm = between(1s, 15s);
  const double kind = random_.unit();
  if (kind < 0.5) {
    const bool is_whole = random_.chance(0.2);
    for (SimMember* member : members)
      plan_restart({member}, is_whole, member == members.front() ? calm : between(1500ms, 3s));
  } else if (kind < 0.65) {
    plan_restart(members, false, calm);
  } else if (kind < 0.8) {
    const Duration time = between(50ms, 5s);
    processes_.steps.push_back({calm, [one, time] { one->stall(DaemonKind::coordinator, time); }});
  } else {
    const CrashPolicy policy = crash_policies().at(random_.below(crash_policies().size()));
    processes_.steps.push_back({calm, [one, policy] { one->lose_power(policy); }});
    processes_.steps.push_back({between(1s, 20s), [one] { static_cast<void>(one->start_all()); }});
  }
}

}  // namespace kv
