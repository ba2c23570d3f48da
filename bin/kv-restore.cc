// kv-restore: puts back what kv-dump wrote, into the same cluster or another.
#include "libkv/cli/message.h"
#include "libkv/cli/options.h"
#include "libkv/command/backup/restore_command.h"

int main(int argc, char** argv) {
  kv::RestoreOptions options;
  kv::ClientFlags flags;
  kv::Program program{
      .name = "kv-restore",
      .summary = "Restore keys from a backup or a dump",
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
              {"--key", "KEY", "with --from and --keyspace: restore only this key; may be repeated",
               &options.keys},
              {"--exact", "",
               "with --from and --keyspace: also delete the keys that the backup lacks",
               &options.exact},
              {"--dry-run", "", "with --from: verify the backup, and only show the plan",
               &options.dry_run},
              {"--keep-existing", "", "restore only keys that are missing", &options.keep_existing},
              {"--restore-settings", "",
               "with --from: also give keyspaces that have keys the backup's settings",
               &options.restores_settings},
              {"--yes", "", "restore a whole backup over keyspaces that have keys, without asking",
               &options.yes},
              {"--resume", "FILE", "save the position in FILE, and resume from it",
               &options.resume},
              {"--keep-position", "", "keep the file of --resume when nothing is left to resume",
               &options.keeps_position},
              {"--w", "N", "wait for N replicas instead of the keyspace's W", &options.w},
              {"--strict", "", "count only a key's own replicas, not fallbacks", &options.strict},
          },
      .examples = {{"kv-restore --from /var/backups/kv", "keyspaces, data and clients"},
                   {"kv-restore --from /var/backups/kv --as-of yesterday --keyspace shop --prefix "
                    "cart: --exact",
                    "put one prefix back to yesterday"},
                   {"kv-restore --keyspace shop <shop.dump",
                    "restore a dump over the current values"},
                   {"kv-restore --keyspace shop --keep-existing <shop.dump",
                    "only the keys that are missing"},
                   {"zstd -dc users.zst | kv-restore --keyspace users --resume at",
                    "a restore that can be resumed"}},
      .notes =
          "A dump needs --keyspace; KV_KEYSPACE and kv.toml do not choose its target.\n"
          "Exit 1 means that the input was restored, but is incomplete.",
      .stray_hint =
          "the dump comes from stdin: kv-restore --keyspace NAME <FILE; a backup needs --from",
  };
  kv::add_client_options(program, flags);
  kv::add_trace_option(program, flags);
  if (const auto code = kv::parse_command_line(program, argc, argv)) return kv::to_int(*code);
  return kv::to_int(kv::run_restore(options, flags, kv::Messages(program.name)));
}
