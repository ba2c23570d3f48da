#include "tests/sim/sim_admin.h"

#include <algorithm>
#include <sstream>
#include <utility>

#include "libkv/command/admin/alter_command.h"
#include "libkv/command/admin/keyspaces.h"
#include "libkv/command/admin/member_command.h"
#include "libkv/command/outcome.h"

namespace kv {

namespace {

constexpr Duration kCommandTimeout = 10s;

class AdminClock final : public Clock {
 public:
  explicit AdminClock(const SimScheduler& scheduler) : scheduler_(scheduler) {}
  Instant now() override { return scheduler_.now(); }
  WallTime wall() override { return true_wall_time(now()); }

 private:
  const SimScheduler& scheduler_;
};

/// A command's process, which keeps the frames that it receives.
class CommandProcess final : public LoopHandler {
 public:
  explicit CommandProcess(SimNetwork& network) : process_(network, kOperatorHost, "") {
    process_.drive(this);
  }
  void send(const Endpoint& to, Frame frame) {
    process_.send(process_.connect(to), std::move(frame));
  }
  std::vector<Frame>& received() { return received_; }

  void on_frame(PeerId, Frame frame, Instant) override { received_.push_back(std::move(frame)); }
  Instant next_wake() const override { return Instant::max(); }
  void on_tick(Instant) override {}
  void end_of_turn(Instant) override {}

