#include "libkv/protocol/status_fields.h"

#include <utility>

namespace kv {

std::vector<std::string_view> status_path(std::string_view name) {
  std::vector<std::string_view> path;
  const auto enter = [&](std::string_view object) {
    if (!name.starts_with(object) || !name.substr(object.size()).starts_with('_')) return false;
    path.push_back(object);
    name.remove_prefix(object.size() + 1);
    return true;
  };
  if (enter("storage"))
    for (const char* object :
         {"memory", "reads", "written", "amplification", "compaction", "waits", "delays"})
      if (enter(object)) break;
  path.push_back(name);
  return path;
}

void set_status_field(std::string_view name, Report value, Report* status) {
  if (value.is_null()) return;
  Report* field = status;
  for (const std::string_view key : status_path(name)) field = &(*field)[key];
  *field = std::move(value);
}

Report only_if(bool is_reported, Report value) {
  return is_reported ? std::move(value) : Report();
}

Report unless_empty(Report list) {
  return list.elements().empty() ? Report() : std::move(list);
}

Report measured_by(uint64_t (*measure)()) {
  return measure != nullptr ? Report(measure()) : Report();
}

}  // namespace kv
