#include "libkv/command/lock/lease.h"

#include <algorithm>
#include <array>

#include <unistd.h>

#include "libkv/cli/units.h"
#include "libkv/command/admin/keyspaces.h"
#include "libkv/command/report_path.h"
#include "libkv/frontend/answers.h"
#include "libkv/frontend/put_ttl.h"
#include "libkv/model/ttl.h"

namespace kv {

namespace {

constexpr const char* kFenceSuffix = ":fence";
constexpr const char* kLeftSuffix = ", which has finished and used --hold";

Duration time_until(Instant limit, Clock& clock, Duration longest) {
  // The last attempt of a wait begins at its limit.
  constexpr Duration kShortest = 100ms;
  return std::min(longest, std::max(limit - clock.now(), kShortest));
}

std::string host_name() {
  std::array<char, 256> name{};
  return ::gethostname(name.data(), name.size() - 1) == 0 ? name.data() : "unknown";
}

}  // namespace

Lease::Lease(Session& session, std::string key, Duration ttl)
    : session_(&session),
      key_(std::move(key)),
      holder_(host_name() + ", process " + std::to_string(::getpid()) + ", id " +
              std::to_string(session.client().next_put_id().client)),
      ttl_(ttl) {}

Result<Lease> Lease::open(Session& session, std::string key, Duration ttl, Instant limit) {
  const std::string& name = session.settings().keyspace;
  KV_ASSIGN(const Report all,
            list_keyspaces(session.client(), session.clock(),
                           time_until(limit, session.clock(), session.settings().timeout)));
  const Result<Report> keyspace = keyspace_of(all, name);
  if (!keyspace || text_at(*keyspace, {"kind"}) != "cp")
    return fail(ErrorKind::invalid,
                (keyspace ? "keyspace " + name + " is not cp" : "no keyspace " + printable(name)) +
                    ": create one with kv-keyspace create locks --kind cp, and name it with "
                    "--keyspace");
  Lease lease(session, std::move(key), ttl);
  lease.keyspace_has_ttl_ = has_ttl(*keyspace);
  return lease;
}

/// Short enough that a renewal can be tried more than once in time.
Duration Lease::timeout() const {
  return std::min(session_->settings().timeout, std::max<Duration>(ttl_ / 5, 1s));
}

Result<std::optional<Lease::Stored>> Lease::read(const std::string& key, Instant limit) {
  auto get = session_->request<msg::ClientGet>();
  get.key = SharedBytes::copy_of(key);
  get.time_left = time_until(limit, session_->clock(), timeout());
  const msg::GetDone got = session_->client().get(std::move(get));
  if (got.answer == Answer::not_found && got.detail.empty()) return std::nullopt;
  if (got.answer != Answer::ok) return fail(error_of_read(got.answer, got.detail));
  const std::optional<Version> version = version_in(got.record.context);
  if (!version) return fail(ErrorKind::invalid, "the keyspace is no longer cp");
  const Sibling& sibling = got.record.siblings.at(0);
  return Stored{std::string(sibling.value.view()), *version, sibling.timestamp};
}

/// Without a version, the key must be absent.
msg::ClientPut Lease::put_if(const std::string& key, const std::optional<Version>& version) {
  auto put = session_->request<msg::ClientPut>();
  put.put = session_->client().next_put_id();
  put.key = SharedBytes::copy_of(key);
  put.time_left = timeout();
  put.condition = version ? ConditionKind::version : ConditionKind::absent;
  put.version = version.value_or(Version{});
  return put;
}

Result<Version> Lease::send(msg::ClientPut put) {
  const Version version = put.put;
  const msg::PutDone done = session_->client().put(std::move(put));
  if (done.answer != Answer::ok) return fail(error_of_change(done.answer, done.detail));
  return version_in(done.context).value_or(version);
}

Status Lease::write_lock(const std::optional<Version>& version) {
  msg::ClientPut put = put_if(key_, version);
  put.value = SharedBytes(left_for_ ? holder_ + kLeftSuffix : holder_);
  put.ttl = carried_ttl(left_for_.value_or(ttl_));
  const Instant sent = session_->clock().now();
  may_hold_ = true;
  KV_ASSIGN(version_, send(std::move(put)));
  renewed_at_ = sent;
  return {};
}

Status Lease::raise_fence() {
  const std::string key = key_ + kFenceSuffix;
  KV_ASSIGN(const std::optional<Stored> stored, read(key));
  const Result<uint64_t> last = stored ? parse_number(stored->value) : uint64_t{0};
  if (!last || *last == UINT64_MAX)
    return fail(ErrorKind::invalid, "the key " + printable(key) +
                                        " is the lock's fence, and does not hold a number: use "
                                        "another name for the lock");
  // The lock was just written, so its timestamp is the cluster's time, whatever this host's is.
  KV_ASSIGN(const std::optional<Stored> lock, read(key_));
  if (!lock || lock->value != holder_)
    return fail(ErrorKind::unavailable, "the lock was lost before its fence could be raised");
  const auto now =
      static_cast<uint64_t>(std::max<int64_t>(lock->written.time_since_epoch() / 1us, 0));
  const uint64_t next = std::max(*last + 1, now);
  msg::ClientPut put = put_if(key, stored ? std::optional(stored->version) : std::nullopt);
  put.value = SharedBytes(std::to_string(next));
  if (keyspace_has_ttl_) set_expiry({.never = true}, &put);
  if (const Result<Version> sent = send(std::move(put)); !sent) {
    // A put of an earlier holder may have arrived late.
    const bool is_conflict = sent.error().kind == ErrorKind::conflict;
    return fail(is_conflict ? ErrorKind::unavailable : sent.error().kind, sent.error().what);
  }
  fence_ = next;
  return {};
}

Status Lease::acquire(Instant limit) {
  KV_ASSIGN(std::optional<Stored> stored, read(key_, limit));
  while (!stored || stored->value == holder_) {
    // The fence may have other replicas. Without them, taking the lock would only mislead others.
    if (const auto fence = read(key_ + kFenceSuffix, limit); !fence)
      return fail(fence.error().kind,
                  "its fence " + printable(key_ + kFenceSuffix) + ": " + fence.error().what);
    const Status written = write_lock(stored ? std::optional(stored->version) : std::nullopt);
    if (written) {
      KV_TRY(raise_fence());
      // Had the lock expired meanwhile, its next holder might have a lower fence.
      return renew();
    }
    if (written.error().kind != ErrorKind::conflict) return written;
    KV_ASSIGN(stored, read(key_));
  }
  return fail(ErrorKind::conflict, "the lock is held by " + printable(stored->value));
}

Status Lease::renew() {
  for (;;) {
    Status written = write_lock(version_);
    if (written || written.error().kind != ErrorKind::conflict) return written;
    KV_ASSIGN(const std::optional<Stored> stored, read(key_));
    if (!stored) return fail(ErrorKind::conflict, "it has expired, or was deleted");
    if (stored->value != holder_ && stored->value != holder_ + kLeftSuffix)
      return fail(ErrorKind::conflict, "the lock is held by " + printable(stored->value));
    version_ = stored->version;
  }
}

Status Lease::leave_taken(Duration time) {
  left_for_ = std::min<Duration>(time + kClockError, kTtlMax);
  return renew();
}

Status Lease::release() {
  if (!may_hold_) return {};
  for (;;) {
    KV_ASSIGN(const std::optional<Stored> stored, read(key_));
    if (!stored || stored->value != holder_) return {};
    msg::ClientPut put = put_if(key_, stored->version);
    put.tombstone = true;
    const Result<Version> sent = send(std::move(put));
    if (sent) return {};
    if (sent.error().kind != ErrorKind::conflict) return fail(sent.error());
  }
}

}  // namespace kv
