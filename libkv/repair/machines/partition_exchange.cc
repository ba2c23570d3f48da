#include "libkv/repair/machines/partition_exchange.h"

#include <algorithm>
#include <array>
#include <iterator>
#include <ranges>
#include <string>

#include "libkv/base/contains.h"
#include "libkv/base/planted.h"
#include "libkv/model/merkle_tree.h"
#include "libkv/model/short_nodes.h"
#include "libkv/repair/machines/page_size.h"

namespace kv {

namespace {

using Outcome = ExchangeResult::Outcome;
using Leaves = std::vector<uint32_t>;
using Name = std::pair<KeyspaceId, std::string>;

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

/// Returns the nodes that only one tree has, or that have other hashes.
Leaves differing_nodes(const msg::TreeLeavesTold& own, const msg::TreeLeavesTold& peers) {
  decltype(own.leaves) unlike;
  std::ranges::set_symmetric_difference(own.leaves, peers.leaves, std::back_inserter(unlike));
  Leaves nodes(std::from_range, unlike | std::views::keys);
  nodes.erase(std::ranges::unique(nodes).begin(), nodes.end());
  return nodes;
}

/// A key whose record differs.
struct Difference {
  msg::KeyName name;
  /// The peer's newest timestamp, if the own record may be newer.
  WallTime theirs = WallTime::min();
};
using Differences = std::vector<Difference>;

class Exchange {
 public:
  Exchange(Calls& calls, ExchangePace& pace, ExchangePlan plan)
      : calls_(calls),
        pace_(pace),
        plan_(std::move(plan)),
        salt_(plan_.shortens_hashes ? calls.next_id() : 0) {
    for (const Slot& slot : plan_.slots.slots)
      for (const MemberNumber member : {slot.owner, reader_of(slot)})
        if (plan_.slots.is_up(member) && !contains(members_, member)) members_.push_back(member);
  }

  /// A damaged replica has no tree, so a *salvage* compares all keys that both replicas can read.
  Task<Outcome> run() {
    // The descent also finds out whether a table copy or a salvage is needed.
    std::optional<Leaves> leaves = co_await descend();
    if (table_copy_) {
      const Answer copied = co_await copy_tables(calls_, pace_, *table_copy_, &result.moved);
      result.records_copied = result.moved.records;
      // The next exchange resumes the copy, which is much faster than to merge the other records.
      if (copied == Calls::kNoAnswer) co_return Outcome::failed;
      if (KV_PLANTED(take_copy_as_proof)) co_return Outcome::equal;
      leaves = co_await descend();
    }
    if (!leaves) co_return Outcome::failed;
    if (!salvages() && leaves->empty()) co_return Outcome::equal;
    if (!salvages() && plan_.doubts_a_few && leaves->size() <= settings_.doubted_max) {
      result.differing_leaves = std::move(*leaves);
      co_return Outcome::in_doubt;
    }

    for (std::optional<Name> after = Name(); after;) {
      if (!co_await list_differences(*leaves, &after)) co_return Outcome::failed;
      while (!to_send_.empty() || !to_fetch_.empty()) {
        const Instant began = calls_.now();
        Task<bool> step = to_send_.empty() ? merge_both_ways() : send_newer();
        if (!co_await step) co_return Outcome::failed;
        const uint32_t clients = std::ranges::max(clients_);
        co_await calls_.sleep(rest_after(calls_.now() - began, clients, plan_.slots.fillers));
      }
    }
    result.only_lacks_agreement = lacks_agreement_ && !has_failed_key_ && !salvages();
    if (has_failed_key_ || lacks_agreement_) co_return Outcome::failed;
    co_return salvages() ? Outcome::salvaged : Outcome::equal;
  }

  ExchangeResult result;

 private:
  /// The answers to one fetch, in the order of `members_`.
  using Fetches = std::vector<msg::Fetched>;
  static constexpr size_t kOwn = 0, kPeer = 1;

  ExchangeResult::Replica& replica(size_t side) { return side == kOwn ? result.own : result.peer; }
  bool salvages() const { return result.own.is_damaged || result.peer.is_damaged; }
  template <typename Request>
  Request request_for_partition() const {
    Request request;
    request.epoch = plan_.epoch;
    request.partition = plan_.partition;
    return request;
  }

  // The trees.

