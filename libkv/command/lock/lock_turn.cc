#include "libkv/command/lock/lock_turn.h"

#include "libkv/cli/units.h"

namespace kv {

namespace {

/// A claim is this text, the waiter's id, `, waited ms `, and a number. Stored: never change.
constexpr std::string_view kClaimPrefix = "kv-lock waiter ";
constexpr Duration kClaimTtl = 3s, kClaimRenewal = 500ms, kClaimTimeout = 1s;

}  // namespace

LockTurn::LockTurn(Session& session, const std::string& lock)
    : session_(session),
      key_(lock + ":waiter"),
      name_(std::string(kClaimPrefix) + std::to_string(session.client().next_put_id().client) +
            ","),
      began_(session.clock().now()) {}

std::optional<uint64_t> LockTurn::read_claim(Duration time) {
  auto get = session_.request<msg::ClientGet>();
  get.key = key_;
  get.time_left = std::min(get.time_left, time);
  const msg::GetDone got = session_.client().get(std::move(get));
  version_.reset();
  has_claim_ = false;
  may_write_ = got.answer == Answer::not_found;
  if (got.answer != Answer::ok) return std::nullopt;
  const BytesView value = got.record.siblings.at(0).value.view();
  const Result<uint64_t> waited_ms = parse_number(value.substr(value.rfind(' ') + 1));
  // Any other value is not ours to replace.
  if (!value.starts_with(kClaimPrefix) || !waited_ms) return std::nullopt;
  version_ = version_in(got.record.context);
  may_write_ = true;
  has_claim_ = value.starts_with(name_);
  return *waited_ms;
}

bool LockTurn::may_take_lock() {
  const std::optional<uint64_t> waited_ms = read_claim(kClaimTimeout);
  if (!waited_ms) return true;
  // The claimant has waited longer than it says, by the time since its last renewal.
  const Duration lead = session_.clock().now() - began_ - 2 * kClaimRenewal;
  return has_claim_ || std::cmp_greater(lead / 1ms, *waited_ms);
}

msg::ClientPut LockTurn::conditional_put(Duration time) {
  auto put = session_.request<msg::ClientPut>();
  put.put = session_.client().next_put_id();
  put.key = key_;
  put.time_left = std::min(put.time_left, time);
  put.condition = version_ ? ConditionKind::version : ConditionKind::absent;
  put.version = version_.value_or(Version{});
  return put;
}

void LockTurn::claim() {
  const Instant now = session_.clock().now();
  if (!may_write_ || (has_claim_ && now - claimed_at_ < kClaimRenewal)) return;
  msg::ClientPut put = conditional_put(kClaimTimeout);
  put.value = SharedBytes(name_ + " waited ms " + std::to_string((now - began_) / 1ms));
  put.ttl = kClaimTtl;
  has_sent_claim_ = true;
  const msg::PutDone done = session_.client().put(std::move(put));
  has_claim_ = done.answer == Answer::ok;
  version_ = version_in(done.context);
  claimed_at_ = now;
}

void LockTurn::withdraw(Duration time) {
  if (!std::exchange(has_sent_claim_, false)) return;
  const Instant end = session_.clock().now() + std::min(time, kClaimTimeout);
  // The claim may be stored although its write or the last read of it has timed out.
  for (Duration left; (left = end - session_.clock().now()) > Duration::zero();) {
    if (!has_claim_) {
      read_claim(left);
      if (!has_claim_) return;
      continue;
    }
    has_claim_ = false;
    msg::ClientPut put = conditional_put(left);
    put.tombstone = true;
    if (session_.client().put(std::move(put)).answer != Answer::conflict) return;
  }
}

}  // namespace kv
