// kv-keyspace: makes, changes, empties, drops, lists and shows keyspaces.
#include <optional>
#include <string>

#include "libkv/cli/options.h"
#include "libkv/cli/units.h"
#include "libkv/command/admin/keyspaces.h"
#include "libkv/command/admin/map_proposal.h"
#include "libkv/command/outcome.h"
#include "libkv/command/report_path.h"
#include "libkv/command/session.h"
#include "libkv/command/status/cluster_status.h"

namespace {

struct Words {
  std::string action;
  std::optional<std::string> name;
  std::optional<std::string> kind, placement, group_by, bytes_max;
  std::optional<uint64_t> group_fields;
  kv::WantedKeyspace keyspace;
  kv::Replicas r, w;
  std::optional<kv::Duration> ttl;
  bool sloppy = false, no_transactions = false, yes = false;
  bool read_only = false, read_write = false, protect = false, unprotect = false;
};

kv::Status usage(const std::string& what) {
  return kv::fail(kv::ErrorKind::invalid, what);
}

kv::Status check(const Words& words) {
  const kv::WantedKeyspace& wanted = words.keyspace;
  const std::string& action = words.action;
  const bool removes = action == "drop" || action == "empty";
  const bool is_known =
      removes || action == "create" || action == "alter" || action == "list" || action == "show";
  if (!is_known)
    return usage("there is no action " + action + ": create, alter, empty, drop, list or show");
  if (action == "list" && words.name) return usage("list takes no NAME");
  if (action != "list" && !words.name) return usage(action + " needs a NAME");
  const bool for_both = wanted.n || wanted.r || wanted.w || wanted.strict || words.ttl;
  if (action != "create" && (wanted.last_write_wins || words.kind))
    return usage("--kind and --lww are create's");
  if (action != "create" && (words.group_by || words.group_fields))
    return usage("key groups are fixed at creation: copy the keys into a new keyspace instead");
  if (words.group_by.value_or("").empty() && (words.group_by || words.group_fields))
    return usage("key groups need a separator, as in --group-by /");
  if (const std::string separator = words.group_by.value_or("");
      separator.starts_with("--") && separator.size() > 2 && separator[2] >= 'a' &&
      separator[2] <= 'z')
    return usage("--group-by needs a separator, as in --group-by /, but is followed by " +
                 separator);
  if (action != "create" && action != "alter" && words.placement)
    return usage("--placement is for create and alter");
  if (action != "create" && action != "alter" && words.bytes_max)
    return usage("--bytes-max works only with create and alter");
  if (action != "create" && action != "alter" && for_both)
    return usage("--n, --r, --w, --strict and --ttl are for create and alter");
  if (words.sloppy && (action != "alter" || wanted.strict))
    return usage("--sloppy is alter's, and takes --strict back");
  if (action != "alter" &&
      (words.read_only || words.read_write || words.protect || words.unprotect))
    return usage("--read-only, --read-write, --protect and --unprotect work only with alter");
  if (words.read_only && words.read_write)
    return usage("--read-only and --read-write exclude each other");
  if (words.protect && words.unprotect)
    return usage("--protect and --unprotect exclude each other");
  if (wanted.has_transactions && action != "create" && action != "alter")
    return usage("--transactions works only with create and alter");
  if (words.no_transactions && (action != "alter" || wanted.has_transactions))
    return usage("--no-transactions works only with alter, and without --transactions");
  if (words.yes && !removes) return usage("--yes is for empty and drop");
  if (words.kind && words.kind != "ap" && words.kind != "cp")
    return usage("--kind " + *words.kind + ": not a kind; there are ap and cp");
  return {};
}

kv::Result<kv::Report> alter(kv::Session& session, const Words& words,
                             const kv::Messages& messages) {
  kv::KeyspaceChange change;
  change.n = words.keyspace.n;
  change.r = words.keyspace.r;
  change.w = words.keyspace.w;
  change.ttl = words.ttl;
  if (words.bytes_max) change.bytes_max = words.keyspace.bytes_max;
  if (words.placement) {
    KV_ASSIGN(change.counts, kv::parse_copies_by_dc(*words.placement));
  }
  if (words.keyspace.strict || words.sloppy) change.strict = words.keyspace.strict;
  if (words.read_only || words.read_write) change.is_read_only = words.read_only;
  if (words.protect || words.unprotect) change.is_protected = words.protect;
  if (words.keyspace.has_transactions) change.transactions = kv::TransactionMode::on;
  if (words.no_transactions) change.transactions = kv::TransactionMode::off;
  if (change.is_empty())
    return kv::fail(kv::ErrorKind::invalid,
                    "alter: nothing to change; there are --n, --placement, --r, --w, --strict, "
                    "--sloppy, --ttl, --bytes-max, --transactions, --no-transactions, --read-only, "
                    "--read-write, --protect and --unprotect");
  KV_ASSIGN(const kv::HeldMap before, kv::held_map(session));
  KV_ASSIGN(kv::Report changed, kv::change_keyspace(session, *words.name, change, messages));
  const kv::Keyspace* own = before.map.keyspace(*words.name);
  if (own == nullptr) return changed;
  const uint64_t n = before.map.placement(own->placement)->final_n();
  const uint64_t wanted = change.copies(n);
  if (wanted == n && change.counts.empty()) {
    const uint64_t r = kv::number_at(changed, {"r"});
    const bool is_fresh = r + kv::number_at(changed, {"w"}) > n;
    if (is_fresh && (r + own->final_w() <= n || (change.strict == true && !own->strict)))
      messages.say(
          "gets may miss puts from before this change until the copies are equal: kv-wait "
          "--settled");
    return changed;
  }
  for (const kv::Keyspace& other : before.map.keyspaces)
    if (&other != own && other.placement == own->placement)
      messages.say("keyspace " + other.name +
                   " shares its partitions, and has N=" + std::to_string(wanted) + ", too");
  if (wanted <= n) return changed;
  messages.say("N rises to " + std::to_string(wanted) +
               " in the background while all members run: kv-ring shows the progress, and kv-wait "
               "--settled waits for it");
  return changed;
}

/// Drops a keyspace, or empties it.
kv::ExitCode remove_keys(kv::Session& session, const Words& words, const kv::Messages& messages) {
  const kv::Duration timeout = session.settings().timeout;
  const auto all = kv::list_keyspaces(session.client(), session.clock(), timeout);
  if (!all) return kv::tell_failure(messages, all.error());
  const auto there = kv::keyspace_of(*all, *words.name);
  if (!there) return kv::tell_failure(messages, there.error());
  const auto id = static_cast<kv::KeyspaceId>(kv::number_at(*there, {"id"}));
  // The voters would refuse it, too, but only after the question.
  if (kv::flag_at(*there, {"protected"}))
    return kv::tell_usage(messages,
                          "keyspace " + *words.name +
                              " is protected: to remove its keys, first run kv-keyspace alter " +
                              *words.name + " --unprotect");
  if (!words.yes && !kv::can_ask())
    return kv::tell_usage(messages,
                          words.action + " asks first, and here is no terminal: --yes agrees");
  const bool drops = words.action == "drop";
  const std::string question = drops ? "drop keyspace " + *words.name + " with all its keys?"
                                     : "remove all keys of keyspace " + *words.name + "?";
  if (!words.yes && !kv::agree(messages, question)) {
    messages.say(drops ? "nothing was dropped" : "nothing was removed");
    return kv::ExitCode::no;
  }
  if (drops) {
    const kv::Status dropped = kv::drop_keyspace(session, *words.name, id, messages);
    return dropped ? kv::ExitCode::done : kv::tell_failure(messages, dropped.error());
  }
  const auto late = kv::empty_keyspace(session, *words.name, id, messages);
  if (!late) return kv::tell_failure(messages, late.error());
  if (!late->empty())
    messages.say("no answer from member " + kv::listed(*late) +
                 ": keys put through it until it hears of this are removed, too");
  return kv::ExitCode::done;
}

kv::Result<kv::Report> perform(kv::Session& session, Words& words, const kv::Messages& messages) {
  const kv::Duration timeout = session.settings().timeout;
  if (words.action == "create") {
    words.keyspace.name = *words.name;
    words.keyspace.ttl = words.ttl.value_or(kv::Duration::zero());
    words.keyspace.groups = {words.group_by.value_or(""), words.group_fields.value_or(1)};
    if (words.kind == "cp") words.keyspace.kind = kv::KeyspaceKind::cp;
    if (words.placement) {
      KV_ASSIGN(words.keyspace.counts, kv::parse_copies_by_dc(*words.placement));
    }
    return kv::create_keyspace(session.client(), session.clock(), words.keyspace, timeout,
                               messages);
  }
  if (words.action == "alter") return alter(session, words, messages);
  KV_ASSIGN(const kv::Report all, kv::list_keyspaces(session.client(), session.clock(), timeout));
  if (words.action == "list") return all;
  KV_ASSIGN(kv::Report one, kv::keyspace_of(all, *words.name));
  kv::add_what_waits(session, &one);
  return one;
}

}  // namespace

