// The spelling of lists, endpoints and words in the environment and on command lines. Pure.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "libkv/base/result.h"

namespace kv {

/// The words between commas and spaces.
std::vector<std::string> split_list(std::string_view text);

/// invalid, naming them all, unless `text` is one of `choices`.
Status check_choice(std::string_view text, const std::vector<std::string>& choices);

/// invalid unless `text` is `ipc://` with an absolute path that fits a socket address, or
/// `tcp://host:port` with a port of 1…65535.
Status check_endpoint(std::string_view text);

/// Returns true if `text` is not empty, and has only letters, digits, `_`, `-` and `.`.
bool is_label_text(std::string_view text);

/// `dc=dc1,rack=r1`. Names and values must pass is_label_text().
Result<std::map<std::string, std::string>> parse_labels(std::string_view text);

}  // namespace kv
