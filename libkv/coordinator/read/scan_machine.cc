#include "libkv/coordinator/read/scan_machine.h"

#include <algorithm>
#include <utility>

#include "libkv/base/assert.h"
#include "libkv/base/planted.h"
#include "libkv/base/thresholds.h"
#include "libkv/coordinator/plan/coordinator_plan.h"
#include "libkv/coordinator/plan/quorum.h"
#include "libkv/coordinator/plan/reply_limit.h"
#include "libkv/model/register.h"
#include "libkv/model/value_outline.h"

namespace kv {

namespace {
constexpr unsigned kDoublingsMax = 16;
}  // namespace

ScanMachine::ScanMachine(const ScanSettings& settings, msg::ClientScan request, ScanPlan plan,
                         msg::RequestId base)
    : settings_(settings), request_(std::move(request)), plan_(std::move(plan)), ids_(base) {}

void ScanMachine::start(const Moment& at, CoordinatorActions* actions) {
  const Step step{at, ids_, *actions};
  deadline_ = deadline_of(request_.time_left, at.now);
  patience_ = Patience::of_read(plan_.patience, request_.time_left, request_.timeout);
  // Linearizable keys have none.
  const bool is_register = plan_.keyspace->kind == KeyspaceKind::cp;
  hints_count_ = !request_.strict && !plan_.keyspace->strict && !is_register;
  const size_t asked =
      request_.records_max != 0 ? request_.records_max : limits::scan_page_records_default;
  records_max_ = std::min(settings_.records_max, asked);
  begin_plan(step);
  settle(step);
}

void ScanMachine::begin_plan(const Step& step) {
  const bool needs_one = request_.coverage == msg::Coverage::complete && request_.r == 0 &&
                         plan_.keyspace->kind == KeyspaceKind::ap;
  const uint8_t r = needs_one ? 1 : request_.r;
  asked_ = quorum_asked(*plan_.keyspace, r, 'R');
  if (is_by_dc(asked_)) hints_count_ = false;
  auto rules = rules_of_rows(plan_, r);
  if (!rules) return fail(Answer::invalid, rules.error().what, step);
  rules_ = std::move(*rules);
  needed_ = rules_.empty() ? 1 : rules_.front().needed();
  opened_epoch_ = plan_.map->epoch;
  gone_.clear();
  corrupt_.clear();
  set_aside_.clear();
  with_spares_ = request_.everywhere || checks_coverage();
  with_absent_ = false;
  value_source_ = choose_value_source();
  open_streams(step);
}

/// Replaces all streams by new ones, which begin at the frontier.
void ScanMachine::open_streams(const Step& step) {
  streams_.clear();
  if (!checks_coverage() || plan_.keyspace->kind == KeyspaceKind::cp) {
    hints_.emplace(request_.reverse);
  } else {
    hints_.reset();
  }
  ask_members(step);
}

std::set<MemberNumber> ScanMachine::wanted_members() const {
  std::set<MemberNumber> wanted = members_to_ask(plan_, quorum());
  // A replica that is being dropped counts for no read, but may have acknowledged earlier writes.
  for (const PartitionRow& row : checks_coverage() ? plan_.rows() : plan_.rows().first(0))
    for (const Slot& slot : row.slots)
      if (slot.is_dropping() && plan_.candidates.at(slot.owner).live && !gone_.contains(slot.owner))
        wanted.insert(slot.owner);
  if (!reads_hints() && !with_absent_) return wanted;
  for (const auto& [member, candidate] : plan_.candidates)
    if ((candidate.live || with_absent_) && !gone_.contains(member)) wanted.insert(member);
  return wanted;
}

/// Keeps the pages of hints, and asks the replicas. REQUIRES: no page is awaited.
void ScanMachine::take_hints(const Step& step) {
  hints_.emplace(request_.reverse);
  for (auto& [member, stream] : std::exchange(streams_, {})) {
    hints_->add(member, std::move(stream.page), stream.exhausted, std::move(stream.refilling));
  }
  ask_members(step);
}

bool ScanMachine::wants_outlines(MemberNumber member) const {
  return request_.outlined || (value_source_ != 0 && member != value_source_ && !reads_hints());
}

/// Returns the nearest of the replicas that are asked, or 0 if all of them must send values.
MemberNumber ScanMachine::choose_value_source() const {
  if (!request_.reads_values_once || plan_.span.size() != 1 || request_.keys_only ||
      request_.outlined)
    return 0;
  std::vector<Candidate> replicas;
  for (const MemberNumber member : members_to_ask(plan_, quorum()))
    if (plan_.candidates.at(member).live && speaks_for(plan_, member, plan_.span.first, false))
      replicas.push_back(plan_.candidates.at(member));
  sort_for_reading(&replicas);
  const auto own = std::ranges::find(replicas, 0, &Candidate::distance);
  return replicas.empty() ? 0 : own != replicas.end() ? own->member : replicas.front().member;
}

// Opens a stream at every member that is wanted and has none, from the frontier on.
void ScanMachine::ask_members(const Step& step) {
  coverage_known_ = false;
  const std::string start = frontier_          ? start_after(*frontier_)
                            : request_.reverse ? request_.to
                                               : request_.from;
  for (MemberNumber member : wanted_members()) {
    const auto [found, is_new] = streams_.try_emplace(member);
    if (!is_new) continue;
    found->second.cursor = start;
    send_page(member, found->second, step);
  }
}

// A key is at N of all members: each holds that share of the page, and a little more by chance.
// Who asks again had many that are not shown, such as tombstones, and gets twice as many each time.
uint32_t ScanMachine::records_per_page(const Stream& stream) const {
  const size_t members = std::max<size_t>(plan_.readers, 1);
  const size_t share = records_max_ * plan_.placement->n / members;
  const size_t first = std::min(records_max_, share + share / 4 + 16);
  return static_cast<uint32_t>(
      std::min(settings_.records_max, first << std::min(stream.pages, kDoublingsMax)));
}

void ScanMachine::send_page(MemberNumber member, Stream& stream, const Step& step) {
  if (!stream.waiting) {
    if (stream.sends > 0) ++stream.pages;
    stream.sends = 0;
    stream.ids.clear();
    stream.end_wait();
  }
  msg::ScanPage page;
  page.id = stream.ask(step);
  page.epoch = plan_.map->epoch;
  page.time_left = step.until(deadline_);
  page.keyspace = plan_.keyspace->id;
  page.from = request_.reverse ? request_.from : stream.cursor;
  page.to = request_.reverse ? stream.cursor : request_.to;
  page.reverse = request_.reverse;
  if (plan_.span.size() < plan_.map->partitions()) page.span = plan_.span;
  // A member that is given up has only the time of a get, so it is asked for one record at first.
  const Candidate& candidate = plan_.candidates.at(member);
  page.records_max = candidate.up ? records_per_page(stream) : 1;
  page.outlined = request_.keys_only || wants_outlines(member);
  page.hints_only = reads_hints();
  page.reads_registers = request_.is_agreed;
  if (stream.record_bytes == 0) page.record_bytes_max = thresholds.large_record_bytes;
  stream.waiting = true;
  // A page is much more work than a get.
  const Duration patience =
      candidate.patience * (candidate.up ? 4 : 1) + 3 * patience_for(stream.record_bytes);
  stream.due = step.now() + std::min(patience, step.part_until(deadline_, 3));
  Patience::look_soon(candidate, step.at, &stream);
  step.send(member, std::move(page));
}

ScanMachine::Stream* ScanMachine::stream_of(msg::RequestId id, MemberNumber* member) {
  for (auto& [number, stream] : streams_) {
    if (!stream.waiting || !stream.has(id)) continue;
    *member = number;
    return &stream;
  }
  return nullptr;
}

void ScanMachine::on_answer(msg::ScanPageDone done, const Moment& at, CoordinatorActions* actions) {
  const Step step{at, ids_, *actions};
  MemberNumber member = 0;
  Stream* stream = stream_of(done.id, &member);
  if (stream == nullptr) return settle(step);
  step.note_answered(member, stream->sent, false);
  plan_.candidates.at(member).up = true;
  const bool is_too_large = done.record_bytes > 0 && stream->record_bytes == 0;
  const bool has_page = done.answer == Answer::ok || is_usable_despite_damage(done);
  if (has_page && is_too_large) {
    wait_for_large(member, *stream, done.record_bytes, step);
    return settle(step);
  }
  const Answer answer = done.answer;
  const Epoch epoch = done.epoch;
  const bool has_lost = !done.refilling.empty();
  if (has_page && take_page(member, *stream, std::move(done))) {
    if (has_lost) ask_spares(step);
    return settle(step);
  }
  last_refusal_ = told_by(member, answer == Answer::ok ? Answer::invalid : answer);
  if (answer == Answer::stale_epoch && epoch > plan_.map->epoch) {
    // The member is up, so no fallback may count in its place. The next page gets the newer map.
    if (frontier_) {
      finish_page(true, step);
      return settle(step);
    }
    next_plan_.want(epoch, step);
    if (hints_count_ && !next_plan_.is_awaited()) {
      fail(Answer::unavailable, "the cluster map kept changing", step);
      return settle(step);
    }
  }
  if (answer == Answer::corrupt) corrupt_.insert(member);
  lose(member, step);
  settle(step);
}

/// A scan that asks for all replicas is not served by a damaged one.
bool ScanMachine::is_usable_despite_damage(const msg::ScanPageDone& done) const {
  return done.answer == Answer::corrupt && !done.refilling.empty() &&
         needed_ < plan_.placement->n && !KV_PLANTED(scan_drops_damaged_members);
}

// Its page is asked for again, with the time that it takes at each step of its way. The client is
// told of that, if it listens.
void ScanMachine::wait_for_large(MemberNumber member, Stream& stream, uint64_t bytes,
                                 const Step& step) {
  stream.record_bytes = bytes;
  stream.waiting = false;
  const Duration time = 6 * patience_for(bytes);
  if (request_.takes_word && step.now() + time > deadline_) {
    deadline_ = step.now() + time;
    step.out.underway = msg::Underway{request_.id, time + time / 8};
  }
  send_page(member, stream, step);
}

bool ScanMachine::is_sound(const Stream& stream, const std::vector<msg::KeyRecord>& records) const {
  const std::string& upper = request_.reverse ? stream.cursor : request_.to;
  const std::string& lower = request_.reverse ? request_.from : stream.cursor;
  for (size_t i = 0; i < records.size(); ++i) {
    const BytesView key = records[i].key.view();
    if (key.empty() || key < lower || (!upper.empty() && key >= upper)) return false;
    if (!is_of_kind(records[i].record, plan_.keyspace->record_kind())) return false;
    if (i > 0 && !comes_before(records[i - 1].key.view(), key)) return false;
  }
  return true;
}

// False for a page that breaks the order, has records of another kind, or that would never come to
// an end.
bool ScanMachine::take_page(MemberNumber member, Stream& stream, msg::ScanPageDone done) {
  if (!is_sound(stream, done.records) || done.reads_registers != request_.is_agreed) return false;
  if (done.records.empty() && !done.exhausted) return false;
  stream.waiting = false;
  stream.due.reset();
  stream.end_wait();
  stream.record_bytes = 0;
  stream.exhausted = done.exhausted;
  newest_epoch_ = std::max(newest_epoch_, done.epoch);
  stream.is_partial = done.answer == Answer::corrupt;
  stream.refilling = {done.refilling.begin(), done.refilling.end()};
  stream.incomplete = stream.refilling;
  for (const PartitionId partition : done.unjudged) stream.incomplete.erase(partition);
  coverage_known_ = false;
  if (!done.records.empty()) stream.cursor = start_after(done.records.back().key.view());
  stream.page = std::move(done.records);
  stream.position = 0;
  std::erase_if(stream.page, [&](const msg::KeyRecord& record) {
    const PartitionId partition =
        partition_of(*plan_.keyspace, record.key.view(), plan_.map->partition_bits);
    return !reads_hints() && !speaks_for(plan_, member, partition, hints_count_);
  });
  // The page may have been asked for while this member was the source of values.
  if (wants_outlines(member) && !done.outlined)
    for (msg::KeyRecord& record : stream.page) outline_values(&record.record);
  return true;
}

void ScanMachine::on_not_sent(msg::RequestId id, const Moment& at, CoordinatorActions* actions) {
  const Step step{at, ids_, *actions};
  MemberNumber member = 0;
  if (stream_of(id, &member) != nullptr) {
    step.note_timed_out(member);
    lose(member, step);
  }
  settle(step);
}

void ScanMachine::on_tick(const Moment& at, CoordinatorActions* actions) {
  const Step step{at, ids_, *actions};
  std::erase_if(set_aside_, [&](MemberNumber member) { return patience_.is_silent(member, at); });
  std::set<MemberNumber> lost;
  for (auto& [member, stream] : streams_) {
    const bool is_late = stream.is_late(step);
    if (!is_late && !stream.needs_look(step)) continue;
    if (is_late) stream.due.reset();
    if (!plan_.candidates.at(member).up || is_dispensable(member, stream, lost, step)) {
      lost.insert(member);
    } else if (is_late && stream.sends < settings_.sends_max) {
      send_page(member, stream, step);
    }
  }
  for (MemberNumber member : lost) {
    step.note_timed_out(member);
    lose(member, step);
  }
  settle(step);
}

void ScanMachine::on_transfers(const Transfers& transfers, const Moment& at,
                               CoordinatorActions* actions) {
  const Step step{at, ids_, *actions};
  Instant end{};
  for (auto& [member, stream] : streams_) {
    if (!stream.waiting) continue;
    const Instant busy_until = transfers.busy_until(member);
    stream.busy_until = busy_until;
    if (stream.due) stream.due = std::max(*stream.due, busy_until);
    end = std::max(end, busy_until);
  }
  if (request_.takes_word) step.wait_for_transfer(end, request_.id, &deadline_);
  settle(step);
}

/// Returns true if the scan stops waiting for a member that is late. One that is needed, and
/// answers others, is awaited until the deadline, because a page of large values takes its time.
bool ScanMachine::is_dispensable(MemberNumber member, Stream& stream,
                                 const std::set<MemberNumber>& lost, const Step& step) {
  if (patience_.is_over(plan_.candidates.at(member), stream.record_bytes, step.at, &stream) ||
      KV_PLANTED(scan_without_patience))
    return can_do_without(member, lost, true) ||
           patience_.is_lost(plan_.candidates.at(member), stream.record_bytes, step.at, &stream);
  const bool was_asked_enough = !stream.due && stream.sends >= settings_.sends_max;
  if (!was_asked_enough || has_recalled_ || !can_do_without(member, lost, false)) return false;
  set_aside_.insert(member);
  return true;
}

/// Returns true if the members that are not `lost` would suffice, if they all answered. Unless the
/// member is given up, only live slots are considered.
bool ScanMachine::can_do_without(MemberNumber member, const std::set<MemberNumber>& lost,
                                 bool is_given_up) const {
  const std::set<PartitionId> none;
  Answering others;
  for (const auto& [other, candidate] : plan_.candidates) {
    const bool has_gone = other == member || gone_.contains(other) || lost.contains(other);
    if (!has_gone && (is_given_up || candidate.live)) others[other] = &none;
  }
  ScanQuorum wanted = quorum();
  wanted.hints_count = hints_count_ && is_given_up;
  if (partitions_lacking(plan_, wanted, others) > 0) return false;
  const bool minds_gaps =
      is_given_up ? request_.coverage == msg::Coverage::complete : checks_coverage();
  return !minds_gaps || gaps_of(plan_, others, others).partitions == 0;
}

/// Asks the members that were set aside again, if the whole slots that answer are too few without
/// them. Returns true if it did.
bool ScanMachine::recall_late(const Step& step) {
  if (set_aside_.empty()) return false;
  Answering answering;
  for (const auto& [member, stream] : streams_) answering[member] = &stream.refilling;
  ScanQuorum slots_only = quorum();
  slots_only.hints_count = false;
  if (partitions_lacking(plan_, slots_only, answering) == 0) return false;
  for (const MemberNumber member : std::exchange(set_aside_, {})) gone_.erase(member);
  has_recalled_ = with_spares_ = true;
  checks_coverage() ? open_streams(step) : ask_members(step);
  return true;
}

// What the member told up to here was merged already: it is asked for a page only when the one
// before it is used up.
void ScanMachine::lose(MemberNumber member, const Step& step) {
  streams_.erase(member);
  gone_.insert(member);
  if (!next_plan_.is_awaited()) ask_members(step);
}

void ScanMachine::replan(ScanPlan plan, const Moment& at, CoordinatorActions* actions) {
  KV_ASSERT(plan.map->epoch >= plan_.map->epoch);
  const Step step{at, ids_, *actions};
  if (!finished_ && next_plan_.take()) {
    plan_ = std::move(plan);
    begin_plan(step);
  }
  settle(step);
}

void ScanMachine::abandon(Answer answer, const std::string& why, const Moment& at,
                          CoordinatorActions* actions) {
  const Step step{at, ids_, *actions};
  fail(answer, why, step);
  settle(step);
}

void ScanMachine::settle(const Step& step) {
  if (!finished_ && !next_plan_.is_awaited()) advance(step);
  if (!finished_ && step.now() >= deadline_) end_short(step);
  step.out.finished = finished_;
  step.out.wake_at = finished_ ? std::nullopt : std::optional(deadline_);
  if (finished_) return;
  for (const auto& [member, stream] : streams_) {
    step.out.wake_at = earlier(step.out.wake_at, earlier(stream.due, stream.look_at));
  }
}

void ScanMachine::advance(const Step& step) {
  while (!finished_) {
    if (page_is_full()) return finish_page(has_more(), step);
    if (fetch_more(step)) return;
    if (reads_hints()) {
      take_hints(step);
      continue;
    }
    if (!is_covered(step)) return;
    const auto key = next_key();
    if (const auto& end = hints_->end(); end && (!key || comes_before(end->view(), key->view()))) {
      frontier_ = std::string(end->view());
      return finish_page(true, step);
    }
    if (!key) return finish_page(false, step);
    request_.is_agreed ? take_agreed_key(*key, step.at) : take_key(*key, step);
  }
}

bool ScanMachine::has_more() const {
  if (reads_hints() || hints_->end() || hints_->next_key()) return true;
  return std::any_of(streams_.begin(), streams_.end(), [](const auto& entry) {
    return entry.second.head() != nullptr || !entry.second.exhausted;
  });
}

// Asks those whose page is used up; true while any page is awaited.
bool ScanMachine::fetch_more(const Step& step) {
  bool awaited = false;
  for (auto& [member, stream] : streams_) {
    const bool used_up = stream.head() == nullptr && !stream.exhausted;
    if (used_up && !stream.waiting) send_page(member, stream, step);
    awaited |= stream.waiting;
  }
  return awaited;
}

/// Returns true if the streams suffice for the next key. Otherwise more are asked, or the page
/// ends.
bool ScanMachine::is_covered(const Step& step) {
  return has_quorums(step) && (gaps_.partitions == 0 || accepts_gaps(step));
}

/// Asks the members that were left out, once. After that, notes the gaps or ends the page.
bool ScanMachine::accepts_gaps(const Step& step) {
  const auto was_left_out = [this](MemberNumber member) {
    return set_aside_.contains(member) ||
           (!with_absent_ && !gone_.contains(member) && !plan_.candidates.at(member).live);
  };
  if (std::ranges::any_of(gaps_.members, was_left_out)) {
    for (const MemberNumber member : std::exchange(set_aside_, {})) gone_.erase(member);
    has_recalled_ = with_absent_ = true;
    open_streams(step);
    return false;
  }
  if (request_.coverage == msg::Coverage::complete) {
    frontier_ ? finish_page(true, step) : fail(Answer::unavailable, gaps_text(), step);
    return false;
  }
  if (gap_.empty()) gap_ = gaps_text();
  return true;
}

std::string ScanMachine::gaps_text() const {
  if (gaps_.members.empty())
    return "a write quorum has lost data, and kv-member accept-loss has not accepted that yet";
  std::string members;
  for (const MemberNumber member : gaps_.members)
    members += (members.empty() ? "" : ", ") + std::to_string(member);
  return (gaps_.members.size() == 1 ? "member " : "members ") + members +
         " could not be read in full, and may have acknowledged writes that no other member has";
}

bool ScanMachine::has_quorums(const Step& step) {
  if (!coverage_known_) {
    if (recall_late(step)) return !fetch_more(step) && has_quorums(step);
    Answering answering;
    for (const auto& [member, stream] : streams_) answering[member] = &stream.refilling;
    lacking_ = partitions_lacking(plan_, quorum(), answering);
    if (checks_coverage()) gaps_ = gaps_of(plan_, answering, hints_->members());
    coverage_known_ = true;
  }
  if (lacking_ == 0 || KV_PLANTED(scan_without_quorum)) return true;
  if (ask_spares(step)) return false;
  if (lose_damaged(step)) return !fetch_more(step) && has_quorums(step);
  if (is_covered_in_doubt()) return true;
  end_short(step);
  return false;
}

/// Leaves out the members whose pages lack damaged partitions, so that fallbacks are asked, and no
/// such partition is read as it is. False if there are none.
bool ScanMachine::lose_damaged(const Step& step) {
  std::vector<MemberNumber> damaged;
  for (const auto& [member, stream] : streams_)
    if (stream.is_partial) damaged.push_back(member);
  for (const MemberNumber member : damaged) {
    last_refusal_ = told_by(member, Answer::corrupt);
    corrupt_.insert(member);
    lose(member, step);
  }
  return !damaged.empty();
}

/// The last resort of a sloppy scan or a salvage: copies without a verdict count, and partitions
/// that have no whole copy left are read as they are.
bool ScanMachine::is_covered_in_doubt() {
  const bool is_sloppy =
      !request_.strict && !plan_.keyspace->strict && plan_.keyspace->kind != KeyspaceKind::cp;
  if (!is_sloppy && !request_.salvage) return false;
  Answering answering;
  for (const auto& [member, stream] : streams_) answering[member] = &stream.incomplete;
  ScanQuorum lenient = quorum();
  lenient.takes_lost = !request_.strict;
  if (partitions_lacking(plan_, lenient, answering) > 0) return false;
  doubtful_ = std::max(doubtful_, std::exchange(lacking_, 0));
  return true;
}

/// Asks the members that were left out so far. False if there are none.
bool ScanMachine::ask_spares(const Step& step) {
  const size_t streams = streams_.size();
  if (!std::exchange(with_spares_, true)) ask_members(step);
  return streams_.size() > streams;
}

std::optional<SharedBytes> ScanMachine::next_key() const {
  std::optional<SharedBytes> next = hints_->next_key();
  for (const auto& [member, stream] : streams_) {
    const msg::KeyRecord* head = stream.head();
    if (head == nullptr) continue;
    if (!next || comes_before(head->key.view(), next->view())) next = head->key;
  }
  return next;
}

/// Returns true if a page may have an old value of the key, whose tombstone was purged before
/// another member read its page. Then the map has changed meanwhile, and the copies differ.
bool ScanMachine::may_be_purged(const SharedBytes& key) const {
  if (newest_epoch_ <= opened_epoch_) return false;
  const PartitionId partition =
      partition_of(*plan_.keyspace, key.view(), plan_.map->partition_bits);
  if (hints_->next_key() == key) return true;
  const Record* previous = nullptr;
  for (const auto& [member, stream] : streams_) {
    const msg::KeyRecord* head = stream.head();
    if (head != nullptr && head->key == key) {
      // A value differs from its outline, so this may be a false alarm, which only costs time.
      if (previous != nullptr && *previous != head->record) return true;
      previous = &head->record;
    } else if (speaks_for(plan_, member, partition, false) &&
               !stream.incomplete.contains(partition)) {
      return true;
    }
  }
  return false;
}

/// Opens the streams again at the frontier.
void ScanMachine::read_again(const Step& step) {
  opened_epoch_ = newest_epoch_;
  open_streams(step);
}

/// Takes the key's records out of the streams. Returns nothing if the result has a value of which
/// only the outline is known.
std::optional<Record> ScanMachine::merge_heads(const SharedBytes& key) {
  Record merged, with_values;
  for (auto& [member, stream] : streams_) {
    const msg::KeyRecord* head = stream.head();
    if (head == nullptr || head->key != key) continue;
    Record told = stream.take_head();
    if (member == value_source_) {
      with_values = std::move(told);
    } else if (!(told == merged)) {
      merged = merged.is_empty() ? std::move(told) : merge(merged, told);
    }
  }
  if (const Record hint = hints_->take(key); !hint.is_empty()) {
    Record& whole = value_source_ == 0 ? merged : with_values;
    whole = whole.is_empty() ? hint : merge(whole, hint);
  }
  if (value_source_ == 0) return merged;
  Record outlined = with_values;
  outline_values(&outlined);
  if (merged == outlined || KV_PLANTED(scan_trusts_the_value_source)) return with_values;
  merged = merge(outlined, merged);
  if (merged == outlined) return with_values;
  const bool is_deleted =
      !merged.intent && std::ranges::all_of(merged.siblings, &Sibling::tombstone);
  return is_deleted ? std::optional(std::move(merged)) : std::nullopt;
}

void ScanMachine::take_key(const SharedBytes& key, const Step& step) {
  const bool is_suspect = may_be_purged(key);
  std::optional<Record> heads = merge_heads(key);
  if (!heads) {
    value_source_ = 0;
    return read_again(step);
  }
  Record& merged = *heads;
  // A value that was purged during one read is not in the next one.
  if (is_suspect && (key != suspect_.key || merged != suspect_.record)) {
    suspect_ = {key, std::move(merged), 0};
    return read_again(step);
  }
  if (!merged.intent && step.at.doubts_expiry_in(merged))
    return frontier_ ? finish_page(true, step) : fail(Answer::unavailable, kTimeIsDisputed, step);
  frontier_ = std::string(key.view());
  ++looked_at_;
  const auto visible = request_.shows_equal ? living_siblings(merged, step.at.wall)
                                            : visible_siblings(merged, step.at.wall);
  if (merged.intent && !KV_PLANTED(txn_scan_beneath_intents)) {
    if (visible.empty()) merged.siblings.clear();
    bytes_ += key.size() + merged.value_bytes();
    return records_.push_back({key, std::move(merged), 0});
  }
  if (visible.empty()) return;
  bytes_ += key.size();
  records_.push_back({key, {}, 0});
  if (request_.keys_only) return;
  Record& shown = records_.back().record;
  shown.kind = merged.kind;
  shown.context = std::move(merged.context);
  shown.siblings.reserve(visible.size());
  for (size_t index : visible) shown.siblings.push_back(std::move(merged.siblings[index]));
  bytes_ += shown.value_bytes();
}

/// Takes the key's records out of the streams, and shows the one that a get would return without a
/// round (cp/register_read.h). If there is none, the key gets an empty record. So does one whose
/// partition moves, because a get then also needs members that a scan does not ask.
void ScanMachine::take_agreed_key(const SharedBytes& key, const Moment& at) {
  const PartitionId partition =
      partition_of(*plan_.keyspace, key.view(), plan_.map->partition_bits);
  Record newest;
  size_t holders = 0;
  for (auto& [member, stream] : streams_) {
    if (stream.head() == nullptr || stream.head()->key != key) continue;
    Record told = stream.take_head();
    if (stream.refilling.contains(partition)) continue;
    if (holders == 0 || newest.ballot < told.ballot) {
      newest = std::move(told);
      holders = 1;
    } else if (told.ballot == newest.ballot && told.context == newest.context) {
      ++holders;
    }
  }
  frontier_ = std::string(key.view());
  ++looked_at_;
  const std::vector<Slot>& slots = plan_.placement->table[partition].slots;
  const bool is_agreed =
      (holders >= majority_of(slots) || KV_PLANTED(snapshot_trusts_the_newest)) &&
      std::ranges::all_of(slots, &Slot::is_stable) && !newest.intent &&
      !has_expired(newest, at.latest());
  // A lock of a missing key leaves such a record. It has no version of its own.
  if (is_agreed && newest.siblings.empty()) return;
  // The get that fills an empty record will find a value of about this size.
  bytes_ += key.size() + (request_.keys_only ? 0 : newest.value_bytes());
  Record& shown = records_.emplace_back(key).record;
  if (!is_agreed) return;
  shown.kind = RecordKind::linearizable;
  shown.context = context_of(version_of(newest, Round()));
  if (newest.siblings[0].tombstone) return;
  shown.siblings = std::move(newest.siblings);
  if (request_.keys_only) shown.siblings[0].value = {};
}

std::string ScanMachine::start_after(BytesView key) const {
  return scan_start_after(key, request_.reverse);
}

void ScanMachine::finish_page(bool more, const Step& step) {
  msg::ScanDone done;
  done.id = request_.id;
  done.epoch = plan_.map->epoch;
  done.records = std::move(records_);
  done.more = more && frontier_.has_value();
  done.outlined = request_.outlined;
  done.keyspace = plan_.keyspace->id;
  done.has_ttl = plan_.keyspace->ttl != Duration::zero();
  done.doubtful = static_cast<uint32_t>(doubtful_);
  done.partitions = static_cast<uint32_t>(plan_.map->partitions());
  done.span =
      partitions_of_range(*plan_.keyspace, request_.from, request_.to, plan_.map->partition_bits);
  if (checks_coverage())
    done.coverage = gap_.empty() ? msg::Coverage::complete : msg::Coverage::incomplete;
  done.detail = gap_;
  if (request_.is_agreed) done.newest_epoch = std::max(newest_epoch_, done.epoch);
  if (done.more) done.next = start_after(*frontier_);
  limit_page(request_, &done);
  finished_ = true;
  step.out.reply = std::move(done);
}

// What is complete is worth having.
void ScanMachine::end_short(const Step& step) {
  frontier_ ? finish_page(true, step) : fail(shortfall(), facts(), step);
}

// *corrupt* where it would be lacking although all the others answered.
Answer ScanMachine::shortfall() const {
  const std::set<PartitionId> none;
  Answering sound;
  for (const auto& [member, candidate] : plan_.candidates) {
    if (corrupt_.count(member) == 0) sound[member] = &none;
  }
  return partitions_lacking(plan_, quorum(), sound) > 0 ? Answer::corrupt : Answer::unavailable;
}

void ScanMachine::fail(Answer answer, const std::string& why, const Step& step) {
  if (finished_) return;
  msg::ScanDone done;
  done.id = request_.id;
  done.answer = answer;
  done.detail = why;
  done.epoch = plan_.map->epoch;
  finished_ = true;
  step.out.reply = std::move(done);
}

std::string ScanMachine::facts() const {
  Answering answering;
  for (const auto& [member, stream] : streams_) {
    if (!stream.waiting) answering[member] = &stream.refilling;
  }
  const size_t lacking = partitions_lacking(plan_, quorum(), answering);
  for (const auto& [member, stream] : streams_)
    if (lacking == 0 && stream.waiting)
      return "member " + std::to_string(member) + " did not answer in time";
  const std::string r = is_by_dc(asked_) ? to_string(asked_) : std::to_string(needed_);
  std::string facts = std::to_string(lacking) + " of " + std::to_string(plan_.span.size()) +
                      (plan_.span.size() < plan_.map->partitions() ? " requested" : "") +
                      " partitions lack " + needed_text() + " (R=" + r + ", epoch " +
                      std::to_string(plan_.map->epoch) + ")";
  if (asked_ == Quorum::each)
    for (const std::string& dc : dcs_lacking(plan_, quorum(), answering))
      facts += "; " + no_majority_in(dc);
  for (const auto& [member, refilling] : answering)
    if (!refilling->empty()) facts += "; " + told_by(member, Answer::refilling);
  if (!last_refusal_.empty()) facts += "; " + last_refusal_;
  return facts;
}

std::string ScanMachine::needed_text() const {
  if (asked_ == Quorum::local) return "a majority of the replicas here";
  if (asked_ == Quorum::each) return "a majority of the replicas in each data centre";
  return std::to_string(needed_) + " replicas that answer";
}

bool ScanMachine::page_is_full() const {
  return records_.size() >= records_max_ || looked_at_ >= settings_.looked_at_max ||
         bytes_ >= settings_.bytes_max || exceeds_limit(bytes_, request_.reply_bytes_max) ||
         ids_run_short();
}

// Each stream may ask for one more page, as often as that is sent; only many members with pages of
// few large records that are not shown come near it.
bool ScanMachine::ids_run_short() const {
  return frontier_ && ids_.left() < 4 * plan_.candidates.size() * settings_.sends_max;
}

}  // namespace kv
