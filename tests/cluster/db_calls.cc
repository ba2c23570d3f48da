// Makes calls of kv::Db for db.bats. It prints a failure as `KIND: MESSAGE`, and exits with 1.
//
// usage: kv_db_calls CALL [ARGUMENT…] [OPTION=VALUE…]
//
// The options are those of Db::open() and Db::scan(), and these:
//
//   ttl=MS         the time to live, or `never`
//   in=KEYSPACE    calls with_keyspace()
//   during=CMD     each callback runs this shell command, and gives up if it fails
//   threads=N      N threads share the Db, and each makes the call
//   times=N        repeats the call
//   fork=1         makes the call once, forks, and then continues in both processes
//   busy_forks=N   forks N children while another thread repeats the call; each makes the call
//   at_exit=CMD    at exit, a global object runs this shell command and makes the call again
#include <algorithm>
#include <array>
#include <atomic>
#include <cstdlib>
#include <fstream>
#include <future>
#include <iostream>
#include <iterator>

#include <sys/wait.h>
#include <unistd.h>

#include "libkv/db/db.h"

namespace kv {
namespace {

struct Arguments {
  std::vector<std::string> words;
  std::map<std::string, std::string> options;

  std::optional<std::string> text(const std::string& name) const {
    return options.contains(name) ? std::optional(options.at(name)) : std::nullopt;
  }
  template <typename T>
  std::optional<T> number(const std::string& name) const {
    if (!options.contains(name)) return std::nullopt;
    return static_cast<T>(std::stol(options.at(name)));
  }
  Db::Ttl ttl() const {
    return text("ttl") == "never" ? Db::kNoExpiry : number<std::chrono::milliseconds>("ttl");
  }
};

Status run_hook(const Arguments& arguments) {
  const auto command = arguments.text("during");
  // NOLINTNEXTLINE(bugprone-command-processor): the test passes a shell command.
  if (!command || std::system(command->c_str()) == 0) return {};
  return fail(ErrorKind::conflict, "the callback gave up");
}

void print_line(const Db::Value& value) {
  std::cout << value.value_or("(none)") + "\n";
}

/// A sum of zero deletes the key.
Db::Value sum(const Db::Value& value, long amount) {
  const long total = std::stol(value.value_or("0")) + amount;
  return total == 0 ? Db::Value() : std::to_string(total);
}

Status add(const Db& db, const Arguments& arguments) {
  const auto change = [&](const Db::Value& value) -> Result<Db::Value> {
    KV_TRY(run_hook(arguments));
    return sum(value, std::stol(arguments.words.at(2)));
  };
  return db.update(arguments.words.at(1), change, arguments.ttl()).transform(print_line);
}

Status join(const Db& db, const Arguments& arguments) {
  const auto combine = [&](std::vector<std::string> values) -> Result<Db::Value> {
    KV_TRY(run_hook(arguments));
    std::ranges::sort(values);
    std::string joined;
    for (const std::string& value : values) joined += value;
    return joined + "+";
  };
  return db.merge(arguments.words.at(1), combine, arguments.ttl()).transform(print_line);
}

/// Moves 1 from the first key to the second. Further keys are only read.
Status transfer(const Db& db, const Arguments& arguments) {
  const std::vector<std::string> keys(arguments.words.begin() + 1, arguments.words.end());
  const auto change = [&](Db::Values& values) {
    values[keys.at(0)] = sum(values[keys.at(0)], -1);
    values[keys.at(1)] = sum(values[keys.at(1)], 1);
    if (const auto key = arguments.text("insert")) values[*key] = "1";
    if (const auto key = arguments.text("erase")) values.erase(*key);
    return run_hook(arguments);
  };
  return db.transact(keys, change, arguments.ttl());
}

Status scan(const Db& db, const Arguments& arguments) {
  const Db::ScanOptions options{.prefix = arguments.text("prefix"),
                                .from = arguments.text("from"),
                                .to = arguments.text("to"),
                                .limit = arguments.number<uint64_t>("limit"),
                                .reverse = arguments.options.contains("reverse"),
                                .keys_only = arguments.options.contains("keys_only"),
                                .siblings = arguments.options.contains("siblings")};
  return db.scan(options, [&](std::string_view key, std::string_view value) {
    std::cout << key << '\t' << value << '\n';
    if (arguments.options.contains("remove") && !db.remove(key)) return false;
    return key != arguments.text("at") || run_hook(arguments).has_value();
  });
}

/// Reads KEY or KEY TAB VALUE from each line of the file. Prints KEY TAB and each outcome.
Status call_many(const Db& db, const Arguments& arguments) {
  std::vector<std::string> keys;
  std::vector<std::pair<std::string, std::string>> pairs;
  std::ifstream file(arguments.words.at(1));
  for (std::string line; std::getline(file, line);) {
    const size_t tab = line.find('\t');
    keys.push_back(line.substr(0, tab));
    pairs.emplace_back(keys.back(), line.substr(tab + 1));
  }
  const std::string& name = arguments.words.at(0);
  std::vector<Result<std::string>> outcomes;
  if (name == "get_many") {
    outcomes = db.get_many(keys);
  } else {
    for (const Status& status :
         name == "put_many" ? db.put_many(pairs, arguments.ttl()) : db.remove_many(keys))
      outcomes.push_back(status.transform([] { return std::string("ok"); }));
  }
  std::string lines;
  for (size_t i = 0; i < outcomes.size(); ++i) {
    const Result<std::string>& outcome = outcomes[i];
    lines.append(keys.at(i)).append("\t");
    lines.append(outcome ? *outcome : std::string(to_string(outcome.error().kind))).append("\n");
  }
  std::cout << lines;
  return {};
}

/// Prints a line for each event. It ends at an event of the key `at`, or stops after one of the key
/// `stop_at` from another thread.
Status watch(const Db& db, const Arguments& arguments) {
  constexpr std::array kNames = {"reset", "put", "remove", "synced", "warning", "recovered"};
  std::stop_source stop;
  std::future<bool> stopper;
  const Db::WatchOptions options{{arguments.words.begin() + 1, arguments.words.end()},
                                 arguments.text("prefix"),
                                 stop.get_token()};
  return db.watch(options, [&](const Db::Event& event) {
    std::cout << kNames.at(std::to_underlying(event.kind)) << (event.changes_values ? "!" : "");
    if (!event.key.empty()) std::cout << ' ' << event.key;
    for (const std::string& value : event.values) std::cout << ' ' << value;
    std::cout << (event.expiry ? " expires\n" : "\n") << std::flush;
    if (event.key == arguments.text("stop_at"))
      stopper = std::async(std::launch::async,
                           [&] { return run_hook(arguments) && stop.request_stop(); });
    return event.key != arguments.text("at");
  });
}

Status call(const Db& db, const Arguments& arguments) {
  const std::string& name = arguments.words.at(0);
  if (name.ends_with("_many")) return call_many(db, arguments);
  if (name == "add") return add(db, arguments);
  if (name == "join") return join(db, arguments);
  if (name == "transfer") return transfer(db, arguments);
  if (name == "scan") return scan(db, arguments);
  if (name == "watch") return watch(db, arguments);
  if (name == "snapshot")
    return db.snapshot({.prefix = arguments.text("prefix")}).transform([](const auto& all) {
      for (const auto& [key, each] : all) print_line(key + '\t' + each.value + '\t' + each.version);
    });
  const std::string& key = arguments.words.at(1);
  const auto word = [&arguments](size_t index) { return arguments.words.at(index); };
  if (name == "count")
    return db.add(key, std::stoll(word(2)), arguments.ttl()).transform([](int64_t sum) {
      std::cout << sum;
    });
  if (name == "get_versioned")
    return db.get_versioned(key).transform(
        [](const auto& got) { print_line(got.value + " " + got.version); });
  if (name == "put_if_absent")
    return db.put_if_absent(key, word(2), arguments.ttl()).transform(print_line);
  if (name == "put_if_unchanged")
    return db.put_if_unchanged(key, word(2), word(3), arguments.ttl()).transform(print_line);
  if (name == "touch")
    return db
        .touch(key, arguments.ttl(),
               arguments.words.size() > 2 ? std::optional(word(2)) : std::nullopt)
        .transform(print_line);
  if (name == "remove_if_unchanged") return db.remove_if_unchanged(key, word(2));
  if (name == "get")
    return db.get(key).transform([](const std::string& value) { std::cout << value; });
  if (name == "get_all")
    return db.get_all(key).transform(
        [](const auto& all) { std::ranges::for_each(all, print_line); });
  if (name == "get_expiry")
    return db.get_expiry(key).transform([](const Db::Expiry& expiry) {
      print_line(expiry ? Db::Value(std::to_string(std::chrono::system_clock::to_time_t(*expiry)))
                        : Db::Value());
    });
  if (name == "put") return db.put(key, arguments.words.at(2), arguments.ttl());
  if (name == "put_stdin")
    return db.put(key, std::string(std::istreambuf_iterator<char>(std::cin), {}));
  if (name == "remove") return db.remove(key);
  std::abort();
}

Status repeat(const Db& db, const Arguments& arguments) {
  for (int i = 0; i < arguments.number<int>("times").value_or(1); ++i) KV_TRY(call(db, arguments));
  return {};
}

/// It is constructed before any static object of the library's functions, and so destroyed later.
struct LastCall {
  std::optional<Db> db;
  Arguments arguments;

