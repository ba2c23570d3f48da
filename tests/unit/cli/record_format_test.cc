#include <map>

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include "libkv/cli/record_reader.h"
#include "libkv/cli/record_writer.h"

namespace kv {
namespace {

using namespace std::string_literals;

struct Owned {
  std::string key, value;
  std::optional<std::string> context = std::nullopt;
  friend bool operator==(const Owned&, const Owned&) = default;
};

struct ReadBack {
  std::vector<Owned> good;
  std::vector<BadRecord> bad;
  Status refused;  // The input as a whole.
  std::vector<std::string> reasons() const {
    std::vector<std::string> out;
    for (const auto& b : bad) out.push_back(std::to_string(b.place) + ": " + b.reason);
    return out;
  }
};

ReadBack read_everything(const std::string& input, const ReaderOptions& options, size_t chunk) {
  StringSource source(input, chunk);
  const auto reader = make_record_reader(source, options);
  ReadBack all;
  for (;;) {
    auto next = reader->next();
    if (!next) all.refused = fail(next.error());
    if (!next || !*next) return all;
    auto& read = *next;
    if (auto* bad = std::get_if<BadRecord>(&*read)) {
      all.bad.push_back(*bad);
      continue;
    }
    const auto& record = std::get<KeyValue>(*read);
    Owned owned{std::string(record.key), std::string(record.value)};
    if (record.context) owned.context = std::string(*record.context);
    all.good.push_back(owned);
  }
}

ReadBack read(RecordFormat format, const std::string& input, bool keys_only = false) {
  const RecordLimits limits{.key_bytes_max = 8, .value_bytes_max = 16};
  return read_everything(input, {format, keys_only, limits}, 3);
}

std::string write(RecordFormat format, const std::vector<Owned>& records, bool keys_only = false) {
  StringSink sink;
  RecordWriter writer(sink, format, keys_only);
  for (const auto& owned : records) {
    KeyValue record{.key = owned.key, .value = owned.value};
    if (owned.context) record.context = *owned.context;
    EXPECT_TRUE(writer.write(record, JsonLine().number("size", 1).json("dot", "{\"n\":[2]}")));
  }
  return sink.text;
}

// Records of arbitrary bytes, but for `without`; keys not empty.
std::vector<Owned> arbitrary_records(const std::string& without) {
  auto bytes = *rc::gen::arbitrary<std::vector<std::pair<std::string, std::string>>>();
  std::vector<Owned> records;
  auto drop = [&](std::string& text) {
    std::erase_if(text, [&](char c) { return without.find(c) != std::string::npos; });
  };
  for (auto& [key, value] : bytes) {
    drop(key);
    drop(value);
    records.push_back({key + "k", value});
  }
  return records;
}

void check_round_trip(RecordFormat format, const std::vector<Owned>& records, size_t chunk) {
  const auto back = read_everything(write(format, records), {.format = format}, chunk);
  RC_ASSERT(back.bad.empty());
  RC_ASSERT(back.good == records);
}

RC_GTEST_PROP(RecordFormat, NulRoundTrip, ()) {
  check_round_trip(RecordFormat::nul, arbitrary_records("\0"s), *rc::gen::inRange<size_t>(1, 9));
}

RC_GTEST_PROP(RecordFormat, TsvRoundTrip, ()) {
  check_round_trip(RecordFormat::tsv, arbitrary_records(""), *rc::gen::inRange<size_t>(1, 9));
}

RC_GTEST_PROP(RecordFormat, JsonLinesRoundTrip, ()) {
  auto records = arbitrary_records("");
  for (auto& record : records) {
    if (*rc::gen::arbitrary<bool>()) record.context = "context-" + std::to_string(records.size());
  }
  check_round_trip(RecordFormat::json_lines, records, *rc::gen::inRange<size_t>(1, 9));
}

RC_GTEST_PROP(RecordFormat, KeysRoundTrip, ()) {
  for (const auto format :
       {RecordFormat::nul, RecordFormat::tsv, RecordFormat::json_lines, RecordFormat::lines}) {
    // Lines hold no key that begins as a text may.
    auto records = arbitrary_records("\0\n\xef\xfe\xff"s);
    for (auto& record : records) record.value.clear();
    const auto back =
        read_everything(write(format, records, true), {.format = format, .keys_only = true}, 5);
    RC_ASSERT(back.bad.empty());
    RC_ASSERT(back.refused.has_value());
    RC_ASSERT(back.good == records);
  }
}

// Whatever comes in, the reader goes through it or refuses it as a whole, and keeps nothing over
// the limits.
RC_GTEST_PROP(RecordFormat, SurvivesAnyBytes, (const std::string& input)) {
  for (const auto format : {RecordFormat::nul, RecordFormat::tsv, RecordFormat::json_lines}) {
    for (const auto& record : read(format, input).good) {
      RC_ASSERT(!record.key.empty() && record.key.size() <= 8u && record.value.size() <= 16u);
    }
  }
}

TEST(NulFormat, ReportsBadRecordsAndGoesOn) {
  const auto input =
      "a\0"s
      "1\0"s +
      "\0"s
      "2\0"s +
      "123456789\0"s
      "3\0"s +
      "b\0"s
      "12345678901234567\0"s +
      "c\0"s
      "\0"s;
  const auto back = read(RecordFormat::nul, input);
  EXPECT_EQ(back.good, (std::vector<Owned>{{"a", "1"}, {"c", ""}}));
  EXPECT_EQ(back.reasons(),
            (std::vector<std::string>{
                "2: the key is empty", "3: the key is over the limit of 8",
                "4: the value is over the limit of 16 (KV_VALUE_BYTES_MAX changes it)"}));
}

// A pipe that broke within a value must not store its first half.
TEST(NulFormat, RefusesACutTail) {
  EXPECT_EQ(read(RecordFormat::nul, "a\0hal"s).reasons().at(0), "1: the input ends within a value");
  EXPECT_EQ(read(RecordFormat::nul, "a\0"s).reasons().at(0), "1: the input ends after a key");
  EXPECT_EQ(read(RecordFormat::nul, "a"s).reasons().at(0), "1: the input ends within a key");
  EXPECT_EQ(read(RecordFormat::nul, "a"s, true).reasons().at(0), "1: the input ends within a key");
  EXPECT_EQ(read(RecordFormat::nul, "a\0hal"s).bad.at(0).raw, "a\0hal"s);
}

TEST(TsvFormat, ReportsBadRecordsAndGoesOn) {
  const auto back = read(RecordFormat::tsv, "a\t1\nno tab\n\tv\nb\t\\q\nc\td\te\n\nd\t\\0\n");
  EXPECT_EQ(back.good, (std::vector<Owned>{{"a", "1"}, {"d", "\0"s}}));
  ASSERT_EQ(back.bad.size(), 4u);
  EXPECT_EQ(back.bad[0].raw, "no tab");
  EXPECT_EQ(back.bad[0].place, 2u);
  EXPECT_EQ(back.bad[3].place, 5u);
}

TEST(TsvFormat, TakesALastLineWithoutNewline) {
  EXPECT_EQ(read(RecordFormat::tsv, "a\t1").good, (std::vector<Owned>{{"a", "1"}}));
}

TEST(TsvFormat, LimitsCountBytesNotEscapes) {
  EXPECT_EQ(read(RecordFormat::tsv,
                 "a\t"
                 R"(\t\t\t\t\t\t\t\t\t\t\t\t\t\t\t\t)")
                .good.size(),
            1u);
  EXPECT_EQ(read(RecordFormat::tsv, "a\t" + std::string(17, 'x')).bad.size(), 1u);
}

TEST(JsonLinesFormat, ReportsBadRecordsAndGoesOn) {
  const std::map<std::string, std::string> faults = {
      {R"({"key":"a"})", R"(no "value" or "value_b64")"},
      {R"({"value":"a"})",
       R"(no "key" or "key_b64"; kv-put --key-column FIELD stores each object under one of its fields)"},
      {R"({"key":"a","key_b64":"YQ==","value":""})", R"(both "key" and "key_b64")"},
      {R"({"key":"a","key":"b","value":""})", R"("key" stands twice)"},

      {R"({"key":"a","value":null})",
       R"("value" is null, so an earlier command has left it out: see its errors, and check the )"
       "field names in any filter"},
      {R"({"key":"","value":"x"})", "the key is empty"},
      {R"(["key"])", "not a JSON object"},
      {R"("key")", "not a JSON object"},
      {R"({"key":"a","value_b64":"!"})",
       R"("value_b64": base64 must be padded to a multiple of 4 characters)"},
      {R"({"key":"a","value":"12345678901234567"})",
       "the value is over the limit of 16 (KV_VALUE_BYTES_MAX changes it)"},
  };
  for (const auto& [line, reason] : faults) {
    const auto back = read(RecordFormat::json_lines, line + "\n{\"key\":\"b\",\"value\":\"\"}");
    ASSERT_EQ(back.bad.size(), 1u) << line;
    EXPECT_EQ(back.bad[0].reason, reason);
    EXPECT_EQ(back.bad[0].raw, line);
    EXPECT_EQ(back.good.size(), 1u) << line;
  }
}

TEST(JsonLinesFormat, RefusesWhatIsNotJson) {
  for (const char* line : {"{", "}", "{\"key\":\"a\",\"value\":\"\xff\"}", "x",
                           R"({"key":"a","value":"\ud800"})", R"({"key":"a","value":"b"} x)"}) {
    const auto back = read(RecordFormat::json_lines, line);
    ASSERT_EQ(back.bad.size(), 1u) << line;
    EXPECT_TRUE(back.bad[0].reason.starts_with("not valid JSON at byte ")) << back.bad[0].reason;
  }
}

TEST(JsonLinesFormat, PassesOverOtherMembersAndBlankLines) {
  const auto back =
      read(RecordFormat::json_lines,
           "\n{\"dot\":{\"key\":\"x\"},\"key\":\"a\",\"n\":[1,\"y\"],\"value\":\"b\"}\r\n \n");
  EXPECT_TRUE(back.bad.empty());
  EXPECT_EQ(back.good, (std::vector<Owned>{{"a", "b"}}));
}

// What an editor goes to.
TEST(RecordReader, ThePlaceOfARecordIsItsLineOrInNulItsNumber) {
  StringSource lines("\n{\"key\":\"a\",\"value\":\"\"}\n\n \nbad\n");
  const auto json = make_record_reader(lines, {.format = RecordFormat::json_lines});
  ASSERT_TRUE(json->next());
  EXPECT_EQ(json->place_text(json->place()), "line 2");
  EXPECT_EQ(std::get<BadRecord>(**json->next()).place, 5u);
  StringSource pairs(
      "a\0"
      "1\0\0"
      "2\0"s);
  const auto nul = make_record_reader(pairs, {.format = RecordFormat::nul});
  ASSERT_TRUE(nul->next());
  EXPECT_EQ(std::get<BadRecord>(**nul->next()).place, 2u);
  EXPECT_EQ(nul->place_text(nul->place()), "record 2");
}

std::string utf16(const std::string& ascii, bool little) {
  std::string out = little ? "\xff\xfe" : "\xfe\xff";
  for (const char c : ascii) out += little ? std::string{c, '\0'} : std::string{'\0', c};
  return out;
}

// The same lines as Notepad, Excel and PowerShell save them.
std::vector<std::string> saved_again(const std::string& lines) {
  std::string windows;
  for (const char c : lines) windows += c == '\n' ? "\r\n"s : std::string(1, c);
  const std::string mark = "\xef\xbb\xbf";
  return {lines,
          lines.substr(0, lines.size() - 1),
          windows,
          windows.substr(0, windows.size() - 1),
          mark + lines,
          mark + windows,
          "\n" + lines + "\n\r\n",
          utf16(lines, true),
          utf16(windows, true),
          utf16(windows, false),
          lines.substr(0, lines.find('\n') + 1) + mark + lines.substr(lines.find('\n') + 1)};
}

TEST(TextInput, IsReadAlikeHoweverItWasSaved) {
  for (const auto& text : saved_again("a\t1\nb\t2\n")) {
    const auto back = read(RecordFormat::tsv, text);
    EXPECT_EQ(back.good, (std::vector<Owned>{{"a", "1"}, {"b", "2"}})) << text;
    EXPECT_TRUE(back.bad.empty()) << text;
  }
  for (const auto& text :
       saved_again("{\"key\":\"a\",\"value\":\"1\"}\n{\"key\":\"b\",\"value\":\"2\"}\n")) {
    const auto back = read(RecordFormat::json_lines, text);
    EXPECT_EQ(back.good, (std::vector<Owned>{{"a", "1"}, {"b", "2"}})) << text;
    EXPECT_TRUE(back.bad.empty()) << text;
  }
  for (const auto format : {RecordFormat::tsv, RecordFormat::lines}) {
    for (const auto& text : saved_again("a\nb\n")) {
      const auto back = read(format, text, true);
      EXPECT_EQ(back.good, (std::vector<Owned>{{"a", ""}, {"b", ""}})) << text;
      EXPECT_TRUE(back.bad.empty()) << text;
    }
  }
}

TEST(TextInput, Utf16BecomesUtf8) {
  // ü, 上 (whose first byte is that of a newline), and one beyond the basic plane.
  const auto back = read(RecordFormat::tsv, "\xff\xfe\x0a\x4e\xfc\0\t\0\x3d\xd8\x00\xde\r\0\n\0"s);
  EXPECT_EQ(back.good, (std::vector<Owned>{{"上ü", "\xf0\x9f\x98\x80"}}));
  EXPECT_TRUE(read(RecordFormat::tsv, "\xff\xfe").good.empty());
  EXPECT_TRUE(read(RecordFormat::tsv, "\xff\xfe").bad.empty());
}

// What an input is refused with as a whole, before any record of it.
std::string refusal(RecordFormat format, const std::string& input, bool keys_only = false) {
  StringSource source(input, 3);
  const auto reader = make_record_reader(source, {.format = format, .keys_only = keys_only});
  const auto read = reader->next();
  if (read) return "";
  EXPECT_EQ(read.error().kind, ErrorKind::invalid);
  return read.error().what;
}

TEST(TextInput, WhatIsNoTextIsRefusedByName) {
  const std::pair<std::string, std::string> inputs[] = {
      {"\x1f\x8b\x08\0\0\0\0\0\0\x03\xab\x56"s, "gzip"},
      {"kv-dump\n\x01\0\0\0\0\0\0\0"s, "kv-restore"},
      {"BZh91AY&SY\x01\0"s, "bzip2"},
      {"\xfd"
       "7zXZ\0\0\x04"s,
       "by xz"},
      {"\x28\xb5\x2f\xfd\x04\0"s, "zstd"},
      {"PK\x03\x04\x14\0\x06"s, "xlsx"},
      {"\xff\xfe\0\0a\0\0\0"s, "UTF-32"},
      {"a\0\t\0"s + "1\0\n\0"s, "UTF-16 without a byte-order mark"},
      {"\0{\0\"\0k"s, "UTF-16 without a byte-order mark"},
      {"\xe9\0\t\0"s + "1\0\n\0"s, "UTF-16 without a byte-order mark"},
      {"\xff\xfe\x3d\xd8"
       "a\0\n\0"s,
       "damaged UTF-16"},
      {"\xff\xfe"
       "a\0\n"s,
       "damaged UTF-16"},
  };
  for (const auto& [input, name] : inputs) {
    for (const auto format : {RecordFormat::tsv, RecordFormat::json_lines})
      EXPECT_NE(refusal(format, input).find(name), std::string::npos) << name;
    EXPECT_NE(refusal(RecordFormat::lines, input, true).find(name), std::string::npos) << name;
  }
}

TEST(TextInput, AKeyMayBeginAsACompressedFileDoes) {
  for (const std::string key : {"BZh91AY&SY", "\x28\xb5\x2f\xfd", "\x1f\x8b\x08"}) {
    EXPECT_EQ(refusal(RecordFormat::tsv, key + "\tv\n"), "");
    EXPECT_EQ(refusal(RecordFormat::lines, key + "\n", true), "");
  }
}

TEST(TextInput, KeysThatEndInNulsAreNoLines) {
  EXPECT_NE(refusal(RecordFormat::lines, "one\0two\0"s, true).find("use -0"), std::string::npos);
  EXPECT_EQ(refusal(RecordFormat::lines, "one\ntwo", true), "");
}

TEST(TextInput, LinesThatEndInCarriageReturnsAloneAreRefused) {
  EXPECT_NE(refusal(RecordFormat::tsv, "a\t1\rb\t2\r").find("carriage returns"), std::string::npos);
  EXPECT_NE(refusal(RecordFormat::tsv, "a\rb", true).find("carriage returns"), std::string::npos);
  EXPECT_NE(refusal(RecordFormat::lines, "a\rb\r", true).find("carriage returns"),
            std::string::npos);
  const std::string object = R"({"key":"a","value":"1"})";
  EXPECT_NE(refusal(RecordFormat::json_lines, object + "\r" + object).find("carriage returns"),
            std::string::npos);
  // One record may have a carriage return of its own.
  EXPECT_EQ(read(RecordFormat::tsv, "a\t1\r2").good, (std::vector<Owned>{{"a", "1\r2"}}));
}

// Nobody who writes one line, and waits for what comes of it, waits for nothing.
TEST(TextInput, AFirstLineIsReadBeforeTheNextOneCame) {
  struct OneLine final : ByteSource {
    BytesView text;
    explicit OneLine(BytesView line) : text(line) {}
    Result<size_t> read(std::span<char> into) override {
      if (text.empty()) return fail(ErrorKind::io, "waited for more");
      const size_t count = text.copy(into.data(), 1);
      text.remove_prefix(count);
      return count;
    }
  };
  const std::string marked = "\xef\xbb\xbf\na\n";
  for (const std::string& line : {"a\n"s, "B\n"s, "\x1f\x8b\n"s, "PK\n"s, marked}) {
    OneLine source(line);
    const auto reader = make_record_reader(source, {RecordFormat::lines, true});
    EXPECT_TRUE(reader->next()) << line;
  }
}

// Such a key, at the start of a line, would be read as the text's own mark.
TEST(TsvFormat, AByteOrderMarkOfAKeyIsEscaped) {
  const std::vector<Owned> records = {{"\xef\xbb\xbf\xef\xbb\xbf"s + "a", "\xef\xbb\xbf"}};
  const std::string text = write(RecordFormat::tsv, records);
  EXPECT_EQ(text, "\\ufeff\xef\xbb\xbf"s + "a\t\xef\xbb\xbf\n");
  EXPECT_EQ(read_everything(text, {.format = RecordFormat::tsv}, 3).good, records);
  EXPECT_EQ(read(RecordFormat::tsv, "C:\\users\t1\n").bad.size(), 1u);
  // Binary keys that begin like UTF-16 are none.
  const std::vector<Owned> binary = {{"\xff\xfe\0\x01"s, "v"}, {"\xff\xff", ""}};
  EXPECT_EQ(
      read_everything(write(RecordFormat::tsv, binary), {.format = RecordFormat::tsv}, 3).good,
      binary);
}

TEST(JsonLinesFormat, AnArrayOrObjectsOverSeveralLinesAreRefusedOnce) {
  for (const char* text : {"[\n  {\n    \"key\": \"a\",\n    \"value\": \"1\"\n  }\n]\n",
                           R"([{"key":"a","value":"1"},{"key":"b","value":"2"}])",
                           "\n [ {\"key\":\"a\",\"value\":\"1\"},\n"}) {
    EXPECT_NE(refusal(RecordFormat::json_lines, text).find("jq -c '.[]'"), std::string::npos);
  }
  EXPECT_NE(refusal(RecordFormat::json_lines, "{\r\n\"key\": \"a\"\r\n}\r\n").find("jq -c ."),
            std::string::npos);
  // Behind a record it costs only itself.
  EXPECT_EQ(read(RecordFormat::json_lines, "{\"key\":\"a\",\"value\":\"\"}\n[\n{\n").bad.size(),
            2u);
}

TEST(JsonLinesFormat, ANullMemberCountsAsNone) {
  const auto back = read(RecordFormat::json_lines,
                         R"({"key":"a","value":"1","value_b64":null,"context":null})"
                         "\n"
                         R"({"key":null,"key_b64":"Yg==","value":null,"value_b64":"Mg=="})");
  EXPECT_EQ(back.good, (std::vector<Owned>{{"a", "1"}, {"b", "2"}}));
}

TEST(JsonLinesFormat, ANumberThatIsPassedOverMayBeAnyJsonNumber) {
  const std::string huge(400, '9');
  for (const auto& number : {"1e400"s, "-1E+999999"s, "1e-400"s, huge, "-" + huge + ".5e1"}) {
    std::string line = R"({"n":[)";
    line.append(number).append(R"(,"\"1e400"],"key":"a","value":"1e4","m":)").append(number) += '}';
    const auto back = read(RecordFormat::json_lines, line);
    EXPECT_EQ(back.good, (std::vector<Owned>{{"a", "1e4"}})) << number;
  }
  for (const char* rest :
       {"1e400x", "01e400", "1e400 5", "1e400.5", "--1e400", "1e400,,1", ".1e400"}) {
    const auto back = read(RecordFormat::json_lines,
                           R"({"key":"a","value":"b","n":1e400,"m":)" + std::string(rest) + "}");
    ASSERT_EQ(back.bad.size(), 1u) << rest;
    EXPECT_TRUE(back.bad[0].reason.starts_with("not valid JSON at byte ")) << back.bad[0].reason;
  }
  EXPECT_EQ(read(RecordFormat::json_lines, R"({"key":"a","value":1e400})").good,
            (std::vector<Owned>{{"a", "1e400"}}));
}

TEST(JsonLinesFormat, ANulBehindTheObjectIsRefused) {
  const std::string object = R"({"key":"a","value":"b"})";
  for (const auto& rest : {"\0"s, "\0\0 x"s, " \0"s}) {
    const auto back = read(RecordFormat::json_lines, object + rest + "\n");
    ASSERT_EQ(back.bad.size(), 1u);
    EXPECT_EQ(back.bad[0].reason,
              "not valid JSON at byte " + std::to_string(object.size() + rest.find('\0') + 1));
  }
}

TEST(JsonLinesFormat, DeepNestingCostsNoStack) {
  const auto line = "{\"x\":" + std::string(60000, '[');
  EXPECT_EQ(read(RecordFormat::json_lines, line).bad.size(), 1u);
}

TEST(RecordReader, AnEndlessRecordIsSkippedNotHeld) {
  const std::string endless(4 << 20, 'x');
  for (const char delimiter : {'\0', '\n'}) {
    const auto format = delimiter == '\0' ? RecordFormat::nul : RecordFormat::tsv;
    const auto input = "k" + (delimiter == '\0' ? "\0"s : "\t"s) + endless + delimiter + "a" +
                       (delimiter == '\0' ? "\0"s : "\t"s) + "1" + delimiter;
    const auto back = read_everything(input, {.format = format, .limits = {8, 16}}, 4096);
    ASSERT_EQ(back.bad.size(), 1u);
    EXPECT_TRUE(back.bad[0].raw_is_cut);
    EXPECT_LE(back.bad[0].raw.size(), 8192u);
    EXPECT_EQ(back.good, (std::vector<Owned>{{"a", "1"}}));
  }
}

TEST(RecordReader, RejectsAreJsonLines) {
  EXPECT_EQ(rejects_line({.place = 3, .reason = "no tab", .raw = "a\"b"}),
            "{\"record\":3,\"reason\":\"no tab\",\"raw\":\"a\\\"b\"}\n");
  EXPECT_EQ(rejects_line({.place = 3, .reason = "r", .raw = "\xff", .raw_is_cut = true}),
            "{\"record\":3,\"reason\":\"r\",\"raw_b64\":\"/w==\",\"cut\":true}\n");
}

TEST(JsonLinesFormat, ATimeToLiveIsAStringOfARecordWithAValue) {
  const std::string line = R"({"key":"a","value":"","ttl":"30m"})";
  StringSource source(line, 1 << 20);
  const auto reader = make_record_reader(source, {.format = RecordFormat::json_lines});
  const auto read = reader->next();
  ASSERT_TRUE(read && *read);
  EXPECT_EQ(std::get<KeyValue>(**read).ttl, "30m");
  EXPECT_EQ(rejects_line({.place = 1, .reason = "r", .record = std::get<KeyValue>(**read)}),
            R"({"record":1,"reason":"r","key":"a","value":"","ttl":"30m"})"
            "\n");
  const std::string number = R"({"key":"a","value":"","ttl":30})";
  EXPECT_EQ(read_everything(number, {.format = RecordFormat::json_lines}, 99).reasons().at(0),
            R"(1: "ttl" must be a string, such as "30m")");
  // Keys alone, which kv-del and kv-get read, may come with whatever described their values.
  EXPECT_EQ(
      read_everything(number, {.format = RecordFormat::json_lines, .keys_only = true}, 99).good,
      (std::vector<Owned>{{"a", ""}}));
}

TEST(RecordReader, ARefusedRecordIsReadAgainFromTheRejects) {
  const std::string key("k\0\xff", 3);
  const std::string value("\n\0\xfe", 3);
  const std::string line =
      rejects_line({.place = 7, .reason = "busy", .record = {key, value, "kv1:AA"}}) +
      rejects_line({.place = 8, .reason = "busy", .record = {"text", "", std::nullopt}});
  StringSource source(line, 1 << 20);
  const auto reader = make_record_reader(source, {.format = RecordFormat::json_lines});
  auto read = reader->next();
  ASSERT_TRUE(read && *read);
  const auto* first = std::get_if<KeyValue>(&**read);
  ASSERT_NE(first, nullptr);
  EXPECT_EQ(first->key, key);
  EXPECT_EQ(first->value, value);
  EXPECT_EQ(first->context, "kv1:AA");
  read = reader->next();
  ASSERT_TRUE(read && *read);
  const auto* second = std::get_if<KeyValue>(&**read);
  ASSERT_NE(second, nullptr);
  EXPECT_EQ(second->key, "text");
  EXPECT_EQ(second->value, "");
  EXPECT_FALSE(second->context);
  EXPECT_EQ(rejects_line({.place = 9, .reason = "r", .record = {"k", ""}, .keys_only = true}),
            "{\"record\":9,\"reason\":\"r\",\"key\":\"k\"}\n");
}

TEST(RecordWriter, RefusesWhatTheFormatCannotHold) {
  StringSink sink;
  EXPECT_FALSE(RecordWriter(sink, RecordFormat::nul).write({.key = "a", .value = "x\0y"s}));
  EXPECT_TRUE(RecordWriter(sink, RecordFormat::nul, true).write({.key = "a", .value = "x\0y"s}));
  // And what a reader of lines drops or converts.
  const std::string marked = std::string("\xef\xbb\xbf") + 'a';
  for (const std::string& key : {"a\nb"s, "a\r"s, marked, "\xff\xfe"s, "\xfe\xff"s})
    EXPECT_FALSE(RecordWriter(sink, RecordFormat::lines, true).write({.key = key, .value = ""}));
  EXPECT_EQ(sink.text, "a\0"s);
}

// What a pipeline moves must not shrink without a word: whoever reads refuses these.
TEST(RecordWriter, WhatIsMissingIsToldInTheOutput) {
  const std::map<RecordFormat, std::string> outputs = {
      {RecordFormat::tsv, "a\t1\nb\t\\N\n\\N\t\\N\n"},
      {RecordFormat::json_lines,
       "{\"key\":\"a\",\"value\":\"1\"}\n{\"key\":\"b\",\"value\":null,\"siblings\":2}\n"
       "{\"key\":null,\"value\":null}\n"},
      {RecordFormat::nul, "a\0001\0\0"s}};
  for (const auto& [format, text] : outputs) {
    StringSink sink;
    RecordWriter writer(sink, format);
    EXPECT_TRUE(writer.write({.key = "a", .value = "1"}));
    EXPECT_TRUE(writer.finish());
    const size_t whole = sink.text.size();
    EXPECT_TRUE(writer.write_without_value("b", JsonLine().number("siblings", 2)));
    writer.miss();
    EXPECT_TRUE(writer.finish());
    EXPECT_EQ(sink.text, text);
    EXPECT_TRUE(read(format, text.substr(0, whole)).bad.empty());
    const auto back = read(format, text);
    EXPECT_EQ(back.good, (std::vector<Owned>{{"a", "1"}}));
    EXPECT_EQ(back.bad.size(), format == RecordFormat::nul ? 1u : 2u);
  }
  for (const auto format : {RecordFormat::tsv, RecordFormat::json_lines, RecordFormat::nul}) {
    StringSink sink;
    RecordWriter writer(sink, format, true);
    writer.miss();
    EXPECT_TRUE(writer.finish());
    EXPECT_EQ(read(format, sink.text, true).bad.size(), 1u);
  }
}

TEST(ByteSource, ReadAllStopsAtTheLimit) {
  StringSource fits(std::string(100, 'x'), 7);
  EXPECT_EQ(read_all(fits, 100).value().size(), 100u);
  StringSource over(std::string(101, 'x'), 7);
  EXPECT_EQ(read_all(over, 100).error().kind, ErrorKind::invalid);
  StringSource empty("");
  EXPECT_EQ(read_all(empty, 0).value(), "");
}

TEST(RecordFormat, TsvRefusesQuotedCellsButCopiesKeysThatHaveQuotes) {
  const ReadBack table = read(RecordFormat::tsv, "\"a\"\t\"b\"\n\"c\"\t7\nd\t\"json\"\n\"e\tf\"\n");
  EXPECT_EQ(table.good, (std::vector<Owned>{{"d", "\"json\""}, {"\"e", "f\""}}));
  ASSERT_EQ(table.bad.size(), 2U);
  EXPECT_TRUE(table.bad[0].reason.contains("--csv"));
  EXPECT_EQ(read(RecordFormat::tsv, "\"a\"\n", true).bad.size(), 1U);
  const std::vector<Owned> quoted = {{"\"a\"", "\"b\""}, {"\\\"a\"", ""}, {"\"", ""}, {"\"\"", ""}};
  EXPECT_EQ(read(RecordFormat::tsv, write(RecordFormat::tsv, quoted)).good, quoted);
}

TEST(RecordFormat, ALoadRefusesADeleteFieldThatContradictsIt) {
  const auto is_refused = [](const std::string& field, bool deletes) {
    return !read_everything(R"({"key":"k","value":"v",)" + field + "}\n",
                            {.format = RecordFormat::json_lines,
                             .keys_only = deletes,
                             .refuses_conditions = true},
                            7)
                .reasons()
                .empty();
  };
  for (const bool deletes : {false, true}) {
    EXPECT_EQ(is_refused(R"("delete":true)", deletes), !deletes);
    EXPECT_EQ(is_refused(R"("delete":false)", deletes), deletes);
    for (const char* field : {R"("delete":"false")", R"("delete":0)", R"("delete":[null])"})
      EXPECT_TRUE(is_refused(field, deletes)) << field;
    for (const char* field : {R"("delete":null)", R"("a":{"delete":1})"})
      EXPECT_FALSE(is_refused(field, deletes)) << field;
  }
}

TEST(RecordFormat, ALoadRefusesMistypedFieldsAndIgnoresOthers) {
  const auto reasons = [](const std::string& fields) {
    return read_everything(R"({"key":"k","value":"v",)" + fields + "}\n",
                           {.format = RecordFormat::json_lines, .refuses_conditions = true}, 7)
        .reasons();
  };
  EXPECT_EQ(reasons(R"("TTL":"1h")"),
            std::vector{R"(1: the field "TTL" is unknown: rename it to "ttl", or remove it)"s});
  EXPECT_TRUE(reasons(R"("ifAbsent":true)").at(0).contains("remove it, or use a transaction"));
  for (const std::string name : {"tll", "ttl ", "ttl_seconds", "timeToLive", "Expiry", "expriy",
                                 "expires_at", "Context", "contxet", "ifAbsent", "if_absnet"})
    EXPECT_EQ(reasons('"' + name + "\":1").size(), 1U) << name;
  for (const char* fields :
       {R"("tel":1,"title":2,"content":3,"":4,"größe":5)", R"("TTL":null)", R"("a":{"TTL":1})",
        R"("expires_in":60,"ttl":"1m")", R"("dot":"s1:2","timestamp":"t","size":1,"siblings":1)"})
    EXPECT_TRUE(reasons(fields).empty()) << fields;
}

}  // namespace
}  // namespace kv
