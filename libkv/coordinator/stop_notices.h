// The messages by which a coordinator stops without leaving a request in doubt. A request that is
// on its way when the connection closes gets no reply, and its sender could not tell that from a
// crash in the middle of a write.
//
// - Other coordinators are asked first to hand nothing more on, and the stop waits until they have
//   acknowledged that (msg::Stopping).
// - A client may be busy with other things, so nothing waits for it. The last message on its
//   connection says which of its frames were read (msg::FrameNumber).
//
// Not thread-safe.
#pragma once

#include <map>
#include <set>

#include "libkv/service/map_watch.h"
#include "libkv/service/outbox.h"

namespace kv {

class StopNotices {
 public:
  /// The references must outlive it.
  StopNotices(MemberNumber self, Transport& transport, MapWatch& watch, Outbox& outbox)
      : self_(self), transport_(transport), watch_(watch), outbox_(outbox) {}

  /// Tells the other coordinators of the stop. They have until the deadline to acknowledge it.
  void notify_coordinators(Instant deadline);
  void on_acknowledged(MemberNumber member) { unacknowledged_.erase(member); }
  /// Returns true if a coordinator may still hand requests on, and the deadline has not passed.
  bool awaits_coordinators(Instant now) const;

  /// Call it before any request of the frame is begun.
  void on_frame(PeerId client, uint64_t number);
  bool numbers_its_frames(PeerId client) const { return last_frames_.contains(client); }
  /// REQUIRES: no further request will be begun.
  void notify_clients();

 private:
  bool is_connected(MemberNumber member) const;

  const MemberNumber self_;
  Transport& transport_;
  MapWatch& watch_;
  Outbox& outbox_;
  std::set<MemberNumber> unacknowledged_;
  Instant awaited_until_{};
  /// The transport does not report closed connections, so clients age out in two generations.
  std::map<PeerId, uint64_t> last_frames_, earlier_last_frames_;
};

}  // namespace kv