  ~LastCall() {
    if (!db) return;
    // NOLINTNEXTLINE(bugprone-command-processor): the test passes a shell command.
    if (std::system(arguments.options["at_exit"].c_str()) != 0 || !call(*db, arguments))
      std::_Exit(1);
  }
} last_call;

Status fork_while_busy(const Db& db, const Arguments& arguments, int children) {
  std::atomic<bool> is_over = false;
  auto other = std::async(std::launch::async, [&]() -> Status {
    while (!is_over) KV_TRY(call(db, arguments));
    return {};
  });
  int status = 0;
  for (int i = 0; i < children && status == 0; ++i) {
    const pid_t child = ::fork();
    if (child == 0) {
      ::alarm(100);  // A child that hangs must not outlive the test.
      std::_Exit(call(db, arguments) ? 0 : 1);
    }
    if (::waitpid(child, &status, 0) != child) std::abort();
  }
  is_over = true;
  KV_TRY(other.get());
  if (status == 0) return {};
  return fail(ErrorKind::io, "a child has ended with the status " + std::to_string(status));
}

Status run(const Arguments& arguments) {
  KV_ASSIGN(Db db, Db::open({.config = arguments.text("config"),
                             .endpoint = arguments.text("endpoint"),
                             .keyspace = arguments.text("keyspace"),
                             .timeout = arguments.number<std::chrono::milliseconds>("timeout")}));
  if (const auto keyspace = arguments.text("in")) db = db.with_keyspace(*keyspace);
  if (arguments.options.contains("at_exit")) {
    last_call.db = db;
    last_call.arguments = arguments;
  }
  if (const auto children = arguments.number<int>("busy_forks"))
    return fork_while_busy(db, arguments, *children);
  if (arguments.options.contains("fork")) {
    KV_TRY(call(db, arguments));
    std::cout.flush();
    if (::fork() < 0) std::abort();
  }
  std::vector<std::future<Status>> threads(arguments.number<size_t>("threads").value_or(1));
  for (auto& thread : threads)
    thread = std::async(std::launch::async, [&] { return repeat(db, arguments); });
  for (auto& thread : threads) KV_TRY(thread.get());
  return {};
}

}  // namespace
}  // namespace kv

int main(int argc, char** argv) {
  kv::Arguments arguments;
  for (const std::string& word : std::vector<std::string>(argv + 1, argv + argc)) {
    if (const size_t equals = word.find('='); equals != std::string::npos) {
      arguments.options[word.substr(0, equals)] = word.substr(equals + 1);
    } else {
      arguments.words.push_back(word);
    }
  }
  const kv::Status status = kv::run(arguments);
  if (!status) std::cerr << to_string(status.error().kind) << ": " << status.error().what << "\n";
  int child_status = 0;
  ::wait(&child_status);
  return status && child_status == 0 ? 0 : 1;
}
