// kv-dump: a keyspace, or the keys with a prefix, as one stream for kv-restore.
#include "libkv/cli/message.h"
#include "libkv/cli/options.h"
#include "libkv/command/backup/dump_command.h"

int main(int argc, char** argv) {
  kv::DumpOptions options;
  kv::ClientFlags flags;
  kv::Program program{
      .name = "kv-dump",
      .summary = "Write a keyspace to stdout, with siblings and expiry times, for kv-restore",
      .options =
          {
              {"--prefix", "P", "only keys that begin with P", &options.scan.prefix},
              {"--from", "DIR", "read this backup, or the newest in DIR; needs no cluster",
               &options.from},
              {"--as-of", "TIME", "with --from: the newest backup that began by TIME",
               &options.as_of},
              {"--jsonl", "", "with --from: print JSON Lines, as kv-scan does",
               &options.json_lines},
              {"--r", "N", "read N replicas of each key, and accept an incomplete dump",
               &options.scan.r},
              {"--sloppy", "", "also count fallbacks, and accept an incomplete dump",
               &options.scan.sloppy},
          },
      .examples = {{"kv-dump >backup.new && mv backup.new backup",
                    "a whole keyspace; if the dump fails, the last backup stays"},
                   {"kv-dump --prefix user: | kv-restore --keyspace copy",
                    "copy one prefix to another keyspace"},
                   {"kv-dump --from /var/backups/kv --as-of yesterday --prefix user:7 --jsonl",
                    "look into a backup"},
                   {"kv-dump --keyspace shop | kv-restore --config other.toml --keyspace shop",
                    "to another cluster"}},
      .notes =
          "A dump is not a snapshot, but it keeps each transaction atomic. For that, a cp "
          "keyspace\n"
          "is first copied to a temporary file in TMPDIR or /tmp.",
      .stray_hint = "the dump goes to stdout: kv-dump >FILE",
  };
  kv::add_client_options(program, flags);
  kv::add_trace_option(program, flags);
  if (const auto code = kv::parse_command_line(program, argc, argv)) return kv::to_int(*code);
  return kv::to_int(kv::run_dump(options, flags, kv::Messages(program.name)));
}