  /// Returns the leaves that differ, or nothing after a failure. It ends early for a salvage, and
  /// if it plans a table copy.
  Task<std::optional<Leaves>> descend() {
    auto request = request_for_partition<msg::TreeLeaves>();
    request.level = plan_.suspected ? 0 : 1;
    request.leaves = plan_.suspected.value_or(Leaves());
    request.salt = salt_;
    if (!plan_.suspected) request.within = {0};
    while (true) {
      Task<msg::TreeLeavesTold> own_call = calls_.ask(plan_.own, request);
      Task<msg::TreeLeavesTold> peers_call = calls_.ask(plan_.peer, request);
      msg::TreeLeavesTold own = co_await own_call;
      if (!take_nodes(kOwn, request, &own)) co_return std::nullopt;
      msg::TreeLeavesTold peers = co_await peers_call;
      if (!take_nodes(kPeer, request, &peers)) co_return std::nullopt;
      if (salvages()) co_return Leaves();
      if (own.level != peers.level) co_return std::nullopt;
      Leaves nodes = differing_nodes(own, peers);
      if (nodes.empty() || (request.level == 1 && plans_table_copy(own.keys, peers.keys)) ||
          own.level == 0)
        co_return nodes;
      request.level = static_cast<uint8_t>(own.level + 1);
      request.within = std::move(nodes);
    }
  }

  /// Decodes short hashes into `leaves`. Returns false if the answer is a refusal or malformed.
  bool take_nodes(size_t side, const msg::TreeLeaves& request, msg::TreeLeavesTold* told) {
    replica(side).refills |= told->refilling;
    result.met_doubt |= told->in_doubt;
    if (told->answer == Answer::corrupt) return replica(side).is_damaged = true;
    if (told->answer != Answer::ok) return false;
    if (request.salt == 0) return true;
    auto nodes = plan_.suspected ? decode_short_leaves(request.leaves, told->short_nodes)
                                 : decode_short_nodes(request.within, told->short_nodes);
    if (nodes) told->leaves = std::move(*nodes);
    return nodes.has_value();
  }

  /// There is at most one, and only into the own replica: several would each bring everything.
  bool plans_table_copy(uint64_t own_keys, uint64_t peers_keys) {
    if (table_copy_ || settings_.records_per_copied_page == 0 ||
        own_keys + std::max(settings_.copy_from, peers_keys / 8) > peers_keys)
      return false;
    table_copy_ = {plan_.partition,
                   plan_.peer,
                   plan_.own,
                   plan_.epoch,
                   plan_.slots.owners(),
                   plan_.slots.majority(),
                   settings_.records_per_copied_page,
                   own_keys > peers_keys / 2};
    return true;
  }

  // The keys.

  /// Lists a page of the own keys, and has the peer compare their hashes with its own. It notes the
  /// differences, and moves `after` to the page's end, or resets it. Returns false after a failure.
  Task<bool> list_differences(const Leaves& leaves, std::optional<Name>* after) {
    auto request = request_for_partition<msg::LeafKeys>();
    request.leaves = leaves;
    request.all_leaves = request.salvage = salvages();
    std::tie(request.after_keyspace, request.after) = after->value();
    request.keys_max = settings_.keys_per_page;
    request.walk_bytes_max = settings_.walk_bytes_max;
    msg::LeafKeysTold own = co_await calls_.ask(plan_.own, request);
    result.cannot_skip_own_damage =
        own.answer == Answer::corrupt && salvages() && !result.peer.is_damaged;
    if (!take_keys(kOwn, after->value(), &own)) co_return false;

    // A short hash may miss a difference, and no later exchange may follow a salvage.
    request.salt = salvages() ? 0 : salt_;
    request.walk_bytes_max *= 2;  // The peer is not to stop just short of the own page's end.
    for (const msg::KeyDigest& key : own.keys) {
      const uint64_t hash =
          leaf_hash(key.keyspace, token_of(key.keyspace, key.key.view()), key.digest);
      request.held.push_back(request.salt != 0 ? short_hash(hash, request.salt) : hash);
    }
    if (own.more) std::tie(request.last_keyspace, request.last) = name_of(own.end);
    msg::LeafKeysTold peers = co_await calls_.ask(plan_.peer, std::move(request));
    if (!take_keys(kPeer, after->value(), &peers)) co_return false;

    // Both lists are complete only up to the smaller of their ends.
    after->reset();
    for (const msg::LeafKeysTold* told : {&own, &peers})
      if (told->more && (!*after || name_of(told->end) < *after)) *after = name_of(told->end);
    compare_keys(own.keys, peers, *after);
    co_return true;
  }

  static Name name_of(const msg::KeyName& key) {
    return {key.keyspace, std::string(key.key.view())};
  }

