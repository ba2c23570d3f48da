// kv-dump: a keyspace, or the keys with a prefix, as one stream for kv-restore.
#include "libkv/cli/message.h"
#include "libkv/cli/options.h"
#include "libkv/command/backup/dump_command.h"

int main(int argc, char** argv) {
  kv::DumpOptions options;
  kv::ClientFlags flags;
  kv::Program program{
      .name = "kv-dump",
      .summary = "Write a keyspace to stdout, with siblings and expiry instants, for kv-restore",
      .options =
          {
              {"--prefix", "P", "only keys that begin with P", &options.prefix},
              {"--r", "N", "need N replicas of each key instead of the keyspace's R", &options.r},
              {"--sloppy", "", "count stand-ins and members that are being filled, too",
               &options.sloppy},
          },
      .examples = {{"kv-dump >backup.new && mv backup.new backup",
                    "a whole keyspace; if the dump fails, the last backup stays"},
                   {"kv-dump --prefix user: | kv-restore --keyspace copy", "a part of it, copied"},
                   {"kv-dump | KV_ENDPOINT=… kv-restore", "to another cluster"}},
      .notes = "A dump is no snapshot: what is put while it is made may be in it or not.",
      .stray_hint = "the dump goes to stdout: kv-dump >FILE",
  };
  kv::add_client_options(program, flags);
  kv::add_trace_option(program, flags);
  if (const auto code = kv::parse_command_line(program, argc, argv)) return kv::to_int(*code);
  return kv::to_int(kv::run_dump(options, flags, kv::Messages(program.name)));
}
