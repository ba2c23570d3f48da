// One exchange of anti-entropy: makes a partition's copies at two members equal, moving only what
// differs.
//
//   nodes of both trees below the root ──▶ children of those that differ ──▶ … ──▶ differing leaves
//        ──▶ the own keys of those, page by page
//        ──▶ the peer's that are not alike, and which of the own ones it lacks
//        ──▶ own records that are newer merged into the peer's copy
//        ──▶ the others from both ──▶ each merged into the other's copy ──▶ done
//
// Where the own copy has far fewer keys, the peer's is first copied into it as tables
// (table_copy.h), or else streamed (partition_stream.h). The descent then begins anew.
//
// To list keys a kv-node walks over its whole copy, and puts that are on their way make leaves
// differ for a moment. So an exchange can only look which leaves differ, if they are few, and a
// later one mends no others.
//
// The peer tells the newest timestamp of each record. If the own record is newer, it is sent at
// once, and the older one does not travel. The peer answers with the digest of the merged record:
// if that is not the own record's, the peer had more siblings, and both records are fetched.
//
// A linearizable key is copied only as a majority of the slots holds it: the other slots are
// asked, too. Where none is held so, or one copy has more, a round is to agree on it first.
//
// A copy with a damaged block has no tree. Then the exchange is a *salvage*: it compares all keys
// that both can list, skips those that one side cannot read, and ends as `salvaged`.
//
// A peer whose disk is full refuses values. The exchange goes on, and takes all that the peer has.
//
// Beside clients it rests between two fetches (pace.h). On a slow link it fetches fewer records at
// once (page_size.h), and waits for as long as bytes move.
//
// Pure. Ends as `equal` (every record that differed when it was listed is durably merged at both),
// `in_doubt` (it was to doubt a few, and few differ) or `failed` (no answer in time, a refusal, a
// corrupt record): then it is tried again later.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "libkv/model/transfers.h"
#include "libkv/repair/machines/page_size.h"
#include "libkv/repair/machines/partition_stream.h"
#include "libkv/repair/machines/register_choice.h"
#include "libkv/repair/machines/repair_actions.h"
#include "libkv/repair/machines/table_copy.h"

namespace kv {

class PartitionExchange {
 public:
  enum class State { running, equal, in_doubt, salvaged, failed };
  struct Settings {
    Duration answer_timeout = 5s;
    uint32_t keys_per_page = 1000;
    uint32_t records_per_fetch = 64;
    size_t doubted_max = 64;  ///< Leaves that puts on their way may make differ.
    /// The own copy gets a stream if it lacks so many keys, and an eighth of them.
    uint64_t stream_from = 256;
    uint32_t records_beside_clients = 256;      ///< In a page of a stream.
    uint32_t records_per_copied_page = 16'384;  ///< 0: partitions are not copied as tables.
    /// A listing of keys reads at most so much, so that its time does not grow with the partition.
    uint64_t walk_bytes_max = 32u << 20;
  };
  using Slots = PartitionSlots;
  PartitionExchange(PartitionKey partition, MemberNumber self, MemberNumber peer, Epoch epoch,
                    Slots slots, RepairRequestIds* ids, Settings settings, Instant now);

  /// A few leaves are not to be mended though they differ; before start().
  void doubt_a_few() { doubts_ = true; }
  /// Hashes of four bytes do: where they miss a difference, the next exchange finds it. For copies
  /// that are not known to lack anything; before start().
  void shorten_hashes() { salt_ = ids_->next(); }
  /// `leaves`: sorted. Only these are looked at. REQUIRES: shorten_hashes() was called.
  void mend_only(std::vector<uint32_t> leaves);
  /// Allows a table copy; call it before start(). `pace` must outlive it.
  void copy_tables_at(CopyPace* pace) { copy_pace_ = pace; }
  void start(RepairActions* actions);
  /// While this is set, own records that are newer are left for the peer's kv-repair to fetch.
  void let_peer_fetch(bool does) { peer_fetches_ = does; }
  /// True if any record was left so. Then `equal` proves nothing.
  bool is_partial() const { return is_partial_; }
  /// Where no majority holds a linearizable key, it is enough that the own replica gets the newest
  /// record. REQUIRES: if it has lost data, it takes part in no round until it has been compared
  /// after a change of the row.
  void refill_without_rounds() { refills_without_rounds_ = true; }
  /// True if the peer was not given some records, because of a full disk. Then `equal` means only
  /// that the own copy has all that the peer has.
  bool leaves_peer_behind() const { return leaves_peer_behind_; }

