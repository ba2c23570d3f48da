// kv-lock: flock(1) for a cluster.
#include "libkv/cli/options.h"
#include "libkv/command/lock/lock_command.h"

int main(int argc, char** argv) {
  kv::LockOptions options;
  kv::ClientFlags flags;
  kv::Program program{
      .name = "kv-lock",
      .summary = "Run a command while holding a lock of the whole cluster",
      .arguments = {{"KEY", "the lock's key, in a cp keyspace", &options.key},
                    {"COMMAND", "the command and its arguments, after --", &options.command, 1}},
      .options = {{"--ttl", "DURATION",
                   "the lock of a holder that has died is free after this time (30s)",
                   &options.ttl},
                  {"--wait", "DURATION", "wait at most this long for the lock", &options.wait},
                  {"-n,--nonblock", "", "do not wait for the lock", &options.nonblock},
                  {"-E,--conflict-exit-code", "N",
                   "exit with N if another holder has the lock (123)", &options.conflict_exit_code},
                  {"--hold", "DURATION",
                   "after a successful run, leave the lock taken for this time", &options.hold},
                  {"--quiet", "", "do not report another holder, or a wait for the cluster",
                   &options.quiet}},
      .examples = {{"kv-lock --keyspace locks --nonblock report -- make-report --all",
                    "on one host at a time"},
                   {"kv-lock --keyspace locks -n -E 0 --quiet --hold 1h report -- make-report",
                    "in every host's crontab: once in the cluster"},
                   {"kv-lock --keyspace locks deploy -- sh -c 'echo $KV_LOCK_FENCE'",
                    "the fence rises with each holder"}},
      .notes =
          "Exit: that of COMMAND, or 123 another holder has the lock, 124 the lock could not be\n"
          "renewed and COMMAND was stopped, 125 kv-lock failed, 126 COMMAND cannot run, 127 it\n"
          "was not found.",
  };
  kv::add_client_options(program, flags);
  if (const auto code = kv::parse_command_line(program, argc, argv))
    return *code == kv::ExitCode::done ? 0 : static_cast<int>(kv::LockExit::failed);
  return kv::run_lock(options, flags, kv::Messages(program.name));
}
