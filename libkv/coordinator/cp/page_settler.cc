#include "libkv/coordinator/cp/page_settler.h"

#include <algorithm>

#include "libkv/coordinator/plan/coordinator_plan.h"
#include "libkv/coordinator/plan/reply_limit.h"
#include "libkv/model/value_outline.h"

namespace kv {

bool PageSettler::is_needed(const msg::ScanDone& page) {
  return std::ranges::any_of(
      page.records, [](const msg::KeyRecord& row) { return static_cast<bool>(row.record.intent); });
}

void PageSettler::start(const Moment& at, StepActions* actions) {
  deadline_ = deadline_of(request_.time_left / 2, at.now);
  read_more(actions);
}

void PageSettler::read_more(StepActions* actions) {
  reading_.clear();
  for (size_t i = 0; i < page_.records.size() && reading_.size() < reads_at_once_; ++i) {
    if (!page_.records[i].record.intent) continue;
    reading_.push_back(i);
    actions->add(page_.records[i].key.view(), step_of(ChangeVerb::read), deadline_);
  }
  if (!reading_.empty()) return;
  // A key may have got a larger value since the scan read it.
  limit_page(request_, &page_);
  actions->reply = std::move(page_);
  actions->finished = true;
}

void PageSettler::on_answers(StepAnswers answers, const Moment& /*at*/, StepActions* actions) {
  for (size_t i = 0; i < answers.size(); ++i) {
    msg::KeyRecord& row = page_.records[reading_[i]];
    if (is_decided(answers[i])) {
      row.record = found_by(answers[i]);
      if (request_.outlined) outline_values(&row.record);
    } else if (request_.salvage) {
      row.record.intent = {};
      page_.doubtful = std::max(page_.doubtful, 1u);
    } else {
      return abandon(Answer::unavailable, answers[i].detail, actions);
    }
    if (row.record.siblings.empty()) row.key = {};
    if (request_.keys_only) row.record = {};
  }
  std::erase_if(page_.records, [](const msg::KeyRecord& row) { return row.key.empty(); });
  read_more(actions);
}

void PageSettler::abandon(Answer answer, const std::string& why, StepActions* actions) {
  msg::ScanDone failure;
  failure.id = page_.id;
  failure.answer = answer;
  failure.detail = why;
  actions->reply = std::move(failure);
  actions->finished = true;
}

}  // namespace kv
