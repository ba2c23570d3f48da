#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include "libkv/cli/record_reader.h"
#include "libkv/cli/record_writer.h"
#include "libkv/cli/units.h"

namespace kv {
namespace {

using Lines = std::vector<std::string>;

/// Returns `KEY=VALUE` for each record, `!LINE` for a bad one, and the error that ends the input.
Lines read_csv(const std::string& input, const CsvOptions& csv = {},
               std::string* warnings = nullptr) {
  const auto warn = [warnings](const std::string& what) {
    if (warnings != nullptr) *warnings += what + "\n";
  };
  StringSource source(input, 3);
  const auto reader =
      make_record_reader(source, {.format = RecordFormat::csv, .csv = csv, .warn = warn});
  Lines lines;
  for (;;) {
    const auto next = reader->next();
    if (!next) lines.push_back(next.error().what);
    if (!next || !*next) return lines;
    const ReadRecord& read = next->value();
    if (const auto* record = std::get_if<KeyValue>(&read)) {
      lines.push_back(std::string(record->key) + "=" + std::string(record->value));
    } else {
      lines.push_back("!" + std::to_string(std::get<BadRecord>(read).place));
    }
  }
}

testing::AssertionResult csv_is_refused(const std::string& input, const char* cure,
                                        const CsvOptions& csv = {}) {
  const Lines lines = read_csv(input, csv);
  if (lines.size() == 1 && lines[0].find(cure) != std::string::npos)
    return testing::AssertionSuccess();
  return testing::AssertionFailure() << testing::PrintToString(lines);
}

TEST(Csv, ReadsWhatSpreadsheetsWrite) {
  EXPECT_EQ(read_csv("id,name\r\nu:1,\"Smith, Alice\"\r\nu:2,Bob\r\n", {.header = true}),
            (Lines{"u:1=Smith, Alice", "u:2=Bob"}));
  EXPECT_EQ(read_csv("a\t\"{\"\"x\"\":1}\"\r\n\"b\"\t\"two\nlines\""),
            (Lines{"a={\"x\":1}", "b=two\nlines"}));
  EXPECT_EQ(read_csv("dir\tC:\\new\\table\r\n"), Lines{"dir=C:\\new\\table"});
  EXPECT_EQ(read_csv("u:1\tAlice\t\r\nu:2\tBob\t\r\n"), (Lines{"u:1=Alice", "u:2=Bob"}));
  EXPECT_EQ(read_csv("\xef\xbb\xbfsep=;\r\na;1,5\r\n;\r\nb;2,5\r\n"), (Lines{"a=1,5", "b=2,5"}));
  EXPECT_EQ(read_csv("\x80;\xfc\n", {.encoding = "windows-1252"}), Lines{"€=ü"});
}

TEST(Csv, FurtherColumnsBecomeAnObjectOrAreChosen) {
  const std::string input = "name,id,city\nAl \"A\",1,Rome\n";
  EXPECT_EQ(read_csv(input, {.header = true, .key_column = "id"}),
            Lines{R"(1={"name":"Al \"A\"","city":"Rome"})"});
  EXPECT_EQ(read_csv(input, {.header = true, .key_column = "2", .value_column = "city"}),
            Lines{"1=Rome"});
}

TEST(Csv, AmbiguousInputIsRefusedWithTheCure) {
  EXPECT_TRUE(csv_is_refused("a;1,5\nb;2,5\n", "--separator"));
  EXPECT_TRUE(csv_is_refused("name;price, EUR\na;1,5\nb;2,5\nTotal, net\n", "--separator"));
  EXPECT_TRUE(csv_is_refused("id,\na,1\nb,2\n", "may be a title", {.header = true}));
  EXPECT_TRUE(csv_is_refused("a,1,2\nb,3,4\n", "--value-column"));
  EXPECT_TRUE(csv_is_refused("a,\xfc\n", "--encoding"));
  EXPECT_TRUE(csv_is_refused("a,1\nb,\"cut\n", "never closed"));
  EXPECT_TRUE(
      csv_is_refused("id,x,x,x_3\n1,2,3,4\n", "column 3 repeats the name x", {.header = true}));
  EXPECT_TRUE(
      csv_is_refused("id,x,x\n1,2,3\n", "x: several columns", {.header = true, .key_column = "x"}));
  EXPECT_TRUE(csv_is_refused("id,x\n1,2\n", "id, x", {.header = true, .key_column = "ID"}));
}

TEST(Csv, ABadRowCostsOnlyItself) {
  EXPECT_EQ(read_csv("a,1\nb,\"x\ny\"\nc,1,2\n,1\nd,\"x\"y\ne,5\n"),
            (Lines{"a=1", "b=x\ny", "!4", "!5", "!6", "e=5"}));
  EXPECT_EQ(read_csv("a, \"x, y\"\nb,1,2\n", {.value_column = "2"}), (Lines{"!1", "b=1"}));
}

testing::AssertionResult csv_warns(const std::string& input, const char* text,
                                   const CsvOptions& csv = {}) {
  std::string warnings;
  read_csv(input, csv, &warnings);
  return testing::AssertionResult(warnings.find(text) != std::string::npos) << warnings;
}

TEST(Csv, PunctuationInCellsIsNotTakenForTheSeparator) {
  EXPECT_TRUE(csv_is_refused("1|Smith, Alice\n2|Jones, Bob\n", "--separator"));
  EXPECT_TRUE(csv_is_refused("Smith, Alice|1\nJones, Bob|2\n", "--separator"));
  EXPECT_TRUE(csv_is_refused("1,5;a\n2,5;b\n", "--separator"));
  EXPECT_EQ(read_csv("id|name\n1|Smith, Al\n2|Jones, Bo\n", {.header = true}),
            (Lines{"1=Smith, Al", "2=Jones, Bo"}));
  EXPECT_TRUE(csv_is_refused("M3x0,5;12\nM4x0,7;13\n", "--separator"));
  EXPECT_TRUE(csv_warns("Smith,John;42\n", "--separator"));
  EXPECT_EQ(read_csv("auth0|1,a\r\n"), Lines{"auth0|1=a"});
  EXPECT_TRUE(csv_is_refused("p1|1,50\r\np2|2,75\r\n", "--separator"));
  EXPECT_EQ(read_csv("id, address1\nann,Main\n", {.header = true}), Lines{"ann=Main"});
  EXPECT_EQ(read_csv("a|1\nb|2\n"), (Lines{"a=1", "b=2"}));
  EXPECT_EQ(read_csv("a,x;y\nb,1;2\n"), (Lines{"a=x;y", "b=1;2"}));
  EXPECT_EQ(read_csv("id,tags\n1,2;3\n2,4;5\n", {.header = true}), (Lines{"1=2;3", "2=4;5"}));
  EXPECT_EQ(read_csv("a,x|y\nb,y|z\nc,x|y,z\n"), (Lines{"a=x|y", "b=y|z", "!3"}));
}

TEST(Csv, SpacesAroundCellsAreDroppedOnlyIfEverySeparatorHasOne) {
  EXPECT_EQ(read_csv("id, name\n1, ann \n2 , \" b, c\" \n", {.header = true, .key_column = "name"}),
            (Lines{"ann=1", " b, c=2"}));
  EXPECT_EQ(read_csv("a,1\nb, 2\n"), (Lines{"a=1", "b= 2"}));
  EXPECT_EQ(read_csv("a, 1\n", {.verbatim = true}), Lines{"a= 1"});
  EXPECT_TRUE(csv_warns("id,name\n1, a\n2, b\n", "begin with a space", {.header = true}));
  EXPECT_TRUE(csv_warns("1,a\n2, b\n", "the key ' b'", {.key_column = "2"}));
}

TEST(Csv, RepeatedKeysAreReportedWhereverTheyAre) {
  std::string input;
  for (int i = 0; i < 5000; ++i) input += "k" + std::to_string(i) + ",1\n";
  EXPECT_FALSE(csv_warns(input, "row"));
  EXPECT_TRUE(csv_warns(input + "k0,2\n", "line 5001: has the key of an earlier row, k0"));
  EXPECT_TRUE(csv_warns(input + "k0,2\nk7,2\n", "2 rows had"));
}

TEST(Csv, TitlesAndFurtherHeadersAreNotStored) {
  const CsvOptions header{.header = true};
  const Lines records{"1=ann", "2=bob"};
  EXPECT_TRUE(
      csv_is_refused("Customers, March\nid,name\n1,ann\n2,bob\n", "may be a title", header));
  EXPECT_TRUE(csv_is_refused("Sales, 2027\nname,city\nann,Rome\n", "may be a title", header));
  EXPECT_EQ(read_csv("Sales, March\nid,name,x\n1,ann,\n2,bob,\n",
                     {.header = true, .value_column = "name"}),
            records);
  EXPECT_EQ(read_csv("id,name\nID,Full name\na,b\n", header), (Lines{"!2", "a=b"}));
  EXPECT_EQ(read_csv("id,name\n--,----\na,b\n", header), (Lines{"!2", "a=b"}));
  EXPECT_EQ(read_csv("id,name\ndefault,x\n1,ann\n2,bob\n", header)[0], "default=x");
  EXPECT_EQ(read_csv("id, name\nroot,x\n1,ann\n2,bob\n", {.header = true, .verbatim = true})[0],
            "root=x");
  EXPECT_EQ(read_csv("id,name\n1,ann\n\xef\xbb\xbfid,name\n2,bob\n", header), records);
  EXPECT_EQ(read_csv("id, name\n1,ann\n2,bob\n", header), records);
  EXPECT_EQ(read_csv("id,name\nNummer,Name\n1,ann\n2,bob\n", header),
            (Lines{"!2", "1=ann", "2=bob"}));
  EXPECT_TRUE(csv_warns("item,weight\nname,kg\na,1\nb,2\n", "second header", header));
  EXPECT_TRUE(csv_warns("id,name\n1,ann\n2,bob\n", "--header"));
  EXPECT_EQ(
      read_csv("id,,\nann,x,y\n", {.header = true, .value_column = "2", .verbatim = true}).size(),
      1U);
  for (const std::string first : {",,", "id,,"})
    EXPECT_TRUE(csv_warns(first + "\nann,x,y\nbob,c,d\n", "line 2; if that is a record", header));
}

TEST(Csv, APrefixCountsForTheKeysLimitButDoesNotMakeAKey) {
  EXPECT_EQ(read_csv("a,1\n,2\n" + std::string(1024, 'k') + ",3\n", {.key_prefix = "u:"}),
            (Lines{"u:a=1", "!2", "!3"}));
}

TEST(Csv, FormulasStayText) {
  StringSink sink;
  RecordWriter writer(sink, RecordFormat::csv);
  for (const char* value : {"=1+1", "@x", "-1.5", "'=1"}) EXPECT_TRUE(writer.write({"k", value}));
  EXPECT_EQ(sink.text, "k,'=1+1\r\nk,'@x\r\nk,-1.5\r\nk,''=1\r\n");
}

RC_GTEST_PROP(Csv, ReadsBackWhatItWrites, ()) {
  const auto text =
      rc::gen::container<std::string>(rc::gen::elementOf(std::string("a1 ,;|\t\"'=-\r\n\\")));
  const auto pairs = *rc::gen::container<std::vector<std::pair<std::string, std::string>>>(
      rc::gen::pair(rc::gen::nonEmpty(text), text));
  StringSink sink;
  RecordWriter writer(sink, RecordFormat::csv);
  Lines expected;
  for (const auto& [key, value] : pairs) {
    RC_ASSERT(writer.write({key, value}).has_value());
    expected.emplace_back(key).append("=").append(value);
  }
  RC_ASSERT(read_csv(sink.text) == expected);
}

TEST(Csv, LinesWithinACellDoNotChooseTheSeparator) {
  for (const std::string table : {"a\tb\nc\td\ne\tf\n", "a;b\nc;d\ne;f\n"})
    EXPECT_EQ(read_csv("key,\"" + table + "\"\n"), Lines{"key=" + table});
}

TEST(Durations, MayHaveSeveralUnits) {
  EXPECT_EQ(parse_duration("1h30m").value(), 90min);
  EXPECT_EQ(parse_duration("1m1s500ms").value(), 61500ms);
  for (const char* text : {"1h30", "h30m", "1h 30m"}) EXPECT_FALSE(parse_duration(text)) << text;
}

TEST(Csv, AShortRowLoadsIfItHasTheCellsThatAreUsed) {
  const std::string input = "id,name,joined,left\n1,Ann,2020,2024\n2,Bob,2021\n3,Cy\n4,Di,20";
  EXPECT_EQ(read_csv(input, {.header = true, .value_column = "joined"}),
            (Lines{"1=2020", "2=2021", "!4", "!5"}));
  EXPECT_EQ(read_csv(input, {.header = true, .value_column = "joined", .short_rows = true}),
            (Lines{"1=2020", "2=2021", "3=", "4=20"}));
  EXPECT_EQ(read_csv(input, {.header = true})[1], "!3");
  EXPECT_EQ(read_csv(input, {.header = true, .short_rows = true})[1],
            R"(2={"name":"Bob","joined":"2021","left":""})");
  EXPECT_EQ(read_csv("a\t1\tx\nb\t2\nc\t3\n", {.value_column = "2", .short_rows = true}),
            (Lines{"a=1", "b=2", "c=3"}));
}

TEST(Csv, TheUnnamedIndexOfPandasCanBeTheKey) {
  const std::string input = ",city,size\n0,Rome,3\n1,Oslo,1\n";
  for (const char* column : {"", "1"})
    EXPECT_EQ(read_csv(input, {.header = true, .key_column = column, .value_column = "city"}),
              (Lines{"0=Rome", "1=Oslo"}));
  EXPECT_EQ(read_csv(input, {.header = true})[0], R"(0={"city":"Rome","size":"3"})");
  std::string warnings;
  EXPECT_EQ(read_csv(",0,1\n7,a,b\n8,c,d\n", {.header = true, .value_column = "1"}, &warnings),
            (Lines{"7=b", "8=d"}));
  EXPECT_NE(warnings.find("name of column 3"), std::string::npos);
  EXPECT_EQ(read_csv(input, {.header = true, .key_column = "city"})[0],
            R"(Rome={"column_1":"0","size":"3"})");
}

TEST(Csv, RepeatedAndEmptyNamesLoseNoCell) {
  std::string warnings;
  EXPECT_EQ(read_csv("id,x,,x\na,1,2,3\nid,x,,x\n", {.header = true}, &warnings),
            Lines{R"(a={"x":"1","column_3":"2","x_4":"3"})"});
  EXPECT_NE(warnings.find("column 4 repeats the name x, and is stored as x_4"), std::string::npos);
  EXPECT_EQ(read_csv("id,x,y,\na,1,2,\nb,3,4,5\nc,6,7,8,\n", {.header = true}),
            (Lines{R"(a={"x":"1","y":"2"})", R"(b={"x":"3","y":"4","column_4":"5"})", "!4"}));
  EXPECT_EQ(read_csv("id,x,y,\na,1,2\nb,3,4\nc,6,7,8\n", {.header = true}).back(), "!4");
}

/// Gives a reader one piece at a time, with a pause after each.
class SlowProducer final : public ByteSource {
 public:
  explicit SlowProducer(Lines pieces) : pieces_(std::move(pieces)) {}
  Result<size_t> read(std::span<char> into) override {
    return reads_++ < pieces_.size() ? pieces_[reads_ - 1].copy(into.data(), into.size()) : 0;
  }

