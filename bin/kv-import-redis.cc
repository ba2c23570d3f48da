// kv-import-redis: the way from a running Redis to kv-redis.
#include "libkv/cli/options.h"
#include "libkv/gateway/redis/import/redis_import.h"

int main(int argc, char** argv) {
  kv::redis::ImportOptions options;
  kv::ClientFlags flags;
  kv::Program program{
      .name = "kv-import-redis",
      .summary = "Copy the keys of a running Redis, with their expiry",
      .arguments = {{"SOURCE",
                     "the Redis: HOST[:PORT], rediss://HOST[:PORT] for TLS, or its socket's path",
                     &options.source}},
      .options = {{"--database", "N", "the database to copy (0)", &options.database},
                  {"--keyspace", "NAME", "the cp keyspace to fill (that of redis.databases)",
                   &flags.keyspace},
                  {"--match", "PATTERN", "only keys that match, as in SCAN", &options.pattern},
                  {"--password-file", "FILE", "the file with the Redis's password",
                   &options.password_file},
                  {"--user", "NAME", "the user that the password belongs to", &options.user},
                  {"--ca-file", "FILE", "the CAs to trust for TLS, in PEM (the system's)",
                   &options.ca_file},
                  {"--keep-existing", "", "leave keys alone that kv has already",
                   &options.keep_existing},
                  {"--one-node", "", "of a Redis Cluster, copy only the master that SOURCE names",
                   &options.one_node},
                  {"--json", "", "print the counts as JSON", &options.json}},
      .examples = {{"kv-import-redis localhost:6379", "database 0, into the keyspace redis"},
                   {"kv-import-redis cache1 --database 2 --keyspace sessions", "another database"},
                   {"kv-import-redis rediss://redis.example.com:6380 --password-file secret",
                    "with TLS"}},
      .notes =
          "Without --keyspace, keys go to the keyspace that kv-redis serves as that database.\n"
          "Exit: 0 all keys are copied, 1 some were left behind for their type, size or expiring "
          "fields.",
  };
  kv::add_client_options(program, flags, false);
  if (const auto code = kv::parse_command_line(program, argc, argv)) return kv::to_int(*code);
  return kv::to_int(kv::redis::run_import(options, flags, kv::Messages(program.name)));
}
