// What a coordinator answered, as the errors and exit codes that users know. Pure.
#pragma once

#include <string>

#include "libkv/base/result.h"
#include "libkv/protocol/messages/answer.h"

namespace kv {

/// REQUIRES: answer is not ok. `detail` is the coordinator's own phrase, if it sent one.
Error error_of(Answer answer, const std::string& detail);

/// The same of a get or scan: not_found with a phrase means that there is no such keyspace, which
/// is `invalid`.
Error error_of_read(Answer answer, const std::string& detail);

/// The same of a change, which never asks whether a key is there. An answer that is not known here
/// may mean that it was made.
Error error_of_change(Answer answer, const std::string& detail);

}  // namespace kv
