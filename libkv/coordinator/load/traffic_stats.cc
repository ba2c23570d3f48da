#include "libkv/coordinator/load/traffic_stats.h"

#include <algorithm>

#include "libkv/base/contains.h"
#include "libkv/base/hash.h"
#include "libkv/base/limits.h"

namespace kv {

namespace {

constexpr int64_t kTrafficSeconds = 5;
constexpr size_t kSamplesPerSecond = 128, kHotKeysMax = 32, kSlowRequestsMax = 64;
constexpr Duration kSlowRequest = 100ms;
/// A request is *delayed* if it has waited this long in queues.
constexpr Duration kLongWait = 250ms;
/// A coordinator is overloaded if it has delayed or refused requests, and served others, in this
/// many of the seconds. The backlog of a pause is gone sooner.
constexpr int kOverloadedSeconds = 3;
constexpr const char* kTrafficKindNames[] = {"get", "put", "scan", "transaction"};

int64_t second_of(Instant now) {
  return now.time_since_epoch() / 1s;
}

double rate_of(uint64_t count) {
  return static_cast<double>(count) / kTrafficSeconds;
}

}  // namespace

/// Gives clients and keyspaces their names, as far as a reader may see them.
class TrafficStats::Names {
 public:
  Names(const ClusterMap& map, const ClientAccess* reader) : map_(map), reader_(reader) {
    clients_[0] = "";
    for (const ClientAccess& client : map.clients) clients_[number_of(&client)] = client.name;
  }
  std::string client(ClientNumber number) const {
    const auto found = clients_.find(number);
    return found != clients_.end() ? found->second : "(removed)";
  }
  /// Returns null if the keyspace is gone or hidden.
  Report row_of(const Subject& subject) const {
    const Keyspace* keyspace = map_.keyspace(subject.keyspace);
    const bool is_limited = reader_ != nullptr && !reader_->keyspaces.empty();
    if (keyspace == nullptr || (is_limited && !contains(reader_->keyspaces, keyspace->name)))
      return {};
    Report row = Report::object().set("client", client(subject.client));
    row.set("kind", kTrafficKindNames[static_cast<size_t>(subject.kind)]);
    return row.set("keyspace", keyspace->name).set("key", shows_keys() ? subject.key : "");
  }
  bool shows_keys() const { return reader_ == nullptr || allows(reader_->role, ClientRole::read); }

