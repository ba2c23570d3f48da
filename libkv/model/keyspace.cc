#include "libkv/model/keyspace.h"

#include <algorithm>

#include "libkv/base/limits.h"

namespace kv {

namespace {

bool is_name_character(char c) {
  return (c >= 'A' && c <= 'Z') || (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '_' ||
         c == '.' || c == '-';
}

}  // namespace

const char* to_string(Quorum quorum) {
  switch (quorum) {
    case Quorum::keyspace:
      break;
    case Quorum::each:
      return "each-quorum";
    case Quorum::local:
      return "local-quorum";
    case Quorum::majority:
      return "quorum";
    case Quorum::all:
      return "all";
  }
  return "keyspace";
}

std::string to_string(const QuorumSetting& setting) {
  return setting.by_dc ? to_string(*setting.by_dc) : std::to_string(setting.number);
}

bool is_keyspace_name(const std::string& name) {
  return !name.empty() && name.size() <= limits::keyspace_name_bytes_max && name[0] != '-' &&
         name[0] != '.' && std::all_of(name.begin(), name.end(), is_name_character);
}

}  // namespace kv
