// How a program describes what it accepts: plain structs, from which come the parser (options.h),
// `--help`, and the test that every option stands in the man page.
//
// A Program points into variables of its main; they must outlive the parse. Not thread-safe, and
// need not be: options are parsed once, first.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "libkv/base/time.h"

namespace kv {

/// A size that is written with a unit, such as 64MiB.
struct ByteSize {
  uint64_t bytes = 0;
};

/// How many replicas: a number, `one`, `quorum`, `all`, `local-quorum` or `each-quorum`, as
/// requests carry it (msg::Quorum). 0: what the keyspace says.
struct Replicas {
  uint8_t count = 0;
};

/// Where an option's value goes. A bool is a flag and takes no value; a vector collects every
/// occurrence; anything else may be given once.
using OptionTarget = std::variant<bool*, std::string*, std::optional<std::string>*,
                                  std::vector<std::string>*, uint64_t*, std::optional<uint64_t>*,
                                  Duration*, std::optional<Duration>*, ByteSize*, Replicas*>;

struct Option {
  /// All spellings, comma-separated: `-0,--null`. The last is the one in messages.
  std::string names;
  /// What stands for the value in the help: `FILE`, `DURATION`. Empty for a flag.
  std::string value_name;
  std::string help;
  OptionTarget target;
  /// If not empty, the only values allowed.
  std::vector<std::string> choices = {};
};

/// A std::string must be given, an optional may be, a vector takes all that are left.
using ArgumentTarget =
    std::variant<std::string*, std::optional<std::string>*, std::vector<std::string>*>;

struct Argument {
  std::string name;  ///< `KEY`; how it stands in the help and in messages.
  std::string help;
  ArgumentTarget target;
  size_t count_min = 0;  ///< For a vector: how many there must be.
  /// Is set if `-` stands for stdin here, and says how to give a dash as data.
  std::string dash_hint = {};
};

struct Example {
  std::string command;
  std::string what;  ///< One line of what it does.
};

struct Program {
  std::string name;     ///< `kv-get`
  std::string summary;  ///< One line without a period.
  std::vector<Argument> arguments = {};
  std::vector<Option> options = {};
  std::vector<Example> examples = {};
  std::string notes = {};       ///< Paragraphs after the options, if any.
  std::string stray_hint = {};  ///< Follows the message for an argument too many.
};

/// Returns the option's names, with the short one that it has in all commands, such as `-k`.
std::vector<std::string> spellings(const Option& option);

/// The text of `--help`.
std::string help_text(const Program& program);
/// Appends a line of a help text in two columns. The right one is wrapped at words.
void append_help_entry(const std::string& left, const std::string& right, std::string* out);
/// The text of `--version`: `kv-get 0.2.0`.
std::string version_text(const Program& program);

}  // namespace kv
