// Looks up the keys of the next requests together, before any of them is served. A lookup mostly
// waits for memory, and the engine can overlap the waits of several.
//
//   add(a) add(b) add(a)  look_up()  get(a) → write a   get(b)   get(a): looked up anew
//
// An answer is handed out only while its key is unchanged. So each request finds what it would have
// found by itself. Lives on the loop's thread.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "libkv/node/formats/key_layout.h"
#include "libkv/node/store/durable_queue.h"
#include "libkv/storage/engine.h"

namespace kv {

class Lookahead {
 public:
  /// Both must outlive it. Every write to the engine goes through `writes`.
  Lookahead(Engine& engine, const DurableQueue& writes) : engine_(engine), writes_(writes) {}

  /// Adds a record's key. They are asked for in the same order; some may be left out.
  void add(Space space, const PartitionKey& partition, KeyspaceId keyspace, BytesView name);
  void look_up();
  /// As Engine::get_if_cached(), which it calls if the key was not looked up, or was written since.
  std::optional<Result<Lookup>> get_if_cached(BytesView key);
  /// Forgets all keys, and lets go of their values.
  void clear();

 private:
  Engine& engine_;
  const DurableQueue& writes_;
  std::vector<std::string> keys_;  ///< The first count_ are in use; the others keep their room.
  size_t count_ = 0;
  std::vector<BytesView> views_;
  std::vector<std::optional<Result<Lookup>>> answers_;
  size_t next_ = 0;
  Sequence looked_up_at_ = 0;
};

}  // namespace kv
