// kv-backup: saves a whole cluster for kv-restore --from.
#include "libkv/cli/options.h"
#include "libkv/command/backup/backup_command.h"

int main(int argc, char** argv) {
  kv::BackupOptions options;
  kv::ClientFlags flags{.prefers_routing = true};
  kv::Program program{
      .name = "kv-backup",
      .summary = "Save every keyspace with its settings, and the access list",
      .arguments = {{"DIR", "the directory that gets a new backup", &options.directory}},
      .options =
          {{"--incremental", "", "write only the changes since the last backup, and link the rest",
            &options.incremental},
           {"--keep", "N", "then remove all but the newest N complete backups of this cluster",
            &options.keep},
           {"--keyspace", "NAME", "save only this keyspace; may be repeated", &options.keyspaces},
           {"--exclude", "NAME", "leave this keyspace out; may be repeated", &options.excluded},
           {"--whole-transactions", "",
            "do not save a keyspace that may have a part of a transaction",
            &options.needs_whole_transactions},
           {"--r", "N", "read N replicas of each key, and accept an incomplete backup",
            &options.scan.r},
           {"--sloppy", "", "also count fallbacks, and accept an incomplete backup",
            &options.scan.sloppy},
           {"--quiet", "", "print only warnings and errors", &options.quiet},
           {"--list", "", "only list the backups in DIR; needs no cluster", &options.list},
           {"--verify", "", "only read a backup, or the newest in DIR; needs no cluster",
            &options.verify},
           {"--json", "", "print JSON in place of the backup's path or the list", &options.json}},
      .examples = {{"kv-backup --incremental --keep 30 /var/backups/kv", "every night"},
                   {"kv-backup --verify /var/backups/kv",
                    "check that the newest one is intact and complete"},
                   {"kv-restore --from /var/backups/kv", "onto a new cluster"}},
      .notes =
          "If acknowledged writes may be missing, the rest is saved and marked as incomplete,\n"
          "and the exit code is 3.",
  };
  kv::add_client_options(program, flags, false);
  if (const auto code = kv::parse_command_line(program, argc, argv)) return kv::to_int(*code);
  return kv::to_int(kv::run_backup(options, flags, kv::Messages(program.name)));
}
