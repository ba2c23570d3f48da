// A kv-node whose disk is full takes deletes only.
#include "tests/unit/node/replica_fixture.h"

namespace kv::test {
namespace {

class FullDiskTest : public ReplicaTest {};

TEST_F(FullDiskTest, DeletesAreTakenAndValuesAreNot) {
  open();
  ASSERT_EQ(mint("k", "old").answer, Answer::ok);
  replica->note_full_disk(true);
  EXPECT_EQ(mint("k", "new").answer, Answer::no_space);
  merge("m", foreign(2, 1, "theirs"));
  EXPECT_EQ(answers.last<msg::Merged>().answer, Answer::no_space);

  msg::Mint removal = mint_of("k", "");
  removal.tombstone = true;
  const msg::MintMade made = mint(removal);
  EXPECT_EQ(made.answer, Answer::ok);
  merge("k", made.record);
  engine->sync_now();
  EXPECT_EQ(answers.last<msg::Merged>().answer, Answer::ok);

  replica->note_full_disk(false);
  EXPECT_EQ(mint("k", "again").answer, Answer::ok);
}

}  // namespace
}  // namespace kv::test
