// Which operation of a coordinator runs the rounds of which linearizable key, and from which record
// the next one can go on without preparing (coordinator/cp/register_machine.h).
//
// Leads take a bounded memory: the least recent ones are forgotten, which costs a trip.
#pragma once

#include <list>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>

#include "libkv/coordinator/cp/register_machine.h"

namespace kv {

class RegisterDesk {
 public:
  static std::string name_of(KeyspaceId keyspace, BytesView key);

  /// 0: none does.
  uint64_t running(const std::string& name) const {
    const auto found = places_.find(name);
    return found == places_.end() ? 0 : found->second->operation;
  }
  /// Takes the lead that was kept, if any.
  std::optional<RegisterLead> begun(const std::string& name, uint64_t operation);
  /// REQUIRES: begun() was called for the name.
  void ended(const std::string& name, std::optional<RegisterLead> lead);

 private:
  /// A key has either an operation or a lead. Its entry moves between the two lists, so a key that
  /// is written again allocates nothing here.
  struct Entry {
    std::string name;
    uint64_t operation = 0;
    std::optional<RegisterLead> lead = {};
  };
  using Entries = std::list<Entry>;

  Entries running_;
  Entries leads_;                                                   ///< The most recent first.
  size_t bytes_ = 0;                                                ///< Of these.
  std::unordered_map<std::string_view, Entries::iterator> places_;  ///< By the entries' names.
};

}  // namespace kv