 private:
  const ClusterMap& map_;
  const ClientAccess* reader_;
  std::map<ClientNumber, std::string> clients_;
};

TrafficStats::ClientNumber TrafficStats::number_of(const ClientAccess* client) {
  return client == nullptr ? 0 : hash64(client->name) | 1;
}

void TrafficStats::Usage::add(const Usage& other) {
  requests += other.requests;
  bytes_in += other.bytes_in;
  bytes_out += other.bytes_out;
  cost += other.cost;
  delayed += other.delayed;
  refused += other.refused;
}

TrafficStats::Subject TrafficStats::subject_of(const Request& request) {
  return {request.client, request.keyspace,
          std::string(request.key.view().substr(0, limits::key_bytes_max)), request.kind};
}

TrafficStats::Second& TrafficStats::second_at(Instant now) {
  if (seconds_.empty() || seconds_.back().number < second_of(now)) {
    if (std::ssize(seconds_) > kTrafficSeconds) seconds_.pop_front();
    seconds_.push_back({second_of(now)});
  }
  return seconds_.back();
}

void TrafficStats::note(const Request& request, const Outcome& outcome, Instant now) {
  const bool is_refused = outcome.answer == Answer::busy;
  const bool is_delayed =
      !is_refused && request.client_wait + (outcome.started - request.arrived) >= kLongWait;
  const size_t bytes_out = outcome.reply_bytes.value_or(0);
  const Usage usage{1,
                    request.bytes,
                    bytes_out,
                    request.cost + bytes_out,
                    is_delayed ? 1U : 0U,
                    is_refused ? 1U : 0U};
  Second& second = second_at(now);
  second.clients[request.client].add(usage);
  second.served += outcome.reply_bytes ? 1 : 0;
  second.held_back += usage.delayed + usage.refused;
  delayed_ += usage.delayed;
  // This is reservoir sampling (Vitter, 1985).
  if (++second.requests <= kSamplesPerSecond) {
    second.samples.emplace_back(subject_of(request), usage);
  } else if (const uint64_t place = random_.below(second.requests); place < kSamplesPerSecond) {
    second.samples[place] = {subject_of(request), usage};
  }
  if (request.client_wait + (now - request.arrived) >= kSlowRequest)
    note_slow(request, outcome, now);
}

void TrafficStats::note_discarded(ClientNumber client, size_t requests, size_t bytes, Instant now) {
  Second& second = second_at(now);
  second.clients[client].add(
      {.requests = requests, .bytes_in = bytes, .cost = bytes, .refused = requests});
  second.held_back += requests;
}

void TrafficStats::note_slow(const Request& request, const Outcome& outcome, Instant now) {
  // A flood must not push the other clients' requests out at once.
  for (auto each = slow_.rbegin(); each != slow_.rend() && now - each->ended < kSlowRequest; ++each)
    if (each->subject.client == request.client && each->subject.keyspace == request.keyspace)
      return;
  if (slow_.size() == kSlowRequestsMax) slow_.pop_front();
  const Duration work = now - outcome.started;
  slow_.push_back({subject_of(request), outcome.answer, now, request.client_wait,
                   outcome.started - request.arrived, work,
                   work > Duration() ? slow_replica_(request, work) : MemberNumber{0}});
}

/// Returns the last whole seconds that had requests.
auto TrafficStats::window(Instant now) const -> std::vector<const Second*> {
  std::vector<const Second*> found;
  for (const Second& second : seconds_)
    if (second.number < second_of(now) && second.number >= second_of(now) - kTrafficSeconds)
      found.push_back(&second);
  return found;
}

bool TrafficStats::is_overloaded(Instant now) const {
  const auto is_strained = [](const Second* each) {
    return each->served > 0 && each->held_back > 0;
  };
  return std::ranges::count_if(window(now), is_strained) >= kOverloadedSeconds;
}

auto TrafficStats::usage(Instant now) const -> std::map<ClientNumber, Usage> {
  std::map<ClientNumber, Usage> sums;
  for (const Second* second : window(now))
    for (const auto& [client, used] : second->clients) sums[client].add(used);
  return sums;
}

void TrafficStats::log_overload(const ClusterMap& map, Instant now, Log& log) {
  if (now < next_log_) return;
  next_log_ = now + 1s;
  if (!is_overloaded(now)) return;
  next_log_ = now + 60s;
  const auto sums = usage(now);
  const auto largest =
      std::ranges::max_element(sums, {}, [](const auto& each) { return each.second.cost; });
  log.warning(
      "overloaded",
      {{"client", largest->first == 0 ? "(unnamed)" : Names(map, nullptr).client(largest->first)}});
}

void TrafficStats::report_overload(const ClusterMap& map, Instant now, Report* status) const {
  status->set("overloaded", is_overloaded(now)).set("delayed", delayed_);
  if (is_overloaded(now)) status->set("clients", clients(Names(map, nullptr), now));
}

void TrafficStats::report_details(const ClusterMap& map, const ClientAccess* reader, Instant now,
                                  Report* status) const {
  const Names names(map, reader);
  status->set("clients", clients(names, now));
  status->set("hot_keys", names.shows_keys() ? hot_keys(names, now) : Report::array());
  status->set("slow_requests", slow_requests(names, now));
}

Report TrafficStats::clients(const Names& names, Instant now) const {
  Report rows = Report::array();
  for (const auto& [client, sum] : usage(now)) {
    Report row = Report::object().set("client", names.client(client));
    row.set("requests", rate_of(sum.requests)).set("cost", rate_of(sum.cost));
    row.set("bytes_in", rate_of(sum.bytes_in)).set("bytes_out", rate_of(sum.bytes_out));
    rows.append(row.set("delayed", rate_of(sum.delayed)).set("refused", rate_of(sum.refused)));
  }
  return rows;
}

Report TrafficStats::hot_keys(const Names& names, Instant now) const {
  struct Rates {
    double requests = 0, bytes = 0, cost = 0;
    unsigned samples = 0;
    bool is_exact = true;
  };
  std::map<Subject, Rates> sums;
  for (const Second* second : window(now)) {
    const double weight = rate_of(second->requests) / static_cast<double>(second->samples.size());
    for (const auto& [subject, usage] : second->samples) {
      Rates& sum = sums[subject];
      sum.requests += weight;
      sum.bytes += weight * static_cast<double>(usage.bytes_in + usage.bytes_out);
      sum.cost += weight * static_cast<double>(usage.cost);
      ++sum.samples;
      sum.is_exact = sum.is_exact && second->requests <= kSamplesPerSecond;
    }
  }
  std::vector<std::pair<Subject, Rates>> sorted(sums.begin(), sums.end());
  std::ranges::stable_sort(sorted, {}, [](const auto& each) { return -each.second.cost; });
  Report rows = Report::array();
  for (const auto& [subject, sum] : sorted) {
    // Any key may be drawn once or twice by chance, and its rate would be far too high.
    Report row = sum.is_exact || sum.samples > 2 ? names.row_of(subject) : Report();
    if (row.is_null()) continue;
    rows.append(row.set("requests", sum.requests).set("bytes", sum.bytes).set("cost", sum.cost));
    if (rows.elements().size() == kHotKeysMax) break;
  }
  return rows;
}

Report TrafficStats::slow_requests(const Names& names, Instant now) const {
  Report rows = Report::array();
  for (const SlowRequest& slow : slow_) {
    Report row = names.row_of(slow.subject);
    if (row.is_null()) continue;
    row.set("answer", to_string(slow.answer)).set("age_us", microseconds_of(now - slow.ended));
    row.set("client_queue_us", microseconds_of(slow.client_wait));
    row.set("queue_us", microseconds_of(slow.queue_wait));
    row.set("work_us", microseconds_of(slow.work));
    if (slow.replica != 0) row.set("replica", slow.replica);
    rows.append(std::move(row));
  }
  return rows;
}

}  // namespace kv
