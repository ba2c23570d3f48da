#include "libkv/command/admin/differences.h"

#include <set>

#include "libkv/cli/units.h"
#include "libkv/ring/quorum_change.h"
#include "libkv/zmtp/key_pair.h"

namespace kv {

namespace {

class DifferenceList {
 public:
  void compare(const char* what, const std::string& present, const std::string& wanted) {
    if (present == wanted) return;
    text_.append(text_.empty() ? "" : "; ").append(what).append(" is ").append(present);
    text_.append(", not ").append(wanted);
  }
  void compare(const char* what, bool present, bool wanted) {
    compare(what, std::string(present ? "on" : "off"), wanted ? "on" : "off");
  }
  Status check(const std::string& subject, const char* cure) const {
    if (text_.empty()) return {};
    return fail(ErrorKind::invalid, subject + " exists, but its " + text_ + ": " + cure);
  }

 private:
  std::string text_;
};

std::string sorted_list(const std::vector<std::string>& words, const char* if_empty) {
  std::string text;
  for (const std::string& word : std::set(words.begin(), words.end()))
    text.append(text.empty() ? "" : ",").append(word);
  return text.empty() ? if_empty : text;
}

std::string counts_by_data_centre(const std::vector<DataCentreCount>& counts) {
  std::vector<std::string> words;
  words.reserve(counts.size());
  for (const DataCentreCount& count : counts)
    words.push_back(count.dc + '=' + std::to_string(count.copies));
  return sorted_list(words, "none");
}

std::string key_groups_text(const KeyGroups& groups) {
  return groups.any() ? std::to_string(groups.fields) + " × '" + groups.separator + "'" : "none";
}

}  // namespace

Status check_same_keyspace(const ClusterMap& map, const WantedKeyspace& wanted) {
  const Keyspace& present = *map.keyspace(wanted.name);
  const Placement& placement = *map.placement(present.placement);
  const auto& counts = placement.target_n != 0 ? placement.target_counts : placement.counts;
  const auto kind_of = [](KeyspaceKind kind) {
    return std::string(kind == KeyspaceKind::cp ? "cp" : "ap");
  };
  DifferenceList list;
  list.compare("--kind", kind_of(present.kind), kind_of(wanted.kind));
  if (wanted.n) list.compare("--n", std::to_string(placement.final_n()), std::to_string(*wanted.n));
  if (!wanted.counts.empty())
    list.compare("--placement", counts_by_data_centre(counts),
                 counts_by_data_centre(wanted.counts));
  if (wanted.r || wanted.w) {
    const auto compare = [&](const char* option, char letter, const QuorumSetting& setting,
                             const std::optional<uint64_t>& asked) -> Status {
      KV_ASSIGN(const QuorumSetting other,
                asked ? quorum_setting(letter, *asked, placement.final_n()) : setting);
      list.compare(option, to_string(setting), to_string(other));
      return {};
    };
    if (present.kind == KeyspaceKind::cp)
      return fail(ErrorKind::invalid,
                  "keyspace " + wanted.name + " exists, and is cp, so it has no R and W");
    KV_TRY(compare("--r", 'R', present.wanted_r(), wanted.r));
    KV_TRY(compare("--w", 'W', present.wanted_w(), wanted.w));
  }
  list.compare("--strict", present.strict, wanted.strict);
  list.compare("--lww", present.last_write_wins, wanted.last_write_wins);
  list.compare("--ttl", format_duration(present.ttl), format_duration(wanted.ttl));
  list.compare("--bytes-max", format_size(present.bytes_max), format_size(wanted.bytes_max));
  list.compare("--group-by", key_groups_text(present.groups), key_groups_text(wanted.groups));
  return list.check("keyspace " + wanted.name,
                    "change it with kv-keyspace alter, or, for --kind, --lww and --group-by, "
                    "choose another name");
}

Status check_same_client(const ClientAccess& present, const ClientAccess& wanted) {
  DifferenceList list;
  list.compare("role", std::string(to_string(present.role)), to_string(wanted.role));
  list.compare("list of keyspaces", sorted_list(present.keyspaces, "all"),
               sorted_list(wanted.keyspaces, "all"));
  if (!wanted.key.empty()) list.compare("public key", key_text(present.key), key_text(wanted.key));
  return list.check("client " + wanted.name,
                    "use kv-access alter, remove it first, or choose another name");
}

Status check_same_member(const MemberInfo& present, const WantedMember& wanted) {
  const std::string name = "member " + std::to_string(present.number);
  if (present.state == MemberState::dead)
    return fail(ErrorKind::invalid, name +
                                        " was declared dead: join with a new number and an empty "
                                        "directory, and keep the old one");
  DifferenceList list;
  list.compare("endpoint", present.endpoint(DaemonKind::gossip), wanted.gossip);
  if (wanted.weight)
    list.compare("weight", std::to_string(present.weight), std::to_string(*wanted.weight));
  if (wanted.is_standby) list.compare("--standby", present.state == MemberState::standby, true);
  return list.check(name, "choose another number, or use kv-member endpoint, weight or standby");
}

}  // namespace kv
