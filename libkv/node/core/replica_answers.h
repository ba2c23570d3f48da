// What a replica tells: its answers, and what it wants of the service around it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <variant>

#include "libkv/model/ids.h"
#include "libkv/protocol/messages/node_messages.h"
#include "libkv/protocol/messages/repair_messages.h"

namespace kv {

/// Whom an answer is for: the service's own number; the replica only hands it back.
struct Asker {
  uint64_t number = 0;
  friend bool operator==(const Asker&, const Asker&) = default;
};

/// One answer, whichever it is.
using AnswerView =
    std::variant<const msg::MintMade*, const msg::MintDurable*, const msg::Merged*,
                 const msg::ReadDone*, const msg::PutFound*, const msg::RegisterTold*,
                 const msg::ScanPageDone*, const msg::Done*, const msg::HintsListed*,
                 const msg::TreeRootsTold*, const msg::TreeLeavesTold*, const msg::LeafKeysTold*,
                 const msg::Fetched*, const msg::OwedTold*, const msg::MoveStatusTold*,
                 const msg::PurgeStatusTold*, const msg::StreamPageTold*, const msg::ChangesPolled*,
                 const msg::CopyPage*, const msg::CopyWritten*>;

/// Called on the loop, also while a request is being handed in; must not call the replica. A Mint
/// is answered by MintMade and, if that says ok, by MintDurable; everything else by one answer.
class ReplicaAnswers {
 public:
  virtual ~ReplicaAnswers() = default;
  template <typename Told>
  void answer(Asker asker, const Told& told) {
    take_answer(asker, AnswerView(&told));
  }
  /// Of answers that the asker was given and has not taken yet.
  virtual size_t untaken_bytes(Asker asker) const = 0;

 private:
  /// The message is gone after the call.
  virtual void take_answer(Asker asker, const AnswerView& told) = 0;
};

/// The same rules as for ReplicaAnswers.
class ReplicaSignals {
 public:
  virtual ~ReplicaSignals() = default;
  /// Somebody plans with this newer map; set_map() is awaited. Repeated with each tick until then.
  virtual void map_wanted(Epoch epoch) = 0;
  /// A new incarnation was drawn while running: show it to the voters.
  virtual void incarnation_drawn(uint64_t incarnation, uint64_t start_number) = 0;
};

}  // namespace kv
