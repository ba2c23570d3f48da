#include "libkv/coordinator/cp/page_settler.h"

#include <gtest/gtest.h>

namespace kv {
namespace {

/// Settles a page of the keys a, b and c, none of which is agreed. The get of one of them fails.
msg::ScanDone page_after_failure_at(size_t failing) {
  msg::ClientScan request;
  request.is_agreed = true;
  msg::ScanDone page;
  page.newest_epoch = 1;
  StepAnswers answers;
  for (const char* key : {"a", "b", "c"}) {
    page.records.emplace_back(SharedBytes::copy_of(key));
    answers.emplace_back().records.emplace_back().record.kind = RecordKind::linearizable;
  }
  answers[failing].answer = Answer::unavailable;
  PageSettler settler(request, page, 3);
  StepActions actions;
  settler.start({}, &actions);
  EXPECT_EQ(actions.steps.size(), 3U);
  settler.on_answers(answers, {}, &actions);
  return std::get<msg::ScanDone>(actions.reply.value_or(msg::PutDone()));
}

TEST(PageSettler, AnAgreedPageEndsBeforeAKeyThatCannotBeRead) {
  const msg::ScanDone page = page_after_failure_at(1);
  EXPECT_EQ(page.answer, Answer::ok);
  ASSERT_EQ(page.records.size(), 1U);
  EXPECT_TRUE(page.more);
  EXPECT_EQ(page.next, std::string("a\0", 2));
}

TEST(PageSettler, AnAgreedPageFailsIfItsFirstKeyCannotBeRead) {
  EXPECT_EQ(page_after_failure_at(0).answer, Answer::unavailable);
}

}  // namespace
}  // namespace kv
