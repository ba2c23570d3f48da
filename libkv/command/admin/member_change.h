// A change of the members: parses it from the command line, makes the next cluster map, and the
// plan that kv-member shows before it proposes that map. Pure.
//
//   add 4=ENDPOINT       a member that belongs to no cluster joins
//   remove 2             its partitions move to the others, then it is a member no more
//   replace 2=ENDPOINT   both at once
//   weight 2=3           it is to have three times the partitions of one of weight 1
//   dead 2               it is off for good: its copies are made anew from the others
//   standby 2            its partitions move to the others, and it waits for more to do
//   active 2             it takes its share again, or for the first time
//   undo 2               the same: it stays after all
//   label 2 rack=r7      its data centre, rack or host is another: copies move if they must;
//                        several members get the same labels in one step (label 2 5 dc=west)
//   endpoint 2=ENDPOINT  it answers at another address
//   pause, resume        no copies are made for moves until resume
//
// remove, standby, active and undo take several members, or dc=NAME for those of a data centre.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "libkv/base/result.h"
#include "libkv/command/admin/move_time.h"
#include "libkv/model/report.h"
#include "libkv/ring/cluster_map.h"
#include "libkv/ring/ring_moves.h"

namespace kv {

inline constexpr uint32_t kWeightMax = 1000;

struct MemberChange {
  enum class Action {
    add,
    remove,
    replace,
    weight,
    dead,
    standby,
    active,
    undo,
    label,
    endpoint,
    pause,
    resume
  };
  Action action = Action::add;
  MemberNumber member = 0;             ///< That leaves, or changes; of `add` the one that comes.
  std::string endpoint;                ///< add, replace, endpoint: of a kv-gossip.
  std::optional<MemberInfo> newcomer;  ///< Who has introduced himself there.
  uint32_t weight = 1;
  Labels labels;                   ///< Empty ones stay as they are.
  std::vector<MemberNumber> also;  ///< The change applies to these, too.
  std::string of_dc;               ///< If set, list_members_of_dc() names the members.
  bool accepts_loss = false;       ///< dead: the map is to record no loss.

  std::vector<MemberNumber> members() const;
};

/// Replaces `of_dc` by the members of that data centre to which the action can apply. Errors:
/// invalid (there is none).
Status list_members_of_dc(const ClusterMap& map, MemberChange* change);

/// `words`: the action and what it is about. Errors: invalid.
Result<MemberChange> parse_member_change(const std::vector<std::string>& words);

/// Errors: invalid.
Result<MemberNumber> parse_member_number(const std::string& text);

/// The next map. REQUIRES: the newcomer is known, where there is one. Errors: invalid (there is no
/// such member, or too few would stay).
Result<ClusterMap> apply(const MemberChange& change, const ClusterMap& map);

/// {epoch, change, slots, slots_moved, bytes_moved and seconds (null if not known), warnings,
///  members: [{member, slots, slots_after}]}. Errors: as of plan_moves().
Result<Report> plan_report(const ClusterMap& present, const ClusterMap& next,
                           const std::optional<CopySize>& copy);
std::string plan_text(const Report& plan);

/// Returns a warning if the map's moves leave a member with very few replicas; else an empty
/// string.
std::string few_replicas_warning(const ClusterMap& map);

}  // namespace kv
