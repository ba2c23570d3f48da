#include "libkv/command/status/cluster_traffic.h"

#include <cmath>
#include <map>

#include "libkv/cli/message.h"
#include "libkv/cli/units.h"
#include "libkv/command/status/cluster_status.h"
#include "libkv/command/text_table.h"

namespace kv {

namespace {

constexpr size_t kTrafficRowsMax = 20;
constexpr size_t kTrafficKeyBytesMax = 200;
constexpr const char* kUnnamedClient = "(unnamed)";

// Decoding.

double real_in(const Report& row, const char* name) {
  return copy_at(row, {name}).as_real().value_or(0);
}

std::string client_in(const Report& row) {
  const std::string name = text_at(row, {"client"});
  return name.empty() ? kUnnamedClient : name;
}

RequestSubject subject_in(const Report& row) {
  return {client_in(row), text_at(row, {"kind"}), text_at(row, {"keyspace"}),
          text_at(row, {"key"})};
}

/// Sums the coordinators' reports. Until finish(), each `share` is a cost.
struct TrafficSums {
  std::map<std::string, ClientTraffic> clients;
  std::map<RequestSubject, HotKey> keys;
  double cost = 0;

  void add_client(const Report& row) {
    ClientTraffic& sum = clients[client_in(row)];
    sum.client = client_in(row);
    sum.requests += real_in(row, "requests");
    sum.bytes_in += real_in(row, "bytes_in");
    sum.bytes_out += real_in(row, "bytes_out");
    sum.delayed += real_in(row, "delayed");
    sum.refused += real_in(row, "refused");
    sum.share += real_in(row, "cost");
    cost += real_in(row, "cost");
  }
  void add_key(const Report& row) {
    HotKey& sum = keys[subject_in(row)];
    sum.subject = subject_in(row);
    sum.requests += real_in(row, "requests");
    sum.bytes += real_in(row, "bytes");
    sum.share += real_in(row, "cost");
  }
  template <typename Key, typename Row>
  std::vector<Row> finish(const std::map<Key, Row>& sums) const {
    std::vector<Row> rows;
    rows.reserve(sums.size());
    for (const auto& each : sums) rows.push_back(each.second);
    std::ranges::stable_sort(rows, std::greater(), &Row::share);
    for (Row& row : rows) row.share = std::min(row.share / std::max(cost, 1.0), 1.0);
    return rows;
  }
};

SlowRequest slow_request_in(const Report& row, MemberNumber coordinator) {
  return {subject_in(row),
          coordinator,
          text_at(row, {"answer"}),
          number_at(row, {"age_us"}),
          number_at(row, {"client_queue_us"}),
          number_at(row, {"queue_us"}),
          number_at(row, {"work_us"}),
          copy_at(row, {"replica"}).as_unsigned()};
}

/// Keeps the newest ones, with an equal number for each client, so that a flood hides nobody.
void keep_newest(std::vector<SlowRequest>* requests) {
  std::ranges::stable_sort(*requests, {}, &SlowRequest::age_us);
  std::map<std::string, size_t> kept;
  for (const SlowRequest& each : *requests) kept[each.subject.client] = 0;
  std::erase_if(*requests, [&kept](const SlowRequest& each) {
    return kept[each.subject.client]++ * kept.size() >= kTrafficRowsMax;
  });
}

// Showing.

std::string per_second_text(double rate) {
  const int64_t tenths = std::llround(10 * rate);
  if (tenths == 0 || tenths >= 100) return std::to_string(std::llround(rate));
  return std::to_string(tenths / 10) + "." + std::to_string(tenths % 10);
}

std::string byte_rate_text(double rate) {
  return size_text(static_cast<uint64_t>(rate));
}

std::string load_text(double share) {
  return std::to_string(std::llround(100 * share)) + "%";
}

/// Works like printable(), but doubles each backslash, so that it cannot be read as an escape.
std::string printable_key(std::string_view key) {
  std::string text;
  std::string_view rest = key.substr(0, kTrafficKeyBytesMax);
  for (size_t at = rest.find('\\'); at != std::string_view::npos; at = rest.find('\\')) {
    text.append(printable(rest.substr(0, at))).append(2, '\\');
    rest.remove_prefix(at + 1);
  }
  return text + printable(rest) + (key.size() > kTrafficKeyBytesMax ? "..." : "");
}

std::string key_cell(const RequestSubject& subject) {
  return subject.key.empty() ? "-" : printable_key(subject.key);
}

uint64_t total_us(const SlowRequest& slow) {
  return slow.client_queue_us + slow.queue_us + slow.work_us;
}

std::string cause_of(const SlowRequest& slow) {
  if (slow.client_queue_us > std::max(slow.queue_us, slow.work_us)) return "client-queue";
  if (slow.queue_us > slow.work_us) return "coordinator-queue";
  if (slow.replica) return "replica-" + std::to_string(*slow.replica);
  return slow.subject.kind == "transaction" ? "locks-or-replicas" : "replicas";
}

Report subject_report(const RequestSubject& subject) {
  Report row = Report::object().set("client", subject.client).set("kind", subject.kind);
  return row.set("keyspace", subject.keyspace).set("key", printable_key(subject.key));
}

Report traffic_row(const ClientTraffic& client) {
  Report row = Report::object().set("client", client.client).set("load", client.share);
  row.set("requests_per_second", client.requests).set("bytes_in_per_second", client.bytes_in);
  row.set("bytes_out_per_second", client.bytes_out).set("delayed_per_second", client.delayed);
  return row.set("refused_per_second", client.refused);
}

Report traffic_row(const HotKey& key) {
  Report row = subject_report(key.subject).set("load", key.share);
  return row.set("requests_per_second", key.requests).set("bytes_per_second", key.bytes);
}

Report traffic_row(const SlowRequest& slow) {
  Report row = subject_report(slow.subject).set("member", slow.coordinator);
  row.set("answer", slow.answer).set("age_us", slow.age_us).set("took_us", total_us(slow));
  row.set("client_queue_us", slow.client_queue_us).set("coordinator_queue_us", slow.queue_us);
  return row.set("replica", slow.replica).set("waited_for", cause_of(slow));
}

template <typename Row>
Report traffic_rows(const std::vector<Row>& rows) {
  Report all = Report::array();
  for (const Row& row : rows) all.append(traffic_row(row));
  return all;
}

std::string traffic_table(const std::vector<ClientTraffic>& clients) {
  TextTable table({"CLIENT", "LOAD", "REQUESTS/S", "IN/S", "OUT/S", "DELAYED/S", "REFUSED/S"});
  for (const ClientTraffic& row : clients)
    table.add({row.client, load_text(row.share), per_second_text(row.requests),
               byte_rate_text(row.bytes_in), byte_rate_text(row.bytes_out),
               per_second_text(row.delayed), per_second_text(row.refused)});
  return table.text();
}

std::string traffic_table(const std::vector<HotKey>& keys) {
  TextTable table({"CLIENT", "LOAD", "REQUESTS/S", "BYTES/S", "KIND", "KEYSPACE", "KEY"});
  for (const HotKey& row : keys)
    table.add({row.subject.client, load_text(row.share), per_second_text(row.requests),
               byte_rate_text(row.bytes), row.subject.kind, row.subject.keyspace,
               key_cell(row.subject)});
  return table.text();
}

std::string traffic_table(const std::vector<SlowRequest>& requests) {
  TextTable table(
      {"AGO", "TOOK", "WAITED-FOR", "ANSWER", "MEMBER", "CLIENT", "KIND", "KEYSPACE", "KEY"});
  for (const SlowRequest& row : requests)
    table.add({std::to_string(row.age_us / 1'000'000) + "s",
               std::to_string(total_us(row) / 1000) + "ms", cause_of(row), row.answer,
               std::to_string(row.coordinator), row.subject.client, row.subject.kind,
               row.subject.keyspace, key_cell(row.subject)});
  return table.text();
}

}  // namespace

ClusterTraffic traffic_of(const ClusterSurvey& survey) {
  ClusterTraffic traffic;
  TrafficSums sums;
  for (const MemberSurvey& member : survey.members) {
    const Report* report = member.status ? member.status->find("coordinator") : nullptr;
    if (report == nullptr || report->find("clients") == nullptr) {
      if (!is_declared_dead(survey, member.member)) traffic.unreported.push_back(member.member);
      continue;
    }
    if (flag_at(*report, {"overloaded"})) traffic.overloaded.push_back(member.member);
    for (const Report& row : elements_at(*report, {"clients"})) sums.add_client(row);
    for (const Report& row : elements_at(*report, {"hot_keys"})) sums.add_key(row);
    for (const Report& row : elements_at(*report, {"slow_requests"}))
      traffic.slow_requests.push_back(slow_request_in(row, member.member));
  }
  traffic.clients = sums.finish(sums.clients);
  traffic.keys = sums.finish(sums.keys);
  traffic.keys.resize(std::min(traffic.keys.size(), kTrafficRowsMax));
  keep_newest(&traffic.slow_requests);
  return traffic;
}

std::optional<std::string> overload_text(const ClusterSurvey& survey) {
  const ClusterTraffic traffic = traffic_of(survey);
  if (traffic.overloaded.empty() || traffic.clients.empty()) return std::nullopt;
  const ClientTraffic& first = traffic.clients.front();
  return "overloaded: requests wait or are refused at member " + listed(traffic.overloaded) + "; " +
         load_text(first.share) + " of the load is from " +
         (first.client == kUnnamedClient ? "clients without a key of their own"
                                         : "client " + first.client);
}

Report traffic_report(const ClusterTraffic& traffic, TrafficView view) {
  if (view == TrafficView::clients) return traffic_rows(traffic.clients);
  return view == TrafficView::keys ? traffic_rows(traffic.keys)
                                   : traffic_rows(traffic.slow_requests);
}

std::string traffic_text(const ClusterTraffic& traffic, TrafficView view) {
  if (view == TrafficView::clients) return traffic_table(traffic.clients);
  return view == TrafficView::keys ? traffic_table(traffic.keys)
                                   : traffic_table(traffic.slow_requests);
}

}  // namespace kv
