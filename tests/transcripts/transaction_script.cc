// The scripts of a transaction's driver, and of an intent's settler:
//
//   begin KEY[=VALUE]…                  a driver; a key without a value is read
//   stage KEY[=VALUE]…                  the same, with staging allowed
//   hold KEY…                           a driver of a hold
//   continue KEY[=VALUE]…               a driver that continues the hold with the attempt 7
//   settle KEY [age=MS]                 a settler that has met an intent there, whose primary is a
//   settle KEY staged                   the same for a staged intent
//   meet KEY                            another request meets an intent of its attempt
//   release                             a settler for the attempt that the driver has released last
//   answers ANSWER[:FOUND]…             one for each step of the batch
//   tick [MS]                           the time that it asked for has come, or so much has passed
//
// FOUND is a version's number, `overdue` for a value whose time has ended, `expired` for one that
// has gone at that time, or the primary's intent: `pending` or `committed`. It is
// `own` for the transaction's own version, and `taken` for a prepare that returns no ballot.
#include <sstream>
#include <variant>

#include "libkv/coordinator/cp/intent_settler.h"
#include "libkv/coordinator/cp/transaction_driver.h"
#include "tests/transcripts/script.h"
#include "tests/transcripts/words.h"

namespace kv::transcript {
namespace {

class TransactionScript final : public Script {
 public:
  std::string run(const std::string& line) override {
    const Words words(line);
    if (words[0] == "begin" || words[0] == "stage" || words[0] == "hold" || words[0] == "continue")
      make_driver(words);
    if (words[0] == "settle") make_settler(words[1], words[2] == "staged");
    if (words[0] == "meet") {
      std::get<IntentSettler>(*machine_).add_key(words[1]);
      return "noted\n";
    }
    if (words[0] == "release")
      machine_ = std::make_unique<Machine>(IntentSettler(released_, IntentSettler::Driver::ended));
    at_.wall = WallTime(1ms * words.number("age", 0));
    StepActions actions;
    std::visit(
        [&](auto& machine) {
          if (words[0] == "answers") return machine.on_answers(answers_of(words), at_, &actions);
          if (words[0] != "tick") return machine.start(at_, &actions);
          at_.now = words[1].empty() ? wake_at_ : at_.now + 1ms * std::stoi(words[1]);
          machine.on_tick(at_, &actions);
        },
        *machine_);
    return text_of(actions);
  }

 private:
  using Machine = std::variant<TransactionDriver, IntentSettler>;

  void make_driver(const Words& words) {
    msg::ClientTxn txn;
    txn.put = {9, 9};
    txn.time_left = 5s;
    txn.holds = words[0] == "hold";
    if (words[0] == "continue") txn.continues = {3, 7};
    for (size_t i = 1; i < words.words.size(); ++i) {
      const std::vector<std::string> parts = split(words[i], '=');
      txn.keys.push_back({.key = SharedBytes::copy_of(parts[0]),
                          .action = parts.size() > 1 ? msg::TxnAction::put : msg::TxnAction::read,
                          .condition = ConditionKind::none});
    }
    TransactionDriver driver(txn, 1, 1s);
    if (words[0] == "stage") driver.allow_staging();
    machine_ = std::make_unique<Machine>(std::move(driver));
  }

  void make_settler(const std::string& key, bool is_staged) {
    at_primary_ = {};
    at_primary_.is_staged = is_staged;
    at_primary_.attempt = {1, 1};
    at_primary_.primary = "a";
    at_primary_.patience = 1s;
    IntentSettler settler(SharedIntent(at_primary_), IntentSettler::Driver::elsewhere);
    settler.add_key(key);
    machine_ = std::make_unique<Machine>(settler);
    at_primary_.others = {"b", "c"};
  }

  StepAnswers answers_of(const Words& words) {
    EXPECT_EQ(words.words.size() - 1, batch_size_);
    StepAnswers answers(batch_size_);
    for (size_t i = 0; i < answers.size(); ++i) {
      const std::vector<std::string> parts = split(words[i + 1] + ":0", ':');
      answers[i].answer = answer_of(parts[0]);
      if (parts[1] != "taken") answers[i].made_in.push_back({.epoch = 1});
      Record& found = answers[i].records.emplace_back().record;
      at_primary_.is_committed = parts[1] == "committed";
      if (at_primary_.is_committed || parts[1] == "pending") {
        found.intent = SharedIntent(at_primary_);
      } else if (parts[1] == "overdue") {
        found.siblings.emplace_back().expiry = WallTime(1s);
      } else if (parts[1] == "expired") {
        Record held;
        held.siblings.emplace_back().expiry = WallTime(1s);
        held.context = context_of({5, 1});
        Random random(1);
        found.context = context_of(RegisterDraft(held, 0, WallTime(2s), &random).version());
      } else if (parts[1] == "own") {
        found.context = context_of({9, 9});
      } else if (parts[1] != "taken") {
        found.context = context_of({5, std::stoul(parts[1])});
      }
    }
    return answers;
  }

  std::string text_of(const RegisterRequest& step) {
    constexpr const char* kVerbs[] = {"put",  "read",  "look",  "lock", "commit",
                                      "drop", "apply", "clear", "fence"};
    std::ostringstream out;
    out << (step.is_staged_lock() ? "staged " : "")
        << (step.prepares() ? "prepare" : kVerbs[static_cast<size_t>(step.verb())]) << ' '
        << step.key.view();
    const SharedIntent intent = step.change.value_or(RegisterChange()).intent;
    if (step.verb() == ChangeVerb::lock && step.key.view() == intent->primary) {
      at_primary_ = *intent;
      out << " attempt=" << intent->attempt.number << " patience=" << intent->patience / 1s << "s";
    }
    if (step.change && step.change->continues()) out << " continued";
    if (step.in_doubt) out << " in doubt over=" << step.made_over.value_or(Version()).number;
    return out.str();
  }

  std::string text_of(const StepActions& actions) {
    std::string line;
    const auto add = [&line](const std::string& part) {
      line += (line.empty() ? "" : ", ") + part;
    };
    if (actions.reply) {
      const auto& done = std::get<msg::PutDone>(*actions.reply);
      add("reply " + to_string(done.answer));
      if (done.answer == Answer::conflict)
        line += " at " + std::string(done.records.at(0).key.view());
    }
    if (actions.release) {
      released_ = actions.release;
      add(released_->is_committed ? "release committed" : "release");
    }
    for (const RegisterRequest& step : actions.steps) add(text_of(step));
    batch_size_ = actions.steps.size();
    wake_at_ = actions.wake_at.value_or(at_.now);
    if (actions.steps.empty()) add(actions.finished ? "finished" : "pause");
    return line + "\n";
  }

  std::unique_ptr<Machine> machine_;
  Moment at_;
  Instant wake_at_{};
  Intent at_primary_;
  SharedIntent released_;
  size_t batch_size_ = 0;
};

}  // namespace

std::unique_ptr<Script> make_transaction_script() {
  return std::make_unique<TransactionScript>();
}

}  // namespace kv::transcript
