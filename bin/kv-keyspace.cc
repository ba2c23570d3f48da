// kv-keyspace: creates, changes, empties, drops, lists and shows keyspaces.
#include <optional>
#include <string>

#include "libkv/cli/action_help.h"
#include "libkv/cli/units.h"
#include "libkv/command/admin/alter_command.h"
#include "libkv/command/admin/keyspaces.h"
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
  bool sloppy = false, no_transactions = false, yes = false, if_absent = false;
  bool read_only = false, read_write = false, protect = false, unprotect = false;
  bool dry_run = false, wait = false, json = false, no_sizes = false;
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
    return usage("there is no action " + action + ": use create, alter, empty, drop, list or show");
  if (action == "list" && words.name) return usage("list takes no NAME");
  if (action != "list" && !words.name) return usage(action + " needs a NAME");
  const bool for_both = wanted.n || wanted.r || wanted.w || wanted.strict || words.ttl;
  if (action != "create" && (wanted.last_write_wins || words.kind))
    return usage("--kind and --lww work only with create");
  if (action != "create" && words.if_absent) return usage("--if-absent works only with create");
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
    return usage("--placement works only with create and alter");
  if (action != "create" && action != "alter" && words.bytes_max)
    return usage("--bytes-max works only with create and alter");
  if (action != "create" && action != "alter" && for_both)
    return usage("--n, --r, --w, --strict and --ttl work only with create and alter");
  if (words.sloppy && (action != "alter" || wanted.strict))
    return usage("--sloppy works only with alter, and without --strict");
  if (action != "alter" &&
      (words.read_only || words.read_write || words.protect || words.unprotect))
    return usage("--read-only, --read-write, --protect and --unprotect work only with alter");
  if (words.read_only && words.read_write)
    return usage("--read-only and --read-write exclude each other");
  if (words.protect && words.unprotect)
    return usage("--protect and --unprotect exclude each other");
  if (wanted.needs_transactions && action != "create" && action != "alter")
    return usage("--transactions works only with create and alter");
  if (words.no_transactions) return usage(kv::kTransactionsStay);
  if (words.yes && !removes && action != "alter")
    return usage("--yes works only with alter, empty and drop");
  if ((words.dry_run || words.wait) && action != "alter")
    return usage("--dry-run and --wait work only with alter");
  if (words.no_sizes && action != "list") return usage("--no-sizes works only with list");
  if (words.kind && words.kind != "ap" && words.kind != "cp")
    return usage("--kind " + *words.kind + " is not a kind: use ap or cp");
  return {};
}

kv::Result<kv::ExitCode> alter(kv::Session& session, const Words& words,
                               const kv::Messages& messages) {
  kv::KeyspaceChange change;
  change.n = words.keyspace.n;
  change.r = words.keyspace.r;
  change.w = words.keyspace.w;
  change.ttl = words.ttl;
  if (words.bytes_max) change.bytes_max = words.keyspace.bytes_max;
  change.removes_counts = words.placement == "none";
  if (words.placement && !change.removes_counts) {
    KV_ASSIGN(change.counts, kv::parse_copies_by_dc(*words.placement));
  }
  if (words.keyspace.strict || words.sloppy) change.strict = words.keyspace.strict;
  if (words.read_only || words.read_write) change.is_read_only = words.read_only;
  if (words.protect || words.unprotect) change.is_protected = words.protect;
  change.needs_transactions = words.keyspace.needs_transactions;
  if (change.is_empty())
    return kv::fail(kv::ErrorKind::invalid,
                    "alter needs something to change: use --n, --placement, --r, --w, --strict, "
                    "--sloppy, --ttl, --bytes-max, --read-only, "
                    "--read-write, --protect or --unprotect");
  return kv::alter_keyspace(
      session, {*words.name, change, words.yes, words.dry_run, words.wait, words.json}, messages);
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
    return kv::tell_usage(messages, words.action + " needs confirmation: pass --yes");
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
                 ": until it learns of this change, keys that are put through it are removed, too");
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
    if (words.if_absent) return kv::create_keyspace_if_absent(session, words.keyspace, messages);
    return kv::create_keyspace(session.client(), session.clock(), words.keyspace, timeout,
                               messages);
  }
  KV_ASSIGN(kv::Report all, kv::list_keyspaces(session.client(), session.clock(), timeout));
  if (words.action == "list") {
    if (!words.no_sizes) kv::add_sizes(session, &all);
    return all;
  }
  KV_ASSIGN(kv::Report one, kv::keyspace_of(all, *words.name));
  kv::add_what_waits(session, &one);
  return one;
}

