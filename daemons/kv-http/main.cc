// kv-http: serves keys over HTTP, with a console and the cluster's metrics.
#include "libkv/gateway/http/http_daemon.h"

int main(int argc, char** argv) {
  return kv::run_gateway(
      argc, argv,
      {.name = "kv-http",
       .summary = "Serve a kv cluster over HTTP, with a console and metrics",
       .examples = {{"kv-http --config shop.toml", "a client's file, with a section [http]"},
                    {"kv-http --listen tcp://127.0.0.1:8080", "for the cluster at KV_ENDPOINT"}}},
      "http", kv::http::serve_http);
}
