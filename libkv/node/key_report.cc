#include "libkv/node/key_report.h"

#include <string>
#include <utility>

#include "libkv/base/hex.h"
#include "libkv/model/register.h"

namespace kv {

namespace {

const char* to_text(FoundIn found) {
  switch (found) {
    case FoundIn::nowhere:
      return "nowhere";
    case FoundIn::memtable:
      return "memtable";
    case FoundIn::cache:
      return "cache";
    case FoundIn::disk:
      return "disk";
  }
  return "?";
}

Report report_of(const Sibling& sibling, WallTime now) {
  CausalContext dot;
  dot.see(sibling.dot);
  Report report = Report::object();
  report.set("dot", to_string(dot)).set("tombstone", sibling.tombstone);
  report.set("value_bytes", sibling.value.size());
  report.set("timestamp", microseconds_of(sibling.timestamp));
  if (!sibling.expiry) return report;
  // By the clock that reads here go by.
  return report.set("expiry", microseconds_of(*sibling.expiry))
      .set("expired", *sibling.expiry <= now);
}

std::string to_text(const PutId& put) {
  return hex_text(put.client) + "/" + std::to_string(put.number);
}

std::string to_text(const Ballot& ballot) {
  return std::to_string(ballot.epoch) + '.' + std::to_string(ballot.time) + '.' +
         std::to_string(ballot.step);
}

Report report_of(const Intent& intent) {
  Report others = Report::array();
  for (const std::string& key : intent.others) others.append(key);
  Report report = Report::object();
  report.set("attempt", to_text(intent.attempt)).set("primary", intent.primary);
  report.set("others", std::move(others)).set("committed", intent.is_committed);
  report.set("began", microseconds_of(intent.began));
  if (intent.is_staged) report.set("staged", true);
  if (!intent.change) return report;
  return report.set("change", Report::object()
                                  .set("tombstone", intent.change->tombstone)
                                  .set("value_bytes", intent.change->value.size()));
}

Report report_of(const Record& record, WallTime now) {
  Report siblings = Report::array();
  for (const Sibling& sibling : record.siblings) siblings.append(report_of(sibling, now));
  Report report = Report::object();
  if (record.kind == RecordKind::linearizable)
    report.set("version", to_text(version_of(record, 0))).set("ballot", to_text(record.ballot));
  if (record.intent) report.set("intent", report_of(*record.intent));
  return report.set("context", to_string(record.context))
      .set("digest", digest_of(record).low)
      .set("siblings", std::move(siblings));
}

}  // namespace

Report key_report(const KeyFacts& facts, WallTime now) {
  Report report = Report::object();
  report.set("epoch", facts.epoch).set("partition", facts.partition.partition);
  report.set("leaf", facts.leaf).set("round", facts.round);
  report.set("refilling", facts.refilling);
  report.set("found_in", to_text(facts.own_found_in)).set("level", facts.own_level);
  if (facts.own) report.set("record", report_of(facts.own->record, now));
  if (facts.hint) {
    Report owners = Report::array();
    for (const MemberNumber owner : facts.hint->owners) owners.append(owner);
    report.set("hint", report_of(facts.hint->stored.record, now));
    report.set("hint_for", std::move(owners));
  }
  return report;
}

}  // namespace kv