 private:
  SimProcess process_;
  std::vector<Frame> received_;
};

std::unexpected<Error> unanswered(const SimNetwork& network, const Endpoint& endpoint) {
  if (network.is_listening(endpoint)) return fail(ErrorKind::unavailable, endpoint + ": timed out");
  return fail(ErrorKind::unavailable, endpoint + ": Connection refused",
              ErrorCode::connection_refused);
}

/// Returns the list of names that follows each occurrence of `marker`, as in `a, b`.
std::vector<std::string> names_after(const std::string& text, const std::string& marker) {
  std::vector<std::string> names;
  for (size_t at = text.find(marker); at != std::string::npos; at = text.find(marker, at)) {
    for (at += marker.size();; at += 2) {
      const size_t end = std::min(text.find_first_of(" ,:;\n", at), text.size());
      names.push_back(text.substr(at, end - at));
      at = end;
      if (text.compare(at, 2, ", ") != 0) break;
    }
  }
  return names;
}

}  // namespace

std::vector<std::string> words_of(const std::string& text) {
  std::istringstream stream(text);
  std::vector<std::string> words;
  for (std::string word; stream >> word;) words.push_back(word);
  return words;
}

Session SimAdmin::session() {
  const MapPointer newest = cluster_.newest_map();
  if (newest != nullptr || endpoints_.empty()) {
    const ClusterMap& map = newest != nullptr ? *newest : cluster_.map();
    endpoints_.clear();
    for (const MemberInfo& member : map.members)
      if (!map.is_dead(member.number))
        endpoints_.push_back(member.endpoint(DaemonKind::coordinator));
  }
  ClientSettings settings;
  settings.endpoints = endpoints_;
  const auto first = static_cast<ptrdiff_t>(random_.below(endpoints_.size()));
  std::rotate(settings.endpoints.begin(), settings.endpoints.begin() + first,
              settings.endpoints.end());
  settings.timeout = kCommandTimeout;
  return Session::over(*this, std::move(settings),
                       std::make_unique<AdminClock>(cluster_.scheduler()));
}

CommandResult SimAdmin::run_member(const std::string& arguments) {
  MemberOptions options;
  options.yes = true;
  for (std::string& word : words_of(arguments)) {
    if (word == "--last-copies") {
      options.last_copies = true;
    } else if (word != "--yes" && word != "--wait") {
      options.words.push_back(std::move(word));
    }
  }
  cluster_.trace().info("command", {{"kv-member", arguments}});
  if (options.last_copies)
    cluster_.ring_judge().excuse_abandoned(
        {static_cast<MemberNumber>(std::stoul(options.words.at(1)))});
  const SimCluster::Mark before = cluster_.mark();
  CommandResult result;
  result.code = kv::run_member(
      options, [this]() -> Result<Session> { return session(); },
      Messages("kv-member", &result.text));
  cluster_.trace().info("command_ended", {{"exit", to_int(result.code)}, {"text", result.text}});
  const bool may_lose = options.words[0] == "dead" || options.words[0] == "accept-loss";
  if (may_lose && result.code != ExitCode::usage) excuse_announced(result.text, before);
  return result;
}

CommandResult SimAdmin::run_alter(const std::string& arguments) {
  const std::vector<std::string> words = words_of(arguments);
  AlterOptions options{.name = words.at(0), .change = {}, .yes = true};
  KeyspaceChange& change = options.change;
  for (size_t i = 1; i < words.size(); ++i) {
    const std::string& option = words[i];
    if (option == "--strict") {
      change.strict = true;
    } else if (option == "--placement") {
      change.counts = parse_copies_by_dc(words.at(++i)).value();
    } else {
      (option == "--n"   ? change.n
       : option == "--r" ? change.r
                         : change.w) = std::stoul(words.at(++i));
    }
  }
  cluster_.trace().info("command", {{"kv-keyspace", "alter " + arguments}});
  CommandResult result;
  const Messages messages("kv-keyspace", &result.text);
  Session own = session();
  const Result<ExitCode> code = alter_keyspace(own, options, messages);
  result.code = code ? *code : tell_failure(messages, code.error());
  cluster_.trace().info("command_ended", {{"exit", to_int(result.code)}, {"text", result.text}});
  return result;
}

void SimAdmin::excuse_announced(const std::string& text, const SimCluster::Mark& since) {
  for (const char* marker : {" of keyspace ", "the latest puts in ", "loss: keyspace "})
    for (const std::string& name : names_after(text, marker)) cluster_.excuse(name, since);
}

SimMember* SimAdmin::start_spare() {
  const size_t next = cluster_.map().members.size() + spares_used_;
  if (next == cluster_.members().size()) return nullptr;
  ++spares_used_;
  SimMember& spare = *cluster_.members()[next];
  spare.switch_on();
  cluster_.take_in(spare.number());
  static_cast<void>(spare.start_all());
  cluster_.run_for(200ms);
  return &spare;
}

void SimAdmin::run_until(Instant deadline, const std::function<bool()>& is_done) {
  SimScheduler& scheduler = cluster_.scheduler();
  while (!is_done() && !scheduler.empty() && scheduler.next_time() <= deadline) scheduler.run_one();
  if (!is_done()) scheduler.run_until(deadline);
}

std::vector<Result<msg::Told>> SimAdmin::ask(const std::vector<Question>& questions,
                                             Duration timeout) {
  if (before_proposal_ && !questions.empty() && questions[0].verb == "propose")
    std::exchange(before_proposal_, nullptr)();
  struct Receiver {
    std::vector<Result<msg::Told>> answers;
    size_t awaited = 0;
    void on(msg::Told&& told) {
      if (told.id == 0 || told.id > answers.size() || answers[told.id - 1]) return;
      answers[told.id - 1] = std::move(told);
      --awaited;
    }
  } receiver;
  CommandProcess process(cluster_.network());
  for (const Question& question : questions) {
    receiver.answers.emplace_back(unanswered(cluster_.network(), question.endpoint));
    if (!cluster_.network().is_listening(question.endpoint)) continue;
    FrameBuilder builder;
    builder.add(msg::Ask{receiver.answers.size(), timeout, question.verb, question.arguments});
    process.send(question.endpoint, builder.take({}));
    ++receiver.awaited;
  }
  run_until(cluster_.scheduler().now() + timeout, [&] {
    for (const Frame& frame : process.received())
      static_cast<void>(FrameParser(frame).for_each(receiver));
    process.received().clear();
    return receiver.awaited == 0;
  });
  return std::move(receiver.answers);
}

Result<Frame> SimAdmin::exchange(const Endpoint& endpoint, Frame frame, Instant deadline) {
  if (!cluster_.network().is_listening(endpoint)) return unanswered(cluster_.network(), endpoint);
  CommandProcess process(cluster_.network());
  process.send(endpoint, std::move(frame));
  run_until(deadline, [&process] { return !process.received().empty(); });
  if (process.received().empty()) return unanswered(cluster_.network(), endpoint);
  return std::move(process.received().front());
}

}  // namespace kv
