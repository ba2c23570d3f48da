#include "libkv/command/admin/access_command.h"

#include <algorithm>
#include <bitset>
#include <tuple>

#include <fcntl.h>
#include <sys/stat.h>

#include "libkv/command/admin/differences.h"
#include "libkv/command/admin/map_proposal.h"
#include "libkv/command/ask_coordinators.h"
#include "libkv/command/outcome.h"
#include "libkv/command/report_path.h"
#include "libkv/command/status/cluster_status.h"
#include "libkv/command/text_table.h"
#include "libkv/ring/map_change.h"

namespace kv {

namespace {

Result<ClientRole> role_of(const std::string& name) {
  for (const ClientRole role : kClientRoles)
    if (name == to_string(role)) return role;
  return fail(ErrorKind::invalid, "--role " + name + ": monitor, read, write or admin");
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
/// member. The map has no field for a client's turn in this rotation, so the turn is the
/// first byte of the client's public key.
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

Result<std::vector<Endpoint>> coordinators_for(const ClusterMap& map, const ClientAccess& client,
                                               const std::optional<std::string>& first_dc) {
  KV_ASSIGN(const auto dcs, ordered_data_centres(map, first_dc));
  std::vector<Endpoint> endpoints;
  for (const std::string& dc : dcs)
    for (Endpoint& endpoint : rotated_coordinators(map, dc, turn_of(client.key)))
      endpoints.push_back(std::move(endpoint));
  return endpoints;
}

/// Returns a client's settings file.
std::string settings_text(const std::string& name, const std::vector<Endpoint>& coordinators,
                          const CurveKeys& keys, const KeyPair& own) {
  std::string endpoints;
  for (const Endpoint& endpoint : coordinators)
    endpoints.append(endpoints.empty() ? "\"" : ", \"").append(endpoint).append("\"");
  return "# What client " + name +
         " needs to connect. It holds a secret: keep its mode 600, and name it in KV_CONFIG.\n"
         "[client]\nendpoint = [" +
         endpoints + "]\n" + cluster_key_line(keys) + "secret_key = \"" + key_text(own.secret_key) +
         "\"\n";
}

/// Closes the file behind stdout to others first: no program takes a key that others may read.
ExitCode print_secret(const Messages& messages, const std::string& text) {
  constexpr mode_t kOthers = S_IRWXG | S_IRWXO;
  struct stat out {};
  if (::fstat(1, &out) != 0 || !S_ISREG(out.st_mode)) return print(messages, text);
  // Root may let the daemons read a key through their group.
  const bool is_shared = out.st_uid == 0 && out.st_gid != 0 && (out.st_mode & kOthers) == S_IRGRP;
  if (!is_shared && (out.st_mode & kOthers) != 0 && ::fchmod(1, out.st_mode & 0777 & ~kOthers) != 0)
    messages.say("others may read the file that this goes to: chmod 600");
  return print(messages, text);
}

/// Returns nothing unless stdout is a regular file.
std::optional<off_t> output_file_size() {
  struct stat out {};
  if (::fstat(1, &out) != 0 || !S_ISREG(out.st_mode)) return std::nullopt;
  return out.st_size;
}

const ClientAccess* client_named(const ClusterMap& map, const std::string& name) {
  const auto found = std::ranges::find(map.clients, name, &ClientAccess::name);
  return found != map.clients.end() ? &*found : nullptr;
}

/// Makes the client's keys, adds it, and prints its file.
Result<ExitCode> add_with_new_key(Session& session, const HeldMap& held, ClientAccess client,
                                  const AccessOptions& options, const Messages& messages) {
  const KeyPair own = new_key_pair_with_turn(next_turn(held.map));
  client.key = own.public_key;
  std::string text;
  const auto change = [&](const ClusterMap& map) -> Result<ClusterMap> {
    KV_ASSIGN(const auto coordinators, coordinators_for(map, client, options.dc));
    text = settings_text(client.name, coordinators, session.client().keys(), own);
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

/// A set-up script that runs again must not readmit a key that was revoked meanwhile.
Result<ExitCode> add_with_given_key(Session& session, const HeldMap& held,
                                    const ClientAccess& client, const AccessOptions& options,
                                    const Messages& messages) {
  bool is_revoked = false;
  const auto added =
      change_map(session, held, messages, [&](const ClusterMap& map) -> Result<ClusterMap> {
        is_revoked = map.has_revoked(client.key);
        if (!is_revoked || options.readmits) return with_client(map, client);
        return fail(ErrorKind::invalid, "this key of client " + client.name +
                                            " was revoked, and is not added: make another with "
                                            "kv-access new-client, or use --readmit");
      });
  if (is_revoked && options.if_absent && !options.readmits) {
    messages.say("warning: " + added.error().what);
    return ExitCode::done;
  }
  KV_TRY(added);
  return ExitCode::done;
}

Status check_rights_are_gone(const MapChanged& changed, const std::string& done,
                             const Messages& messages) {
  KV_TRY(check_is_enforced(changed.confirmations, done));
  if (!changed.confirmations.silent.empty())
    messages.say("warning: no answer from member " + listed(changed.confirmations.silent) +
                 ", which goes by the old rights until it hears from another member");
  return {};
}

Result<ExitCode> alter_client(Session& session, const AccessOptions& options,
                              const Messages& messages) {
  std::optional<ClientRole> role;
  if (options.role) {
    KV_ASSIGN(role, role_of(*options.role));
  }
  std::optional<std::vector<std::string>> keyspaces;
  if (options.all_keyspaces || !options.keyspaces.empty()) keyspaces = options.keyspaces;
  if (!role && !keyspaces)
    return fail(ErrorKind::invalid, "alter needs --role, --keyspace-only or --all-keyspaces");
  KV_ASSIGN(const HeldMap held, held_map(session));
  const std::string& name = options.words[1];
  KV_ASSIGN(const MapChanged changed,
            change_map(session, held, messages, [&](const ClusterMap& map) {
              return with_altered_client(map, name, role, keyspaces);
            }));
  KV_TRY(check_rights_are_gone(changed, "client " + name + " is altered", messages));
  return ExitCode::done;
}

Result<ExitCode> remove_client(Session& session, const std::string& name,
                               const Messages& messages) {
  KV_ASSIGN(const HeldMap held, held_map(session));
  KV_ASSIGN(const MapChanged changed,
            change_map(session, held, messages,
                       [&](const ClusterMap& map) { return without_client(map, name); }));
  KV_TRY(check_rights_are_gone(changed, "the key is revoked", messages));
  return ExitCode::done;
}

Result<ExitCode> add(Session& session, const AccessOptions& options, const Messages& messages) {
  ClientAccess client;
  client.name = options.words[1];
  client.keyspaces = options.keyspaces;
  KV_ASSIGN(client.role, role_of(options.role.value_or("read")));
  if (options.public_key) {
    const Result<std::string> key = parse_key(*options.public_key);
    if (!key) return fail(ErrorKind::invalid, "--public-key: " + key.error().what);
    client.key = *key;
  } else {
    KV_TRY(need_cluster_key(session));
  }
  const bool may_print = options.if_absent && !options.public_key;
  const off_t file_size = may_print ? output_file_size().value_or(-1) : -1;
  const bool expects_file = file_size == 0;
  const bool appends = (::fcntl(1, F_GETFL) & O_APPEND) != 0;
  KV_ASSIGN(HeldMap held, held_map(session));
  if (const ClientAccess* owner = held.map.client(client.key);
      owner != nullptr && owner->name != client.name)
    return fail(
        ErrorKind::invalid,
        "client " + owner->name + " has this key already: make another with kv-access new-client");
  const bool is_revoked = options.public_key && held.map.has_revoked(client.key);
  if (!options.if_absent || is_revoked || client_named(held.map, client.name) == nullptr) {
    if (appends && file_size > 0)
      return fail(ErrorKind::invalid,
                  "client " + client.name +
                      " is not in the cluster map, but the output file is not empty: "
                      "use another file, or move this one aside");
    Result<ExitCode> added = options.public_key
                                 ? add_with_given_key(session, held, client, options, messages)
                                 : add_with_new_key(session, held, client, options, messages);
    if (added && expects_file && !appends)
      messages.say("a second run would empty this file, and could not print it again: use >>");
    if (added || !options.if_absent || added.error().kind != ErrorKind::invalid) return added;
    // Another command may have added it at the same time.
    KV_ASSIGN(held, held_map(session));
    if (client_named(held.map, client.name) == nullptr) return added;
  }
  KV_TRY(check_same_client(*client_named(held.map, client.name), client));
  if (options.public_key) return ExitCode::done;
  const std::string text = "client " + client.name +
                           " exists, so no file is printed: its secret key cannot be recovered; "
                           "if its file is lost, remove the client and add it again";
  if (expects_file) return fail(ErrorKind::invalid, "the output file is empty; " + text);
  messages.say(text);
  return ExitCode::done;
}

/// Makes a client's file without asking the cluster, which need not exist yet.
Result<ExitCode> new_client(const std::string& name, const ClientFlags& flags,
                            const Messages& messages) {
  if (std::ranges::any_of(name, [](unsigned char byte) { return byte < ' ' || byte > '~'; }))
    return fail(ErrorKind::invalid, "a client's name must be printable ASCII");
  KV_ASSIGN(const Settings settings, load_settings(setting_sources(flags)));
  if (!settings.has("client.endpoint"))
    return fail(ErrorKind::invalid,
                "new-client needs the coordinators for the file: name them with --endpoint");
  KV_ASSIGN(Session session, Session::open(flags));
  KV_TRY(need_cluster_key(session));
  std::vector<Endpoint> endpoints = session.settings().endpoints;
  for (const Endpoint& endpoint : endpoints)
    if (!endpoint.starts_with("tcp:"))
      return fail(ErrorKind::invalid,
                  endpoint +
                      " is not a tcp endpoint, so the client's key would not apply: "
                      "name the coordinators with --endpoint");
  const KeyPair own = new_key_pair();
  std::rotate(
      endpoints.begin(),
      endpoints.begin() + static_cast<ptrdiff_t>(turn_of(own.public_key) % endpoints.size()),
      endpoints.end());
  return print_secret(messages, settings_text(name, endpoints, session.client().keys(), own));
}

Result<ExitCode> print_public_key(const ClientFlags& flags, const Messages& messages) {
  KV_ASSIGN(const Settings settings, load_settings(setting_sources(flags)));
  if (!settings.has("client.secret_key"))
    return fail(ErrorKind::invalid,
                "the settings have no client.secret_key: name a client's file with --config");
  KV_ASSIGN(const KeyPair own, parse_secret_key(settings.text("client.secret_key")));
  return print(messages, key_text(own.public_key) + '\n');
}

Result<ExitCode> run(const AccessOptions& options, const ClientFlags& flags,
                     const Messages& messages) {
  const std::string action = options.words.empty() ? "list" : options.words[0];
  const bool is_named =
      action == "add" || action == "alter" || action == "remove" || action == "new-client";
  const bool is_known = is_named || action == "list" || action == "new-cluster-key" ||
                        action == "cluster-key" || action == "public-key";
  if (!is_known)
    return fail(ErrorKind::invalid, "there is no action " + action +
                                        ": use list, add, alter, remove, new-client, public-key, "
                                        "cluster-key or new-cluster-key");
  if (options.words.size() > (is_named ? 2u : 1u) || (is_named && options.words.size() < 2))
    return fail(ErrorKind::invalid,
                is_named ? action + " needs one NAME" : action + " takes no argument");
  if (options.dc && (action != "add" || options.public_key))
    return fail(ErrorKind::invalid, "--dc applies only to add, and without --public-key");
  if ((options.public_key || options.if_absent) && action != "add")
    return fail(ErrorKind::invalid, "--public-key and --if-absent apply only to add");
  if (options.all_keyspaces && (action != "alter" || !options.keyspaces.empty()))
    return fail(ErrorKind::invalid,
                "--all-keyspaces applies only to alter, and without --keyspace-only");
  if (action == "new-client" &&
      (options.role.value_or("read") != "read" || !options.keyspaces.empty()))
    return fail(ErrorKind::invalid,
                "a client's file has no role or keyspaces: give them to kv-access add");
  if (action == "new-cluster-key") return print_secret(messages, key_file_text(new_key_pair()));
  if (action == "new-client") return new_client(options.words[1], flags, messages);
  if (action == "public-key") return print_public_key(flags, messages);
  KV_ASSIGN(Session session, Session::open(flags));
  if (action == "add") return add(session, options, messages);
  if (action == "alter") return alter_client(session, options, messages);
  if (action == "remove") return remove_client(session, options.words[1], messages);
  if (action == "cluster-key") {
    KV_TRY(need_cluster_key(session));
    return print(messages, cluster_key_line(session.client().keys()));
  }
  KV_ASSIGN(const HeldMap held, held_map(session));
  return print(messages, options.json ? json_line(report_of(held.map)) : text_of(held.map));
}

}  // namespace

ExitCode run_access(const AccessOptions& options, const ClientFlags& flags,
                    const Messages& messages) {
  const Result<ExitCode> code = run(options, flags, messages);
  return code ? *code : tell_failure(messages, code.error());
}

}  // namespace kv
