// A survey of three members that agree, ready and settled, for tests to spoil.
#pragma once

#include <string>

#include "libkv/command/status/cluster_survey.h"
#include "libkv/command/status/findings.h"

namespace kv {

/// Gives access to a copy of a reply, and decodes the changed copy when it is destroyed.
template <typename Fields>
class ReportEdit {
 public:
  ReportEdit(DecodedReport<Fields>& reply, const char* daemon)
      : reply_(reply), copy_(*reply), part_(daemon != nullptr ? copy_[daemon] : copy_) {}
  ReportEdit(const ReportEdit&) = delete;
  ~ReportEdit() { reply_ = std::move(copy_); }

  Report* operator->() { return &part_; }
  Report& operator[](std::string_view name) { return part_[name]; }

 private:
  DecodedReport<Fields>& reply_;
  Report copy_;
  Report& part_;
};

/// Changes a reply, or one daemon's part of it: `edit(member.status, "node")->set("hints", 3)`.
template <typename Fields>
ReportEdit<Fields> edit(DecodedReport<Fields>& reply, const char* daemon = nullptr) {
  return {reply, daemon};
}

inline Report sample_daemons() {
  return Report::object()
      .set("kv-node", true)
      .set("kv-gossip", true)
      .set("kv-coordinator", true)
      .set("kv-repair", true);
}

inline Report sample_cluster() {
  Report members = Report::array();
  for (const unsigned number : {1, 2, 3})
    members.append(Report::object()
                       .set("member", number)
                       .set("liveness", "alive")
                       .set("dc", "dc1")
                       .set("rack", "r1")
                       .set("host", "h" + std::to_string(number))
                       .set("weight", 1)
                       .set("daemons", sample_daemons())
                       .set("release", "0.7")
                       .set("endpoint", "ipc:///" + std::to_string(number))
                       .set("slots", 2)
                       .set("first_slots", 1));
  return Report::object()
      .set("cluster", "c0ffee")
      .set("capabilities", kOwnCapabilities)
      .set("epoch", 4)
      .set("partitions", 2)
      .set("voters", Report::array().append(1).append(2).append(3))
      .set("members", std::move(members));
}

inline Report sample_ring() {
  Report rows = Report::array();
  for (const unsigned partition : {0, 1}) {
    Report slots = Report::array();
    for (const unsigned owner : {1, 2, 3}) slots.append(Report::object().set("owner", owner));
    rows.append(Report::object().set("partition", partition).set("slots", std::move(slots)));
  }
  Report placement = Report::object().set("placement", 1).set("n", 3).set("rows", std::move(rows));
  return sample_cluster()
      .set("placements", Report::array().append(std::move(placement)))
      .set("keyspaces",
           Report::array().append(
               Report::object().set("name", "default").set("n", 3).set("placement", 1)));
}

inline Report sample_status() {
  Report node = Report::object().set("epoch", 4).set("cluster", "c0ffee");
  node.set("keys", 100).set("disk_bytes", 2'000'000).set("hints", 0).set("owed", 0);
  node.set("refilling", 0).set("trees_building", 0);
  Report repair = Report::object().set("epoch", 4).set("partitions_to_prove", 2);
  repair.set("partitions_proven", 2).set("seconds_since_proven_equal", 3.7);
  node.set("pending_work", Report::array());
  repair.set("pending_work", Report::array());
  return Report::object()
      .set("epoch", 4)
      .set("gossip_lost", false)
      .set("coordinator", Report::object().set("epoch", 4))
      .set("node", std::move(node))
      .set("gossip", Report::object().set("epoch", 4))
      .set("repair", std::move(repair));
}

inline Report sample_root(unsigned partition, uint64_t root) {
  return Report::object().set("placement", 1).set("partition", partition).set("root", root);
}

inline ClusterSurvey sample_survey() {
  ClusterSurvey survey{sample_ring(), {}};
  for (const int number : {1, 2, 3}) {
    MemberSurvey member;
    member.member = static_cast<MemberNumber>(number);
    member.cluster = sample_cluster();
    member.status = sample_status();
    member.roots = Report::object().set(
        "roots", Report::array().append(sample_root(0, 11)).append(sample_root(1, 22)));
    survey.members.push_back(std::move(member));
  }
  return survey;
}

/// The row about `subject` (from 1) in what `observer` (from 1) says.
inline void set_liveness(ClusterSurvey& survey, size_t observer, size_t subject,
                         const char* liveness) {
  auto& cluster = survey.members[observer - 1].cluster;
  Report members = Report::array();
  const std::vector<Report> rows = cluster->find("members")->elements();
  for (size_t i = 0; i < rows.size(); ++i) {
    Report row = rows[i];
    if (i + 1 == subject) row.set("liveness", liveness);
    members.append(std::move(row));
  }
  edit(cluster)->set("members", std::move(members));
}

inline void silence(ClusterSurvey& survey, size_t member) {
  survey.members[member - 1].cluster.reset();
  survey.members[member - 1].status.reset();
  survey.members[member - 1].roots.reset();
  survey.members[member - 1].why = "no answer in 2 s";
}

inline std::vector<std::string> troubles(const ClusterSurvey& survey) {
  std::vector<std::string> texts;
  for (const Finding& finding : findings(survey))
    if (finding.is_trouble) texts.push_back(finding.text());
  return texts;
}

inline std::vector<std::string> codes(const std::vector<Finding>& found) {
  std::vector<std::string> codes;
  codes.reserve(found.size());
  for (const Finding& finding : found) codes.emplace_back(finding.check->code);
  return codes;
}

/// Returns the partitions for which kv-can-stop would refuse.
inline std::vector<uint64_t> lost_without(const ClusterSurvey& survey, uint64_t member) {
  std::set<uint64_t> lost;
  for (Finding& finding : findings_without(survey, static_cast<MemberNumber>(member)))
    lost.merge(finding.partitions);
  return {lost.begin(), lost.end()};
}

}  // namespace kv
