#include "libkv/repair/machines/partition_exchange.h"

#include <algorithm>
#include <iterator>

#include "libkv/base/assert.h"
#include "libkv/base/contains.h"
#include "libkv/base/planted.h"
#include "libkv/model/merkle_tree.h"
#include "libkv/model/short_nodes.h"
#include "libkv/repair/machines/pace.h"

namespace kv {

namespace {

/// Older than any timestamp.
constexpr WallTime kNever = WallTime::min();

/// True if a damaged range among `gaps` overlaps any of `others`.
bool damage_overlaps(const std::vector<msg::Gap>& gaps, const std::vector<msg::Gap>& others) {
  // An empty end means that there is none.
  const auto begins_within = [](const msg::Gap& a, const msg::Gap& b) {
    return b.to.empty() || a.from < b.to;
  };
  for (const msg::Gap& gap : gaps)
    for (const msg::Gap& other : others)
      if (gap.is_damaged && begins_within(gap, other) && begins_within(other, gap)) return true;
  return false;
}

}  // namespace

PartitionExchange::PartitionExchange(PartitionKey partition, MemberNumber self, MemberNumber peer,
                                     Epoch epoch, Slots slots, RepairRequestIds* ids,
                                     Settings settings, Instant now)
    : partition_(partition),
      peer_(peer),
      epoch_(epoch),
      ids_(ids),
      settings_(settings),
      last_answer_(now),
      slots_(std::move(slots)),
      sides_(2) {
  sides_[0].member = self;
  sides_[1].member = peer;
  for (const Slot& slot : slots_.slots)
    for (const MemberNumber member : {slot.owner, reader_of(slot)})
      if (slots_.is_up(member) && !std::ranges::contains(sides_, member, &Side::member))
        sides_.emplace_back().member = member;
}

void PartitionExchange::mend_only(std::vector<uint32_t> leaves) {
  KV_ASSERT(salt_ != 0);
  suspected_ = std::move(leaves);
  level_ = 0;
}

void PartitionExchange::start(RepairActions* actions) {
  ask_nodes(actions);
}

template <typename M>
msg::RequestId PartitionExchange::ask(Side& side, M message, RepairActions* actions) {
  const msg::RequestId id = message.id = ids_->next();
  awaited_[id] = {static_cast<size_t>(&side - sides_.data()), last_answer_};
  actions->sends.push_back({side.member, std::move(message)});
  return id;
}

PartitionExchange::Side* PartitionExchange::answered(msg::RequestId id, Instant now) {
  const auto found = awaited_.find(id);
  if (found == awaited_.end() || state_ != State::running) return nullptr;
  Side* side = &sides_[found->second.side];
  last_trip_ = {side->member, now - found->second.sent};
  last_answer_ = now;
  awaited_.erase(found);
  return side;
}

Instant PartitionExchange::next_wake() const {
  if (copy_ && !copy_->has_ended()) return copy_->next_wake();
  if (stream_ && stream_->rests_until()) return *stream_->rests_until();
  return rests_until_.value_or(Instant::max());
}

void PartitionExchange::on_tick(Instant now, RepairActions* actions) {
  if (copy_ && copy_->on_tick(now, actions)) last_answer_ = now;
  if (stream_ && stream_->rests_until()) {
    stream_->on_tick(now, actions);
    return after_stream_step(now, actions);
  }
  if (rests_until_) {
    if (now < *rests_until_) return;
    rests_until_.reset();
    last_answer_ = now;
    return fetch_next(actions);
  }
  if (state_ != State::running ||
      now - std::max(last_answer_, busy_until_) <= settings_.answer_timeout)
    return;
  const auto is_of_other_slot = [](const auto& each) { return each.second.side > 1; };
  if (awaited_.empty() || !std::ranges::all_of(awaited_, is_of_other_slot)) {
    state_ = State::failed;
    return;
  }
  leave_out_awaited_slots();
  last_answer_ = now;
  use_fetched(now, actions);
}

/// The other slots only vote on linearizable keys. One that is silent counts as down for the rest
/// of the exchange, or a bad link would keep two healthy replicas from being repaired.
void PartitionExchange::leave_out_awaited_slots() {
  std::vector<MemberNumber> silent;
  for (const auto& [id, awaited] : std::exchange(awaited_, {}))
    silent.push_back(sides_[awaited.side].member);
  std::erase_if(sides_, [&](const Side& side) { return contains(silent, side.member); });
  slots_.down.append_range(silent);
}

void PartitionExchange::on_transfers(const Transfers& transfers) {
  for (const auto& [id, awaited] : awaited_)
    busy_until_ = std::max(busy_until_, transfers.busy_until(sides_[awaited.side].member));
  const MemberLink own = transfers.of(sides_[0].member), peers = transfers.of(peer_);
  if (stream_ && !stream_->has_ended())
    busy_until_ = std::max({busy_until_, own.busy_until, peers.busy_until});
  // The first side is another member, too, where a fallback pays a debt.
  const bool is_own_slower =
      own.bytes_per_second != 0 &&
      (peers.bytes_per_second == 0 || own.bytes_per_second < peers.bytes_per_second);
  const MemberLink& slowest = is_own_slower ? own : peers;
  page_size_.set_link(slowest);
  if (stream_) stream_->set_link(slowest);
  if (!copy_ || copy_->has_ended()) return;
  copy_->set_link(slowest);
  for (const Side& side : sides_)
    busy_until_ = std::max(busy_until_, transfers.busy_until(side.member));
}

void PartitionExchange::on_leaves(const msg::TreeLeavesTold& answer, Instant now,
                                  RepairActions* actions) {
  Side* side = answered(answer.id, now);
  if (side == nullptr) return;
  if (answer.answer == Answer::corrupt) {
    side->is_damaged = true;
  } else {
    side->nodes = answer;
    if (answer.answer != Answer::ok || !normalize(&*side->nodes)) {
      state_ = State::failed;
      return;
    }
  }
  side->refills = side->refills || answer.refilling;
  met_doubt_ = met_doubt_ || answer.in_doubt;
  if (!awaited_.empty()) return;
  salvages() ? begin_salvage(actions) : compare_nodes(actions);
}

void PartitionExchange::begin_salvage(RepairActions* actions) {
  salt_ = 0;  // A short hash may miss a difference, and there may be no later exchange.
  differing_.clear();
  ask_own_keys(actions);
}

void PartitionExchange::note_gaps(Side& side, const msg::LeafKeysTold& answer) {
  for (const msg::Gap& gap : answer.gaps) {
    const auto is_same = [&gap](const msg::Gap& known) {
      return known.from == gap.from && known.to == gap.to && known.is_damaged == gap.is_damaged;
    };
    if (std::ranges::none_of(side.gaps, is_same)) side.gaps.push_back(gap);
    (gap.is_damaged ? side.is_damaged : side.refills) = true;
  }
  side.is_silent = side.is_silent || answer.silent;
  side.refills = side.refills || answer.in_doubt;
  met_doubt_ = met_doubt_ || answer.in_doubt;
}

bool PartitionExchange::peer_lacks_own_damaged_range() const {
  if (KV_PLANTED(wait_for_a_lost_source) && !sides_[1].is_damaged) return false;
  return damage_overlaps(sides_[0].gaps, sides_[1].gaps);
}

bool PartitionExchange::peer_is_damaged_in_own_gap() const {
  return damage_overlaps(sides_[1].gaps, sides_[0].gaps);
}

/// Makes `leaves` what the other side's are compared with. False: it does not parse.
bool PartitionExchange::normalize(msg::TreeLeavesTold* told) const {
  if (!asks_short()) return true;
  auto nodes = suspected_ ? decode_short_leaves(*suspected_, told->short_nodes)
                          : decode_short_nodes(differing_, told->short_nodes);
  if (nodes) told->leaves = std::move(*nodes);
  return nodes.has_value();
}

void PartitionExchange::ask_nodes(RepairActions* actions) {
  for (Side& side : compared()) {
    side.nodes.reset();
    msg::TreeLeaves nodes;
    nodes.epoch = epoch_;
    nodes.partition = partition_;
    nodes.level = level_;
    if (suspected_) nodes.leaves = *suspected_;
    if (level_ != 0) nodes.within = differing_;
    if (asks_short()) nodes.salt = salt_;
    ask(side, std::move(nodes), actions);
  }
}

void PartitionExchange::compare_nodes(RepairActions* actions) {
  const uint8_t level = sides_[0].nodes->level;
  if (level != sides_[1].nodes->level) {
    state_ = State::failed;
    return;
  }
  const auto& a = sides_[0].nodes->leaves;
  const auto& b = sides_[1].nodes->leaves;
  differing_.clear();
  size_t i = 0;
  size_t j = 0;
  while (i < a.size() || j < b.size()) {
    if (j == b.size() || (i < a.size() && a[i].first < b[j].first)) {
      differing_.push_back(a[i++].first);
    } else if (i == a.size() || b[j].first < a[i].first) {
      differing_.push_back(b[j++].first);
    } else {
      if (a[i].second != b[j].second) differing_.push_back(a[i].first);
      ++i;
      ++j;
    }
  }
  if (differing_.empty()) {
    state_ = State::equal;
  } else if (begin_stream(actions)) {
    return;
  } else if (level == 0) {
    take_differing_leaves(actions);
  } else {
    level_ = static_cast<uint8_t>(level + 1);
    ask_nodes(actions);
  }
}

/// Returns false unless the own copy lacks enough for a stream. The peer's copy is left to the
/// peer's kv-repair: several streams into one copy would each bring everything.
bool PartitionExchange::begin_stream(RepairActions* actions) {
  constexpr uint64_t kLackedShare = 8;
  const msg::TreeLeavesTold &own = *sides_[0].nodes, &peers = *sides_[1].nodes;
  if (stream_ || level_ != 1) return false;
  if (own.keys + std::max(settings_.stream_from, peers.keys / kLackedShare) > peers.keys)
    return false;
  if (!copy_ && copy_pace_ != nullptr && settings_.records_per_copied_page > 0) {
    copy_
        .emplace(TableCopy::Plan{partition_, peer_, sides_[0].member, epoch_, slots_.owners(),
                                 slots_.majority(), settings_.records_per_copied_page,
                                 own.keys > peers.keys / 2},
                 ids_, copy_pace_, page_size_)
        .start(actions);
    return true;
  }
  stream_.emplace(
      PartitionStream::Course{partition_, peer_, sides_[0].member, epoch_, slots_.fillers}, ids_,
      PartitionStream::Settings{settings_.keys_per_page, settings_.records_beside_clients,
                                settings_.answer_timeout},
      page_size_);
  stream_->start(last_answer_, actions);
  return true;
}

void PartitionExchange::after_stream_step(Instant now, RepairActions* actions) {
  last_answer_ = now;
  if (stream_->has_ended()) descend_again(actions);
}

void PartitionExchange::descend_again(RepairActions* actions) {
  if (KV_PLANTED(take_copy_as_proof)) state_ = State::equal;
  differing_ = {0};
  ask_nodes(actions);
}

void PartitionExchange::on_page(msg::StreamPageTold answer, Instant now, RepairActions* actions) {
  if (!stream_awaits(answer.id)) return;
  last_trip_ = {peer_, now - stream_->asked_at()};
  stream_->on_page(std::move(answer), now, actions);
  after_stream_step(now, actions);
}

void PartitionExchange::take_differing_leaves(RepairActions* actions) {
  if (doubts_ && differing_.size() <= settings_.doubted_max) {
    state_ = State::in_doubt;
    return;
  }
  if (suspected_) {
    std::vector<uint32_t> both;
    std::set_intersection(suspected_->begin(), suspected_->end(), differing_.begin(),
                          differing_.end(), std::back_inserter(both));
    differing_ = std::move(both);
  }
  if (differing_.empty()) {
    state_ = State::equal;
  } else {
    ask_own_keys(actions);
  }
}

msg::LeafKeys PartitionExchange::next_page() const {
  msg::LeafKeys keys;
  keys.epoch = epoch_;
  keys.partition = partition_;
  keys.leaves = differing_;
  keys.all_leaves = keys.salvage = salvages();
  keys.after_keyspace = after_.first;
  keys.after = after_.second;
  keys.keys_max = settings_.keys_per_page;
  keys.walk_bytes_max = settings_.walk_bytes_max;
  return keys;
}

void PartitionExchange::ask_own_keys(RepairActions* actions) {
  for (Side& side : compared()) side.keys.reset();
  ask(sides_[0], next_page(), actions);
}

/// Most keys of a leaf are alike: those go over as hashes, and are not listed.
void PartitionExchange::ask_peers_keys(RepairActions* actions) {
  const msg::LeafKeysTold& mine = *sides_[0].keys;
  msg::LeafKeys keys = next_page();
  keys.salt = salt_;
  // The peer is not to stop just short of the own page's end.
  keys.walk_bytes_max *= 2;
  for (const msg::KeyDigest& key : mine.keys) {
    const uint64_t hash =
        leaf_hash(key.keyspace, token_of(key.keyspace, key.key.view()), key.digest);
    keys.held.push_back(salt_ != 0 ? short_hash(hash, salt_) : hash);
  }
  if (mine.more) {
    keys.last_keyspace = mine.end.keyspace;
    keys.last = std::string(mine.end.key.view());
  }
  ask(sides_[1], std::move(keys), actions);
}

void PartitionExchange::on_keys(msg::LeafKeysTold answer, Instant now, RepairActions* actions) {
  if (stream_awaits(answer.id)) {
    stream_->on_keys(answer, now, actions);
    return after_stream_step(now, actions);
  }
  Side* side = answered(answer.id, now);
  if (side == nullptr) return;
  side->clients = answer.clients;
  if (salvages()) note_gaps(*side, answer);
  cannot_skip_ = salvages() && side == sides_.data() && answer.answer == Answer::corrupt;
  if (answer.compared && !answer.keys.empty()) {  // No kv-node answers so.
    state_ = State::failed;
    return;
  }
  // They differ from what is here, so that no digest is needed.
  for (const msg::KeyAge& key : answer.unlike)
    answer.keys.push_back({key.keyspace, key.key, Hash128{}});
  if (answer.end.key.empty() && !answer.keys.empty())
    answer.end = {answer.keys.back().keyspace, answer.keys.back().key};
  const bool is_sound = !answer.more || Name(answer.end.keyspace, answer.end.key.view()) > after_;
  if (answer.answer != Answer::ok || !is_sound) {
    state_ = State::failed;
    return;
  }
  side->keys = std::move(answer);
  if (sides_[1].keys) return compare_keys(actions);
  ask_peers_keys(actions);
}

void PartitionExchange::compare_keys(RepairActions* actions) {
  const auto name_of = [](const auto& key) { return std::make_pair(key.keyspace, key.key.view()); };
  // Both lists are complete only up to the smaller of the last keys of those that go on.
  const auto& a = sides_[0].keys->keys;
  const auto& b = sides_[1].keys->keys;
  const bool is_compared = sides_[1].keys->compared;
  std::vector<bool> is_alike(a.size(), is_compared);
  for (const uint32_t place : sides_[1].keys->lacked)
    if (place < is_alike.size()) is_alike[place] = false;
  more_keys_ = false;
  std::pair<KeyspaceId, BytesView> end;
  for (const Side& side : compared()) {
    if (!side.keys->more) continue;
    const auto last = name_of(side.keys->end);
    end = more_keys_ ? std::min(end, last) : last;
    more_keys_ = true;
  }
  const auto inside = [&](const msg::KeyDigest& key) { return !more_keys_ || name_of(key) <= end; };
  size_t i = 0;
  size_t j = 0;
  while (true) {
    const bool has_a = i < a.size() && inside(a[i]);
    const bool has_b = j < b.size() && inside(b[j]);
    if (!has_a && !has_b) break;
    if (has_a && is_alike[i]) {
      ++i;
      continue;
    }
    if (!has_b || (has_a && name_of(a[i]) < name_of(b[j]))) {
      to_send_.push_back({{a[i].keyspace, a[i].key}, kNever});
      ++i;
    } else if (!has_a || name_of(b[j]) < name_of(a[i])) {
      if (!KV_PLANTED(exchange_one_way)) to_fetch_.push_back({b[j].keyspace, b[j].key});
      ++j;
    } else {
      const msg::KeyName name{a[i].keyspace, a[i].key};
      if (is_compared) {
        to_send_.push_back({name, sides_[1].keys->unlike[j].newest});
      } else if (a[i].digest != b[j].digest) {
        to_fetch_.push_back(name);
      }
      ++i;
      ++j;
    }
  }
  if (more_keys_) page_end_ = {end.first, std::string(end.second)};
  fetch_next(actions);
}

void PartitionExchange::end_fetch(Instant now, RepairActions* actions) {
  const uint32_t clients = std::max(sides_[0].clients, sides_[1].clients);
  const Duration rest = rest_after(now - fetch_began_, clients, slots_.fillers);
  if (rest == Duration::zero()) return fetch_next(actions);
  rests_until_ = now + rest;
}

void PartitionExchange::fetch_next(RepairActions* actions) {
  fetch_began_ = last_answer_;
  if (to_send_.empty() && to_fetch_.empty()) {
    if (more_keys_) {
      after_ = page_end_;
      ask_own_keys(actions);
    } else {
      only_lacks_agreement_ = lacks_agreement_ && !failed_once_ && !salvages();
      state_ = salvages() ? State::salvaged : State::equal;
      if (failed_once_ || lacks_agreement_) state_ = State::failed;
    }
    return;
  }
  const auto take_from = [this](auto* all) {
    const size_t count = std::min<size_t>(all->size(), page_size_.records(records_per_fetch_));
    const auto from = all->end() - static_cast<std::ptrdiff_t>(count);
    std::remove_reference_t<decltype(*all)> taken(from, all->end());
    all->erase(from, all->end());
    return taken;
  };
  for (Side& side : sides_) side.fetched.reset();
  fetching_.clear();
  candidates_ = take_from(&to_send_);
  if (!candidates_.empty()) {
    for (const Candidate& candidate : candidates_) fetching_.push_back(candidate.name);
    ask(sides_[0], msg::Fetch{0, epoch_, fetching_}, actions);
    return;
  }
  fetching_ = take_from(&to_fetch_);
  for (Side& side : compared()) ask(side, msg::Fetch{0, epoch_, fetching_}, actions);
}

void PartitionExchange::on_fetched(msg::Fetched answer, Instant now, RepairActions* actions) {
  Side* side = answered(answer.id, now);
  if (side == nullptr) return;
  if (answer.answer != Answer::ok || answer.records.size() != fetching_.size()) {
    state_ = State::failed;
    return;
  }
  side->clients = answer.clients;
  uint64_t records = 0, bytes = 0;
  for (const msg::FetchedRecord& told : answer.records) {
    records += told.record.is_empty() ? 0 : 1;
    bytes += told.record.value_bytes();
  }
  if (records > 0) page_size_.on_page(records, bytes);
  side->fetched = std::move(answer);
  if (!awaited_.empty() || (candidates_.empty() && ask_other_slots(actions))) return;
  use_fetched(now, actions);
}

void PartitionExchange::use_fetched(Instant now, RepairActions* actions) {
  adapt_fetch_size();
  if (candidates_.empty()) {
    merge_fetched(actions);
  } else {
    send_newer(actions);
  }
  if (merges_waiting_ == 0) end_fetch(now, actions);
}

/// An answer has a bound in bytes, but always holds a record that is fetched alone. The keys that
/// did not fit are fetched again. They cannot be left to the next exchange: if the peer's disk is
/// full, that one finds the same differences and stops at the same key.
bool PartitionExchange::did_not_fit(size_t index) const {
  return fetching_.size() > 1 && std::ranges::any_of(sides_, [index](const Side& side) {
           return side.fetched && side.fetched->records[index].answer == Answer::busy;
         });
}

/// Each member chooses by itself what fits, so it may be that no key is in all answers. The next
/// fetch is then of a single key, which guarantees progress.
void PartitionExchange::adapt_fetch_size() {
  uint32_t fitted = 0;
  for (size_t i = 0; i < fetching_.size(); ++i) fitted += did_not_fit(i) ? 0 : 1;
  records_per_fetch_ = fitted < fetching_.size()
                           ? std::max(fitted, 1U)
                           : std::min(2 * records_per_fetch_, settings_.records_per_fetch);
}

/// True: some of what was fetched is linearizable, and the other slots are asked for it.
bool PartitionExchange::ask_other_slots(RepairActions* actions) {
  if (sides_.size() == 2 || sides_[2].fetched) return false;
  const auto is_register = [](const msg::FetchedRecord& told) {
    return told.record.kind == RecordKind::linearizable;
  };
  const auto& mine = sides_[0].fetched->records;
  const auto& theirs = sides_[1].fetched->records;
  if (std::none_of(mine.begin(), mine.end(), is_register) &&
      std::none_of(theirs.begin(), theirs.end(), is_register))
    return false;
  for (size_t i = 2; i < sides_.size(); ++i)
    ask(sides_[i], msg::Fetch{0, epoch_, fetching_}, actions);
  return true;
}

void PartitionExchange::level_register(size_t index, RepairActions* actions) {
  std::vector<RegisterChoice::Replica> replicas;
  for (const Side& side : sides_) {
    replicas.push_back({side.member, &side.fetched->records[index]});
    if (replicas.back().fetched->answer != Answer::busy) continue;
    failed_once_ = true;
    return;
  }
  const RegisterChoice choices(slots_, replicas, met_doubt_);
  RegisterChoice::Choice choice = choices.for_both();
  const bool only_refills = choice.fetched == nullptr && refills_without_rounds_;
  if (only_refills) choice = choices.for_own();
  if (choice.fetched == nullptr) {
    // A round is to agree on it, and another exchange finds it. Even one that a full disk refuses
    // brings the newest record to the own replica.
    if (only_refills || !choices.is_round_refused()) actions->to_agree.push_back(fetching_[index]);
    lacks_agreement_ = true;
    return;
  }
  leaves_peer_behind_ = leaves_peer_behind_ || only_refills;
  for (Side& side : compared().first(only_refills ? 1 : 2)) {
    const msg::FetchedRecord& held = side.fetched->records[index];
    if (held.answer != Answer::ok) {
      failed_once_ = true;
    } else if (held.record.ballot < choice.fetched->record.ballot) {
      send_merge(side, fetching_[index], choice.fetched->record, choice.round, actions);
    }
  }
}

/// Sends the own records that are newer. The others are fetched from both copies; so are keys that
/// have gone meanwhile, and linearizable ones.
void PartitionExchange::send_newer(RepairActions* actions) {
  for (size_t i = 0; i < candidates_.size(); ++i) {
    if (did_not_fit(i)) {
      to_send_.push_back(candidates_[i]);
      continue;
    }
    const auto& [name, theirs] = candidates_[i];
    const msg::FetchedRecord& mine = sides_[0].fetched->records[i];
    const bool is_newer = mine.answer == Answer::ok && !mine.record.is_empty() &&
                          mine.record.kind != RecordKind::linearizable &&
                          mine.record.newest_timestamp() > theirs;
    if (!is_newer || leaves_peer_behind_) {
      to_fetch_.push_back(name);
      continue;
    }
    if (peer_fetches_ && !salvages()) {
      is_partial_ = true;
      continue;
    }
    const auto id = send_merge(sides_[1], name, mine.record, mine.round, actions);
    sent_[id] = {name, digest_of(mine.record)};
  }
}

void PartitionExchange::merge_fetched(RepairActions* actions) {
  for (size_t i = 0; i < fetching_.size(); ++i) {
    if (did_not_fit(i)) {
      to_fetch_.push_back(fetching_[i]);
      continue;
    }
    const msg::FetchedRecord& mine = sides_[0].fetched->records[i];
    const msg::FetchedRecord& theirs = sides_[1].fetched->records[i];
    // The side that cannot read the key gets it when it refills.
    if (salvages() && (mine.answer == Answer::corrupt || theirs.answer == Answer::corrupt))
      continue;
    if (mine.record.kind == RecordKind::linearizable ||
        theirs.record.kind == RecordKind::linearizable) {
      level_register(i, actions);
      continue;
    }
    // A record that one side cannot read is neither repaired from nor taken for absent.
    // Nor are records of two kinds ever made equal: one of the two is not what it should be.
    if (mine.answer != Answer::ok || theirs.answer != Answer::ok ||
        !may_merge(mine.record, theirs.record)) {
      failed_once_ = true;
      continue;
    }
    const Round round = KV_PLANTED(exchange_the_highest_round) ? std::max(mine.round, theirs.round)
                                                               : std::min(mine.round, theirs.round);
    const Record merged = merge(mine.record, theirs.record);
    if (!(merged == mine.record))
      send_merge(sides_[0], fetching_[i], theirs.record, round, actions);
    if (!(merged == theirs.record))
      send_merge(sides_[1], fetching_[i], mine.record, round, actions);
  }
}

msg::RequestId PartitionExchange::send_merge(Side& to, const msg::KeyName& name,
                                             const Record& record, Round round,
                                             RepairActions* actions) {
  msg::Merge merge;
  merge.epoch = epoch_;
  merge.time_left = settings_.answer_timeout;
  merge.keyspace = name.keyspace;
  merge.key = name.key;
  merge.record = record;
  merge.round = round;
  merge.tentative = true;
  ++merges_waiting_;
  ++records_moved_;
  bytes_moved_ += name.key.size() + record.value_bytes();
  return ask(to, std::move(merge), actions);
}

void PartitionExchange::on_merged(const msg::Merged& answer, Instant now, RepairActions* actions) {
  if (stream_awaits(answer.id)) {
    stream_->on_merged(answer, now, actions);
    return after_stream_step(now, actions);
  }
  const Side* side = answered(answer.id, now);
  if (side == nullptr) return;
  KV_ASSERT(merges_waiting_ > 0);
  const bool peer_is_full = side == &sides_[1] && answer.answer == Answer::no_space &&
                            !KV_PLANTED(fail_beside_a_full_disk);
  if (peer_is_full) {
    leaves_peer_behind_ = true;
  } else if (answer.answer != Answer::ok && !(salvages() && answer.answer == Answer::corrupt)) {
    failed_once_ = true;
  }
  if (const auto sent = sent_.extract(answer.id)) {
    const bool has_more = answer.answer == Answer::ok && answer.digest != sent.mapped().digest;
    // A refusal does not tell whether the peer has siblings that the own record lacks.
    if (has_more || peer_is_full) to_fetch_.push_back(std::move(sent.mapped().name));
  }
  if (--merges_waiting_ == 0) end_fetch(now, actions);
}

}  // namespace kv
