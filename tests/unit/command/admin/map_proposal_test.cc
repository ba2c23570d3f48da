#include "libkv/command/admin/map_proposal.h"

#include <gtest/gtest.h>

#include "libkv/command/admin/keyspaces.h"
#include "tests/kit/hand_clock.h"

namespace kv {
namespace {

/// The coordinator `first` begins to stop when it is asked for a change. `second` denies it.
class StoppingNetwork final : public AdminNetwork {
 public:
  std::vector<Result<msg::Told>> ask(const std::vector<Question>& questions, Duration) override {
    const Question& question = questions.front();
    const bool is_change = question.verb == "keyspace-create";
    if (is_change) changes.push_back(question.endpoint);
    if (question.endpoint == "first" && !changes.empty())
      return {msg::Told{0, Answer::busy, "this coordinator is stopping", {}}};
    return {msg::Told{0, is_change ? Answer::denied : Answer::ok, "", {}}};
  }
  Result<Frame> exchange(const Endpoint&, Frame frame, Instant) override { return frame; }
  void sleep(Duration) override {}

  std::vector<Endpoint> changes;
};

TEST(MapProposal, AChangeThatAStoppingCoordinatorRefusesGoesToAnother) {
  HandClock clock;
  StoppingNetwork network;
  Client client({.endpoints = {"first", "second"}, .admin_network = &network}, clock, 1);
  const Result<Report> made = create_keyspace(client, clock, {}, 5s, Messages("test"));
  ASSERT_FALSE(made);
  EXPECT_EQ(made.error().kind, ErrorKind::denied);
  EXPECT_EQ(network.changes, (std::vector<Endpoint>{"first", "second"}));
}

TEST(MapProposal, AChangeThatCouldNotBeSentIsNotInDoubt) {
  HandClock clock;
  const Endpoint nobody = "ipc:///nonexistent/coordinator";
  Client client({{nobody}}, clock, 1);
  const Result<msg::Told> told = ask_for_change(client, {nobody, "propose", {}}, 5s, "in doubt");
  ASSERT_TRUE(told) << told.error().what;
  EXPECT_EQ(told->answer, Answer::busy);
}

}  // namespace
}  // namespace kv
