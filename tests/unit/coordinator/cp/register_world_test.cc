// Rounds of one linearizable key: two coordinators, and several clients whose changes go together
// into rounds. The network loses, repeats and delays, replicas crash and lose what they had not
// synced, coordinators forget all, and clients ask again elsewhere when they get no answer. What
// all clients have seen must be linearizable, exactly (tests/sim/linear_history.h).
#include <functional>
#include <map>
#include <memory>

#include <gtest/gtest.h>

#include "libkv/coordinator/cp/register_machine.h"
#include "libkv/coordinator/cp/register_read.h"
#include "libkv/model/register_ancestry.h"
#include "tests/kit/seeds.h"
#include "tests/kit/small_ring.h"
#include "tests/sim/linear_history.h"

namespace kv {
namespace {

constexpr MemberNumber kReplicas = 3;
constexpr size_t kCoordinators = 2;
constexpr size_t kClients = 5;
constexpr size_t kOperations = 30;
constexpr unsigned kTriesMax = 3;

class RegisterWorld {
 public:
  struct Counts {
    size_t done = 0, refused = 0, unknown = 0, gets = 0, together = 0;
  };

  /// With the shortest patience, more rounds end in doubt.
  explicit RegisterWorld(uint64_t seed)
      : random_(seed),
        ring_(kReplicas, kReplicas, 2, 2),
        routing_(1, {.patience = seed % 2 == 0 ? limits::patience_default : Duration(100ms)}) {
    ring_.map.keyspaces[0].kind = KeyspaceKind::cp;
    routing_.on_view(ring_.publish());
    at_.wall = WallTime(std::chrono::seconds(1'000'000));
  }