  /// Returns false if the answer is a refusal or malformed.
  bool take_keys(size_t side, const Name& after, msg::LeafKeysTold* told) {
    clients_[side] = told->clients;
    if (salvages()) note_gaps(*told, &replica(side));
    if (told->answer != Answer::ok || (told->compared && !told->keys.empty())) return false;
    // These differ from the own ones, so they need no digest.
    for (const msg::KeyAge& key : told->unlike)
      told->keys.push_back({key.keyspace, key.key, Hash128{}});
    if (told->end.key.empty() && !told->keys.empty())
      told->end = {told->keys.back().keyspace, told->keys.back().key};
    return !told->more || name_of(told->end) > after;
  }

  void note_gaps(const msg::LeafKeysTold& told, ExchangeResult::Replica* side) {
    for (const msg::Gap& gap : told.gaps) {
      const auto is_same = [&gap](const msg::Gap& known) {
        return known.from == gap.from && known.to == gap.to && known.is_damaged == gap.is_damaged;
      };
      if (std::ranges::none_of(side->gaps, is_same)) side->gaps.push_back(gap);
      (gap.is_damaged ? side->is_damaged : side->refills) = true;
    }
    side->is_silent |= told.silent;
    side->refills |= told.in_doubt;
    result.met_doubt |= told.in_doubt;
  }

  void compare_keys(const std::vector<msg::KeyDigest>& own, const msg::LeafKeysTold& peers,
                    const std::optional<Name>& end) {
    using View = std::pair<KeyspaceId, BytesView>;
    const auto view = [](const msg::KeyDigest& key) { return View(key.keyspace, key.key.view()); };
    const auto is_inside = [&](const msg::KeyDigest& key) {
      return !end || view(key) <= View(*end);
    };
    std::vector<bool> is_alike(own.size(), peers.compared);
    for (const uint32_t place : peers.lacked)
      if (place < is_alike.size()) is_alike[place] = false;
    size_t j = 0;
    const auto fetch_peers_before = [&](const msg::KeyDigest* limit) {
      for (; j < peers.keys.size() && is_inside(peers.keys[j]); ++j) {
        if (limit != nullptr && view(*limit) <= view(peers.keys[j])) return;
        if (!KV_PLANTED(exchange_one_way))
          to_fetch_.push_back({{peers.keys[j].keyspace, peers.keys[j].key}});
      }
    };
    for (size_t i = 0; i < own.size() && is_inside(own[i]); ++i) {
      if (is_alike[i]) continue;
      fetch_peers_before(&own[i]);
      const msg::KeyName name{own[i].keyspace, own[i].key};
      if (j == peers.keys.size() || view(peers.keys[j]) != view(own[i])) {
        to_send_.push_back({name});
      } else if (peers.compared) {
        to_send_.push_back({name, peers.unlike[j++].newest});
      } else if (own[i].digest != peers.keys[j++].digest) {
        to_fetch_.push_back({name});
      }
    }
    fetch_peers_before(nullptr);
  }

  // The records.

  /// Fetches the next own records, and sends those that are newer than the peer's, so that the
  /// older ones do not travel. The others go to `to_fetch_`. Returns false after a failure.
  Task<bool> send_newer() {
    const Differences keys = take_batch(&to_send_);
    Fetches fetches;
    if (!co_await fetch(keys, 1, &fetches)) co_return false;
    const bool peer_fetches =
        plan_.peer_compares && !salvages() && calls_.link(plan_.peer).bytes_per_second != 0;
    std::vector<Task<>> merges;
    for (const size_t i : take_fitted(keys, fetches, &to_send_)) {
      const msg::FetchedRecord& mine = fetches[kOwn].records[i];
      const bool is_newer = mine.answer == Answer::ok && !mine.record.is_empty() &&
                            mine.record.kind != RecordKind::linearizable &&
                            mine.record.newest_timestamp() > keys[i].theirs;
      if (!is_newer || result.leaves_peer_behind) {
        to_fetch_.push_back(keys[i]);
      } else if (peer_fetches) {
        result.is_partial = true;
      } else {
        merges.push_back(
            merge_into(kPeer, keys[i].name, mine.record, mine.round, digest_of(mine.record)));
      }
    }
    for (Task<>& each : merges) co_await each;
    co_return !has_silent_side_;
  }

