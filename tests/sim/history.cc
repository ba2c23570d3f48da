#include "tests/sim/history.h"

#include <algorithm>

#include "libkv/model/keyspace.h"
#include "libkv/protocol/messages/detail_codes.h"

namespace kv {

namespace {

std::string shown(const PutId& put) {
  return std::to_string(put.client) + "/" + std::to_string(put.number);
}

/// The context without one dot: what was known before it was made.
CausalContext without(const CausalContext& context, const Dot& dot) {
  CausalContext rest;
  for (const auto& entry : context.actors()) {
    const bool own = entry.actor == dot.actor && entry.counter == dot.counter;
    const uint64_t counter = own ? entry.counter - 1 : entry.counter;
    if (counter > 0) rest.see(Dot{entry.actor, counter});
  }
  for (const auto& entry : context.puts()) rest.see(entry.put, entry.attempt);
  return rest;
}

}  // namespace

void History::say(std::string what) {
  const auto covers = [&what](const std::string& prefix) { return what.starts_with(prefix); };
  if (falsehood_only_ || std::ranges::any_of(excused_prefixes_, covers)) return;
  excusable_.insert(what);
  violation(std::move(what));
}

void History::excuse(const std::string& prefix, size_t since) {
  excused_prefixes_.insert(prefix);
  const auto first =
      violations_.begin() + static_cast<ptrdiff_t>(std::min(since, violations_.size()));
  const auto is_excused = [&](const std::string& what) {
    return what.starts_with(prefix) && excusable_.contains(what);
  };
  violations_.erase(std::remove_if(first, violations_.end(), is_excused), violations_.end());
}

/// Returns how many of the put's copies may be lost without a report.
unsigned History::copies_lost_of(const Put& put) const {
  // The loss of hints goes unreported.
  if (put.terms.reported_loss == 0 || put.copies > put.slots) return copies_lost_;
  return std::min(copies_lost_, std::max(1u, put.terms.reported_loss - 1));
}

void History::let_copies_change() {
  for (auto& [key, history] : keys_)
    for (const PutId& id : history.open) history.puts.at(id).terms.grows = true;
}

void History::begin_put(const std::string& key, const msg::ClientPut& put, const Terms& terms,
                        Instant now) {
  ++figures_.puts;
  KeyHistory& history = keys_[key];
  history.open.insert(put.put);
  Put& entry = history.puts[put.put];
  entry.mode = put.mode;
  entry.tombstone = put.tombstone;
  entry.value = put.value;
  entry.ttl = put.ttl;
  entry.begun = now;
  entry.terms = terms;
  entry.sent_context = put.context;
}

void History::end_put(const std::string& key, const msg::ClientPut& put, const msg::PutDone& done,
                      Instant now) {
  KeyHistory& history = keys_[key];
  history.open.erase(put.put);
  Put& entry = history.puts[put.put];
  if (done.answer == Answer::ok) {
    ++figures_.acknowledged;
    entry.acknowledged = true;
    entry.acknowledged_at = now;
    entry.reply_context = done.context;
    entry.slots = done.slots;
    entry.met_outage =
        !entry.terms.strict &&
        (outages_ == nullptr || outages_->was_short(key, entry.terms.w, entry.begun));
    entry.copies = unsigned{done.slots} + done.hints;
    if (entry.terms.grows && entry.copies > 1) --entry.copies;  // Two slots may be on one disk.
    check_backing(key, put.put, entry, done);
  } else if (done.answer == Answer::unknown) {
    ++figures_.unknown;
  } else {
    ++figures_.unavailable;
    if (done.answer == Answer::denied &&
        (!allows_denials_ ||
         (put.tombstone && code_of(done.answer, done.detail) == ErrorCode::size_limit)))
      violation(key + ": put " + shown(put.put) + " was denied: " + done.detail);
    if (!entry.mints.empty())
      say(key + ": put " + shown(put.put) + " was answered " + to_string(done.answer) +
          " but had been minted");
  }
}

void History::saw_mint(SimHost coordinator, const msg::Mint& mint) {
  asked_[{coordinator, mint.id}] = {
      std::string(mint.key.view()), mint.put, mint.attempt, mint.mode, mint.context, mint.hint_for};
}

void History::saw_made(SimHost coordinator, const msg::MintMade& made, Instant now) {
  const auto found = asked_.find({coordinator, made.id});
  if (found == asked_.end() || made.answer != Answer::ok) return;
  const Asked asked = found->second;
  check_attempts(asked.key, made.record);
  if (made.repeated) return;
  for (const Sibling& sibling : made.record.siblings) {
    if (!(sibling.put == asked.put) || sibling.attempt != asked.attempt) continue;
    const std::pair<PutId, Attempt> what{sibling.put, sibling.attempt};
    if (const auto [at, is_new] = made_.insert({{asked.key, sibling.dot}, what});
        !is_new && at->second != what)
      say(asked.key + ": twice: one dot was made for the puts " + shown(at->second.first) +
          " and " + shown(sibling.put));
    Put& put = keys_[asked.key].puts[asked.put];
    auto& mints = put.mints[asked.attempt];
    for (const Mint& earlier : mints)
      if (earlier.dot == sibling.dot) return;
    mints.push_back({sibling.dot, sibling.timestamp});
    put.timestamps.insert(sibling.timestamp);
    if (asked.mode == PutMode::over_what_is_there) {
      put.covers.push_back({now, made.record.context, {sibling.dot}});
    } else if (asked.mode == PutMode::over_context) {
      put.covers.push_back({now, asked.context, {}});
    }
  }
}

void History::saw_durable(SimHost coordinator, SimHost member, const msg::MintDurable& durable) {
  const auto found = asked_.find({coordinator, durable.id});
  if (found == asked_.end() || durable.answer != Answer::ok) return;
  note_holder(found->second.key, found->second.put, member, found->second.hint_for);
}

void History::saw_read(SimHost asker, const msg::Read& read) {
  asked_to_read_[{asker, read.id}] = std::string(read.key.view());
}

void History::saw_read_done(SimHost asker, const msg::ReadDone& done) {
  const auto found = asked_to_read_.find({asker, done.id});
  if (found != asked_to_read_.end()) check_attempts(found->second, done.record);
}

void History::saw_merge(SimHost asker, const msg::Merge& merge, Instant now) {
  const std::string key(merge.key.view());
  check_attempts(key, merge.record);
  note_wider_cover(key, merge.record, now);
  AskedToMerge& asked = asked_to_merge_[{asker, merge.id}];
  asked = {std::string(merge.key.view()), merge.record.context, merge.hint_for};
}

// A plain put that is not acknowledged yet also covers the older siblings that merges have found.
void History::note_wider_cover(const std::string& key, const Record& record, Instant now) {
  const auto oldest = std::min_element(record.siblings.begin(), record.siblings.end(), is_older);
  const auto history = keys_.find(key);
  if (oldest == record.siblings.end() || history == keys_.end()) return;
  const auto found = history->second.puts.find(oldest->put);
  if (found == history->second.puts.end()) return;
  Put& put = found->second;
  if (put.tombstone) put.timestamps.insert(oldest->timestamp);
  if (put.acknowledged || put.mode != PutMode::over_what_is_there) return;
  const bool is_known = !put.covers.empty() && put.covers.back().context.covers(record.context) &&
                        put.covers.back().kept.size() <= record.siblings.size();
  if (is_known) return;
  Cover cover{now, record.context, {}};
  for (const Sibling& sibling : record.siblings) cover.kept.push_back(sibling.dot);
  put.covers.push_back(std::move(cover));
}

void History::saw_merged(SimHost asker, SimHost member, const msg::Merged& merged) {
  const auto found = asked_to_merge_.find({asker, merged.id});
  if (found == asked_to_merge_.end() || merged.answer != Answer::ok) return;
  // Also what covers a put, in its place, is as good: a repeated mint may answer with that.
  const AskedToMerge& asked = found->second;
  const auto history = keys_.find(asked.key);
  if (history == keys_.end()) return;
  for (const PutId& id : history->second.open)
    if (covers_any(asked.context, id, history->second.puts.at(id)))
      note_holder(asked.key, id, member, asked.hint_for);
}

void History::note_holder(const std::string& key, const PutId& id, SimHost member,
                          const msg::Members& hint_for) {
  const auto history = keys_.find(key);
  if (history == keys_.end()) return;
  const auto found = history->second.puts.find(id);
  if (found == history->second.puts.end()) return;
  Put& put = found->second;
  if (hint_for.empty()) {
    put.direct.insert(static_cast<MemberNumber>(member));
  } else {
    put.hinted.insert(hint_for.begin(), hint_for.end());
  }
}

// No slot moves here: a slot is its owner. Answers are seen when they are sent, those to any of the
// put's attempts count, and so does a late one to a dead coordinator: never too few.
void History::check_backing(const std::string& key, const PutId& id, const Put& put,
                            const msg::PutDone& done) {
  if (put.terms.grows) return;  // Some members have several slots.
  std::set<MemberNumber> all = put.direct;
  all.insert(put.hinted.begin(), put.hinted.end());
  const size_t counted = put.terms.strict ? put.direct.size() : all.size();
  const bool fewer = counted < put.terms.w || put.direct.size() < done.slots ||
                     all.size() < size_t{done.slots} + done.hints;
  if (fewer)
    violation(key + ": unbacked: put " + shown(id) + " was answered ok with " +
              std::to_string(done.slots) + " slots and " + std::to_string(done.hints) +
              " hints, W=" + std::to_string(put.terms.w) + ", but " +
              std::to_string(put.direct.size()) + " slots hold it, " + std::to_string(all.size()) +
              " with hints");
}

void History::saw_sent_twice(BytesView key, const PutId& id) {
  const auto history = keys_.find(std::string(key));
  if (history == keys_.end()) return;
  const auto put = history->second.puts.find(id);
  if (put != history->second.puts.end()) put->second.sent_twice = true;
}

bool History::may_be_made_twice(const std::string& key, const PutId& id) const {
  const auto history = keys_.find(key);
  if (history == keys_.end()) return false;
  const auto put = history->second.puts.find(id);
  return put != history->second.puts.end() && put->second.sent_twice;
}

// A later attempt covers every earlier one, so that no merge leaves both.
void History::check_attempts(const std::string& key, const Record& record) {
  for (size_t i = 0; i < record.siblings.size(); ++i)
    for (size_t j = 0; j < i; ++j)
      if (record.siblings[i].put == record.siblings[j].put &&
          !may_be_made_twice(key, record.siblings[i].put))
        say(key + ": twice: the attempts " + std::to_string(record.siblings[j].attempt) + " and " +
            std::to_string(record.siblings[i].attempt) + " of put " +
            shown(record.siblings[i].put) + " in one record");
}

bool History::covers_any(const CausalContext& covered, const PutId& id, const Put& put) {
  for (const auto& [attempt, mints] : put.mints) {
    if (covered.covers(id, attempt)) return true;
    for (const Mint& mint : mints)
      if (covered.covers(mint.dot)) return true;
  }
  return false;
}

/// Returns true if `by` may replace the put in an lww keyspace. A write that had ended before the
/// put began may do so only if the clocks differ, or if it was made again.
bool History::may_win(const Put& by, const Put& put) const {
  if (by.timestamps.empty() || put.timestamps.empty()) return false;
  const bool are_clocks_equal = purged_no_sooner_ != Duration::zero();
  if (are_clocks_equal && by.acknowledged && by.acknowledged_at < put.begun && !is_made_again(by))
    return false;
  return *by.timestamps.rbegin() >= *put.timestamps.begin();
}

/// Whether `by` covered the put before `by` was acknowledged, and no later than `until`.
bool History::covers_put(const Put& by, const PutId& id, const Put& put, Instant until) const {
  if (put.terms.last_write_wins) return by.begun <= until && may_win(by, put);
  for (const Cover& cover : by.covers) {
    if (cover.at > until || (by.acknowledged && cover.at > by.acknowledged_at)) continue;
    for (const auto& [attempt, mints] : put.mints) {
      if (cover.context.covers(id, attempt)) return true;
      for (const Mint& mint : mints) {
        const bool is_kept =
            std::find(cover.kept.begin(), cover.kept.end(), mint.dot) != cover.kept.end();
        if (!is_kept && cover.context.covers(mint.dot)) return true;
      }
    }
  }
  return false;
}

void History::saw_purge(const msg::Purge& purge, Instant now) {
  for (const msg::KeyDigest& key : purge.keys) {
    const auto history = keys_.find(std::string(key.key.view()));
    if (history != keys_.end()) history->second.purged = now;
    ++figures_.purged;
  }
}

/// Whether the put was dead, and old enough, when the key was last purged.
bool History::is_purged(const KeyHistory& history, const PutId& id, const Put& put) const {
  if (!history.purged) return false;
  if (put.begun + purged_no_sooner_ > *history.purged) {
    // A plain delete and a concurrent write may cover each other. That leaves a record without
    // siblings, which has no timestamp, and so is purged at any age.
    if (!put.tombstone || put.terms.last_write_wins || is_made_again(put)) return false;
    return std::ranges::any_of(history.puts, [&](const auto& other) {
      return other.first != id && !is_made_again(other.second) &&
             covers_put(other.second, id, put, *history.purged) &&
             covers_put(put, other.first, other.second, *history.purged);
    });
  }
  const bool expired = put.ttl != Duration::zero() &&
                       (expiry_is_excused_ || put.begun + put.ttl < *history.purged + kExpirySlack);
  return put.tombstone || expired;
}

/// The puts that are shown, and those from which a chain of covers leads to one that is.
std::set<PutId> History::accounted_for(const KeyHistory& history, const Record& visible) const {
  std::vector<PutId> open;
  std::set<PutId> accounted;
  for (const auto& [id, put] : history.puts)
    if ((is_shown(visible, id, put) || is_purged(history, id, put)) && accounted.insert(id).second)
      open.push_back(id);
  while (!open.empty()) {
    const Put& by = history.puts.at(open.back());
    open.pop_back();
    for (const auto& [id, put] : history.puts) {
      if (accounted.count(id) != 0 || !covers_put(by, id, put)) continue;
      accounted.insert(id);
      open.push_back(id);
    }
  }
  return accounted;
}

bool History::is_made_again(const Put& put) {
  size_t made = 0;
  for (const auto& [attempt, mints] : put.mints) made += mints.size();
  return made > 1;
}

/// The highest attempt of the put that the context covers; 0: none.
Attempt History::attempt_known(const CausalContext& context, const PutId& id, const Put& put) {
  Attempt known = context.attempt_of(id);
  for (const auto& [attempt, mints] : put.mints)
    for (const Mint& mint : mints)
      if (context.covers(mint.dot)) known = std::max(known, attempt);
  return known;
}

CausalContext History::claimed_cover(const Put& put) {
  switch (put.mode) {
    case PutMode::sibling:
      return {};
    case PutMode::over_context:
      return put.sent_context;
    case PutMode::over_what_is_there:
    case PutMode::renewal:
      break;
  }
  CausalContext cover = put.reply_context;
  for (const auto& [attempt, mints] : put.mints)
    for (const Mint& mint : mints) cover = without(cover, mint.dot);
  return cover;
}

// A delete, and what expires, shows by what the record's context knows; whether it hides what it
// covered is judged where ghosts are.
bool History::is_shown(const Record& visible, const PutId& id, const Put& put) {
  if (put.tombstone || put.ttl != Duration::zero()) return covers_any(visible.context, id, put);
  return std::any_of(visible.siblings.begin(), visible.siblings.end(),
                     [&id](const Sibling& sibling) { return sibling.put == id; });
}

void History::judge(const std::string& key, const Record& visible) {
  const auto found = keys_.find(key);
  if (found == keys_.end()) return;
  const KeyHistory& history = found->second;
  judge_again(key, history);
  const std::set<PutId> accounted = accounted_for(history, visible);
  for (const auto& [id, put] : history.puts) {
    if (!put.acknowledged) continue;
    if (put.copies > copies_lost_of(put)) {
      ++figures_.checked;
      if (accounted.count(id) == 0)
        say(key + ": lost: the acknowledged put " + shown(id) +
            " is not visible and nothing covered it; there is " + to_string(visible.context));
    }
  }
  judge_ghosts(key, history, visible);
  judge_left(key, history, visible);
}

void History::judge_again(const std::string& key, const KeyHistory& history) {
  for (const auto& [id, put] : history.puts) {
    if (!is_made_again(put) || put.sent_twice) continue;
    if (!put.terms.strict) {
      ++figures_.made_again;
    } else {
      say(key + ": again: the strict put " + shown(id) + " was made more than once");
    }
  }
}

void History::judge_ghosts(const std::string& key, const KeyHistory& history,
                           const Record& visible) {
  for (const auto& [id, put] : history.puts) {
    if (!put.acknowledged || put.copies <= copies_lost_of(put)) continue;
    const CausalContext cover = claimed_cover(put);
    for (const Sibling& sibling : visible.siblings) {
      if (sibling.put == id) continue;
      const auto shown_put = history.puts.find(sibling.put);
      if (shown_put == history.puts.end() || shown_put->second.sent_twice) continue;
      if (is_made_again(shown_put->second) && !shown_put->second.terms.strict) continue;
      if (covers_any(cover, sibling.put, shown_put->second))
        say(key + ": ghost: put " + shown(sibling.put) + " is visible, but the acknowledged " +
            shown(id) + " covered it");
    }
  }
}

// Where both were acknowledged by slots of which one held the earlier put when it took the plain
// one, that one's answer had the plain put cover it, if it is the older one by their timestamps.
bool History::replaces(const KeyHistory& history, const PutId& plain_id, const Put& put,
                       const Sibling& left) const {
  const Put& plain = history.puts.at(plain_id);
  if (!plain.acknowledged || plain.mode != PutMode::over_what_is_there) return false;
  if (plain.begun < put.acknowledged_at || plain.copies <= copies_lost_) return false;
  if (is_made_again(plain)) return false;
  // One that was covered when a search found it covers nothing more.
  for (const auto& [id, other] : history.puts)
    if (&other != &plain && &other != &put &&
        covers_put(other, plain_id, plain, plain.acknowledged_at))
      return false;
  for (const auto& [attempt, mints] : plain.mints)
    for (const Mint& mint : mints)
      if (!plain.tombstone && mint.timestamp <= left.timestamp) return false;
  const unsigned slots = plain.terms.strict ? std::min(plain.slots, plain.terms.w)
                                            : slots_of(plain, plain.acknowledged_at);
  return slots_of(put, plain.begun) + slots > plain.terms.n + copies_lost_;
}

void History::judge_left(const std::string& key, const KeyHistory& history, const Record& visible) {
  for (const Sibling& sibling : visible.siblings) {
    const auto found = history.puts.find(sibling.put);
    if (found == history.puts.end() || !found->second.acknowledged) continue;
    const Put& put = found->second;
    if (put.sent_twice || (is_made_again(put) && !put.terms.strict)) continue;
    if (attempt_known(put.reply_context, sibling.put, put) < sibling.attempt) continue;
    for (const auto& [id, plain] : history.puts)
      if (!(id == sibling.put) && replaces(history, id, put, sibling))
        say(key + ": left: put " + shown(sibling.put) + " is visible, but the plain put " +
            shown(id) + " began after it was acknowledged");
  }
}

/// Returns true if W of the put's own slots must hold it at that time.
bool History::is_on_replicas(const Put& put, Instant time) const {
  if (!put.acknowledged || put.acknowledged_at > time) return false;
  return !put.met_outage ||
         (outages_ != nullptr && outages_->hints_delivered_after(put.acknowledged_at) <= time);
}

unsigned History::slots_of(const Put& put, Instant time) const {
  return is_on_replicas(put, time) && !put.terms.grows ? std::max(put.slots, put.terms.w)
                                                       : put.slots;
}

bool History::binds(const Put& put, const Read& read) const {
  return is_on_replicas(put, read.began) && put.terms.w + read.r > read.n &&
         put.copies > copies_lost_of(put) && !put.mints.empty();
}

bool History::is_excused(const std::string& key, const Read& read) {
  return !read.strict && (outages_ == nullptr || outages_->was_short(key, read.r, read.began));
}

void History::end_get(const std::string& key, const msg::GetDone& done, const Read& get) {
  if (done.answer != Answer::ok && done.answer != Answer::not_found) return;
  if (is_excused(key, get)) return;
  ++figures_.gets_checked;
  KeyHistory& history = keys_[key];
  check_fresh(key, done.record, get, "get");
  check_deleted(key, done.record, get);
  if (!get.strict || !get.is_monotonic) return;
  // Nobody need know a record that was purged, and not all slots drop it at the same moment.
  static constexpr Duration kPurgeTime = 20s;
  const auto is_before_purge = [&history](const Read& earlier) {
    return history.purged && earlier.began <= *history.purged + kPurgeTime;
  };
  for (const auto& [earlier, context] : history.strict_gets)
    if (!is_before_purge(earlier) && earlier.ended <= get.began && earlier.r + get.r > get.n &&
        earlier.r > copies_lost_ && !done.record.context.covers(context))
      say(key + ": stale: a strict get went backwards, from " + to_string(context) + " to " +
          to_string(done.record.context));
  history.strict_gets.emplace_back(get, done.record.context);
}

void History::check_deleted(const std::string& key, const Record& visible, const Read& read) {
  const KeyHistory& history = keys_[key];
  for (const Sibling& sibling : visible.siblings) {
    const auto found = history.puts.find(sibling.put);
    if (found == history.puts.end()) continue;
    const Put& put = found->second;
    if (!put.acknowledged || put.sent_twice || is_made_again(put)) continue;
    for (const auto& [id, plain] : history.puts) {
      if (plain.tombstone && binds(plain, read) && replaces(history, id, put, sibling))
        say(key + ": undeleted: put " + shown(sibling.put) + " is shown after the plain delete " +
            shown(id));
    }
  }
}

template <typename Binds>
void History::check_known(const std::string& key, const Record& visible, const std::string& what,
                          const Binds& binds) {
  const KeyHistory& history = keys_[key];
  std::optional<std::set<PutId>> accounted;
  const auto is_purged_away = [&](const PutId& id) {
    if (!history.purged) return false;
    if (!accounted) accounted = accounted_for(history, visible);
    return accounted->count(id) != 0;
  };
  for (const auto& [id, put] : history.puts) {
    if (binds(put) && !covers_any(visible.context, id, put) && !is_purged_away(id))
      say(std::string(key).append(": ").append(what) + " does not know the put " + shown(id) +
          " acknowledged before it began; it knows " + to_string(visible.context));
  }
}

void History::check_fresh(const std::string& key, const Record& visible, const Read& read,
                          const char* what) {
  check_known(key, visible, std::string("stale: a ") + (read.strict ? "strict " : "sloppy ") + what,
              [&](const Put& put) { return binds(put, read); });
}

void History::saw_row(const std::string& key, const Record& visible, const Read& scan) {
  if (!is_excused(key, scan)) check_fresh(key, visible, scan, "scan");
}

void History::saw_no_row(const std::string& key, const Read& scan) {
  if (keys_.contains(key)) saw_row(key, Record(), scan);
}

void History::saw_backup(const std::string& keyspace, unsigned w, Instant began,
                         const std::map<std::string, Record>& rows) {
  ++figures_.backups_checked;
  const auto must_be_saved = [&](const Put& put) {
    return put.acknowledged && put.acknowledged_at <= began && put.terms.w >= w &&
           put.copies > copies_lost_of(put) && !put.mints.empty();
  };
  for (const auto& [key, history] : keys_) {
    if (!key.starts_with(keyspace + "/")) continue;
    if (const auto row = rows.find(key); row != rows.end()) {
      check_known(key, row->second, "unsaved: a backup", must_be_saved);
      continue;
    }
    // An absent key has no context. It is right if each value may have expired or been replaced.
    for (const auto& entry : history.puts) {
      const Put& put = entry.second;
      const auto covers_it = [&](const auto& other) {
        return other.first != entry.first && covers_put(other.second, entry.first, put);
      };
      if (must_be_saved(put) && !put.tombstone && put.ttl == Duration::zero() &&
          std::ranges::none_of(history.puts, covers_it))
        say(key + ": unsaved: a backup lacks the put " + shown(entry.first));
    }
  }
}

void History::saw_visible(const std::string& key, const Record& visible, Instant now) {
  const auto found = keys_.find(key);
  for (const Sibling& sibling : visible.siblings) {
    const bool is_known = found != keys_.end() && found->second.puts.count(sibling.put) != 0;
    if (!is_known) {
      violation(key + ": false: a value is shown that no client put there, of " +
                shown(sibling.put));
      continue;
    }
    const Put& put = found->second.puts.at(sibling.put);
    if (put.tombstone || !(put.value == sibling.value))
      violation(key + ": false: put " + shown(sibling.put) + " is shown with other bytes");
    if (put.ttl != Duration::zero() && now > put.begun + put.ttl + kExpirySlack &&
        !expiry_is_excused_)
      violation(key + ": false: put " + shown(sibling.put) + " is shown long after its expiry");
  }
}

std::vector<std::string> History::keys() const {
  std::vector<std::string> names;
  for (const auto& [name, history] : keys_) names.push_back(name);
  return names;
}

}  // namespace kv
