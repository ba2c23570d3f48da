#include <algorithm>
#include <map>

#include "libkv/command/report_path.h"
#include "libkv/command/status/cluster_status.h"

namespace kv {

namespace {

std::string name_of(MemberNumber member) {
  return "member " + std::to_string(member);
}

std::string of_another_cluster(MemberNumber member, const char* daemon, const std::string& id,
                               const std::string& expected) {
  return name_of(member) + "'s " + daemon + " belongs to cluster " + id + ", not " + expected;
}

void compare_cluster_ids(const ClusterSurvey& survey, std::vector<std::string>* found) {
  const std::string expected = text_at(survey.ring, {"cluster"});
  for (const MemberSurvey& member : survey.members) {
    const auto compare = [&](const char* daemon, const std::string& id) {
      if (!id.empty() && id != expected)
        found->push_back(of_another_cluster(member.member, daemon, id, expected));
    };
    compare("kv-coordinator", member.cluster ? member.view().cluster : member.other_cluster);
    compare("kv-node", member.node().cluster);
  }
}

void compare_epochs(const ClusterSurvey& survey, std::vector<std::string>* found) {
  uint64_t newest = number_at(survey.ring, {"epoch"});
  for (const MemberSurvey& member : survey.members)
    for (const auto& [name, daemon] : member.report().daemons())
      newest = std::max(newest, daemon->epoch.value_or(0));
  for (const MemberSurvey& member : survey.members) {
    for (const auto& [name, daemon] : member.report().daemons()) {
      const uint64_t epoch = daemon->epoch.value_or(newest);
      if (epoch != newest)
        found->push_back(name_of(member.member) + "'s " + name + " is at epoch " +
                         std::to_string(epoch) + ", the newest is " + std::to_string(newest));
    }
  }
}

// liveness → who sees it so
std::map<std::string, std::vector<MemberNumber>> views_of(const ClusterSurvey& survey,
                                                          MemberNumber subject) {
  std::map<std::string, std::vector<MemberNumber>> views;
  for_each_view(survey, subject, [&views](MemberNumber observer, const SeenMember& row) {
    views[row.liveness].push_back(observer);
  });
  return views;
}

void compare_liveness(const ClusterSurvey& survey, std::vector<std::string>* found) {
  for (const MemberSurvey& subject : survey.members) {
    const auto views = views_of(survey, subject.member);
    if (views.size() > 1) {
      std::string text = name_of(subject.member) + " is";
      for (const auto& [liveness, observers] : views)
        text += (text.back() == 's' ? " " : ", ") + liveness + " to " + listed(observers);
      found->push_back(text);
    }
    if (!subject.cluster && views.count("alive") != 0)
      found->push_back(name_of(subject.member) + " is alive to " + listed(views.at("alive")) +
                       ", but its kv-coordinator does not answer: " + subject.why);
  }
}

}  // namespace

std::vector<std::string> disagreements(const ClusterSurvey& survey) {
  std::vector<std::string> found;
  compare_cluster_ids(survey, &found);
  compare_epochs(survey, &found);
  compare_liveness(survey, &found);
  for (const MemberSurvey& member : survey.members)
    if (has_old_view(member))
      found.push_back(name_of(member.member) +
                      "'s kv-coordinator has lost its kv-gossip: its view is old");
  return found;
}

}  // namespace kv
