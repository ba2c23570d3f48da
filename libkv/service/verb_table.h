// Lookup in a daemon's table of admin verbs (protocol/messages/admin_messages.h). Pure.
//
// Clients ask coordinators, so the table in coordinator/admin_desk.cc has every verb that a client
// can use, with its role and its handler. The other daemons take requests only from members, and
// their tables have a handler for each verb that a coordinator passes on.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "libkv/protocol/messages/admin_messages.h"

namespace kv {

/// Returns the row with this `name`, or null.
template <typename Row, size_t kRows>
const Row* find_verb(const Row (&table)[kRows], std::string_view name) {
  for (const Row& row : table)
    if (row.name == name) return &row;
  return nullptr;
}

/// The response of `daemon`, such as "kv-node", to a verb that is not in its table.
inline msg::Told unknown_verb(const char* daemon, const msg::Ask& ask) {
  return {ask.id, Answer::invalid, std::string(daemon) + " knows no verb " + ask.verb, {}};
}

}  // namespace kv