  PartitionKey partition() const { return partition_; }
  MemberNumber peer() const { return peer_; }
  State state() const { return state_; }
  /// REQUIRES: in_doubt.
  const std::vector<uint32_t>& differing_leaves() const { return differing_; }
  uint64_t records_streamed() const {
    return (stream_ ? stream_->records_moved() : 0) + (copy_ ? copy_->records_moved() : 0);
  }
  uint64_t records_moved() const { return records_moved_ + records_streamed(); }
  /// Of their keys and values.
  uint64_t bytes_moved() const {
    return bytes_moved_ + (stream_ ? stream_->bytes_moved() : 0) +
           (copy_ ? copy_->bytes_moved() : 0);
  }
  /// The peer's copy lacked something that it once had.
  bool peer_refills() const { return sides_[1].refills; }
  /// True if the start of one of the two has no verdict. Its directory may yet be replaced
  /// unnoticed, so it proves nothing that they are equal.
  bool met_doubt() const { return met_doubt_; }
  /// True if it failed because the own copy's damage cannot be skipped, and the peer's is whole.
  bool cannot_skip_own_damage() const { return cannot_skip_ && !sides_[1].is_damaged; }
  /// True if it failed, but made all keys equal except linearizable ones that await a round.
  bool only_lacks_agreement() const { return only_lacks_agreement_; }
  bool peer_is_damaged() const { return sides_[1].is_damaged; }
  bool is_link_slow() const { return page_size_.is_link_slow(); }
  /// After a salvage: the peer takes no part in rounds for linearizable keys.
  bool peer_is_silent() const { return sides_[1].refills || sides_[1].is_silent; }
  /// After a salvage: the peer is damaged in, or has lost, a range in which the own copy is
  /// damaged.
  bool peer_lacks_own_damaged_range() const;
  /// After a salvage: the peer is damaged in a range that the own copy has lost or cannot read.
  bool peer_is_damaged_in_own_gap() const;
  struct Trip {
    MemberNumber member = 0;
    Duration time{};
  };
  /// Returns who answered last, and how long that took.
  const Trip& last_trip() const { return last_trip_; }
  /// Whether the answer with this id is awaited here.
  bool awaits(msg::RequestId id) const {
    return (copy_ && copy_->awaits(id)) || stream_awaits(id) || awaited_.count(id) != 0;
  }

  void on_leaves(const msg::TreeLeavesTold& answer, Instant now, RepairActions* actions);
  void on_keys(msg::LeafKeysTold answer, Instant now, RepairActions* actions);
  void on_fetched(msg::Fetched answer, Instant now, RepairActions* actions);
  void on_page(msg::StreamPageTold answer, Instant now, RepairActions* actions);
  void on_merged(const msg::Merged& answer, Instant now, RepairActions* actions);
  /// Takes an answer for the table copy.
  template <typename Told>
  void on_copy(Told answer, Instant now, RepairActions* actions) {
    if (!copy_ || !copy_->awaits(answer.id)) return;
    last_answer_ = now;
    copy_->on(std::move(answer), now, actions);
    if (copy_->has_ended()) descend_again(actions);
  }
  void on_tick(Instant now, RepairActions* actions);
  void on_transfers(const Transfers& transfers);
  /// When it goes on after a rest; far away while it does not rest.
  Instant next_wake() const;

 private:
  struct Side {
    MemberNumber member;
    std::optional<msg::TreeLeavesTold> nodes;
    std::optional<msg::LeafKeysTold> keys;
    std::optional<msg::Fetched> fetched;
    bool refills = false;
    uint32_t clients = 0;  ///< Their requests in a second, as it last told.
    bool is_damaged = false, is_silent = false;
    std::vector<msg::Gap> gaps = {};
  };
  using Name = std::pair<KeyspaceId, std::string>;
  /// A key whose own record may be newer than the peer's.
  struct Candidate {
    msg::KeyName name;
    WallTime theirs;  ///< The peer's newest timestamp; older than any if it has no record.
  };