std::vector<kv::ActionHelp> keyspace_actions() {
  const auto with_common = [](std::vector<std::string> options) {
    options.insert(
        options.end(),
        {"--placement: the number of replicas in each data centre",
         "--r: a get waits for a number of replicas, quorum (the default), all or local-quorum",
         "--w: the same for a put, which may also wait for each-quorum",
         "--strict: count only a key's own replicas, and no fallbacks",
         "--ttl: values expire after this time, unless their put has its own",
         "--bytes-max: refuse to grow beyond this size of one replica; 0 means no limit",
         "--transactions: not needed, as every cp keyspace has them"});
    return options;
  };
  const std::string yes = "--yes: do not ask for confirmation; required without a terminal";
  return {
      {"create",
       "NAME",
       "Create a keyspace",
       "The kind, --lww and the key groups cannot be changed later.",
       with_common(
           {"--kind: ap (the default) keeps concurrent writes as siblings; cp is linearizable",
            "--n: the number of replicas (3, or the number of members if that is less)",
            "--lww: keep only the write with the highest timestamp, in place of siblings",
            "--group-by: keys that are equal up to SEPARATOR share a partition",
            "--group-fields: a group ends with the N-th separator (1)",
            "--if-absent: succeed if the keyspace exists with these settings"}),
       {{"kv-keyspace create sessions --strict --ttl 1h", "values are never stale, and expire"},
        {"kv-keyspace create accounts --kind cp --if-absent", "for a script that may run twice"}}},
      {"alter",
       "NAME",
       "Change a keyspace's settings",
       "Settings that are left out stay as they are. N changes for all keyspaces that have the "
       "same N\nand placement. alter shows the plan of such a change, and asks if it lowers "
       "anything or affects\nanother keyspace.",
       with_common({"--n: raise or lower the number of replicas, in the background", yes,
                    "--dry-run: print the plan, and change nothing",
                    "--wait: return when the whole change is in effect",
                    "--sloppy: count fallbacks again", "--read-only: refuse all puts and deletes",
                    "--read-write: accept puts and deletes again",
                    "--protect: refuse to drop or empty the keyspace",
                    "--unprotect: allow dropping and emptying again"}),
       {{"kv-keyspace alter default --n 5", "keep five replicas of each key"},
        {"kv-keyspace alter carts --placement dc2=3 --wait", "drop the replicas outside dc2"},
        {"kv-keyspace alter logs --bytes-max 10GiB", "keep it from filling the disks"}}},
      {"empty",
       "NAME",
       "Remove all keys of a keyspace, and keep its settings",
       "This cannot be undone.",
       {yes},
       {{"kv-keyspace empty scratch --yes", "in a script"}}},
      {"drop",
       "NAME",
       "Remove a keyspace with all its keys",
       "This cannot be undone.",
       {yes},
       {{"kv-keyspace drop scratch", "asks first"}}},
      {"list",
       "",
       "Print the settings, keys and size of all keyspaces",
       "A ~ marks an estimate. kv-scan --count counts exactly.",
       {"--no-sizes: do not ask the members for keys and sizes"},
       {{"kv-keyspace list --json", "for a script"}}},
      {"show",
       "NAME",
       "Print the settings of one keyspace, and how much of its size limit is used",
       "",
       {},
       {{"kv-keyspace show logs", "see how full it is"}}},
  };
}

}  // namespace

