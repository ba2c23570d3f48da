#include "libkv/transport/admission_queue.h"

#include <algorithm>
#include <list>
#include <utility>

#include "libkv/base/contains.h"

namespace kv {

namespace {

/// A sender keeps its turn for this much cost, so that its requests still travel in batches.
constexpr uint64_t kQuantum = 64U << 10;
/// A keyspace may always have this much in flight, whatever the others hold.
constexpr size_t kReservedCost = 128U << 10;
constexpr size_t kFirstValueBytes = 8U << 10;
constexpr Duration kSweepInterval = 20ms, kCleaningInterval = 1s;
constexpr Duration kFlowKeptFor = 3s;

/// A sender's place among those with which it takes turns.
struct Share {
  uint64_t id = 0;
  uint64_t used = 0;  ///< The virtual time at which its next request starts.
  size_t waiting = 0, waiting_bytes = 0;
  std::pair<uint64_t, uint64_t> rank() const { return {used / kQuantum, id}; }
};

/// The senders that have waiting requests, in the order of their turns.
template <typename Member>
class TurnOrder {
 public:
  bool empty() const { return order_.empty(); }
  Member& first() const { return *order_.begin()->second; }
  std::vector<Member*> all() const {
    std::vector<Member*> members;
    members.reserve(order_.size());
    for (const auto& each : order_) members.push_back(each.second);
    return members;
  }
  void add_request(Member& member, size_t bytes) {
    member.waiting_bytes += bytes;
    if (member.waiting++ > 0) return;
    member.used = std::max(member.used, time_ - kQuantum);
    order_.emplace(member.rank(), &member);
  }
  void remove_request(Member& member, size_t bytes) {
    member.waiting_bytes -= bytes;
    if (--member.waiting == 0) order_.erase(member.rank());
  }
  void charge_first(size_t cost) {
    Member& member = first();
    time_ = std::max(time_, member.used);
    member.used += cost;
    if (member.rank() == order_.begin()->first) return;
    auto node = order_.extract(order_.begin());
    node.key() = member.rank();
    order_.insert(std::move(node));
  }

 private:
  std::map<std::pair<uint64_t, uint64_t>, Member*> order_;
  uint64_t time_ = kQuantum;
};

/// The expected sizes of a value and of a page. They rise fast, and fall slowly.
struct ReplySizes {
  std::array<std::optional<size_t>, 2> bytes;

  std::optional<size_t>& of(const AdmissionQueue::Demand& demand) {
    return bytes.at(demand.is_page ? 1 : 0);
  }
  void note(const AdmissionQueue::Demand& demand, size_t reply_bytes) {
    const size_t seen = reply_bytes / demand.values;
    const size_t before = of(demand).value_or(seen);
    of(demand) = seen > before ? (before + seen) / 2 : (7 * before + seen) / 8;
  }
};

}  // namespace

struct AdmissionQueue::Flow : Share {
  struct Entry {
    uint64_t request = 0;
    Demand demand;
    Instant expiry;
  };
  Sender sender;
  Lane* lane = nullptr;
  Account* account = nullptr;
  std::list<Entry> entries;
  Instant latest_expiry{};
  Duration disorder{};  ///< No entry expires more than this before one that is ahead of it.
  ReplySizes sizes;
  size_t in_flight = 0;
  Instant ended_at{};
};

struct AdmissionQueue::Account : Share {
  std::map<uint64_t, Flow> flows;
  TurnOrder<Flow> turns;
};

struct AdmissionQueue::Lane {
  explicit Lane(const Settings& settings) : limit(settings.first_window, settings.wall_offset) {}

