#include "libkv/command/keys/file_tree.h"

#include <cerrno>
#include <cstring>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "libkv/base/hash.h"
#include "libkv/base/hex.h"
#include "libkv/base/posix_environment.h"
#include "libkv/cli/output.h"
#include "libkv/command/file_mode.h"

namespace kv {

namespace {

std::unexpected<Error> failed() {
  const bool is_full = errno == ENOSPC || errno == EDQUOT;
  return fail(is_full ? ErrorKind::no_space : ErrorKind::io, std::strerror(errno));
}

std::unexpected<Error> refused(const char* why) {
  return fail(ErrorKind::invalid, std::string("not written: ") + why);
}

/// The parts of a key between its slashes, without those that say nothing.
Result<std::vector<std::string>> names_of(BytesView key) {
  if (key.find('\0') != BytesView::npos) return refused("a file name cannot contain a NUL");
  if (key.starts_with('/')) return refused("the key is an absolute path");
  std::vector<std::string> names;
  while (!key.empty()) {
    const BytesView name = key.substr(0, key.find('/'));
    key.remove_prefix(std::min(name.size() + 1, key.size()));
    if (name == "..") return refused("the key has .. as a path component");
    if (!name.empty() && name != ".") names.emplace_back(name);
  }
  return names;
}

uint64_t hash_of_path(const std::vector<std::string>& names) {
  uint64_t hash = 0;
  for (const std::string& name : names) hash = hash64(name, hash);
  return hash;
}

/// Writes and closes a new file, and removes it if that fails.
Status fill(int directory, const std::string& name, int file, BytesView value) {
  Output output(file, "not written");
  const Status written = output.write(value);
  const Status finished = output.finish();
  if (!written || !finished) ::unlinkat(directory, name.c_str(), 0);
  return written ? finished : written;
}

Status write_atomically(int directory, const std::string& name, BytesView value) {
  struct stat old;
  const bool exists = ::fstatat(directory, name.c_str(), &old, AT_SYMLINK_NOFOLLOW) == 0;
  if (!exists && errno != ENOENT) return failed();
  if (exists && S_ISLNK(old.st_mode)) return refused("the existing file is a symbolic link");
  const std::string temporary = ".kv-get." + hex_text(system_entropy(), 16);
  const int file =
      ::openat(directory, temporary.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
  if (file < 0) return failed();
  if (exists) copy_permissions(old, file);
  KV_TRY(fill(directory, temporary, file, value));
  if (::renameat(directory, temporary.c_str(), directory, name.c_str()) == 0) return {};
  const auto error = failed();
  ::unlinkat(directory, temporary.c_str(), 0);
  return error;
}

}  // namespace

Result<FileTree> FileTree::open(const std::string& directory) {
  if (::mkdir(directory.c_str(), 0700) != 0 && errno != EEXIST)
    return fail(ErrorKind::io, directory + ": " + std::strerror(errno));
  Descriptor top(::open(directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!top.valid()) return fail(ErrorKind::io, directory + ": " + std::strerror(errno));
  return FileTree(std::move(top));
}

// Directories that this file shares with the last one are open already.
Result<int> FileTree::enter(const std::vector<std::string>& names) {
  size_t common = 0;
  while (common < open_.size() && common < names.size() && open_[common].name == names[common])
    ++common;
  while (open_.size() > common) open_.pop_back();
  for (size_t i = common; i < names.size(); ++i) {
    const int above = open_.empty() ? top_.get() : open_.back().descriptor.get();
    const char* name = names[i].c_str();
    if (::mkdirat(above, name, 0700) != 0 && errno != EEXIST) return failed();
    Descriptor below(::openat(above, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC));
    struct stat status;
    if (!below.valid() && ::fstatat(above, name, &status, AT_SYMLINK_NOFOLLOW) == 0 &&
        S_ISLNK(status.st_mode))
      return refused("a directory in its path is a symbolic link");
    if (!below.valid()) return failed();
    open_.push_back({names[i], std::move(below)});
  }
  return open_.empty() ? top_.get() : open_.back().descriptor.get();
}

Status FileTree::write(BytesView key, BytesView value) {
  KV_ASSIGN(std::vector<std::string> names, names_of(key));
  if (key.ends_with('/')) {
    if (!value.empty()) return refused("the key ends in a slash, and has a value");
    KV_TRY(enter(names));
    return {};
  }
  if (names.empty() || key.ends_with("/.")) return refused("the key names no file");
  const uint64_t path = hash_of_path(names);
  if (const auto other = written_.find(path);
      other != written_.end() && other->second != hash64(key))
    return refused(
        "another key has the same file, because a path ignores ./ and doubled slashes: extract "
        "this key into another directory");
  const std::string name = std::move(names.back());
  names.pop_back();
  KV_ASSIGN(const int directory, enter(names));
  KV_TRY(write_atomically(directory, name, value));
  written_[path] = hash64(key);
  return {};
}

Status FileTree::write(BytesView key, const Record& record) {
  if (record.siblings.size() > 1)
    return fail(ErrorKind::conflict,
                std::to_string(record.siblings.size()) + " siblings; kv-merge resolves them");
  return write(key, record.siblings[0].value.view());
}

}  // namespace kv
