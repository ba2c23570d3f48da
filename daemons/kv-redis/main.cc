// kv-redis: serves the Redis protocol from cp keyspaces.
#include "libkv/gateway/redis/redis_daemon.h"

int main(int argc, char** argv) {
  return kv::run_gateway(
      argc, argv,
      {.name = "kv-redis",
       .summary = "Let Redis clients use a kv cluster",
       .examples = {{"kv-redis --config shop.toml", "a client's file, with a section [redis]"},
                    {"kv-redis --listen tcp://127.0.0.1:6380", "for the cluster at KV_ENDPOINT"}}},
      "redis", kv::redis::serve_redis);
}
