// What clients ask a coordinator, and what it answers. kv-protocol(7) describes these for clients
// in other languages, but leaves the fields that they seldom need to the comments here.
#pragma once

#include <string>
#include <variant>
#include <vector>

#include "libkv/model/keyspace.h"
#include "libkv/protocol/messages/node_messages.h"

namespace kv::msg {

/// The first message on a connection, from either side of any pair of processes; optional. A peer
/// that has said none is served at the base version. Answered by HelloDone.
struct Hello {
  RequestId id = 0;
  uint64_t capabilities = 0;  ///< A set of bits: kTakesPacked, and model/release.h.
  std::string software;       ///< `kv-get 0.2.0`
  std::string padding = {};   ///< A kv-node returns it (peers/probation.h).
  KV_FIELDS(a, b, c, d)
  static constexpr size_t kLaterFields = 1;
};
struct HelloDone {
  RequestId id = 0;
  uint64_t capabilities = 0;
  std::string software;
  MemberNumber member = 0;
  Epoch epoch = 0;
  NodeTime now{};        ///< Of a kv-node.
  uint64_t process = 0;  ///< A random number that the process drew at its start.
  std::string padding = {};
  KV_FIELDS(a, b, c, d, e, f, g, h)
  static constexpr size_t kLaterFields = 3;
};

/// The first message of a frame between daemons (wire/frame_codec.h): the member that sends the
/// frame, and the member that it is for.
struct Envelope {
  MemberNumber from = 0;
  MemberNumber to = 0;
  KV_FIELDS(a, b)
};

/// The answer to a frame that was meant for another member. None of its messages was handled.
struct Misaddressed {
  MemberNumber meant = 0;
  MemberNumber member = 0;  ///< The member that received it.
  KV_FIELDS(a, b)
};

/// A compressed frame (service/packing.h), whose messages stand for this one. Only for peers that
/// have announced kTakesPacked.
struct Packed {
  uint32_t frame_bytes = 0;  ///< Of the frame.
  SharedBytes compressed;    ///< By zstd.
  KV_FIELDS(a, b)
};
inline constexpr uint64_t kTakesPacked = 1;

using kv::Quorum;

/// Answered by PutDone.
struct ClientPut {
  RequestId id = 0;
  Duration time_left{};
  std::string keyspace;
  SharedBytes key;
  PutMode mode = PutMode::over_what_is_there;
  CausalContext context;
  PutId put;
  /// Which try of the client's this is, from 0: each coordinator draws its attempts from its own
  /// stretch, kAttemptsPerTry wide.
  uint32_t try_number = 0;
  bool tombstone = false;
  SharedBytes value;
  Duration ttl{};
  uint8_t w = 0;        ///< 0: the keyspace's.
  bool strict = false;  ///< Beside the keyspace's own.
  /// An earlier try may have been received, and was not refused.
  bool in_doubt = true;
  Duration earlier_left{};  ///< Earlier tries may still be carried out for so long.
  Duration begun_ago{};     ///< The first try was begun so long ago.
  /// When this try's time is over by the client's monotonic clock, as time since its start. A
  /// coordinator that reads another clock goes by time_left alone.
  Duration until{};
  /// The id of that clock, or 0. It is the first 12 hexadecimal digits of the kernel's boot_id,
  /// times 65536, XOR the inode of /proc/self/ns/time.
  uint64_t clock = 0;
  /// A linearizable key is changed only if this holds. The answer is *conflict* if it does not.
  ConditionKind condition = ConditionKind::none;
  Version version{};  ///< For ConditionKind::version.
  /// A coordinator handed it on: where several change one linearizable key, all of them send their
  /// requests to the same one.
  bool handed_on = false;
  /// The versions over which an earlier try, of which nothing is known, may have made the change.
  std::vector<Version> made_over;
  WallTime expires_at{};    ///< In place of `ttl`. 1970: not set.
  uint64_t traced = 0;      ///< Not 0: the client is to be told Traced, too.
  bool takes_word = false;  ///< The client knows the message Underway.
  /// The ballots of the rounds that are known to have made the change.
  std::vector<kv::Ballot> made_in;
  /// A client sets the next field once each earlier try was refused or has listed its rounds. It
  /// then sends all those rounds and the latest `made_over`, which determine the outcome.
  bool has_all_rounds = false;  ///< No other round has made the change, or will.
  Duration queued{};            ///< It has waited this long for its client's window.
  Duration timeout{};           ///< In a retry: the client's time for all tries together.
  /// Unless zero, this is the deadline for a coordinator that cannot use `until`. It is on the
  /// clock `fallback_clock`. If that is 0, it counts from the handshake of the TCP connection.
  Duration fallback_until{};
  uint64_t fallback_clock = 0;
  /// A slow link may deliver the put this much after `fallback_until`. Its client may have retried
  /// it by then, so the replicas are first asked for it. A coordinator clears this if it is unused.
  Duration extension{};
  bool follows_extension = false;  ///< An earlier try was sent with an extension.
  bool restores = false;           ///< It puts a saved sibling back, even beyond siblings_max.
  bool never_expires = false;      ///< It overrides all other times, also the keyspace's.
  /// The expiry of the value that this put edits. It applies if no other time is set, unless the
  /// keyspace's ttl ends later.
  WallTime earlier_expiry{};
  KV_FIELDS(a, b, c, d, e, f, g, h, i, j, k, l, n, o, p, q, r, s, t, u, v, x, y, z, aa, ab, ac, ad,
            ae, af, ag, ah, ai, aj, ak, al)
  static constexpr size_t kLaterFields = 23;
};
inline constexpr Attempt kAttemptsPerTry = 16;

struct PutDone {
  RequestId id = 0;
  Answer answer = Answer::ok;
  std::string detail;  ///< For an answer other than ok: a phrase for the user.
  Epoch epoch = 0;
  uint8_t slots = 0;   ///< Slots that hold it durably.
  uint8_t hints = 0;   ///< Fallbacks, and replicas that refill, that were counted towards W.
  uint8_t needed = 0;  ///< W.
  CausalContext context;
  /// For a linearizable key with the answer *unknown*: what the next try passes on in the fields of
  /// these names, so that its coordinator can find out whether the change was made.
  std::vector<Version> made_over;
  std::vector<kv::Ballot> made_in;
  /// The answer comes from the rounds of a linearizable key. *ok* is then final, whichever try it
  /// answers. With *unknown*, this try has made the change in no round but those of `made_in`.
  /// *conflict* means that neither this try nor an earlier one has made it.
  bool from_rounds = false;
  /// For a ClientTxn that is *ok*: its keys in order, each with its version as the context, and
  /// with its value if that was asked for and exists. For *conflict*: the key whose condition
  /// failed.
  std::vector<KeyRecord> records = {};
  bool was_handed_on = false;  ///< The key is contended, so another coordinator has run the rounds.
  uint64_t old_bytes = 0;      ///< For a lock: the size of the key's value.
  /// For a snapshot's read: the key already had this value when the pass began.
  bool was_unchanged = false;
  KV_FIELDS(a, b, c, d, e, f, g, h, i, j, k, l, n, o, p)
  static constexpr size_t kLaterFields = 7;
};

/// What a transaction does with a key. On the wire: never change.
enum class TxnAction : uint8_t {
  read = 0,
  check = 1,
  put = 2,
  remove = 3,
  probe = 4,  ///< A read that returns an empty value in place of the real one.
  renew = 5,  ///< As PutMode::renewal. The key must exist.
};

struct TxnKey {
  SharedBytes key = {};
  TxnAction action = TxnAction::read;  ///< Only `read` returns the value.
  SharedBytes value = {};
  Duration ttl{};         ///< Zero: the keyspace's.
  WallTime expires_at{};  ///< In place of `ttl`. 1970: not set.
  ConditionKind condition = ConditionKind::none;
  Version version{};           ///< For ConditionKind::version.
  SharedBytes expected = {};   ///< For ConditionKind::value.
  bool never_expires = false;  ///< As in ClientPut.
  WallTime earlier_expiry{};   ///< As in ClientPut.
  KV_FIELDS(a, b, c, d, e, f, g, h, i, j)
  static constexpr size_t kLaterFields = 2;
};

/// Checks all conditions, and reads and changes all keys, at one moment. Answered by PutDone. It
/// must not be sent again while its outcome is unknown, or it may take effect twice.
struct ClientTxn {
  RequestId id = 0;
  Duration time_left{};
  std::string keyspace;
  PutId put;  ///< Becomes the version of every key that is changed.
  std::vector<TxnKey> keys;
  bool takes_word = false;  ///< The client knows the message Underway.
  Duration until{};         ///< As in ClientPut.
  uint64_t clock = 0;       ///< As in ClientPut.
  Duration queued{};        ///< As in ClientPut.
  /// A *hold*: it changes nothing, and its keys stay locked after the reply, whose context names
  /// the hold. So the client can compute a change that meets no conflict. The first key must be one
  /// that it expects to write. Others may break the hold after their patience.
  bool holds = false;
  /// The hold whose locks this transaction takes over. It must name the same keys, with the same
  /// first one. If it changes nothing, it only ends the hold. It may go to any coordinator, and
  /// still needs its conditions, because the hold may be broken. Both need the role write.
  PutId continues = {};
  /// Its writes share a transaction only to save round trips. A backup may contain any of them
  /// without the others, as with puts, so it neither follows nor pauses the transaction.
  bool is_batch = false;
  KV_FIELDS(a, b, c, d, e, f, g, h, i, j, k, l)
  static constexpr size_t kLaterFields = 4;
};

/// A step of a transaction that one coordinator hands to another, because its key is contended.
/// Answered by PutDone. The fields are those of RegisterChange. It is ignored if it comes from a
/// client that has its own key.
struct TxnStep {
  RequestId id = 0;
  KeyspaceId keyspace = 0;
  ChangeVerb verb = ChangeVerb::read;
  SharedIntent intent;
  SharedBytes expected;
  bool returns_value = false;
  ClientPut put;
  uint64_t old_bytes_max = 0;
  KV_FIELDS(a, b, c, d, e, f, g, h)
  static constexpr size_t kLaterFields = 1;
};

/// Numbers a client's frames, in rising order, and comes first in each. A coordinator that stops
/// returns the highest number that it has read, as GOAWAY does in HTTP/2 (RFC 9113, section 6.8).
/// The requests of later frames have had no effect, so the client can send them elsewhere.
struct FrameNumber {
  uint64_t number = 0;
  KV_FIELDS(a)
};

/// Asks another coordinator to hand no more requests on to the sender. It acknowledges that on the
/// connection that carries those requests, so none arrives after the acknowledgement.
struct Stopping {
  MemberNumber sender = 0;
  bool is_acknowledgement = false;
  KV_FIELDS(a, b)
};

/// Answered by GetDone.
struct ClientGet {
  RequestId id = 0;
  Duration time_left{};
  std::string keyspace;
  SharedBytes key;
  uint8_t r = 0;  ///< 0: the keyspace's.
  bool strict = false;
  bool handed_on = false;   ///< As in ClientPut.
  bool takes_word = false;  ///< The client knows the message Underway.
  uint64_t traced = 0;      ///< As in ClientPut.
  Duration until{};         ///< As in ClientPut.
  uint64_t clock = 0;       ///< As in ClientPut.
  Duration queued{};        ///< As in ClientPut.
  Duration timeout{};       ///< In a retry: the time that was left at the first try.
  /// Unless it is 0, the answer is *too_large* if the reply's values together may be larger. A
  /// coordinator of the previous release ignores it, so the client must still take a larger reply.
  uint64_t reply_bytes_max = 0;
  KV_FIELDS(a, b, c, d, e, f, g, h, i, j, k, l, n, o)
  static constexpr size_t kLaterFields = 8;
};

/// The request needs more time, as its record is large or a link is slow: the client shall wait so
/// long.
struct Underway {
  RequestId id = 0;
  Duration time{};
  KV_FIELDS(a, b)
};

/// A thing that a member was asked for, and when: since the coordinator took up the request.
struct TraceStep {
  MemberNumber member = 0;
  std::string what;  ///< `read`, `merge`, …
  Duration asked{};
  Duration answered{};  ///< Zero: not yet.
  Answer answer = Answer::ok;
  KV_FIELDS(a, b, c, d, e)
};
/// Comes before the answer, to a client that wants it.
struct Traced {
  RequestId id = 0;
  Duration took{};
  std::vector<TraceStep> steps;
  KV_FIELDS(a, b, c)
};

struct GetDone {
  RequestId id = 0;
  Answer answer = Answer::ok;  ///< not_found: nothing visible; the context is there all the same.
  std::string detail;
  Epoch epoch = 0;
  uint8_t replicas = 0;  ///< That answered in time.
  uint8_t needed = 0;    ///< R.
  Record record;         ///< Its context, and its visible siblings only.
  /// How many of `replicas` are fallbacks or copies that are not whole. If any, it may be stale.
  uint8_t fallbacks = 0;
  bool hides_equal = false;  ///< Further siblings have the same value as a visible one.
  /// For *too_large*: the `reply_bytes_max` with which to ask again. It may be one replica's size,
  /// which also counts values that have expired or been replaced. So the key need not exist.
  uint64_t needed_bytes = 0;
  KV_FIELDS(a, b, c, d, e, f, g, h, i, j)
  static constexpr size_t kLaterFields = 3;
};

/// How far a watcher has read the changes of one kv-node.
struct ChangeCursor {
  MemberNumber member = 0;
  uint64_t run = 0;
  uint64_t position = 0;
  KV_FIELDS(a, b, c)
};

/// Makes a scan a long poll for the keys that have changed. It waits for a quarter of its time at
/// most. The fields from `epoch` to `cursors` repeat the previous reply, and are empty at first.
struct WatchAsk {
  uint64_t watcher = 0;           ///< A random number of the client's. 0: it is a plain scan.
  std::vector<std::string> keys;  ///< If there are none, the scan's range is watched.
  Epoch epoch = 0;
  KeyspaceId keyspace = 0;
  uint64_t ring = 0;
  std::vector<ChangeCursor> cursors;
  /// The client reads WatchNews::shortage. Otherwise a shortage without news is *unavailable*.
  bool reads_shortage = false;
  bool refuses_shortage = false;  ///< A shortage is *unavailable* at once, even with news.
  KV_FIELDS(a, b, c, d, e, f, g, h)
  static constexpr size_t kLaterFields = 2;
};

struct WatchNews {
  bool is_watch = false;  ///< Always set. Only 0.6.0 reads it.
  std::vector<std::string> keys;
  /// If not empty, why changes may be missing: the client must list the keys again. The cursors are
  /// valid from now on.
  std::string lost;
  uint64_t ring = 0;  ///< Changes when partitions of the watched keys move.
  std::vector<ChangeCursor> cursors;
  /// If not empty, it says which replicas have not answered, so that changes may be unknown here.
  std::string shortage = {};
  KV_FIELDS(a, b, c, d, e, f)
  static constexpr size_t kLaterFields = 1;
};

/// Makes a watch's poll return at once with the keys that have an intent, or have lost one since
/// the cursors. The client reads those keys again (client/transaction_chase.h). Its copy is
/// consistent once a poll that began after the last read returns no key, if two conditions hold for
/// each partition. Its version is unchanged since it was read. For a majority of its slots, both
/// owner and successor have answered that poll, and have not been reset since it was read. On the
/// wire: never change.
enum class IntentPoll : uint8_t {
  none = 0,
  plain = 1,
  pause = 2,   ///< All coordinators are also asked to delay new transactions for a moment.
  resume = 3,  ///< It ends such a pause.
};

/// The members that store one partition.
struct PartitionReplicas {
  uint64_t version = 0;  ///< Changes whenever the partition moves.
  uint8_t majority = 0;  ///< Of the slots.
  Members owners;        ///< By slot.
  Members successors;    ///< By slot: the member to which it moves, or else the owner.
  KV_FIELDS(a, b, c, d)
};

struct IntentNews {
  bool is_known = false;  ///< It answers an IntentPoll. Only 0.6.0 reads it.
  Members answered;       ///< They have reported all of their keys, unless the reply is full.
  Members reset;          ///< Their earlier changes are lost.
  Members outdated;       ///< Always empty.
  std::vector<PartitionReplicas> partitions;  ///< Empty if the poll has named the present ring.
  bool has_more = false;  ///< A member has further keys, so the next poll should follow at once.
  KV_FIELDS(a, b, c, d, e, f)
};

/// Passes IntentPoll::pause or resume on to another coordinator. It has no answer.
struct PauseTransactions {
  KeyspaceId keyspace = 0;
  bool resumes = false;
  KV_FIELDS(a, b)
};

/// This says whether a scan must find every write that was acknowledged with the keyspace's W. On
/// the wire: never change.
enum class Coverage : uint8_t {
  unchecked = 0,   ///< It reads R replicas.
  complete = 1,    ///< It also reads the hints, and fails if unread members could have a write.
  incomplete = 2,  ///< The same, but it then only says so.
};

/// One page of a scan, in key order. Answered by ScanDone.
struct ClientScan {
  RequestId id = 0;
  Duration time_left{};
  std::string keyspace;
  std::string from;  ///< Inclusive.
  std::string to;    ///< Exclusive; empty: no end.
  bool reverse = false;
  bool keys_only = false;
  uint32_t records_max = 0;
  uint8_t r = 0;
  bool strict = false;
  bool takes_word = false;  ///< The client knows the message Underway.
  bool outlined = false;    ///< Outlines replace the values (model/value_outline.h).
  bool everywhere = false;  ///< All replicas are asked that can be, and not only R of them.
  uint64_t traced = 0;      ///< As in ClientPut.
  /// If nothing better answers, copies whose start has no verdict count, as they do for a sloppy
  /// scan. Without `strict`, so do the copies of a partition that has lost all of them.
  bool salvage = false;
  WatchAsk watch = {};
  PartitionSpan span = {};  ///< If set, only the keys of these partitions are wanted.
  Duration until{};         ///< As in ClientPut.
  uint64_t clock = 0;       ///< As in ClientPut.
  Duration queued{};        ///< As in ClientPut.
  IntentPoll intents = IntentPoll::none;
  /// In a span of one partition, only one replica sends values, and the others their outlines.
  bool reads_values_once = false;
  Duration timeout{};  ///< As in ClientGet.
  /// The least that the client accepts. With `complete`, an ap keyspace's R does not apply.
  Coverage coverage = Coverage::unchecked;
  bool shows_equal = false;  ///< Siblings with the same value are all returned.
  /// As in ClientGet, for the page's keys and values together. The page ends before a record that
  /// does not fit. If that is its first one, the answer is *too_large*. A watch ignores it.
  uint64_t reply_bytes_max = 0;
  /// In a cp keyspace, each key is read as a get would read it, and has its version as the context.
  /// Deleted keys are listed, too, without a sibling. With `keys_only`, values are empty. Snapshots
  /// are made of such pages (frontend/range_snapshot.h).
  bool is_agreed = false;
  KV_FIELDS(a, b, c, d, e, f, g, h, i, j, k, l, n, o, p, q, s, t, u, v, w, x, y, z, aa, ab, ac)
  static constexpr size_t kLaterFields = 17;
};

struct ScanDone {
  RequestId id = 0;
  Answer answer = Answer::ok;
  std::string detail;
  Epoch epoch = 0;
  std::vector<KeyRecord> records;  ///< Visible siblings only; none for keys_only.
  bool more = false;               ///< Ask again from `next`.
  std::string next;                ///< The next page's `from` (reverse: its `to`).
  bool outlined = false;
  KeyspaceId keyspace = 0;  ///< Changes when the keyspace is emptied, or dropped and made again.
  /// The number of partitions that were read without a copy that is known to be whole.
  uint32_t doubtful = 0;
  WatchNews watch = {};
  /// The cluster's number of partitions.
  uint32_t partitions = 0;
  /// An unordered scan requests the empty span [1, 1], divides this one, and pages through each
  /// part.
  PartitionSpan span = {};  ///< Those that may have keys of the range, whichever were asked for.
  IntentNews intents = {};
  Coverage coverage = Coverage::unchecked;  ///< If it is `incomplete`, `detail` says why.
  bool has_ttl = false;                     ///< The keyspace has a time to live.
  /// The size of the key and values of the record that did not fit: the first one for *too_large*,
  /// and the one after the page for *ok*. It is 0 if the page has ended for another reason.
  uint64_t needed_bytes = 0;
  /// Only for ClientScan::is_agreed: no replica had a newer map than this when it read its keys.
  Epoch newest_epoch = 0;
  KV_FIELDS(a, b, c, d, e, f, g, h, i, j, k, l, n, o, p, q, r, s)
  static constexpr size_t kLaterFields = 11;
};

}  // namespace kv::msg

namespace kv {

using ClientMessage = std::variant<msg::ClientPut, msg::ClientGet, msg::ClientScan, msg::ClientTxn>;
/// The answer that ends a client's request.
using ClientReply = std::variant<msg::PutDone, msg::GetDone, msg::ScanDone>;

}  // namespace kv
