// kv-watch: the present state of keys, and then each change.
#include "libkv/cli/options.h"
#include "libkv/command/keys/watch_command.h"

int main(int argc, char** argv) {
  kv::WatchOptions options;
  kv::ClientFlags flags;
  kv::Program program{
      .name = "kv-watch",
      .summary = "Print the state of keys, and then each change, as JSON Lines",
      .arguments = {{"KEY", "the keys to watch", &options.keys}},
      .options = {{"--prefix", "P", "watch all keys that begin with P", &options.prefix},
                  {"--keys", "", "leave the values out", &options.keys_only},
                  {"--once", "", "exit after the next change", &options.once},
                  {"--exec", "COMMAND", "run this shell command after changes, one at a time",
                   &options.command},
                  {"--initial", "", "with --exec: also run it for the initial state",
                   &options.initial},
                  {"--renewals", "", "with --exec: also run it if only an expiry has changed",
                   &options.renewals},
                  {"--retry", "", "with --exec: repeat a failed run until it succeeds",
                   &options.retry},
                  {"--stdin", "", "with --exec: give it the lines of the changes on stdin",
                   &options.feeds_stdin},
                  {"--r", "N",
                   "wait for N replicas instead of the keyspace's R; or one, quorum, all, "
                   "local-quorum or each-quorum",
                   &options.r},
                  {"--strict", "", "count only what the slots hold durably", &options.strict}},
      .examples = {{"kv-watch --prefix config/", "follow a folder of settings"},
                   {"kv-watch nginx.conf --exec 'systemctl reload nginx'", "reload on a change"},
                   {"kv-watch --once config/flags >/dev/null", "wait until a key changes"}},
      .notes =
          "Events: put and delete; synced, once the present state is printed; reset, if changes\n"
          "were missed: forget all keys then, as the whole state follows again.",
  };
  kv::add_client_options(program, flags);
  if (const auto code = kv::parse_command_line(program, argc, argv)) return kv::to_int(*code);
  return kv::to_int(kv::run_watch(options, flags, kv::Messages(program.name)));
}
