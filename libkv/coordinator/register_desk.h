// Which operation of a coordinator runs the rounds of which linearizable key, and from which record
// the next one can go on without preparing (coordinator/cp/register_machine.h).
//
// Leads take a bounded memory: the least recent ones are forgotten, which costs a trip.
#pragma once

#include <list>
#include <optional>
#include <string>
#include <unordered_map>
#include <utility>

#include "libkv/coordinator/cp/register_machine.h"

namespace kv {

class RegisterDesk {
 public:
  static std::string name_of(KeyspaceId keyspace, BytesView key) {
    return std::to_string(keyspace) + '/' + std::string(key);
  }

  /// 0: none does.
  uint64_t running(const std::string& name) const {
    const auto found = running_.find(name);
    return found == running_.end() ? 0 : found->second;
  }
  /// Takes the lead that was kept, if any.
  std::optional<RegisterLead> begun(const std::string& name, uint64_t operation);
  void ended(const std::string& name, std::optional<RegisterLead> lead);

 private:
  using Lead = std::pair<std::string, RegisterLead>;

  std::unordered_map<std::string, uint64_t> running_;
  std::list<Lead> leads_;  ///< The most recent first.
  size_t bytes_ = 0;       ///< Of these.
  std::unordered_map<std::string, std::list<Lead>::iterator> places_;
};

}  // namespace kv
