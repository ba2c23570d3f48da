#include "libkv/protocol/endpoint_check.h"

#include "libkv/base/planted.h"

namespace kv {

void EndpointCheck::on_map(const std::string& mapped) {
  if (mapped == mapped_) return;
  mapped_ = mapped;
  ++endpoints_seen_;
  answered_ = Answered::nobody;
  next_probe_ = {};
}

std::optional<msg::Hello> EndpointCheck::on_tick(Instant now) {
  if (now < next_wake()) return std::nullopt;
  next_probe_ = now + kProbeInterval;
  return msg::Hello{probe_id(), 0, ""};
}

bool EndpointCheck::on_answer(const msg::HelloDone& answer, Instant now) {
  if (answer.id != probe_id()) return false;
  if (answer.member != self_) return true;
  answered_ = answer.process == process_ ? Answered::itself : Answered::rival;
  answered_at_ = now;
  if (answered_ == Answered::itself) next_probe_ = now + kConfirmedInterval;
  return true;
}

bool EndpointCheck::is_displaced() const {
  if (mapped_.empty() || KV_PLANTED(serve_from_a_copy)) return false;
  if (answered_ == Answered::nobody) return configured_ != mapped_ || is_elsewhere_;
  return answered_ == Answered::rival;
}

bool EndpointCheck::has_rival(Instant now) const {
  return answered_ == Answered::rival && now - answered_at_ < 3 * kProbeInterval;
}

std::string EndpointCheck::why_displaced(Instant now) const {
  const std::string number = std::to_string(self_);
  if (has_rival(now))
    return "another process answers as member " + number + " at " + mapped_ +
           ", the address in the cluster map: stop one of the two";
  if (cannot_reach_itself(now))
    return "its address " + mapped_ +
           " does not lead to it: correct the host name or the route, or stop it if it is a clone "
           "of member " +
           number;
  return "it listens at " + configured_ + ", but the cluster map has " + mapped_ +
         ", which does not lead to it: correct kv.toml or the name, or, if member " + number +
         " has moved, run kv-member endpoint (kv-recover if most members have)";
}

}  // namespace kv