  /// Fetches the next records from both replicas, and merges each into the other. For cp keys, it
  /// asks the other slots, too. Returns false after a failure.
  Task<bool> merge_both_ways() {
    const Differences keys = take_batch(&to_fetch_);
    Fetches fetches;
    if (!co_await fetch(keys, 2, &fetches)) co_return false;
    const auto is_cp = [](const msg::FetchedRecord& told) {
      return told.record.kind == RecordKind::linearizable;
    };
    if (std::ranges::any_of(
            fetches | std::views::transform(&msg::Fetched::records) | std::views::join, is_cp))
      if (!co_await fetch(keys, members_.size(), &fetches)) co_return false;
    std::vector<Task<>> merges;
    for (const size_t i : take_fitted(keys, fetches, &to_fetch_)) {
      const msg::FetchedRecord &mine = fetches[kOwn].records[i],
                               &theirs = fetches[kPeer].records[i];
      // The side that cannot read the key gets it when it refills.
      if (salvages() && (mine.answer == Answer::corrupt || theirs.answer == Answer::corrupt))
        continue;
      if (is_cp(mine) || is_cp(theirs)) {
        copy_register(keys[i].name, fetches, i, &merges);
      } else {
        merge_records(keys[i].name, mine, theirs, &merges);
      }
    }
    for (Task<>& each : merges) co_await each;
    co_return !has_silent_side_;
  }

  Differences take_batch(Differences* all) {
    page_size_.set_link(calls_.slower_link(plan_.own, plan_.peer));
    const size_t count = std::min<size_t>(all->size(), page_size_.records(records_per_fetch_));
    Differences batch(all->end() - static_cast<ptrdiff_t>(count), all->end());
    all->resize(all->size() - count);
    return batch;
  }

  /// Fetches from those of the first `count` members that have not been asked. Returns false after
  /// a failure. A third slot that is silent counts as down for the rest of the exchange instead, or
  /// a bad link would keep two healthy replicas from being repaired.
  Task<bool> fetch(const Differences& keys, size_t count, Fetches* fetches) {
    const msg::Fetch request{
        0, plan_.epoch, {std::from_range, keys | std::views::transform(&Difference::name)}};
    std::vector<Task<msg::Fetched>> calls;
    for (size_t side = fetches->size(); side < count; ++side)
      calls.push_back(fetch_from(members_[side], request));
    for (Task<msg::Fetched>& call : calls) {
      msg::Fetched told = co_await call;
      const size_t side = fetches->size();
      if (told.answer == Calls::kNoAnswer && side > kPeer) {
        plan_.slots.down.push_back(members_[side]);
        members_.erase(members_.begin() + static_cast<ptrdiff_t>(side));
        continue;
      }
      if (told.answer != Answer::ok || told.records.size() != keys.size()) co_return false;
      if (side <= kPeer) clients_[side] = told.clients;
      uint64_t records = 0, bytes = 0;
      for (const msg::FetchedRecord& each : told.records) {
        records += each.record.is_empty() ? 0 : 1;
        bytes += each.record.value_bytes();
      }
      if (records > 0) page_size_.on_page(records, bytes);
      fetches->push_back(std::move(told));
    }
    co_return true;
  }

  Task<msg::Fetched> fetch_from(MemberNumber member, msg::Fetch request) {
    const Instant sent = calls_.now();
    msg::Fetched told = co_await calls_.ask(member, std::move(request));
    if (told.answer != Calls::kNoAnswer) pace_.of(member).on_answer(calls_.now() - sent);
    co_return told;
  }

  /// Returns the places of the keys that have fitted into all answers, and puts the others back.
  /// They cannot be left to the next exchange: if the peer's disk is full, that stops at the same
  /// key. If none has fitted, the next fetch has a single key, which always fits.
  std::vector<size_t> take_fitted(const Differences& keys, const Fetches& fetches,
                                  Differences* rest) {
    std::vector<size_t> fitted;
    for (size_t i = 0; i < keys.size(); ++i) {
      const auto lacks_it = [i](const msg::Fetched& told) {
        return told.records[i].answer == Answer::busy;
      };
      keys.size() > 1 && std::ranges::any_of(fetches, lacks_it) ? rest->push_back(keys[i])
                                                                : fitted.push_back(i);
    }
    records_per_fetch_ = fitted.size() < keys.size()
                             ? std::max(static_cast<uint32_t>(fitted.size()), 1U)
                             : std::min(2 * records_per_fetch_, settings_.records_per_fetch);
    return fitted;
  }

  void merge_records(const msg::KeyName& name, const msg::FetchedRecord& mine,
                     const msg::FetchedRecord& theirs, std::vector<Task<>>* merges) {
    // A record that one side cannot read is neither repaired from nor taken for absent. Records of
    // two kinds are never made equal, because one of the two is not what it should be.
    if (mine.answer != Answer::ok || theirs.answer != Answer::ok ||
        !may_merge(mine.record, theirs.record)) {
      has_failed_key_ = true;
      return;
    }
    const Round round = KV_PLANTED(exchange_the_highest_round) ? std::max(mine.round, theirs.round)
                                                               : std::min(mine.round, theirs.round);
    const Record merged = merge(mine.record, theirs.record);
    if (merged != mine.record) merges->push_back(merge_into(kOwn, name, theirs.record, round));
    if (merged != theirs.record) merges->push_back(merge_into(kPeer, name, mine.record, round));
  }

