#include "tests/sim/sim_dumper.h"

#include <utility>

namespace kv {

SimDumper::SimDumper(SimCluster& cluster, SimHost host, uint64_t seed,
                     std::function<void(const Dump&)> check)
    : SimRequester(cluster, host, seed), check_(std::move(check)) {
  run();
}

void SimDumper::advance(Replies replies, Instant now) {
  if (is_finished_) return;
  for (const auto& [number, reply] : replies) on_page(std::get<msg::ScanDone>(reply), now);
  if (now >= next_dump_) begin(now);
}

void SimDumper::begin(Instant now) {
  next_dump_ = Instant::max();
  const std::vector<Keyspace>& keyspaces = cluster().map().keyspaces;
  dump_ = {&keyspaces[random().below(keyspaces.size())], now};
  request_ = {};
  request_.keyspace = dump_.keyspace->name;
  request_.time_left = 4s;
  request_.strict = request_.everywhere = true;
  request_.reads_values_once = random().chance(0.5);
  request_.records_max = static_cast<uint32_t>(1 + random().below(20));
  request_.coverage = msg::Coverage::complete;
  if (random().chance(0.3)) {
    request_.coverage = msg::Coverage::incomplete;
    request_.r = 1;
    request_.salvage = true;
  }
  if (random().chance(0.5)) request_.span = {0, 1};
  start(++last_number_, request_);
}

void SimDumper::on_page(const msg::ScanDone& page, Instant now) {
  const bool is_complete =
      page.answer == Answer::ok && page.coverage == msg::Coverage::complete && page.doubtful == 0;
  for (const msg::KeyRecord& row : page.records)
    dump_.rows[std::string(row.key.view())] = row.record;
  request_.from = page.next;
  const bool has_next_span = request_.span.is_set() && request_.span.end < page.partitions;
  if (!page.more && has_next_span) request_.span = {request_.span.end, request_.span.end + 1};
  if (is_complete && (page.more || has_next_span)) return start(++last_number_, request_);
  if (is_complete) check_(dump_);
  next_dump_ = now + 1ms * static_cast<int>(1 + random().below(200));
}

}  // namespace kv
