// What every member of a cluster says of itself and of the others, gathered at one time: the facts
// behind kv-status and kv-wait.
#pragma once

#include <algorithm>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <vector>

#include "libkv/command/ask_coordinators.h"
#include "libkv/command/report_path.h"
#include "libkv/command/status/member_report.h"
#include "libkv/ring/cluster_map.h"

namespace kv {

struct MemberSurvey {
  MemberNumber member = 0;
  std::string endpoint;                ///< Its coordinator.
  bool is_named = false;               ///< The settings name that: requests go to it.
  DecodedReport<ViewReport> cluster;   ///< Its view of the cluster. If it is missing, see `why`.
  DecodedReport<MemberReport> status;  ///< What its own daemons say.
  std::optional<Report> roots;         ///< Of its Merkle trees, where asked for.
  std::string why;
  /// It has answered as a member of this cluster, so its reports were left out.
  std::string other_cluster = {};
  ErrorCode why_code = ErrorCode::none;

  const ViewReport& view() const { return cluster.fields(); }
  const MemberReport& report() const { return status.fields(); }
  const CoordinatorReport& coordinator() const { return report().coordinator; }
  const NodeReport& node() const { return report().node; }
  const GossipReport& gossip() const { return report().gossip; }
  const RepairReport& repair() const { return report().repair; }
};

/// The facts by which an admin tells a cluster from another one that it has met.
struct ClusterSize {
  std::string cluster;
  uint64_t members = 0, age_seconds = 0;
  std::vector<MemberNumber> answering = {};  ///< The members whose keys are counted.
  uint64_t keys = 0;
};

struct ClusterSurvey {
  Report ring;  ///< The map, of the first coordinator that answered: who owns what.
  std::vector<MemberSurvey> members;  ///< A row for each member of that map, in its order.
  Duration took{};                    ///< From the first question to the last answer.
  /// With roots: the map itself, to plan by. It is read last, so it is no older than what the
  /// members say. None: this client may not read it, as only admins may.
  std::optional<ClusterMap> map = {};
  std::optional<ClusterSize> other_cluster = {};  ///< One that a member has met.
  MemberNumber home = 0;  ///< The first member that the settings name and that answers, or else 0.
};

ClusterSize size_of_cluster(const ClusterSurvey& survey);

struct SurveyOptions {
  bool with_roots = false;
  Duration timeout{};            ///< For the first answer.
  Duration member_timeout = 2s;  ///< For each member's; at most `timeout`.
  bool with_histograms = false;
  bool with_sizes = false;    ///< Of keyspaces. Asking makes the kv-nodes count them for a while.
  bool with_traffic = false;  ///< See cluster_traffic.h.
  /// If it is not zero, a member that the others do not hear gets only this long to answer.
  Duration unheard_timeout{};
  MemberNumber only_member = 0;  ///< If it is not 0, the survey has no row for any other member.
  std::string only_at = {};  ///< If set, that member is asked at this endpoint, and nobody else.
};

/// Errors: as ask_first(). A member that does not answer is a row.
Result<ClusterSurvey> survey(Client& client, Clock& clock, const SurveyOptions& options);
/// As survey(). A member that died a moment ago is still alive to the others, and one that has just
/// started hears nobody: all are asked again until they have noticed, for four seconds at most.
Result<ClusterSurvey> survey_once_noticed(Client& client, Clock& clock,
                                          const SurveyOptions& options);

/// Returns the member's row, or a row without any report if the survey has no such member.
const MemberSurvey& surveyed(const ClusterSurvey& survey, uint64_t member);

/// Returns the member's row in the map, which has its labels and its state.
const Report& mapped_row(const ClusterSurvey& survey, uint64_t member);
inline std::string dc_of(const ClusterSurvey& survey, uint64_t member) {
  return text_at(mapped_row(survey, member), {"dc"});
}
/// Returns the data centre through which the surveying client's requests go.
inline std::string home_dc(const ClusterSurvey& survey) {
  return dc_of(survey, survey.home != 0 ? survey.home : number_at(survey.ring, {"asked_member"}));
}
std::vector<MemberNumber> voters_of(const ClusterSurvey& survey);

/// Its kv-coordinator hears nothing from its kv-gossip: what it says of the others is old.
inline bool has_old_view(const MemberSurvey& member) {
  return member.report().gossip_lost;
}

/// Calls visit(observer, row) for each member's row about `subject`. Old views count only if there
/// is no other.
template <typename Visit>
void for_each_view(const ClusterSurvey& survey, MemberNumber subject, Visit visit) {
  const bool any_is_new = std::ranges::any_of(survey.members, [](const MemberSurvey& member) {
    return member.cluster && !has_old_view(member);
  });
  for (const MemberSurvey& observer : survey.members) {
    if (!observer.cluster || (any_is_new && has_old_view(observer))) continue;
    for (const SeenMember& row : observer.view().members)
      if (row.member == subject) visit(observer.member, row);
  }
}

/// A member, a placement and a partition.
using Copy = std::tuple<uint64_t, uint64_t, uint64_t>;
/// Returns the copies that have lost something, and get it from the others; with `silent` also
/// those that have it again, and take part in no round for linearizable keys yet.
std::set<Copy> refilling_copies(const ClusterSurvey& survey, bool silent);

inline bool is_declared_dead(const ClusterSurvey& survey, MemberNumber member) {
  return text_at(mapped_row(survey, member), {"state"}) == "dead";
}
/// Returns true if anybody hears that the member runs this daemon.
bool is_heard(const ClusterSurvey& survey, MemberNumber member, const char* daemon);
/// Returns the daemons that do not run, by the member's own report or else by the others' views.
std::vector<const char*> stopped_daemons(const ClusterSurvey& survey, const MemberSurvey& member);
/// Returns true if the member does not answer, and nobody sees it alive.
bool is_away(const ClusterSurvey& survey, const MemberSurvey& member);
/// It does not answer where the map says, and yet others hear that its kv-coordinator runs.
bool is_elsewhere(const ClusterSurvey& survey, const MemberSurvey& member);
/// Returns true if one of its daemons has a release that this one does not serve beside.
bool is_too_old(const ClusterSurvey& survey, const MemberSurvey& member);
/// Returns true if other members have cut it off for that reason.
bool is_ignored(const ClusterSurvey& survey, MemberNumber member);
/// Returns the release of its oldest daemon, such as `0.7`, or an empty string if nobody knows it.
std::string release_seen(const ClusterSurvey& survey, const MemberSurvey& member);

/// Returns `1 and 3`, or `1, 2 and 3`.
std::string listed(const std::vector<MemberNumber>& members);
/// Returns `member 1`, or `members 1 and 3`.
std::string members_text(const std::vector<MemberNumber>& members);

}  // namespace kv