  std::string run() {
    for (size_t client = 0; client < kClients; ++client) begin(client);
    schedule(1ms, [this] { disturb(); });
    for (size_t steps = 0; !events_.empty(); ++steps) {
      if (steps > 100'000) return "it never ends";
      const auto event = events_.begin();
      at_.wall +=
          std::chrono::duration_cast<std::chrono::microseconds>(event->first.first - at_.now);
      at_.now = event->first.first;
      const auto action = std::move(event->second);
      events_.erase(event);
      action();
    }
    const auto violations = history_.violations();
    return violations.empty() ? "" : violations[0];
  }

  Counts counts;

 private:
  struct Replica {
    Record now, durable;
    Ballot promised;
    RegisterAncestry ancestry;
    uint64_t floor = 0;  ///< After a start it refuses what it may have promised to refuse.
    unsigned life = 0;   ///< Syncs of an earlier life never complete.
  };

  struct Coordinator {
    std::unique_ptr<RegisterMachine> rounds;
    uint64_t number = 0;  ///< Of the rounds; 0: it has none.
    std::optional<RegisterLead> lead;
  };

  struct Client {
    size_t place = 0;  ///< In the history.
    unsigned tries = 0;
    uint64_t asked = 0;  ///< Answers to earlier tries are not heard.
    msg::ClientPut put;
    bool is_get = false;
  };

  using Action = std::function<void()>;

  void schedule(Duration delay, Action action) {
    events_.emplace(std::make_pair(at_.now + delay, sequence_++), std::move(action));
  }
  void travel(const Action& action) {
    const int times = random_.chance(loss_) ? 0 : random_.chance(0.05) ? 2 : 1;
    for (int i = 0; i < times; ++i)
      schedule(
          std::chrono::microseconds(random_.below(random_.chance(0.05) ? 300'000 : 1'500) + 50),
          action);
  }

  // ---- Replicas.
  void receive(MemberNumber member, const msg::RegisterStep& step) {
    Replica& replica = replicas_[member];
    replica.ancestry.note(step.ballot, step.parent);
    msg::RegisterTold told;
    told.id = step.id;
    told.epoch = ring_.map.epoch;
    if (step.verb != msg::RegisterVerb::read) {
      const Ballot highest = std::max(replica.promised, replica.now.ballot);
      if (step.ballot < highest || step.ballot.time < replica.floor) {
        told.answer = Answer::conflict;
        told.time = std::max(highest.time, replica.floor);
        return travel([this, told] { answer(told); });
      }
      replica.promised = step.ballot;
    }
    if (step.verb == msg::RegisterVerb::accept) {
      replica.now = step.record;
    } else {
      told.record = replica.now;
      if (!step.oldest_in_doubt.is_none())
        told.ancestors = replica.ancestry.ancestors(replica.now.ballot, step.oldest_in_doubt);
    }
    told.time = replica.promised.time;
    schedule(std::chrono::microseconds(random_.below(1'500) + 50),
             [this, member, told, life = replica.life, synced = replica.now] {
               Replica& then = replicas_[member];
               if (then.life != life) return;
               if (synced.ballot > then.durable.ballot) then.durable = synced;
               travel([this, told] { answer(told); });
             });
  }

  void disturb() {
    Replica& replica = replicas_[static_cast<MemberNumber>(1 + random_.below(kReplicas))];
    if (random_.chance(0.3)) {
      ++replica.life;
      replica.floor =
          std::max({replica.floor, replica.promised.time + 1, replica.now.ballot.time + 1});
      replica.now = replica.durable;
      replica.promised = {};
      replica.ancestry = {};
    }
    if (random_.chance(0.2)) {
      Coordinator& coordinator = coordinators_[random_.below(kCoordinators)];
      coordinator = {};
    }
    loss_ = random_.chance(0.5) ? 0.25 : 0.03;
    if (operations_ < kOperations)
      schedule(std::chrono::milliseconds(random_.below(30)), [this] { disturb(); });
  }

  // ---- Coordinators.
  void ask_rounds(size_t where, uint64_t client, RegisterRequest request) {
    Coordinator& coordinator = coordinators_[where];
    RegisterMachine::Asked asked{client, std::move(request)};
    if (coordinator.rounds == nullptr) {
      std::vector<RegisterMachine::Asked> first;
      first.push_back(std::move(asked));
      return begin_rounds(where, std::move(first));
    }
    ++counts.together;
    CoordinatorActions actions;
    coordinator.rounds->add(std::move(asked), at_, &actions);
    perform_rounds(where, std::move(actions));
  }

  void begin_rounds(size_t where, std::vector<RegisterMachine::Asked> asked) {
    Coordinator& coordinator = coordinators_[where];
    coordinator.number = ++last_number_;
    coordinator.rounds = std::make_unique<RegisterMachine>(
        RegisterSettings(), std::move(asked), ring_.plan(routing_, at_.now),
        coordinator.number << kRequestIdBits, random_.next(),
        std::exchange(coordinator.lead, std::nullopt));
    CoordinatorActions actions;
    coordinator.rounds->start(at_, &actions);
    perform_rounds(where, std::move(actions));
  }

  void perform_rounds(size_t where, CoordinatorActions actions) {
    Coordinator& coordinator = coordinators_[where];
    send(actions);
    for (auto& [client, reply] : actions.replies) tell(client, reply);
    if (actions.finished) {
      const auto rounds = std::move(coordinator.rounds);
      coordinator.lead = rounds->take_lead();
      auto left = rounds->take_left();
      if (!left.empty()) begin_rounds(where, std::move(left));
      return;
    }
    if (actions.outbid && where != 0 && !coordinator.rounds->serves_others()) {
      const auto rounds = std::move(coordinator.rounds);
      for (const RegisterMachine::Asked& asked : rounds->take_left()) {
        // A connection may be lost, but repeats nothing.
        if (random_.chance(loss_)) continue;
        schedule(
            std::chrono::microseconds(random_.below(1'500)),
            [this, client = asked.client,
             message = message_of(asked.request, asked.request.id, at_.now)] {
              std::visit(
                  [&](const auto& one) { ask_rounds(0, client, RegisterRequest(one, at_.now)); },
                  message);
            });
      }
      return;
    }
    if (actions.wake_at)
      wake(*actions.wake_at, [this, where, number = coordinator.number] {
        if (coordinators_[where].rounds == nullptr || coordinators_[where].number != number) return;
        CoordinatorActions more;
        coordinators_[where].rounds->on_tick(at_, &more);
        perform_rounds(where, std::move(more));
      });
  }

  void ask_in_one_trip(size_t where, uint64_t client, RegisterRequest request) {
    const uint64_t number = ++last_number_;
    auto machine = std::make_unique<RegisterRead>(request, ring_.plan(routing_, at_.now),
                                                  number << kRequestIdBits);
    RegisterRead& read = *machine;
    reads_.emplace(number, Read{where, client, std::move(request), std::move(machine)});
    CoordinatorActions actions;
    read.start(at_, &actions);
    perform_read(number, std::move(actions));
  }

  void perform_read(uint64_t number, CoordinatorActions actions) {
    send(actions);
    if (!actions.finished) {
      if (actions.wake_at)
        wake(*actions.wake_at, [this, number] {
          const auto found = reads_.find(number);
          if (found == reads_.end()) return;
          CoordinatorActions more;
          found->second.machine->on_tick(at_, &more);
          perform_read(number, std::move(more));
        });
      return;
    }
    const Read read = std::move(reads_.extract(number).mapped());
    if (actions.needs_round) return ask_rounds(read.where, read.client, read.request);
    tell(read.client, *actions.reply);
  }

  void wake(Instant at, Action action) {
    schedule(std::max(Duration::zero(), at - at_.now), std::move(action));
  }

  void send(const CoordinatorActions& actions) {
    for (const ToNode& to : actions.to_nodes)
      if (const auto* step = std::get_if<msg::RegisterStep>(&to.message))
        travel([this, member = to.to, step = *step] { receive(member, step); });
  }

  void answer(const msg::RegisterTold& told) {
    const uint64_t number = told.id >> kRequestIdBits;
    CoordinatorActions actions;
    if (const auto read = reads_.find(number); read != reads_.end()) {
      read->second.machine->on_answer(told, at_, &actions);
      return perform_read(number, std::move(actions));
    }
    for (size_t where = 0; where < kCoordinators; ++where) {
      if (coordinators_[where].rounds == nullptr || coordinators_[where].number != number) continue;
      coordinators_[where].rounds->on_answer(told, at_, &actions);
      return perform_rounds(where, std::move(actions));
    }
  }

  // ---- Clients.
  void begin(size_t which) {
    Client& client = clients_[which];
    client = {};
    if (++operations_ > kOperations) return;
    LinearOperation operation;
    operation.begun = at_.now;
    client.is_get = operation.is_get = random_.chance(0.35);
    if (!client.is_get) {
      client.put.put = operation.put = {1 + which, operations_};
      client.put.tombstone = operation.is_delete = random_.chance(0.35);
      client.put.condition = static_cast<ConditionKind>(random_.below(4));
      if (client.put.condition == ConditionKind::version && !seen_)
        client.put.condition = ConditionKind::none;
      if (client.put.condition == ConditionKind::version) client.put.version = *seen_;
      operation.condition = client.put.condition;
      operation.expected = client.put.version;
    }
    client.place = history_.begin("k", operation);
    ask(which);
  }

  void ask(size_t which) {
    Client& client = clients_[which];
    client.asked = ++last_asked_;
    asked_by_[client.asked] = which;
    const size_t where = random_.below(kCoordinators);
    if (client.is_get) {
      msg::ClientGet get;
      get.time_left = 400ms;
      get.key = SharedBytes("k");
      const RegisterRequest request(get, at_.now);
      random_.chance(0.5) ? ask_in_one_trip(where, client.asked, request)
                          : ask_rounds(where, client.asked, request);
    } else {
      client.put.time_left = 400ms;
      client.put.key = SharedBytes("k");
      client.put.in_doubt = client.tries > 0;
      client.put.try_number = client.tries;
      ask_rounds(where, client.asked, RegisterRequest(client.put, at_.now));
    }
    // Its coordinator may have forgotten it.
    schedule(500ms, [this, which, asked = client.asked] {
      if (clients_[which].asked == asked) over(which, Answer::unknown, nullptr);
    });
  }

  void tell(uint64_t asked, const ClientReply& reply) {
    const size_t which = asked_by_[asked];
    if (clients_[which].asked != asked) return;
    over(which, std::visit([](const auto& done) { return done.answer; }, reply), &reply);
  }

  void over(size_t which, Answer answer, const ClientReply* reply) {
    using Result = LinearOperation::Result;
    Client& client = clients_[which];
    if (!client.is_get && answer == Answer::unknown && ++client.tries < kTriesMax &&
        random_.chance(0.7))
      return ask(which);
    LinearOperation& operation = history_.operation("k", client.place);
    operation.ended = at_.now;
    if (client.is_get) {
      const bool is_told = answer == Answer::ok || answer == Answer::not_found;
      operation.result = is_told ? Result::done : Result::nothing;
      counts.gets += is_told;
      if (answer == Answer::ok)
        operation.seen = seen_ = std::get<msg::GetDone>(*reply).record.siblings.at(0).put;
    } else if (answer == Answer::ok) {
      operation.result = Result::done;
      ++counts.done;
    } else if (answer == Answer::conflict) {
      operation.result = Result::refused;
      ++counts.refused;
    } else {
      operation.result = answer == Answer::unavailable ? Result::nothing : Result::unknown;
      counts.unknown += answer == Answer::unknown;
    }
    client.asked = 0;
    schedule(std::chrono::microseconds(random_.below(2'000)), [this, which] { begin(which); });
  }

  struct Read {
    size_t where = 0;
    uint64_t client = 0;
    RegisterRequest request;
    std::unique_ptr<RegisterRead> machine;
  };

  Random random_;
  testing::SmallRing ring_;
  Routing routing_;
  Moment at_;
  double loss_ = 0.03;
  std::map<std::pair<Instant, uint64_t>, Action> events_;
  uint64_t sequence_ = 0;
  std::map<MemberNumber, Replica> replicas_;
  Coordinator coordinators_[kCoordinators];
  std::map<uint64_t, Read> reads_;
  uint64_t last_number_ = 0;
  Client clients_[kClients];
  uint64_t last_asked_ = 0;
  std::map<uint64_t, size_t> asked_by_;
  size_t operations_ = 0;
  std::optional<Version> seen_;
  LinearHistory history_;
};

const uint64_t kRegisterSeeds = testing::seeds_or(1400);

std::string first_linear_problem(RegisterWorld::Counts* counts) {
  for (uint64_t seed = 1; seed <= kRegisterSeeds; ++seed) {
    RegisterWorld world(seed);
    const std::string problem = world.run();
    if (!problem.empty()) return "seed " + std::to_string(seed) + ": " + problem;
    counts->done += world.counts.done;
    counts->refused += world.counts.refused;
    counts->unknown += world.counts.unknown;
    counts->gets += world.counts.gets;
    counts->together += world.counts.together;
  }
  return "";
}

TEST(RegisterWorld, CombinedRoundsAreLinearizable) {
  RegisterWorld::Counts counts;
  EXPECT_EQ(first_linear_problem(&counts), "");
  // Else the world would be too kind, or too cruel, to tell anything.
  EXPECT_GT(counts.done, kRegisterSeeds * 5);
  EXPECT_GT(counts.refused, kRegisterSeeds * 2);
  EXPECT_GT(counts.unknown, kRegisterSeeds / 10);
  EXPECT_GT(counts.gets, kRegisterSeeds * 5);
  EXPECT_GT(counts.together, kRegisterSeeds * 5);
}

}  // namespace
}  // namespace kv
