// kv-backup: saves a whole cluster for kv-restore --from.
#include "libkv/cli/options.h"
#include "libkv/command/backup/backup_command.h"

int main(int argc, char** argv) {
  kv::BackupOptions options;
  kv::ClientFlags flags;
  kv::Program program{
      .name = "kv-backup",
      .summary = "Save every keyspace with its settings, and the access list",
      .arguments = {{"DIR", "the directory that gets a new backup", &options.directory}},
      .options = {{"--keep", "N", "then remove all but the newest N backups of this cluster",
                   &options.keep},
                  {"--verify", "", "only read a backup, or the newest in DIR; needs no cluster",
                   &options.verify},
                  {"--json", "", "print one JSON object in place of the backup's path",
                   &options.json}},
      .examples = {{"kv-backup --keep 7 /var/backups/kv", "every night"},
                   {"kv-backup --verify /var/backups/kv", "is the newest one whole?"},
                   {"kv-restore --from /var/backups/kv", "onto a new cluster"}},
      .notes =
          "Exit: 0 done, 2 usage, 3 unavailable, 6 the backup is damaged, 7 no admin, 8 a "
          "local\nfailure. A backup is complete or absent.",
  };
  kv::add_client_options(program, flags, false);
  if (const auto code = kv::parse_command_line(program, argc, argv)) return kv::to_int(*code);
  return kv::to_int(kv::run_backup(options, flags, kv::Messages(program.name)));
}