  /// Copies a cp key as a majority of the slots holds it. Otherwise a round must agree on it first.
  void copy_register(const msg::KeyName& name, const Fetches& fetches, size_t i,
                     std::vector<Task<>>* merges) {
    std::vector<RegisterChoice::Replica> replicas;
    for (const auto& [member, told] : std::views::zip(members_, fetches)) {
      replicas.push_back({member, &told.records[i]});
      if (told.records[i].answer != Answer::busy) continue;
      has_failed_key_ = true;
      return;
    }
    const RegisterChoice choices(plan_.slots, replicas, result.met_doubt);
    RegisterChoice::Choice choice = choices.for_both();
    const bool only_refills = choice.fetched == nullptr && plan_.refills_without_rounds;
    if (only_refills) choice = choices.for_own();
    if (choice.fetched == nullptr) {
      // Even a round that a full disk refuses brings the newest record to the own replica.
      if (only_refills || !choices.is_round_refused()) calls_.actions.to_agree.push_back(name);
      lacks_agreement_ = true;
      return;
    }
    result.leaves_peer_behind |= only_refills;
    for (size_t side = kOwn; side <= (only_refills ? kOwn : kPeer); ++side) {
      const msg::FetchedRecord& held = fetches[side].records[i];
      if (held.answer != Answer::ok) {
        has_failed_key_ = true;
      } else if (held.record.ballot < choice.fetched->record.ballot) {
        merges->push_back(merge_into(side, name, choice.fetched->record, choice.round));
      }
    }
  }

  /// If the peer's record was not fetched, `expected` is the own digest. Any other digest, or a
  /// full disk's refusal, leaves open whether the peer has more siblings, so both records are then
  /// fetched.
  Task<> merge_into(size_t side, msg::KeyName name, const Record& record, Round round,
                    std::optional<Hash128> expected = {}) {
    ++result.moved.records;
    result.moved.bytes += name.key.size() + record.value_bytes();
    msg::Merge request;
    request.epoch = plan_.epoch;
    request.time_left = CallOptions().timeout;
    request.keyspace = name.keyspace;
    request.key = name.key;
    request.record = record;
    request.round = round;
    request.tentative = true;
    const msg::Merged told = co_await calls_.ask(members_[side], std::move(request));
    const bool is_peer_full =
        side == kPeer && told.answer == Answer::no_space && !KV_PLANTED(fail_beside_a_full_disk);
    const bool is_skipped = is_peer_full || (salvages() && told.answer == Answer::corrupt);
    result.leaves_peer_behind |= is_peer_full;
    has_failed_key_ |= told.answer != Answer::ok && !is_skipped;
    has_silent_side_ |= told.answer == Calls::kNoAnswer;
    if (expected && (is_peer_full || (told.answer == Answer::ok && told.digest != expected)))
      to_fetch_.push_back({std::move(name)});
  }

  Calls& calls_;
  ExchangePace& pace_;
  ExchangePlan plan_;
  const ExchangeSettings& settings_ = plan_.settings;
  const uint64_t salt_;                                       // Of short hashes, or 0.
  std::vector<MemberNumber> members_{plan_.own, plan_.peer};  // The other slots' holders follow.
  std::array<uint32_t, 2> clients_{};  // The requests that each serves in a second.
  std::optional<TableCopyPlan> table_copy_;
  Differences to_send_, to_fetch_;
  PageSize page_size_;
  uint32_t records_per_fetch_ = settings_.records_per_fetch;  // Fewer while records are large.
  bool has_failed_key_ = false, has_silent_side_ = false, lacks_agreement_ = false;
};

}  // namespace

bool ExchangeResult::peer_lacks_own_damaged_range() const {
  if (KV_PLANTED(wait_for_a_lost_source) && !peer.is_damaged) return false;
  return damage_overlaps(own.gaps, peer.gaps);
}

bool ExchangeResult::peer_is_damaged_in_own_gap() const {
  return damage_overlaps(peer.gaps, own.gaps);
}

Task<ExchangeResult> exchange_partition(Calls& calls, ExchangePace& pace, ExchangePlan plan) {
  Exchange exchange(calls, pace, std::move(plan));
  exchange.result.outcome = co_await exchange.run();
  co_return std::move(exchange.result);
}

}  // namespace kv
