#include "libkv/frontend/missing_keyspace.h"

#include "libkv/cli/message.h"

namespace kv {

bool lacks_keyspace(Answer answer, const std::string& detail) {
  // Without a phrase it is the key that is not there.
  return answer == Answer::not_found && !detail.empty();
}

Error missing_keyspace(const std::string& name) {
  const std::string shown = printable(name);
  return {ErrorKind::invalid,
          "no keyspace " + shown + ": kv-keyspace create " + shown + " makes it",
          ErrorCode::no_keyspace};
}

}  // namespace kv
