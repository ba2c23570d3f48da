#include "libkv/command/admin/access_command.h"

#include <algorithm>
#include <bitset>
#include <tuple>

#include <sys/stat.h>

#include "libkv/command/admin/map_proposal.h"
#include "libkv/command/outcome.h"
#include "libkv/command/report_path.h"
#include "libkv/command/text_table.h"
#include "libkv/ring/map_change.h"

namespace kv {

namespace {

Result<ClientRole> role_of(const std::string& name) {
  for (const ClientRole role : {ClientRole::read, ClientRole::write, ClientRole::admin})
    if (name == to_string(role)) return role;
  return fail(ErrorKind::invalid, "--role " + name + ": read, write or admin");
}

Report report_of(const ClusterMap& map) {
  Report clients = Report::array();
  for (const ClientAccess& client : map.clients) {
    Report keyspaces = Report::array();
    for (const std::string& keyspace : client.keyspaces) keyspaces.append(keyspace);
    clients.append(Report::object()
                       .set("name", client.name)
                       .set("role", to_string(client.role))
                       .set("public_key", key_text(client.key))
                       .set("keyspaces", std::move(keyspaces)));
  }
  return clients;
}

std::string text_of(const ClusterMap& map) {
  TextTable table({"NAME", "ROLE", "KEYSPACES", "PUBLIC KEY"});
  for (const ClientAccess& client : map.clients) {
    std::string keyspaces;
    for (const std::string& keyspace : client.keyspaces)
      keyspaces += (keyspaces.empty() ? "" : ",") + keyspace;
    table.add({client.name, to_string(client.role), keyspaces.empty() ? "all" : keyspaces,
               key_text(client.key)});
  }
  return table.text();
}

/// By which clients know the cluster. Two while it is changed.
std::string cluster_key_line(const CurveKeys& keys) {
  std::string text = key_text(keys.server_key);
  for (const std::string& other : keys.other_server_keys) text += "," + key_text(other);
  return "cluster_key = \"" + text + "\"\n";
}

Status need_cluster_key(Session& session) {
  if (!session.client().keys().is_none()) return {};
  return fail(ErrorKind::invalid,
              "the cluster's key is needed, for the client to know it: set KV_KEY_FILE");
}

bool serves_tcp(const MemberInfo& member) {
  return member.endpoint(DaemonKind::coordinator).starts_with("tcp:");
}

/// Returns the data centres in the order of their lowest members, but with `first` at the front.
Result<std::vector<std::string>> ordered_data_centres(const ClusterMap& map,
                                                      const std::optional<std::string>& first) {
  std::vector<std::string> dcs;
  std::string names;
  for (const MemberInfo& member : map.members) {
    if (!serves_tcp(member) || std::ranges::count(dcs, member.labels.dc) != 0) continue;
    dcs.push_back(member.labels.dc);
    if (!dcs.back().empty()) names += (names.empty() ? "" : ", ") + dcs.back();
  }
  if (!first) return dcs;
  const auto found = std::ranges::find(dcs, *first);
  if (found == dcs.end())
    return fail(ErrorKind::invalid,
                "no member is in the data centre '" + *first +
                    "': " + (names.empty() ? "leave out --dc" : "choose one of " + names));
  std::rotate(dcs.begin(), found, found + 1);
  return dcs;
}

/// A single command uses the first coordinator that answers, so each new client begins at the next
/// member. The map has no field for a client's turn in this rotation, and older members would
/// refuse one. The turn is therefore the first byte of the client's public key.
uint8_t turn_of(BytesView public_key) {
  return static_cast<uint8_t>(public_key[0]);
}

/// Returns the turn after that of the newest client, which is where the longest gap between the
/// turns in use begins.
uint8_t next_turn(const ClusterMap& map) {
  std::bitset<256> is_used;
  for (const ClientAccess& client : map.clients) is_used.set(turn_of(client.key));
  if (is_used.all()) return static_cast<uint8_t>(map.clients.size());
  size_t next = 0, longest = 0;
  for (size_t turn = 0; turn < is_used.size(); ++turn) {
    if (!is_used[turn]) continue;
    size_t gap = 0;
    while (!is_used[(turn + 1 + gap) % is_used.size()]) ++gap;
    if (gap > longest) std::tie(next, longest) = std::pair(turn + 1, gap);
  }
  return static_cast<uint8_t>(next);
}

/// Draws 256 pairs on average, which takes some milliseconds.
KeyPair new_key_pair_with_turn(uint8_t turn) {
  KeyPair keys = new_key_pair();
  while (turn_of(keys.public_key) != turn) keys = new_key_pair();
  return keys;
}

/// Returns a data centre's coordinators for a client. Members that are not active come last,
/// because they may soon be gone.
std::vector<Endpoint> rotated_coordinators(const ClusterMap& map, const std::string& dc,
                                           uint8_t turn) {
  std::vector<Endpoint> active, others;
  for (const MemberInfo& member : map.members)
    if (serves_tcp(member) && member.labels.dc == dc)
      (member.state == MemberState::active ? active : others)
          .push_back(member.endpoint(DaemonKind::coordinator));
  if (!active.empty())
    std::rotate(active.begin(), active.begin() + static_cast<ptrdiff_t>(turn % active.size()),
                active.end());
  active.insert(active.end(), others.begin(), others.end());
  return active;
}

/// The settings' file of a client.
std::string settings_text(const ClusterMap& map, const std::vector<std::string>& dcs,
                          const ClientAccess& client, const CurveKeys& keys, const KeyPair& own) {
  std::string endpoints;
  for (const std::string& dc : dcs)
    for (const Endpoint& endpoint : rotated_coordinators(map, dc, turn_of(client.key)))
      endpoints += (endpoints.empty() ? "\"" : ", \"") + endpoint + "\"";
  return "# What client " + client.name +
         " needs to connect. It holds a secret: keep its mode 600, and name it in KV_CONFIG.\n"
         "[client]\nendpoint = [" +
         endpoints + "]\n" + cluster_key_line(keys) + "secret_key = \"" + key_text(own.secret_key) +
         "\"\n";
}

/// Closes the file behind stdout to others first: no program takes a key that others may read.
ExitCode print_secret(const Messages& messages, const std::string& text) {
  constexpr mode_t kOthers = S_IRWXG | S_IRWXO;
  struct stat out {};
  if (::fstat(1, &out) == 0 && S_ISREG(out.st_mode) && (out.st_mode & kOthers) != 0 &&
      ::fchmod(1, out.st_mode & 0777 & ~kOthers) != 0)
    messages.say("others may read the file that this goes to: chmod 600");
  return print(messages, text);
}

Result<ExitCode> add(Session& session, const AccessOptions& options, const Messages& messages) {
  ClientAccess client;
  client.name = options.words[1];
  client.keyspaces = options.keyspaces;
  KV_ASSIGN(client.role, role_of(options.role));
  KV_TRY(need_cluster_key(session));
  KV_ASSIGN(const HeldMap held, held_map(session));
  const KeyPair own = new_key_pair_with_turn(next_turn(held.map));
  client.key = own.public_key;
  std::string text;
  const auto change = [&](const ClusterMap& map) -> Result<ClusterMap> {
    KV_ASSIGN(const auto dcs, ordered_data_centres(map, options.dc));
    text = settings_text(map, dcs, client, session.client().keys(), own);
    return with_client(map, client);
  };
  // The secret exists nowhere else, so it is printed before a wait that may be interrupted.
  ExitCode printed = ExitCode::done;
  KV_TRY(
      change_map(session, held, messages, change, [&] { printed = print_secret(messages, text); }));
  if (printed != ExitCode::done)
    messages.say("the client was added, but its key is lost: run kv-access remove " + client.name);
  return printed;
}

Result<ExitCode> run(const AccessOptions& options, const ClientFlags& flags,
                     const Messages& messages) {
  const std::string action = options.words.empty() ? "list" : options.words[0];
  const bool is_named = action == "add" || action == "remove";
  const bool is_known =
      is_named || action == "list" || action == "new-cluster-key" || action == "cluster-key";
  if (!is_known)
    return fail(ErrorKind::invalid, "there is no action " + action +
                                        ": list, add, remove, cluster-key or new-cluster-key");
  if (options.words.size() > (is_named ? 2u : 1u) || (is_named && options.words.size() < 2))
    return fail(ErrorKind::invalid,
                is_named ? action + " needs one NAME" : action + " stands alone");
  if (options.dc && action != "add") return fail(ErrorKind::invalid, "--dc applies only to add");
  if (action == "new-cluster-key") return print_secret(messages, key_file_text(new_key_pair()));
  KV_ASSIGN(Session session, Session::open(flags));
  if (action == "add") return add(session, options, messages);
  if (action == "cluster-key") {
    KV_TRY(need_cluster_key(session));
    return print(messages, cluster_key_line(session.client().keys()));
  }
  KV_ASSIGN(const HeldMap held, held_map(session));
  if (action == "list")
    return print(messages, options.json ? json_line(report_of(held.map)) : text_of(held.map));
  KV_TRY(change_map(session, held, messages, [&options](const ClusterMap& map) {
    return without_client(map, options.words[1]);
  }));
  return ExitCode::done;
}

}  // namespace

ExitCode run_access(const AccessOptions& options, const ClientFlags& flags,
                    const Messages& messages) {
  const Result<ExitCode> code = run(options, flags, messages);
  return code ? *code : tell_failure(messages, code.error());
}

}  // namespace kv
