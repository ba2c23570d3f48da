#include "libkv/coordinator/cp/page_settler.h"

#include <algorithm>

#include "libkv/coordinator/plan/coordinator_plan.h"
#include "libkv/coordinator/plan/reply_limit.h"
#include "libkv/model/value_outline.h"

namespace kv {

namespace {

bool needs_get(const msg::ScanDone& page, const msg::KeyRecord& row) {
  const bool must_be_agreed = page.newest_epoch != 0;
  return row.record.intent || (must_be_agreed && row.record.kind != RecordKind::linearizable);
}

}  // namespace

bool PageSettler::is_needed(const msg::ScanDone& page) {
  return std::ranges::any_of(page.records,
                             [&page](const msg::KeyRecord& row) { return needs_get(page, row); });
}

void PageSettler::start(const Moment& at, StepActions* actions) {
  deadline_ = deadline_of(request_.time_left / 2, at.now);
  read_more(actions);
}

void PageSettler::read_more(StepActions* actions) {
  reading_.clear();
  for (size_t i = 0; i < page_.records.size() && reading_.size() < reads_at_once_; ++i) {
    if (!needs_get(page_, page_.records[i])) continue;
    reading_.push_back(i);
    RegisterChange read = step_of(ChangeVerb::read);
    read.omits_value = request_.keys_only;
    actions->add(page_.records[i].key.view(), std::move(read), deadline_);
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
    } else if (request_.is_agreed && reading_[i] > 0) {
      // While partitions move, most keys need a get, and a page's time may not suffice for all.
      page_.records.resize(reading_[i]);
      page_.more = true;
      page_.next = scan_start_after(page_.records.back().key.view(), request_.reverse);
      break;
    } else if (request_.salvage) {
      row.record.intent = {};
      page_.doubtful = std::max(page_.doubtful, 1u);
    } else {
      return abandon(Answer::unavailable, answers[i].detail, actions);
    }
    if (request_.is_agreed) continue;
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
