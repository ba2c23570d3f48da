// The permissions of files that hold values.
#pragma once

#include <sys/stat.h>
#include <unistd.h>

namespace kv {

/// Gives a new file the mode of the one that it replaces, and its owner and group if that is
/// allowed.
inline void copy_permissions(const struct stat& old, int file) {
  const bool has_group =
      ::fchown(file, old.st_uid, old.st_gid) == 0 || ::fchown(file, ::geteuid(), old.st_gid) == 0;
  // The group's rights are not for another group.
  ::fchmod(file, old.st_mode & (has_group ? 0777 : 0707));
}

/// Takes all rights from other users if the descriptor is an empty regular file, as after `>FILE`.
inline void make_private_if_empty(int file) {
  struct stat status {};
  if (::fstat(file, &status) == 0 && S_ISREG(status.st_mode) && status.st_size == 0)
    ::fchmod(file, status.st_mode & S_IRWXU);
}

}  // namespace kv
