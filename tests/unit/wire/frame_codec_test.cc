// Frames: what is written is read, what is damaged is refused, what is unknown is passed over.
#include "libkv/wire/frame_codec.h"

#include <map>

#include <gtest/gtest.h>

#include "libkv/base/random.h"
#include "libkv/wire/field_codec.h"

namespace kv {
namespace {

/// Encodes again whatever it is handed, so that equality of bytes shows equality of all fields.
struct Echo {
  FrameBuilder builder;
  size_t count = 0;
  template <typename M>
  void on(M&& message) {
    builder.add(message);
    ++count;
  }
};

Record record_with(const std::string& value) {
  Record record;
  Sibling sibling;
  sibling.dot = {Actor(3, 0x1234567890ab), 7};
  sibling.put = {11, 12};
  sibling.value = SharedBytes(value);
  sibling.timestamp = wall_time_of(1'700'000'000'000'000);
  record.context.see(sibling.dot);
  record.context.see(PutId{11, 12}, 1);
  record.siblings.push_back(sibling);
  return record;
}

/// A frame with one message of every type, some with contents.
Frame one_of_each() {
  FrameBuilder builder;
#define KV_ADD_(number, name) builder.add(msg::name{});
  // Default siblings and members would not be valid on the wire; these have no such fields unset.
  KV_MESSAGES(KV_ADD_)
#undef KV_ADD_
  msg::Mint mint;
  mint.id = ~uint64_t{0};
  mint.epoch = 41;
  mint.time_left = 1500ms;
  mint.key = SharedBytes(std::string("a\0b", 3));
  mint.context = record_with("").context;
  mint.value = SharedBytes(std::string(3000, 'v'));
  mint.hint_for = {1, 65535};
  builder.add(mint);
  builder.add(
      msg::Merge{5, 6, 7ms, 8, SharedBytes(std::string("k")), record_with("x"), 9, {2}, {3}});
  msg::ScanPageDone page;
  page.records = {{SharedBytes(std::string("k")), record_with("y"), 4}};
  page.refilling = {1, 2, 3};
  builder.add(page);
  builder.add(msg::TreeLeavesTold{1, Answer::ok, 2, {{7, 8}, {9, ~uint64_t{0}}}, false, 1, "x"});
  builder.add(msg::Heartbeats{1, 2, {{3, 4, 5, 6, {{7, 8, 9}}}}});
  msg::Told told;
  told.report = Report::object().set("n", 1).set("list", Report::array().append("x"));
  builder.add(told);
  return builder.take({{1, 2}, 99});
}

TEST(FrameCodec, EveryMessageComesBackAsItWasWritten) {
  const Frame frame = one_of_each();
  FrameParser parser(frame);
  ASSERT_TRUE(parser.status());
  EXPECT_EQ(parser.head().cluster, (ClusterId{1, 2}));
  EXPECT_EQ(parser.head().epoch, 99u);
  Echo echo;
  const Status status = parser.for_each(echo);
  ASSERT_TRUE(status) << status.error().what;
#define KV_COUNT_(number, name) +1
  EXPECT_EQ(echo.count, size_t{0 KV_MESSAGES(KV_COUNT_)} + 6);
#undef KV_COUNT_
  EXPECT_EQ(echo.builder.take({{1, 2}, 99}).view(), frame.view());
}

TEST(FrameCodec, TheEnvelopeBelongsToTheHead) {
  FrameBuilder builder;
  builder.add(msg::Hello{});
  const Frame frame = builder.take({{1, 2}, ~Epoch{0}, 65535, 65534});
  FrameParser parser(frame);
  EXPECT_EQ(parser.head().from, 65535);
  EXPECT_EQ(parser.head().to, 65534);
  Echo echo;
  ASSERT_TRUE(parser.for_each(echo));
  EXPECT_EQ(echo.count, 1u);
}

TEST(FrameCodec, AFrameCutAnywhereIsRefused) {
  const Frame frame = one_of_each();
  for (size_t size = 0; size < frame.size(); ++size) {
    const Frame cut = SharedBytes::copy_of(frame.view().substr(0, size));
    FrameParser parser(cut);
    Echo echo;
    ASSERT_FALSE(parser.status() && parser.for_each(echo)) << "cut at " << size;
  }
}

TEST(FrameCodec, DamagedBytesNeverCrash) {
  const Frame frame = one_of_each();
  Random random(1);
  for (int i = 0; i < 20'000; ++i) {
    std::string bytes(frame.view());
    for (uint64_t flips = 1 + random.below(4); flips > 0; --flips)
      bytes[random.below(bytes.size())] = static_cast<char>(random.next());
    const Frame damaged{std::move(bytes)};
    FrameParser parser(damaged);
    Echo echo;
    if (parser.status()) static_cast<void>(parser.for_each(echo));
  }
}

TEST(FrameCodec, AShortMessageCannotAskForMuchMemory) {
  // [1, nil, 0, array32 of 4,294,967,295 messages]
  const Frame frame{std::string("\x94\x01\xc0\x00\xdd\xff\xff\xff\xff", 9)};
  EXPECT_FALSE(FrameParser(frame).status());
}

TEST(FrameCodec, ANewerProtocolIsRefusedByName) {
  const Frame frame{std::string("\x94\x02\xc0\x00\x90", 5)};
  const Status status = FrameParser(frame).status();
  ASSERT_FALSE(status);
  EXPECT_EQ(status.error().kind, ErrorKind::format);
}

TEST(FrameCodec, UnknownMessagesAndTrailingFieldsArePassedOver) {
  // [1, nil, 0, [[9999, [1, 2], "x"], [75, 5, "new field"]], "new head field"]
  const Frame frame{
      std::string("\x95\x01\xc0\x00\x92"
                  "\x93\xcd\x27\x0f\x92\x01\x02\xa1x"
                  "\x93\x4b\x05\xa9new field"
                  "\xaenew head field",
                  42)};
  FrameParser parser(frame);
  ASSERT_TRUE(parser.status());
  struct Taken {
    std::vector<msg::RequestId> ids;
    void on(msg::OwedList&& list) { ids.push_back(list.id); }
  } taken;
  const Status status = parser.for_each(taken);
  ASSERT_TRUE(status) << status.error().what;
  EXPECT_EQ(taken.ids, std::vector<msg::RequestId>{5});
}

template <typename M>
size_t fields_needed() {
  M message;
  size_t count = 0;
  M::fields(message, [&count](const auto&... fields) { count = sizeof...(fields); });
  return count - later_fields<M>();
}

// Clients that follow the manual send no more than these fields, and neither do the members of the
// previous release.
TEST(FrameCodec, NoMessageNeedsMoreFieldsThanClientsAndThePreviousReleaseSend) {
  const std::map<int, size_t> sent = {
      {1, 3},   {2, 5},   {3, 4},   {4, 4},    {5, 4},   {16, 13},  {17, 8},  {18, 6},  {19, 7},
      {20, 10}, {21, 7},  {32, 19}, {33, 9},   {34, 2},  {35, 11},  {36, 9},  {37, 8},  {38, 11},
      {39, 12}, {40, 9},  {41, 4},  {42, 10},  {43, 8},  {44, 13},  {45, 11}, {46, 10}, {47, 10},
      {64, 6},  {65, 6},  {66, 3},  {67, 3},   {68, 5},  {69, 7},   {70, 11}, {71, 14}, {72, 15},
      {73, 3},  {74, 5},  {75, 1},  {76, 10},  {77, 7},  {78, 2},   {79, 7},  {80, 2},  {81, 10},
      {82, 8},  {83, 4},  {84, 3},  {85, 2},   {86, 8},  {87, 3},   {88, 8},  {89, 12}, {90, 10},
      {91, 5},  {96, 3},  {97, 1},  {98, 1},   {99, 4},  {100, 8},  {101, 4}, {102, 6}, {103, 3},
      {104, 4}, {105, 4}, {106, 8}, {107, 10}, {108, 7}, {109, 10}, {110, 6}, {111, 1}, {112, 4},
      {113, 1}, {114, 1}};
#define KV_COMPARE_(number, name)                                  \
  if (const auto found = sent.find(number); found != sent.end()) { \
    EXPECT_EQ(fields_needed<msg::name>(), found->second) << #name; \
  }
  KV_MESSAGES(KV_COMPARE_)
#undef KV_COMPARE_
}

TEST(FrameCodec, FieldsThatTheFirstReleaseDoesNotSendKeepTheirDefaults) {
  // [1, nil, 0, [HelloDone of 5 fields]]
  const Frame frame{
      std::string("\x94\x01\xc0\x00\x91"
                  "\x96\x02\x05\x00\xa1x\x03\x07",
                  13)};
  struct Taken {
    msg::HelloDone hello;
    void on(msg::HelloDone&& done) { hello = std::move(done); }
  } taken;
  FrameParser parser(frame);
  ASSERT_TRUE(parser.for_each(taken));
  EXPECT_EQ(taken.hello.member, 3u);
  EXPECT_EQ(taken.hello.epoch, 7u);
  EXPECT_EQ(taken.hello.now, msg::NodeTime{});
}

TEST(FrameCodec, AMessageWithoutAKnownFieldIsRefused) {
  // OwedList without its id.
  const Frame frame{std::string("\x94\x01\xc0\x00\x91\x91\x4b", 7)};
  FrameParser parser(frame);
  ASSERT_TRUE(parser.status());
  Echo echo;
  EXPECT_FALSE(parser.for_each(echo));
  EXPECT_EQ(echo.count, 0u);
}

TEST(FrameCodec, AMessageWithAWrongFieldIsReportedAndTheNextOneIsHandled) {
  MsgpackWriter writer;
  writer.encoded({"\x94\x01\xc0\x00\x93", 5});
  writer.encoded("\x93\x12\x07\xa1x");  // ClientGet 7, with a text for its time.
  writer.encoded("\x92\x12\xa1x");      // One with a text for its id.
  encode_message(msg::Hello{9, 0, ""}, writer);
  struct {
    std::vector<Malformed> malformed;
    msg::RequestId hello = 0;
    void on(msg::ClientGet&&) { ADD_FAILURE(); }
    void on(msg::Hello&& message) { hello = message.id; }
    void on_malformed(const Malformed& message) { malformed.push_back(message); }
  } handler;
  const Frame frame(writer.take());
  EXPECT_FALSE(FrameParser(frame).for_each(handler));
  ASSERT_EQ(handler.malformed.size(), 1U);
  EXPECT_EQ(handler.malformed[0].id, 7U);
  EXPECT_TRUE(handler.malformed[0].detail.starts_with("ClientGet: field 2 "));
  EXPECT_EQ(handler.hello, 9U);
}

TEST(FrameCodec, ValuesAreWindowsIntoTheFrame) {
  FrameBuilder builder;
  msg::ClientPut put;
  put.value = SharedBytes(std::string(100, 'v'));
  builder.add(put);
  const Frame frame = builder.take({});
  struct Taken {
    SharedBytes value;
    void on(msg::ClientPut&& message) { value = std::move(message.value); }
  } taken;
  FrameParser parser(frame);
  ASSERT_TRUE(parser.for_each(taken));
  EXPECT_GE(taken.value.data(), frame.data());
  EXPECT_LT(taken.value.data(), frame.data() + frame.size());
}

TEST(FrameCodec, StructsWithinAMessageMayLackTheirLaterFieldsToo) {
  // [1, nil, 0, [Heartbeats: from 2, epoch 1, [[member 2, start 3, counter 4, daemons 15, []]]]]
  const Frame frame{
      std::string("\x94\x01\xc0\x00\x91\x94\x60\x02\x01\x91\x95\x02\x03\x04\x0f\x90", 16)};
  struct Taken {
    msg::Heartbeats heartbeats;
    void on(msg::Heartbeats&& told) { heartbeats = std::move(told); }
  } taken;
  ASSERT_TRUE(FrameParser(frame).for_each(taken));
  ASSERT_EQ(taken.heartbeats.rows.size(), 1U);
  EXPECT_EQ(taken.heartbeats.rows[0].counter, 4U);
  EXPECT_EQ(taken.heartbeats.rows[0].capabilities, 0U);
}

}  // namespace
}  // namespace kv