  /// Returns the first record as `KEY=VALUE`, and the number of reads that it took.
  std::string first_record(const CsvOptions& csv = {}) {
    const auto reader =
        make_record_reader(*this, {.format = RecordFormat::csv,
                                   .csv = csv,
                                   .warn = [this](const std::string& what) { warnings += what; },
                                   .is_slow = [] { return true; }});
    const auto record = std::get<KeyValue>(reader->next().value().value());
    return std::string(record.key) + "=" + std::string(record.value) + " after " +
           std::to_string(reads_);
  }

  std::string warnings;

 private:
  Lines pieces_;
  size_t reads_ = 0;
};

TEST(Csv, ASlowInputIsReadOnceItHasARecordAndNoDoubt) {
  EXPECT_EQ(SlowProducer({"a,1\n", "b,2\n"}).first_record(), "a=1 after 1");
  EXPECT_EQ(SlowProducer({"ab,1", "2\n", "b,2\n"}).first_record(), "ab=12 after 2");
  SlowProducer table({"id;name\n", "1;Ann\n", "2;Bob\n"});
  EXPECT_EQ(table.first_record({.header = true}), "1=Ann after 2");
  EXPECT_EQ(table.warnings, "");
  // The first row alone would have its spaces dropped.
  SlowProducer padded({"a, 1\n", "b,2\n", "c,3\n"});
  EXPECT_EQ(padded.first_record(), "a= 1 after 4");
  EXPECT_TRUE(padded.warnings.starts_with("nothing is stored until more rows have come"));
}

}  // namespace
}  // namespace kv
