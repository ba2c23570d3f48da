// How a put or a get has a repair kept: a member that holds the record notes that others are to get
// its partition's copy made equal.
#pragma once

#include <utility>

#include "libkv/coordinator/plan/coordinator_actions.h"
#include "libkv/coordinator/plan/coordinator_plan.h"

namespace kv {

/// Returns the request's id.
inline msg::RequestId send_owe(const Plan& plan, MemberNumber holder, msg::Members members,
                               const Step& step) {
  msg::Owe owe;
  owe.id = step.ids.draw();
  owe.epoch = plan.epoch();
  owe.partitions = {plan.list.partition};
  owe.members = std::move(members);
  const msg::RequestId id = owe.id;
  step.send(holder, std::move(owe));
  return id;
}

}  // namespace kv