  Side* answered(msg::RequestId id, Instant now);
  std::span<Side> compared() { return std::span(sides_).first(2); }
  template <typename M>
  msg::RequestId ask(Side& side, M message, RepairActions* actions);
  void ask_nodes(RepairActions* actions);
  /// The nodes that are compared now are told by short hashes.
  bool asks_short() const { return salt_ != 0 && (level_ != 0 || suspected_); }
  bool normalize(msg::TreeLeavesTold* told) const;
  void compare_nodes(RepairActions* actions);
  bool salvages() const { return sides_[0].is_damaged || sides_[1].is_damaged; }
  void begin_salvage(RepairActions* actions);
  void note_gaps(Side& side, const msg::LeafKeysTold& answer);
  bool begin_stream(RepairActions* actions);
  void descend_again(RepairActions* actions);
  bool stream_awaits(msg::RequestId id) const { return stream_ && stream_->awaits(id); }
  void after_stream_step(Instant now, RepairActions* actions);
  void take_differing_leaves(RepairActions* actions);
  void ask_own_keys(RepairActions* actions);
  void ask_peers_keys(RepairActions* actions);
  msg::LeafKeys next_page() const;
  void compare_keys(RepairActions* actions);
  void end_fetch(Instant now, RepairActions* actions);
  void fetch_next(RepairActions* actions);
  void leave_out_awaited_slots();
  void use_fetched(Instant now, RepairActions* actions);
  bool did_not_fit(size_t index) const;
  void adapt_fetch_size();
  void send_newer(RepairActions* actions);
  void merge_fetched(RepairActions* actions);
  bool ask_other_slots(RepairActions* actions);
  void level_register(size_t index, RepairActions* actions);
  msg::RequestId send_merge(Side& to, const msg::KeyName& name, const Record& record, Round round,
                            RepairActions* actions);

  const PartitionKey partition_;
  const MemberNumber peer_;
  const Epoch epoch_;
  RepairRequestIds* const ids_;
  const Settings settings_;
  State state_ = State::running;
  Instant last_answer_;
  Instant busy_until_{};  ///< Of the connections over which it awaits answers.
  PageSize page_size_;
  uint32_t records_per_fetch_ = settings_.records_per_fetch;  ///< Fewer while records are large.
  Slots slots_;
  std::vector<Side> sides_;  ///< The two that are compared, then the other slots' owners.
  struct Awaited {
    size_t side = 0;
    Instant sent{};
  };
  std::map<msg::RequestId, Awaited> awaited_;
  Trip last_trip_;
  uint8_t level_ = 1;                    ///< Of the nodes that are compared; 0: leaves are.
  uint64_t salt_ = 0;                    ///< Of short hashes; 0: they are whole.
  std::vector<uint32_t> differing_{0u};  ///< Nodes of the level above; at last, leaves.
  std::optional<std::vector<uint32_t>> suspected_;  ///< Absent: any leaf that differs is mended.
  std::optional<PartitionStream> stream_;  ///< It stays when it has ended: there is no second.
  std::optional<TableCopy> copy_;          ///< The same holds for it.
  CopyPace* copy_pace_ = nullptr;
  Name after_;
  Name page_end_;
  bool more_keys_ = false;
  std::vector<Candidate> to_send_;
  std::vector<msg::KeyName> to_fetch_;
  // The present fetch: candidates, from the own copy alone, or other keys, from both.
  std::vector<Candidate> candidates_;
  std::vector<msg::KeyName> fetching_;
  struct Sent {
    msg::KeyName name;
    Hash128 digest;
  };
  std::map<msg::RequestId, Sent> sent_;  ///< Newer records on their way to the peer.
  size_t merges_waiting_ = 0;
  Instant fetch_began_{};
  std::optional<Instant> rests_until_;
  bool doubts_ = false;  ///< It was told to doubt a few leaves.
  bool failed_once_ = false;
  bool lacks_agreement_ = false, only_lacks_agreement_ = false;
  bool peer_fetches_ = false, is_partial_ = false;
  bool refills_without_rounds_ = false, leaves_peer_behind_ = false;
  bool met_doubt_ = false;
  bool cannot_skip_ = false;
  uint64_t records_moved_ = 0, bytes_moved_ = 0;
};

}  // namespace kv
