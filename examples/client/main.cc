// Stores a value, and reads it back. It finds the cluster as the commands do: through KV_ENDPOINT,
// or a file such as the one that KV_CONFIG names.
//
// usage: example KEY VALUE
#include <iostream>

#include <libkv/db/db.h>

static int report(const kv::Error& error) {
  std::cerr << kv::to_string(error.kind) << ": " << error.what << "\n";
  return 1;
}

int main(int argc, char** argv) {
  if (argc != 3) {
    std::cerr << "usage: example KEY VALUE\n";
    return 2;
  }
  const kv::Result<kv::Db> db = kv::Db::open();
  if (!db) return report(db.error());

  const kv::Status stored = db->put(argv[1], argv[2]);
  if (!stored) return report(stored.error());

  const kv::Result<std::string> value = db->get(argv[1]);
  if (!value) return report(value.error());
  std::cout << *value << "\n";
}
