// kv-access: lets clients connect over tcp, each by a key of its own.
#include "libkv/cli/options.h"
#include "libkv/command/admin/access_command.h"

int main(int argc, char** argv) {
  kv::AccessOptions options;
  kv::ClientFlags flags;
  kv::Program program{
      .name = "kv-access",
      .summary = "Let clients connect over tcp, each by a key of its own",
      .arguments =
          {{"ACTION",
            "list, add NAME, alter NAME, remove NAME, new-client NAME, public-key, cluster-key or "
            "new-cluster-key",
            &options.words}},
      .options =
          {
              {"--role", "ROLE", "add, alter: monitor, read, write or admin; add's default is read",
               &options.role},
              {"--keyspace-only", "NAME",
               "add, alter: only this keyspace; may be given several times", &options.keyspaces},
              {"--all-keyspaces", "", "alter: lift the limit to some keyspaces",
               &options.all_keyspaces},
              {"--dc", "NAME", "add: list this data centre's coordinators first", &options.dc},
              {"--public-key", "KEY", "add: register the key of a file from new-client",
               &options.public_key},
              {"--readmit", "", "with --public-key: add a key although it was revoked",
               &options.readmits},
              {"--if-absent", "",
               "add: succeed, and print no file, if the client exists or its key was revoked",
               &options.if_absent},
              {"--json", "", "list: print JSON", &options.json},
          },
      .examples = {{"kv-access new-cluster-key >cluster.key", "the key that all members have"},
                   {"kv-access add web --role write >web.toml", "a client, with its settings"},
                   {"KV_CONFIG=web.toml kv-get greeting", "what the client then does"},
                   {"kv-access alter web --role read", "change its role while it stays connected"},
                   {"kv-access new-client web --endpoint tcp://kv1:7003,tcp://kv2:7003 >web.toml",
                    "a client's file, before the cluster exists"},
                   {"kv-access add web --if-absent --public-key \"$(kv-access public-key --config "
                    "web.toml)\"",
                    "register it later"}},
  };
  kv::add_client_options(program, flags, false);
  if (const auto code = kv::parse_command_line(program, argc, argv)) return kv::to_int(*code);
  return kv::to_int(kv::run_access(options, flags, kv::Messages(program.name)));
}
