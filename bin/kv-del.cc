// kv-del: deletes keys. Deleting what is not there is done, too.
#include "libkv/cli/message.h"
#include "libkv/cli/options.h"
#include "libkv/command/keys/delete_command.h"

int main(int argc, char** argv) {
  kv::DeleteOptions options;
  kv::ClientFlags flags;
  kv::Program program{
      .name = "kv-del",
      .summary = "Delete keys",
      .arguments = {{"KEY", "a key; - reads keys from stdin, one per line", &options.keys, 0,
                     "to delete that key, use: echo - | kv-del -"}},
      .options =
          {
              {"-0,--null", "", "read keys that end in NUL from stdin; this needs --keys",
               &options.null},
              {"--keys", "", "state that stdin has only keys, as from kv-scan --keys",
               &options.keys_only},
              {"--jsonl", "", "read keys from stdin as JSON Lines, each with its context if any",
               &options.json_lines},
              {"--tsv", "", "read keys from stdin, one per line, escaped", &options.tsv},
              {"--prefix", "P", "delete all keys that begin with P; counts them and asks first",
               &options.prefix},
              {"--yes", "",
               "with --prefix: do not ask for confirmation; required without a terminal",
               &options.yes},
              {"--dry-run", "", "with --prefix: only print how many keys would be deleted",
               &options.is_dry_run},
              {"--context", "FILE", "delete only the values read by kv-get --context-to FILE",
               &options.context},
              {"--w", "N",
               "wait for N replicas instead of the keyspace's W; N may also be one, quorum, all, "
               "local-quorum or each-quorum",
               &options.w},
              {"--strict", "", "count only a key's own replicas, not fallbacks", &options.strict},
              {"--rejects", "FILE", "write a stream's failed keys to FILE, with the reasons",
               &options.rejects},
              {"--resume", "FILE", "save a stream's position in FILE, and resume from it",
               &options.resume},
              {"--keep-position", "", "keep the file of --resume when nothing is left to resume",
               &options.keeps_position},
              {"--quiet", "", "print only failures and warnings", &options.is_quiet},
          },
      .examples = {{"kv-del greeting", "delete a key"},
                   {"kv-del --prefix tmp:", "delete by prefix, after confirmation"},
                   {"kv-del - <keys.txt", "delete the keys listed in a file, one per line"}},
      .notes =
          "Exit: 0 deleted or not there, 3 unavailable, 4 unknown, 5 the condition is not met.",
  };
  kv::add_condition_options(program, options.condition);
  kv::add_client_options(program, flags);
  kv::add_trace_option(program, flags);
  if (const auto code = kv::parse_command_line(program, argc, argv)) return kv::to_int(*code);
  return kv::to_int(kv::run_delete(options, flags, kv::Messages(program.name)));
}
