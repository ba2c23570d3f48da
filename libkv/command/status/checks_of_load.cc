// The checks for an overload, and for members that do their part badly.
#include "libkv/command/status/checks.h"
#include "libkv/command/status/cluster_traffic.h"
#include "libkv/command/status/impairments.h"

namespace kv {

namespace {

/// Those of a member that does not answer are left to check_hard_to_reach().
void add_impairments(Inspection& in, Impairment::Cause cause) {
  for (Impairment& each : impairments(in.survey))
    if (each.cause == cause && !is_elsewhere(in.survey, surveyed(in.survey, each.member)))
      in.add({{each.member}, std::move(each.text), "", in.own_recipe()});
}

}  // namespace

void check_overload(Inspection& in) {
  if (const std::optional<std::string> text = overload_text(in.survey))
    in.add({traffic_of(in.survey).overloaded, *text, "",
            "kv-top --clients, kv-top --keys, and " + in.own_recipe()});
}

void check_connection_limits(Inspection& in) {
  add_impairments(in, Impairment::Cause::connections);
}

void check_lossy_links(Inspection& in) {
  add_impairments(in, Impairment::Cause::link);
}

void check_slow_members(Inspection& in) {
  add_impairments(in, Impairment::Cause::slow);
}

void check_stuck_logs(Inspection& in) {
  add_impairments(in, Impairment::Cause::log);
}

}  // namespace kv
