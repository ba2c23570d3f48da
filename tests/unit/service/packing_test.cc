#include "libkv/service/packing.h"

#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "libkv/base/random.h"
#include "libkv/base/stderr_log.h"
#include "libkv/codec/message_limits.h"
#include "libkv/service/dispatch.h"
#include "tests/kit/kept_frames.h"

namespace kv {
namespace {

const FrameHead kHead{{1, 2}, 7};

struct Heard {
  std::vector<std::string> words;
  void on(msg::Ask&& ask) { words.push_back(ask.verb); }
};

Frame frame_of(const std::vector<std::string>& words) {
  FrameBuilder builder;
  for (const std::string& word : words) {
    msg::Ask ask;
    ask.verb = word;
    builder.add(ask);
  }
  return builder.take(kHead);
}

/// Returns the messages that arrive, and how many frames were refused.
std::pair<std::vector<std::string>, uint64_t> heard(const Frame& frame) {
  Heard heard;
  DispatchCounters counters;
  NullLog log;
  dispatch(
      frame, kHead.cluster, log, &counters, [](const FrameHead&) { return true; }, heard);
  return {heard.words, counters.refused};
}

std::string noise(size_t bytes) {
  Random random(1);
  std::string made;
  while (made.size() < bytes) made += static_cast<char>(random.next());
  return made;
}

TEST(Packing, MessagesArriveFromFewerBytes) {
  const std::vector<std::string> words(100, "the same again");
  const Frame frame = frame_of(words), packed = pack(frame, kHead);
  EXPECT_LT(packed.size(), frame.size() / 4);
  EXPECT_EQ(FrameParser(packed).head().epoch, kHead.epoch);
  EXPECT_EQ(heard(packed), std::make_pair(words, uint64_t{0}));
}

TEST(Packing, WhatWouldSaveNothingOrTakeLongGoesAsItIs) {
  for (const std::string& word :
       {std::string("short"), noise(10'000), std::string(limits::packed_frame_bytes_max, 'x')}) {
    const Frame frame = frame_of({word});
    EXPECT_EQ(pack(frame, kHead).view(), frame.view());
  }
}

TEST(Packing, WhatDoesNotUnpackIsRefused) {
  const std::vector<std::string> words(100, "the same again");
  const Frame packed = pack(frame_of(words), kHead);
  struct Sent {
    msg::Packed packed;
    void on(msg::Packed&& message) { packed = std::move(message); }
  } sent;
  ASSERT_TRUE(FrameParser(packed).for_each(sent));
  const auto heard_of = [](const msg::Packed& message) {
    FrameBuilder builder;
    builder.add(message);
    return heard(builder.take(kHead));
  };
  const std::pair<std::vector<std::string>, uint64_t> refused{{}, 1};
  EXPECT_EQ(heard_of(sent.packed).first, words);
  for (const uint32_t bytes : {0u, sent.packed.frame_bytes - 1, sent.packed.frame_bytes + 1, ~0u})
    EXPECT_EQ(heard_of({bytes, sent.packed.compressed}), refused) << bytes;
  EXPECT_EQ(heard_of({100, SharedBytes(noise(50))}), refused);
}

// Else a few bytes could become as many as there are levels, and more.
TEST(Packing, AFrameIsPackedOnce) {
  std::vector<std::string> words;
  for (int i = 0; i < 3'000; ++i) words.push_back("word " + std::to_string(i));
  const Frame once = pack(frame_of(words), kHead);
  FrameBuilder builder;
  for (int i = 0; i < 4; ++i) {
    Heard none;
    struct Copy {
      FrameBuilder& builder;
      void on(msg::Packed&& message) { builder.add(message); }
    } copy{builder};
    ASSERT_TRUE(FrameParser(once).for_each(copy));
  }
  const Frame twice = pack(builder.take(kHead), kHead);
  ASSERT_LT(twice.size(), 2 * once.size());
  EXPECT_TRUE(heard(twice).first.empty());
}

// One of an earlier version would pass over what it does not know.
TEST(Packing, OnlyAPeerThatHasSaidThatItTakesPackedFramesGetsThem) {
  testing::KeptFrames transport;
  Outbox outbox(transport);
  const auto bytes_sent = [&] {
    for (int i = 0; i < 100; ++i) outbox.add(PeerId(3), msg::Told{1, Answer::ok, "the same", {}});
    outbox.flush();
    return transport.frames.back().second.size();
  };
  const size_t whole = bytes_sent();
  outbox.note_capabilities(PeerId(3), msg::kTakesPacked);
  EXPECT_LT(bytes_sent(), whole / 4);
  outbox.note_capabilities(PeerId(3), 0);
  EXPECT_EQ(bytes_sent(), whole);
}

}  // namespace
}  // namespace kv