int main(int argc, char** argv) {
  bool json = false;
  Words words;
  kv::ClientFlags flags;
  kv::Program program{
      .name = "kv-keyspace",
      .summary = "Create, change, empty, drop, list and show keyspaces",
      .arguments = {{"ACTION", "create, alter, empty, drop, list or show", &words.action},
                    {"NAME", "of the keyspace, for all but list", &words.name}},
      .options =
          {{"--kind", "KIND",
            "create: ap (any replica takes writes; the default) or cp (linearizable: a majority "
            "agrees)",
            &words.kind},
           {"--n", "N",
            "create: copies (min(3, members)); alter: more copies, which are made while it serves, "
            "or fewer, by giving up the copies of dead members",
            &words.keyspace.n},
           {"--placement", "DC=N,…", "create, alter: so many copies in each data centre",
            &words.placement},
           {"--r", "R",
            "create, alter: replicas a read waits for: a number, one, quorum (a majority of N; the "
            "default), all, local-quorum or each-quorum",
            &words.r},
           {"--w", "W", "create, alter: the same for a write", &words.w},
           {"--strict", "", "create, alter: count only a key's own replicas, not fallbacks",
            &words.keyspace.strict},
           {"--lww", "", "create: the last write wins; no siblings, and concurrent writes are lost",
            &words.keyspace.last_write_wins},
           {"--ttl", "DURATION",
            "create, alter: values expire after this time, unless a put says another", &words.ttl},
           {"--bytes-max", "SIZE",
            "create, alter: refuse writes that add data once one replica of all records has this "
            "size, such as 10GiB; 0 removes the limit",
            &words.bytes_max},
           {"--group-by", "SEPARATOR",
            "create: keys that are equal up to SEPARATOR share a partition, and are scanned "
            "quickly",
            &words.group_by},
           {"--group-fields", "N", "create: a group ends with the N-th separator (1)",
            &words.group_fields},
           {"--transactions", "",
            "create, alter: allow kv-txn and kv-get --snapshot in a cp keyspace",
            &words.keyspace.has_transactions},
           {"--no-transactions", "", "alter: refuse them again, and wait for the last ones to end",
            &words.no_transactions},
           {"--sloppy", "", "alter: count fallbacks again", &words.sloppy},
           {"--read-only", "", "alter: refuse all puts and deletes", &words.read_only},
           {"--read-write", "", "alter: accept them again", &words.read_write},
           {"--protect", "", "alter: refuse to drop or empty the keyspace", &words.protect},
           {"--unprotect", "", "alter: allow that again", &words.unprotect},
           {"--yes", "", "empty, drop: do not ask", &words.yes},
           {"--json", "", "print JSON: an array for list, else an object", &json}},
      .examples = {{"kv-keyspace create carts --n 3 --w 1", "writes wait for one replica"},
                   {"kv-keyspace alter carts --w 2", "from now on for two"},
                   {"kv-keyspace alter default --n 3", "begun on one member; now there are three"},
                   {"kv-keyspace create bills --placement dc1=2,dc2=1",
                    "two copies in one data centre, and one in another"},
                   {"kv-keyspace create events --group-by /", "ann/1 and ann/2 lie together"},
                   {"kv-keyspace alter logs --bytes-max 10GiB", "logs cannot fill the disks"},
                   {"kv-keyspace list", "all of them"}},
  };
  kv::add_client_options(program, flags, false);
  if (const auto code = kv::parse_command_line(program, argc, argv)) return kv::to_int(*code);
  if (words.r.count != 0) words.keyspace.r = words.r.count;
  if (words.w.count != 0) words.keyspace.w = words.w.count;
  // The cluster counts microseconds, and none of them would mean that nothing expires.
  if (words.ttl) words.ttl = std::chrono::ceil<std::chrono::microseconds>(*words.ttl);

  const kv::Messages messages(program.name);
  if (const kv::Status fine = check(words); !fine)
    return kv::to_int(kv::tell_usage(messages, fine.error().what));
  const kv::Result<uint64_t> bytes_max = kv::parse_size(words.bytes_max.value_or("0"));
  if (!bytes_max)
    return kv::to_int(kv::tell_usage(messages, "--bytes-max: " + bytes_max.error().what));
  words.keyspace.bytes_max = *bytes_max;
  auto session = kv::Session::open(flags);
  if (!session) return kv::to_int(kv::tell_failure(messages, session.error()));
  if (words.action == "drop" || words.action == "empty")
    return kv::to_int(remove_keys(*session, words, messages));
  const auto told = perform(*session, words, messages);
  if (!told) return kv::to_int(kv::tell_failure(messages, told.error()));
  if (const std::string waits = kv::what_waits_text(*told); !waits.empty()) messages.say(waits);
  if (json) return kv::to_int(kv::print(messages, kv::json_line(*told)));
  const bool is_list = told->kind() == kv::Report::Kind::array;
  return kv::to_int(
      kv::print(messages, kv::keyspaces_text(is_list ? *told : kv::Report::array().append(*told))));
}
