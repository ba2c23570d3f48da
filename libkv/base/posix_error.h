// errno as an Error. Only for this room's files that call the system.
#pragma once

#include <cerrno>
#include <string>
#include <system_error>

#include "libkv/base/result.h"

namespace kv {

/// Returns true if the errno value reports damage. ext4 and XFS return the last two for a wrong
/// checksum and for a corrupt structure.
constexpr bool is_bad_medium(int code) {
  return code == EIO || code == EBADMSG || code == EUCLEAN;
}

/// The Error for errno value `code` of `action` on `path`.
inline Error posix_error(const std::string& path, const char* action, int code) {
  ErrorKind kind = ErrorKind::io;
  if (code == ENOSPC || code == EDQUOT) kind = ErrorKind::no_space;
  // Nothing was done, and other descriptors may be closed soon.
  if (code == EMFILE || code == ENFILE) kind = ErrorKind::busy;
  if (code == ENOENT) kind = ErrorKind::not_found;
  // generic_category().message() is the thread-safe way to strerror's text.
  return Error{kind, path + ": " + action + ": " + std::generic_category().message(code),
               is_bad_medium(code) ? ErrorCode::bad_medium : ErrorCode::none};
}

/// Repeats `call` while a signal interrupts it; returns its last result.
template <typename Call>
auto uninterrupted(Call call) {
  auto result = call();
  while (result == -1 && errno == EINTR) result = call();
  return result;
}

}  // namespace kv
