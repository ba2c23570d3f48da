#include "tests/sim/sim_backup.h"

#include "libkv/base/contains.h"
#include "libkv/model/token.h"
#include "tests/sim/sim_bank.h"
#include "tests/sim/sim_environment.h"

namespace kv {

SimBackup::SimBackup(SimCluster& cluster, SimHost host, uint64_t seed)
    : SimRequester(cluster, host, seed) {
  run();
}

Instant SimBackup::own_wake() const {
  if (is_finished_) return Instant::max();
  return chase_ ? chase_->next_wake() : next_backup_;
}

void SimBackup::advance(Replies replies, Instant now) {
  if (is_finished_) return;
  if (!chase_ && now >= next_backup_)
    chase_.emplace(ChaseSettings{"cp", 2s, 5s, 4 + random().below(20)}, random().next() | 1);
  for (auto& [number, reply] : replies) {
    if (number == page_number_) on_page(std::get<msg::ScanDone>(reply), now);
    if (const auto own = chase_numbers_.extract(number)) {
      ChaseActions actions;
      chase_->on_reply(own.mapped(), std::move(reply), now, &actions);
      perform(std::move(actions), now);
    }
  }
  if (!chase_) return;
  ChaseActions actions;
  chase_->on_tick(now, &actions);
  perform(std::move(actions), now);
  if (!replies.empty() && random().chance(0.03)) stall(random().chance(0.1) ? 2s : 100ms);
}

void SimBackup::perform(ChaseActions actions, Instant now) {
  for (auto& [number, message] : actions.requests) {
    chase_numbers_[++last_number_] = number;
    start(last_number_, std::move(message));
  }
  for (const msg::KeyRecord& found : actions.records)
    corrections_[std::string(found.key.view())] = found.record.siblings;
  if (!actions.scan && !actions.end) return;
  for (const auto& [key, siblings] : std::exchange(corrections_, {})) {
    copy_.erase(key);
    if (!siblings.empty()) copy_[key] = siblings[0];
  }
  if (actions.end) {
    if (!actions.end->empty()) return end(now);
    ++whole_;
    if (const std::string fault = audit_bank(copy_, true_wall_time(now)); !fault.empty())
      cluster().history().violation("a backup is torn: " + fault);
    return end(now);
  }
  const ClusterMap& map = cluster().map();
  to_scan_.assign(actions.scan->begin(), actions.scan->end());
  for (PartitionId id = 0; actions.scan->empty() && id < map.partitions(); ++id)
    to_scan_.push_back(id);
  std::erase_if(copy_, [&](const auto& each) {
    return contains(to_scan_, partition_of(*map.keyspace("cp"), each.first, map.partition_bits));
  });
  ask_for_page("");
}

void SimBackup::ask_for_page(const std::string& from) {
  msg::ClientScan scan;
  scan.keyspace = "cp";
  scan.time_left = 2s;
  scan.from = from;
  scan.records_max = 2;
  scan.strict = scan.everywhere = scan.reads_values_once = true;
  scan.coverage = msg::Coverage::complete;
  scan.span = {to_scan_.front(), to_scan_.front() + 1U};
  page_number_ = ++last_number_;
  start(page_number_, std::move(scan));
}

void SimBackup::on_page(const msg::ScanDone& page, Instant now) {
  if (page.answer != Answer::ok) return end(now);
  for (const msg::KeyRecord& found : page.records)
    copy_[std::string(found.key.view())] = found.record.siblings.at(0);
  if (page.more) return ask_for_page(page.next);
  to_scan_.pop_front();
  if (!to_scan_.empty()) return ask_for_page("");
  ChaseActions actions;
  chase_->on_scanned(now, &actions);
  perform(std::move(actions), now);
}

void SimBackup::end(Instant now) {
  chase_.reset();
  chase_numbers_.clear();
  page_number_ = 0;
  copy_.clear();
  corrections_.clear();
  next_backup_ = now + 1ms * static_cast<int>(random().below(50));
}

}  // namespace kv
