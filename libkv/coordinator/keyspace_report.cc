#include "libkv/coordinator/keyspace_report.h"

namespace kv {

namespace {

std::optional<uint64_t> number(const Report& arguments, std::string_view name) {
  const Report* value = arguments.find(name);
  return value != nullptr ? value->as_unsigned() : std::nullopt;
}

bool flag(const Report& arguments, std::string_view name) {
  const Report* value = arguments.find(name);
  return value != nullptr && value->as_boolean().value_or(false);
}

/// Adds what is still to change: `now` has the present N, R and W, unless those are final.
void report_changes(const Keyspace& keyspace, const Placement& placement, Report* report) {
  if (placement.n_origin != NOrigin::unknown && placement.final_n() < kDefaultN)
    report->set("n_origin", to_string(placement.n_origin));
  const bool holds_r = keyspace.pending && keyspace.pending->r;
  if (placement.target_n != 0 || holds_r) {
    Report now = Report::object().set("n", placement.n).set("r", keyspace.r).set("w", keyspace.w);
    if (keyspace.r_quorum) now.set("r_quorum", to_string(*keyspace.r_quorum));
    if (placement.target_n == 0) now.set("n_is_final", true);
    report->set("now", std::move(now));
  }
  if (!keyspace.pending) return;
  Report earlier = Report::array();
  for (const PendingQuorums::EarlierW& w : keyspace.pending->earlier) {
    Report each = Report::object().set("lacking", w.lacking);
    if (w.by_dc) each.set("w_quorum", to_string(*w.by_dc));
    earlier.append(std::move(each));
  }
  report->set("pending", Report::object()
                             .set("awaits", keyspace.awaits_hints() ? "hints" : "sync")
                             .set("holds_r", holds_r)
                             .set("earlier", std::move(earlier)));
}

}  // namespace

WantedKeyspace wanted_keyspace(const Report& arguments) {
  WantedKeyspace wanted;
  const Report* name = arguments.find("name");
  wanted.name = name != nullptr ? name->as_text().value_or("") : "";
  wanted.n = number(arguments, "n");
  wanted.r = number(arguments, "r");
  wanted.w = number(arguments, "w");
  const Report* kind = arguments.find("kind");
  if (kind != nullptr && kind->as_text().value_or("") == "cp") wanted.kind = KeyspaceKind::cp;
  if (const Report* counts = arguments.find("copies_by_dc"))
    for (const auto& [dc, copies] : counts->members())
      wanted.counts.push_back({dc, static_cast<uint8_t>(copies.as_unsigned().value_or(0))});
  if (const Report* separator = arguments.find("group_by"))
    wanted.groups.separator = separator->as_text().value_or("");
  wanted.groups.fields = number(arguments, "group_fields").value_or(1);
  wanted.needs_transactions = flag(arguments, "transactions");
  wanted.bytes_max = number(arguments, "bytes_max").value_or(0);
  if (const auto origin = number(arguments, "n_origin"); origin && *origin <= 2)
    wanted.n_origin = static_cast<NOrigin>(*origin);
  wanted.strict = flag(arguments, "strict");
  wanted.last_write_wins = flag(arguments, "lww");
  wanted.ttl =
      std::chrono::microseconds(static_cast<int64_t>(number(arguments, "ttl").value_or(0)));
  return wanted;
}

Report report_of(const ClusterMap& map, const Keyspace& keyspace) {
  const Placement* placement = map.placement(keyspace.placement);
  Report report = Report::object();
  report.set("name", keyspace.name).set("id", keyspace.id);
  report.set("kind", keyspace.kind == KeyspaceKind::cp ? "cp" : "ap");
  report.set("n", placement != nullptr ? placement->final_n() : 0)
      .set("placement", keyspace.placement);
  const QuorumSetting r = keyspace.wanted_r();
  report.set("r", r.number).set("w", keyspace.final_w()).set("strict", keyspace.strict);
  if (placement != nullptr) report_changes(keyspace, *placement, &report);
  if (keyspace.has_loss) report.set("has_loss", true);
  if (r.by_dc) report.set("r_quorum", to_string(*r.by_dc));
  if (keyspace.w_quorum) report.set("w_quorum", to_string(*keyspace.w_quorum));
  report.set("lww", keyspace.last_write_wins).set("created_epoch", keyspace.created);
  report.set("ttl_seconds", seconds_of(keyspace.ttl));
  if (keyspace.bytes_max != 0) report.set("bytes_max", keyspace.bytes_max);
  if (keyspace.is_read_only) report.set("read_only", true);
  if (keyspace.is_protected) report.set("protected", true);
  if (keyspace.has_transactions()) report.set("transactions", true).set("large_transactions", true);
  if (keyspace.groups.any())
    report.set("group_by", keyspace.groups.separator).set("group_fields", keyspace.groups.fields);
  if (placement == nullptr) return report;
  const auto& wanted = placement->target_n != 0 ? placement->target_counts : placement->counts;
  if (wanted.empty()) return report;
  Report counts = Report::object();
  for (const DataCentreCount& count : wanted) counts.set(count.dc, count.copies);
  report.set("copies_by_dc", std::move(counts));
  return report;
}

}  // namespace kv
