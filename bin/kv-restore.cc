// kv-restore: puts back what kv-dump wrote, into the same cluster or another.
#include "libkv/cli/message.h"
#include "libkv/cli/options.h"
#include "libkv/command/backup/restore_command.h"

int main(int argc, char** argv) {
  kv::RestoreOptions options;
  kv::ClientFlags flags;
  kv::Program program{
      .name = "kv-restore",
      .summary = "Restore a backup of kv-backup, or a dump from stdin",
      .options =
          {
              {"--from", "DIR",
               "restore this backup, or the newest in DIR: all of it, or only --keyspace",
               &options.from},
              {"--as-of", "TIME",
               "with --from: the newest backup that began by TIME, such as 2027-01-31 or yesterday",
               &options.as_of},
              {"--prefix", "P", "with --from and --keyspace: restore only keys that begin with P",
               &options.prefix},
              {"--exact", "",
               "with --from and --keyspace: also delete the keys that the backup lacks",
               &options.exact},
              {"--dry-run", "", "with --from: verify the backup, and only show the plan",
               &options.dry_run},
              {"--keep-existing", "", "leave keys that are there as they are",
               &options.keep_existing},
              {"--resume", "FILE", "keep in FILE how far it came, and go on there",
               &options.resume},
              {"--w", "N", "wait for N replicas instead of the keyspace's W", &options.w},
              {"--strict", "", "count only the keys' own slots, no hints", &options.strict},
          },
      .examples = {{"kv-restore --from /var/backups/kv", "keyspaces, data and clients"},
                   {"kv-restore --from /var/backups/kv --as-of yesterday --keyspace shop --prefix "
                    "cart: --exact",
                    "undo a mistake"},
                   {"kv-restore <backup", "over what is there"},
                   {"kv-restore --keep-existing <backup", "only the keys that are missing"},
                   {"zstd -dc users.zst | kv-restore --resume at", "may be interrupted"}},
      .notes =
          "Exit: 0 all is as the dump has it, 2 no dump, 3 unavailable, 4 unknown, 6 the dump is\n"
          "damaged or cut, 8 a local failure.",
      .stray_hint = "the dump comes from stdin: kv-restore <FILE; a backup needs --from",
  };
  kv::add_client_options(program, flags);
  kv::add_trace_option(program, flags);
  if (const auto code = kv::parse_command_line(program, argc, argv)) return kv::to_int(*code);
  return kv::to_int(kv::run_restore(options, flags, kv::Messages(program.name)));
}
