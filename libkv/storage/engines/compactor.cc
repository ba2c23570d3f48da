#include "libkv/storage/engines/compactor.h"

#include <algorithm>
#include <utility>

#include "libkv/base/limits.h"
#include "libkv/base/planted.h"
#include "libkv/storage/background_limits.h"
#include "libkv/storage/engine_limits.h"
#include "libkv/storage/levels/drop_plans.h"

namespace kv {

Compactor::Compactor(Environment& environment, LaneTasks& tasks, const CompactionOptions& options,
                     std::shared_ptr<TableCache> cache, std::shared_ptr<TableDirectory> directory,
                     const Manifest& manifest, Hooks hooks)
    : environment_(environment),
      tasks_(tasks),
      options_(options),
      cache_(std::move(cache)),
      directory_(std::move(directory)),
      manifest_(manifest),
      hooks_(std::move(hooks)),
      picker_(options) {}

void Compactor::start(const VersionPtr& version) {
  if (is_running() || is_paused() || settled_.lock() == version) return;
  if (auto plan = choose(*version)) return begin(std::move(*plan), version);
  settled_ = version;
  awaits_end_of_ingestions_ = expects_ingestions() && !version->level(kLastLevel).empty();
}

bool Compactor::start_idle(const VersionPtr& version, MergeGain wanted) {
  auto plan = picker_.pick_idle(*version, wanted);
  if (!plan || (wanted == MergeGain::much && must_wait(*plan))) return false;
  // Nobody waits for this merge, and each further attempt would fill the disk for a moment.
  if (no_room_ && no_room_->failed_table == plan->upper.front()->info().number) return false;
  begin(std::move(*plan), version);
  return true;
}

void Compactor::begin_sweep(Sequence through, bool disk_is_full, bool is_asked) {
  sweep_ = Sweep{through, disk_is_full || no_room_.has_value(), is_asked};
  settled_.reset();
}

std::optional<CompactionPlan> Compactor::choose_due(const Version& version) {
  // A try that does not ask for room takes all of level 0, whose removals may make the merge fit.
  // Under a quota no try can ask, so every second one takes a part.
  const bool is_small = merges_in_parts_ && (!no_room_ || asks_for_room() || no_room_->tries_part);
  auto plan = is_small ? picker_.pick_small(version) : picker_.pick(version);
  merges_in_parts_ &= plan.has_value();
  return plan;
}

/// The deepest tables come first, because they have the most garbage.
std::optional<CompactionPlan> Compactor::choose_prune(const Version& version) {
  if (!sweep_ || !sweep_->lacks_room) return std::nullopt;
  std::optional<std::vector<uint64_t>>& numbers = sweep_->to_prune;
  if (!numbers) {
    numbers.emplace();
    for (size_t level = 0; level < kLevels; ++level)
      for (const TablePtr& table : version.level(level)) numbers->push_back(table->info().number);
  }
  if (numbers->empty() && std::exchange(sweep_->has_pruned, false))
    *numbers = std::exchange(sweep_->did_not_fit, {});
  while (!numbers->empty()) {
    const uint64_t number = numbers->back();
    numbers->pop_back();
    if (auto plan = picker_.pick_prune(version, number)) return plan;
  }
  return std::nullopt;
}

std::optional<CompactionPlan> Compactor::choose_sweep(const Version& version) {
  if (!sweep_) return std::nullopt;
  auto plan = picker_.pick_sweep(version, sweep_->through);
  if (!plan) {
    if (picker_.has_unreadable(version)) sweep_failure_ = "some tables are damaged: see kv-status";
    sweep_.reset();
  }
  if (!plan || (!sweep_->lacks_room && !sweep_->is_asked && must_wait(*plan))) return std::nullopt;
  plan->is_of_sweep = true;
  return plan;
}

/// What drops of ranges free costs nothing, and what they leave to tidy comes last.
std::optional<CompactionPlan> Compactor::choose(const Version& version) {
  if (auto plan = plan_discard(version)) return plan;
  // Writers wait for the merges that are due, so those take turns with the prunes.
  if (sweep_ && std::exchange(sweep_->is_turn_of_merge, false))
    if (auto plan = choose_due(version)) return plan;
  if (auto plan = choose_prune(version)) return plan;
  if (auto plan = choose_due(version)) return plan;
  const auto has_stayed = [this](uint64_t number) { return picker_.has_stayed(number); };
  if (is_level0_masked(version, has_stayed))
    if (auto plan = picker_.pick_level0(version)) return plan;
  if (auto plan =
          plan_rewrite(version, [this](uint64_t number) { return picker_.is_readable(number); }))
    return plan;
  if (auto plan = choose_sweep(version)) return plan;
  if (expects_ingestions()) return std::nullopt;
  return picker_.pick_towards_last_level(version);
}

void Compactor::begin(CompactionPlan plan, const VersionPtr& version) {
  if (is_last_level_locked_ && reaches_last_level(plan)) return;
  plan.asks_for_room = plan.kind != CompactionKind::prune &&
                       (asks_for_room() || plan.is_of_sweep || (sweep_ && is_pruning()));
  compaction_ = std::make_shared<Compaction>(std::move(plan), version, cache_, directory_,
                                             manifest_, options_, environment_.entropy());
  step();
}

void Compactor::step() {
  pace_.begin_step(environment_.clock.now());
  bytes_before_step_ = compaction_->bytes_so_far();
  tasks_.run(
      Lane::background, [compaction = compaction_] { compaction->step(); }, [this] { stepped(); });
}

void Compactor::stepped() {
  if (stopped_) return compaction_.reset();
  const bool rests = this->rests();
  if (!compaction_->over()) return rests ? void() : step();
  auto ended = std::exchange(compaction_, nullptr);
  ended->status() ? note_success(*ended) : note_failure(*ended);
  hooks_.over(std::move(ended));
}

/// Whether a rest follows the step that has ended.
bool Compactor::rests() {
  const Instant now = environment_.clock.now();
  const uint64_t bytes =
      std::max(compaction_->bytes_so_far(), bytes_before_step_) - bytes_before_step_;
  const double debt = hooks_.debt();
  rate_.note_written(hooks_.user_bytes(), now);
  const Duration rest = pace_.end_step(debt, now, rate_.time_for(bytes, debt, now));
  if (compaction_->over()) {
    pace_.cancel_rest(rest);
  } else if (rest > Duration::zero()) {
    step_at_ = now + rest;
  }
  return is_resting();
}

void Compactor::hurry() {
  if (!is_resting() || stopped_) return;
  step_at_.reset();
  step();
}

void Compactor::stop() {
  stopped_ = true;
  if (is_resting()) compaction_.reset();
}

bool Compactor::end_pause(Instant now) {
  if (awaits_end_of_ingestions_ && now >= ingestions_end_) {
    awaits_end_of_ingestions_ = false;
    settled_.reset();
    if (!is_paused()) return true;
  }
  if (!is_paused() || now < *paused_until_) return false;
  paused_until_.reset();
  return true;
}

void Compactor::stop_asking() {
  if (!no_room_) return;
  no_room_->asks_until = environment_.clock.now();
  no_room_->tries_part = false;
  no_room_->failed_table.reset();
  paused_until_.reset();
}

Instant Compactor::next_wake() const {
  return std::min({paused_until_.value_or(Instant::max()), step_at_.value_or(Instant::max()),
                   awaits_end_of_ingestions_ ? ingestions_end_ : Instant::max()});
}

void Compactor::on_tick(Instant now) {
  if (is_resting() && now >= *step_at_) hurry();
}

void Compactor::note_success(const Compaction& ended) {
  pause_ = {};
  if (ended.plan().kind == CompactionKind::prune) {
    sweep_->has_pruned = sweep_->is_turn_of_merge = true;
    sweep_->failures_in_a_row = 0;
    return;
  }
  no_room_.reset();
  if (ended.is_move()) return;
  for (const TableInfo& info : ended.added())
    if (info.level == 0) picker_.note_stayed(info.number);
}

void Compactor::note_failure(const Compaction& ended) {
  const Error& error = ended.status().error();
  for (const uint64_t number : ended.unreadable()) picker_.leave_out(number);
  if (error.kind == ErrorKind::no_space) {
    if (!ended.plan().is_of_sweep && ended.plan().kind != CompactionKind::prune)
      note_no_room(error, ended);
    note_sweep_without_room(ended);
  } else {
    no_room_.reset();
  }
  if (!ended.input_failed() || !ended.unreadable().empty()) return;
  pause_ = doubled(pause_, limits::unreadable_retry_interval, limits::disk_full_retry_interval);
  paused_until_ = environment_.clock.now() + pause_;
}

/// A sweep ends if a merge does not fit although all tables were pruned, or if no prune fits.
void Compactor::note_sweep_without_room(const Compaction& ended) {
  if (!sweep_) return;
  constexpr size_t kFailuresMax = 32;
  const bool is_prune = ended.plan().kind == CompactionKind::prune;
  if (is_prune) sweep_->did_not_fit.push_back(ended.plan().upper.front()->info().number);
  if (is_prune ? ++sweep_->failures_in_a_row == kFailuresMax : sweep_->to_prune && !is_pruning()) {
    if (!sweep_->did_not_fit.empty())
      sweep_failure_ =
          "the disk has no room to rewrite a table: free some space on its file system";
    return sweep_.reset();
  }
  sweep_->lacks_room = true;
  paused_until_ = environment_.clock.now() + limits::tidy_interval;
}

/// It says nothing of a flush, which needs less.
void Compactor::note_no_room(const Error& error, const Compaction& ended) {
  const Instant now = environment_.clock.now();
  paused_until_ = now + limits::disk_full_retry_interval;
  merges_in_parts_ = true;
  if (no_room_ && ended.asked_in_vain() && !KV_PLANTED(always_ask_for_room)) {
    no_room_->error = error;
    return;
  }
  const Duration before = no_room_ ? no_room_->asks_for : Duration{};
  const Duration asks_for =
      doubled(before, limits::merge_asks_for_room_max, limits::merge_asks_for_room_first);
  // Who asks is told of the disk's room, and not of a quota's: there only trying helps.
  const bool is_misled =
      (no_room_ && no_room_->is_misled) || (ended.plan().asks_for_room && !ended.asked_in_vain());
  const bool tries_part = is_misled && !(no_room_ && no_room_->tries_part);
  no_room_ = {error, asks_for, now + asks_for, is_misled, tries_part};
  if (!ended.asked_in_vain() && !ended.plan().upper.empty())
    no_room_->failed_table = ended.plan().upper.front()->info().number;
  if (!is_misled) return;
  no_room_->asks_until = now;
  paused_until_ = now + limits::merge_asks_for_room_first;
}

}  // namespace kv
