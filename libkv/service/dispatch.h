// Every service dispatches frames here: it parses one, refuses another cluster's or member's, and
// hands its messages to an object with one `on(msg::X)` for each type that it takes.
#pragma once

#include "libkv/base/log.h"
#include "libkv/model/ids.h"
#include "libkv/service/identity.h"
#include "libkv/service/malformed.h"
#include "libkv/service/packing.h"
#include "libkv/wire/frame_codec.h"

namespace kv {

struct DispatchCounters {
  uint64_t frames = 0;
  uint64_t refused = 0;  ///< Hostile or of a newer version.
  uint64_t wrong_cluster = 0;
};

/// Takes the messages that concern a daemon's identity, and hands on all others.
template <typename Handler>
struct Identifying {
  Identity& identity;
  Handler& handler;
  Instant now;

  template <typename M>
  requires TakesMessage<Handler, M>
  void on(M&& message) { handler.on(std::forward<M>(message)); }
  void on_malformed(const Malformed& message) { handler.on_malformed(message); }
  void on(msg::Hello&& hello) {
    identity.on_hello(hello, now);
    if constexpr (TakesMessage<Handler, msg::Hello>) handler.on(std::move(hello));
  }
  void on(msg::Misaddressed&& refusal) { identity.on_misaddressed(refusal, now); }
  void on(msg::HelloDone&& answer) {
    if (identity.take_probe_answer(answer, now)) return;
    if constexpr (TakesMessage<Handler, msg::HelloDone>) handler.on(std::move(answer));
  }
};

/// `own` may be none: then any cluster's frames are taken. `admits` is asked with the frame's head.
/// Returns the epoch that the frame's sender has, 0 if the frame was refused.
template <typename Admits, typename Handler>
Epoch dispatch(const Frame& frame, const ClusterId& own, Log& log, DispatchCounters* counters,
               Admits&& admits, Handler&& handler) {
  ++counters->frames;
  FrameParser parser(frame);
  if (!parser.status()) {
    ++counters->refused;
    log.warning("frame_refused", {{"reason", parser.status().error().what}});
    return 0;
  }
  const ClusterId& theirs = parser.head().cluster;
  if (!own.is_none() && !theirs.is_none() && !(own == theirs)) {
    ++counters->wrong_cluster;
    log.warning("frame_of_another_cluster", {{"own", own.to_hex()}, {"theirs", theirs.to_hex()}});
    return 0;
  }
  if (!admits(parser.head())) return 0;
  const Epoch epoch = parser.head().epoch;
  Unpacking unpacking(handler);
  Status status = parser.for_each(unpacking);
  if (status) status = unpacking.status();
  if (!status) {
    ++counters->refused;
    log.warning("frame_refused", {{"reason", status.error().what}});
  }
  return epoch;
}

/// The same for a frame from a peer that is trusted like a member.
template <typename Handler>
Epoch dispatch(PeerId from, const Frame& frame, Instant now, Identity& identity,
               const ClusterId& own, Log& log, DispatchCounters* counters, Handler&& handler) {
  const uint64_t foreign = counters->wrong_cluster;
  const Epoch epoch = dispatch(
      frame, own, log, counters,
      [&](const FrameHead& head) { return identity.admit(from, head, now); },
      Identifying<std::remove_reference_t<Handler>>{identity, handler, now});
  if (counters->wrong_cluster != foreign)
    identity.on_frame_of_another_cluster(FrameParser(frame).head(), now);
  return epoch;
}

}  // namespace kv