  LoadLimit limit;
  std::map<uint64_t, Account> accounts;
  TurnOrder<Account> turns;
  ReplySizes sizes;
  size_t cost = 0;
  std::optional<Instant> served_at;
  Duration latency{};  ///< A moving average.
};

AdmissionQueue::AdmissionQueue(const Settings& settings) : settings_(settings) {}
AdmissionQueue::~AdmissionQueue() = default;

AdmissionQueue::Flow& AdmissionQueue::flow_of(const Sender& sender) {
  if (last_flow_ != nullptr && last_flow_->sender == sender) return *last_flow_;
  std::unique_ptr<Lane>& lane = lanes_[sender.keyspace];
  if (!lane) lane = std::make_unique<Lane>(settings_);
  Account& account = lane->accounts[sender.client];
  account.id = sender.client;
  Flow& flow = account.flows[sender.connection];
  flow.id = sender.connection;
  flow.sender = sender;
  flow.lane = lane.get();
  flow.account = &account;
  last_flow_ = &flow;
  return flow;
}

auto AdmissionQueue::start(Flow& flow, const Demand& demand, Instant now) -> std::optional<Ticket> {
  Lane& lane = *flow.lane;
  const size_t guess = std::max(lane.sizes.of(demand).value_or(0), kFirstValueBytes);
  const size_t cost = demand.cost + demand.values * flow.sizes.of(demand).value_or(guess);
  const size_t free =
      settings_.cost_max - std::min(settings_.cost_max, std::max(cost_, held_bytes_));
  const bool fits = lane.cost + cost <= std::max(free, kReservedCost) ||
                    (lane.cost == 0 && free >= settings_.cost_max / 2);
  if (!fits || !lane.limit.allows_more(now, demand.continues_run)) return std::nullopt;
  cost_ += cost;
  lane.cost += cost;
  ++flow.in_flight;
  return Ticket{&flow, lane.limit.start(cost, now), demand};
}

auto AdmissionQueue::try_start(const Sender& sender, const Demand& demand, Instant now)
    -> std::optional<Ticket> {
  if (now >= next_cleaning_) forget_idle(now);
  Flow& flow = flow_of(sender);
  return flow.lane->turns.empty() ? start(flow, demand, now) : std::nullopt;
}

void AdmissionQueue::end(const Ticket& ticket, std::optional<size_t> reply_bytes, Instant now) {
  Flow& flow = *ticket.flow;
  Lane& lane = *flow.lane;
  cost_ -= ticket.load.cost;
  lane.cost -= ticket.load.cost;
  --flow.in_flight;
  flow.ended_at = now;
  lane.limit.end(ticket.load, reply_bytes.has_value(), now);
  if (!reply_bytes) return;
  lane.served_at = now;
  lane.latency += (now - ticket.load.started - lane.latency) / 16;
  if (ticket.demand.values == 0) return;
  flow.sizes.note(ticket.demand, *reply_bytes);
  lane.sizes.note(ticket.demand, *reply_bytes);
}

void AdmissionQueue::wait(const Sender& sender, const Demand& demand, uint64_t request,
                          Instant expiry) {
  Flow& flow = flow_of(sender);
  if (flow.entries.empty()) {
    flow.latest_expiry = expiry;
    flow.disorder = {};
  }
  flow.latest_expiry = std::max(flow.latest_expiry, expiry);
  flow.disorder = std::max(flow.disorder, flow.latest_expiry - expiry);
  flow.entries.push_back({request, demand, expiry});
  if (!contains(backlogged_, flow.lane)) backlogged_.push_back(flow.lane);
  flow.account->turns.add_request(flow, demand.bytes);
  flow.lane->turns.add_request(*flow.account, demand.bytes);
  ++waiting_;
  waiting_bytes_ += demand.bytes;
}

void AdmissionQueue::on_removed(Flow& flow, const Demand& demand) {
  flow.account->turns.remove_request(flow, demand.bytes);
  flow.lane->turns.remove_request(*flow.account, demand.bytes);
  --waiting_;
  waiting_bytes_ -= demand.bytes;
}

auto AdmissionQueue::next(Instant now) -> std::optional<Turn> {
  if (now >= next_wake()) sweep(now);
  if (!expired_.empty()) {
    const uint64_t request = expired_.back();
    expired_.pop_back();
    return Turn{request, std::nullopt};
  }
  for (Lane* lane : backlogged_) {
    if (lane->turns.empty()) continue;
    Flow& flow = lane->turns.first().turns.first();
    const Flow::Entry entry = flow.entries.front();
    const bool has_expired = now >= entry.expiry;
    const auto ticket = has_expired ? std::nullopt : start(flow, entry.demand, now);
    if (!ticket && !has_expired) continue;
    if (ticket) {
      flow.account->turns.charge_first(ticket->load.cost);
      lane->turns.charge_first(ticket->load.cost);
    }
    flow.entries.pop_front();
    on_removed(flow, entry.demand);
    return Turn{entry.request, ticket};
  }
  return std::nullopt;
}

void AdmissionQueue::find_expired(Flow& flow, Instant now) {
  for (auto entry = flow.entries.begin();
       entry != flow.entries.end() && entry->expiry <= now + flow.disorder;) {
    if (entry->expiry > now) {
      ++entry;
      continue;
    }
    expired_.push_back(entry->request);
    on_removed(flow, entry->demand);
    entry = flow.entries.erase(entry);
  }
}

void AdmissionQueue::sweep(Instant now) {
  next_sweep_ = now + kSweepInterval;
  for (const Lane* lane : backlogged_)
    for (const Account* account : lane->turns.all())
      for (Flow* flow : account->turns.all()) find_expired(*flow, now);
  std::reverse(expired_.begin(), expired_.end());
}

void AdmissionQueue::postpone(Duration time) {
  for (const Lane* lane : backlogged_) {
    for (const Account* account : lane->turns.all()) {
      for (Flow* flow : account->turns.all()) {
        flow->latest_expiry += time;
        for (Flow::Entry& entry : flow->entries) entry.expiry += time;
      }
    }
  }
}

std::vector<uint64_t> AdmissionQueue::shed() {
  std::vector<Account*> accounts;
  for (const Lane* lane : backlogged_)
    for (Account* account : lane->turns.all()) accounts.push_back(account);
  const Account* account = std::ranges::max(accounts, {}, &Share::waiting_bytes);
  Flow& flow = *std::ranges::max(account->turns.all(), {}, &Share::waiting_bytes);
  // Finding the sender takes time, so several requests go at once.
  std::vector<uint64_t> requests(1 + flow.waiting / 16);
  for (uint64_t& request : requests) {
    request = flow.entries.back().request;
    on_removed(flow, flow.entries.back().demand);
    flow.entries.pop_back();
  }
  return requests;
}

void AdmissionQueue::forget_idle(Instant now) {
  next_cleaning_ = now + kCleaningInterval;
  last_flow_ = nullptr;
  std::erase_if(backlogged_, [](const Lane* lane) { return lane->turns.empty(); });
  const auto is_idle = [now](const auto& each) {
    const Flow& flow = each.second;
    return flow.waiting + flow.in_flight == 0 && now - flow.ended_at > kFlowKeptFor;
  };
  for (const auto& [keyspace, lane] : lanes_) {
    for (auto& [client, account] : lane->accounts) std::erase_if(account.flows, is_idle);
    std::erase_if(lane->accounts, [](const auto& each) { return each.second.flows.empty(); });
  }
  std::erase_if(lanes_, [](const auto& each) { return each.second->accounts.empty(); });
}

bool AdmissionQueue::has_waiting(const Sender& sender) const {
  const auto lane = lanes_.find(sender.keyspace);
  if (lane == lanes_.end()) return false;
  const auto account = lane->second->accounts.find(sender.client);
  if (account == lane->second->accounts.end()) return false;
  const auto flow = account->second.flows.find(sender.connection);
  return flow != account->second.flows.end() && flow->second.waiting > 0;
}

std::optional<Duration> AdmissionQueue::latency_of(uint64_t keyspace, Instant now) const {
  const auto found = lanes_.find(keyspace);
  if (found == lanes_.end()) return std::nullopt;
  const Lane& lane = *found->second;
  if (!lane.served_at || now - *lane.served_at > 500ms) return std::nullopt;
  return std::max(lane.limit.target(), lane.latency);
}

}  // namespace kv