int main(int argc, char** argv) {
  Words words;
  kv::ClientFlags flags;
  kv::Program program{
      .name = "kv-keyspace",
      .summary = "Create, change, empty, drop, list and show keyspaces",
      .arguments = {{"ACTION", "create, alter, empty, drop, list or show", &words.action},
                    {"NAME", "the keyspace, for every action but list", &words.name}},
      .options = {{"--kind", "KIND", "create: ap (the default) or cp (linearizable)", &words.kind},
                  {"--n", "N", "create, alter: the number of replicas", &words.keyspace.n},
                  {"--placement", "DC=N,…", "create, alter: the replicas in each data centre",
                   &words.placement},
                  {"--r", "R", "create, alter: the replicas that a get waits for", &words.r},
                  {"--w", "W", "create, alter: the replicas that a put waits for", &words.w},
                  {"--strict", "", "create, alter: count only a key's own replicas, not fallbacks",
                   &words.keyspace.strict},
                  {"--lww", "", "create: the last write wins, and concurrent writes are lost",
                   &words.keyspace.last_write_wins},
                  {"--ttl", "DURATION", "create, alter: the default time to live of values",
                   &words.ttl},
                  {"--bytes-max", "SIZE", "create, alter: the size limit, such as 10GiB",
                   &words.bytes_max},
                  {"--group-by", "SEPARATOR", "create: keys with the same prefix share a partition",
                   &words.group_by},
                  {"--group-fields", "N", "create: that prefix ends with the N-th separator (1)",
                   &words.group_fields},
                  {"--transactions", "", "create, alter: not needed, as every cp keyspace has them",
                   &words.keyspace.needs_transactions},
                  {"--if-absent", "", "create: succeed if the keyspace exists with these settings",
                   &words.if_absent},
                  {"--no-transactions", "", "alter: an error, as they cannot be turned off",
                   &words.no_transactions},
                  {"--sloppy", "", "alter: count fallbacks again", &words.sloppy},
                  {"--read-only", "", "alter: refuse all puts and deletes", &words.read_only},
                  {"--read-write", "", "alter: accept puts and deletes again", &words.read_write},
                  {"--protect", "", "alter: refuse to drop or empty the keyspace", &words.protect},
                  {"--unprotect", "", "alter: allow dropping and emptying again", &words.unprotect},
                  {"--yes", "", "alter, empty, drop: do not ask for confirmation", &words.yes},
                  {"--dry-run", "", "alter: print the plan, and change nothing", &words.dry_run},
                  {"--wait", "", "alter: return when the whole change is in effect", &words.wait},
                  {"--no-sizes", "", "list: do not ask the members for keys and sizes",
                   &words.no_sizes},
                  {"--json", "", "print the keyspace, the list or the plan as JSON", &words.json}},
      .examples = {{"kv-keyspace create carts --n 3 --w 1", "puts wait for one of three replicas"},
                   {"kv-keyspace alter carts --w 2", "from now on they wait for two"},
                   {"kv-keyspace create bills --placement dc1=2,dc2=1",
                    "two replicas in one data centre, and one in another"},
                   {"kv-keyspace create events --group-by /", "ann/1 and ann/2 share a partition"},
                   {"kv-keyspace list", "print all keyspaces"}},
      .notes =
          "Exit: 0 done; 1 not confirmed, or no such keyspace to show, empty or drop;\n"
          "2 bad input, or the change was refused;\n"
          "3 unavailable, and nothing was changed; 4 unknown: the change may have been made;\n"
          "5 another change has replaced this one during --wait.",
  };
  kv::add_client_options(program, flags, false);
  if (const auto code = kv::parse_command_line(program, keyspace_actions(), argc, argv))
    return kv::to_int(*code);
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
  if (words.action == "alter") {
    const auto code = alter(*session, words, messages);
    return kv::to_int(code ? *code : kv::tell_failure(messages, code.error()));
  }
  const auto told = perform(*session, words, messages);
  if (!told) return kv::to_int(kv::tell_failure(messages, told.error()));
  if (const std::string waits = kv::what_waits_text(*told); !waits.empty()) messages.say(waits);
  if (words.action == "create" && (words.keyspace.r || words.keyspace.w) &&
      kv::text_at(*told, {"n_origin"}) == "automatic")
    messages.say(
        "N will rise as hosts join, and an R or W that is a majority now stays one: set others "
        "with kv-keyspace alter then, or fix N with --n");
  if (words.json) return kv::to_int(kv::print(messages, kv::json_line(*told)));
  const bool is_list = told->kind() == kv::Report::Kind::array;
  return kv::to_int(
      kv::print(messages, kv::keyspaces_text(is_list ? *told : kv::Report::array().append(*told))));
}
