#include "libkv/node/node_start.h"

#include <algorithm>

#include "libkv/base/planted.h"
#include "libkv/meta/lane_commit.h"
#include "libkv/node/formats/incarnation_rows.h"
#include "libkv/service/lineage_row.h"
#include "libkv/storage/durable_row.h"

namespace kv {

Result<Lineage> NodeStart::begin(MetaStore& meta, uint64_t name) {
  // The starts of older versions have no names, and are judged by their numbers.
  KV_ASSIGN(const IncarnationRows old, read_incarnation(meta));
  return begin_start(
      meta, Lineage::inherited(old.start_number.value_or(0), old.judged_start.value_or(0)), name);
}

NodeStart::NodeStart(Environment& environment, MetaStore& meta, Replica& replica, MemberNumber self,
                     Lineage lineage, Sequence durable)
    : log_(environment.log),
      meta_(meta),
      replica_(replica),
      check_(self, std::move(lineage), Random(environment.entropy())),
      renewed_at_(durable),
      tasks_(environment.executor) {
  replica_.begin_in_doubt(check_.lineage().has_counted());
}

void NodeStart::on_map(const ClusterMap& map) {
  check_.on_map(map);
  newest_epoch_ = std::max(newest_epoch_, map.epoch);
  // Each renewal is a commit at every voter, which gets ten of them a second at most.
  renewal_interval_ = std::max<Duration>(2s, 100ms * map.members.size());
}

void NodeStart::renew(Sequence durable, Instant now, bool is_last) {
  const bool is_due = is_last || (now >= next_renewal_ && check_.is_recorded());
  if (durable == renewed_at_ || !is_due || !check_.may_renew() || KV_PLANTED(never_renew)) return;
  next_renewal_ = now + renewal_interval_;
  const Lineage next = check_.begin_renewal();
  MetaTransaction rows;
  add_lineage_row(next, &rows);
  add_durable_row(durable, &rows);
  commit_on_lane(tasks_, meta_, std::move(rows), [this, next, durable](const Status& stored) {
    if (stored) renewed_at_ = durable;
    check_.end_renewal(stored ? next : check_.lineage());
  });
}

std::optional<msg::StartShown> NodeStart::show(Instant now) {
  return check_.show(replica_.incarnation().value(), replica_.incarnation().is_new(), now);
}

void NodeStart::on_judged(const msg::StartJudged& judged, Epoch epoch, Instant now) {
  if (!check_.awaits(judged)) return;
  newest_epoch_ = std::max(newest_epoch_, epoch);
  const StartCheck::Verdict verdict = check_.on_judged(judged, now);
  if (verdict == StartCheck::Verdict::behind) {
    log_.warning("data_lost", {{"start", check_.lineage().present().number},
                               {"why", "the voters know a later start of this member"}});
    return reset([] {});
  }
  if (!replica_.incarnation().is_new()) replica_.on_start_judged(judged.known);
  if (verdict == StartCheck::Verdict::continues) end_doubt();
}

/// The new lineage is stored after the marks: a crash between the two leaves the directory behind.
void NodeStart::reset(std::function<void()> then) {
  const auto give_up = [this](const Error& error) {
    log_.error("losses_not_noted", {{"why", error.what}});
    check_.restart(check_.lineage());
  };
  replica_.note_behind([this, give_up, then = std::move(then)](const Status& marked) {
    if (!marked) return give_up(marked.error());
    const Lineage next = check_.after_reset();
    store(next, [this, give_up, then, next](const Status& stored) {
      if (!stored) return give_up(stored.error());
      check_.restart(next);
      then();
    });
  });
}

void NodeStart::end_doubt() {
  replica_.end_doubt(newest_epoch_);
  store(check_.lineage(), [this](const Status& stored) {
    if (!stored) log_.error("verdict_not_noted", {{"why", stored.error().what}});
  });
}

Status NodeStart::vouch() {
  if (check_.is_resetting())
    return fail(ErrorKind::busy, "its directory is being marked as behind");
  if (check_.is_judged()) return {};
  log_.warning("start_vouched_for", {{"start", check_.lineage().present().number}});
  const auto count = [this] {
    check_.vouch();
    end_doubt();
  };
  if (check_.lineage().has_counted()) {
    count();
  } else {
    check_.begin_reset();
    reset(count);
  }
  return {};
}

void NodeStart::store(const Lineage& lineage, std::function<void(const Status&)> done) {
  MetaTransaction rows;
  add_lineage_row(lineage, &rows);
  commit_on_lane(tasks_, meta_, std::move(rows), std::move(done));
}

}  // namespace kv
