#include "libkv/command/bulk/rejects_file.h"

#include <algorithm>
#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <set>
#include <vector>

#include <fcntl.h>
#include <poll.h>
#include <sys/stat.h>

#include "libkv/base/posix_environment.h"
#include "libkv/base/posix_file.h"
#include "libkv/command/context_file.h"

namespace kv {

namespace {

namespace fs = std::filesystem;

bool is_same_file(const struct stat& a, const struct stat& b) {
  return a.st_dev == b.st_dev && a.st_ino == b.st_ino;
}

/// Lists a directory of /proc, which may vanish meanwhile.
std::vector<fs::path> proc_entries(const fs::path& directory) {
  std::vector<fs::path> paths;
  std::error_code error;
  for (fs::directory_iterator entry(directory, error), end; !error && entry != end;
       entry.increment(error))
    paths.push_back(entry->path());
  return paths;
}

bool refers_to(const fs::path& descriptor, const struct stat& file) {
  struct stat opened;
  return ::stat(descriptor.c_str(), &opened) == 0 && is_same_file(opened, file);
}

/// Returns true if a process that this one may inspect has `file` open.
bool is_seen_open(const struct stat& file) {
  for (const fs::path& process : proc_entries("/proc"))
    for (const fs::path& descriptor : proc_entries(process / "fd"))
      if (refers_to(descriptor, file)) return true;
  return false;
}

/// Returns the names of the descriptors from which the process has read some of `file`.
std::set<fs::path> reading_descriptors(const fs::path& process, const struct stat& file) {
  std::set<fs::path> names;
  for (const fs::path& descriptor : proc_entries(process / "fd")) {
    if (!refers_to(descriptor, file)) continue;
    // See proc(5): the first two lines are "pos:" in decimal and "flags:" in octal.
    std::ifstream info(process / "fdinfo" / descriptor.filename());
    std::string label;
    off_t position = 0;
    int flags = 0;
    info >> label >> position >> label >> std::oct >> flags;
    if (info && (flags & O_ACCMODE) != O_WRONLY && position > 0)
      names.insert(descriptor.filename());
  }
  return names;
}

/// Returns true if an earlier command of this pipeline is seen reading `file`.
bool feeds_stdin(const struct stat& file) {
  // The whole pipeline has inherited these descriptors from its shell, so they prove nothing.
  const std::set<fs::path> inherited = reading_descriptors("/proc/self", file);
  const std::vector<fs::path> processes = proc_entries("/proc");
  std::error_code error;
  std::vector<fs::path> pipes{fs::read_symlink("/proc/self/fd/0", error)};
  const bool is_socket = fs::is_socket("/proc/self/fd/0", error);
  for (size_t i = 0; i < pipes.size(); ++i) {
    if (pipes[i].empty()) continue;
    for (const fs::path& process : processes) {
      // The other end of a socket is unknown, so any process may have it.
      if (!is_socket && fs::read_symlink(process / "fd/1", error) != pipes[i]) continue;
      if (!std::ranges::includes(inherited, reading_descriptors(process, file))) return true;
      if (is_socket) continue;
      for (const fs::path& descriptor : proc_entries(process / "fd")) {
        // The link's permissions show how the descriptor was opened.
        const fs::perms mode = fs::symlink_status(descriptor, error).permissions();
        if ((mode & fs::perms::owner_read) == fs::perms::none || !fs::is_fifo(descriptor, error))
          continue;
        fs::path earlier = fs::read_symlink(descriptor, error);
        if (std::ranges::find(pipes, earlier) == pipes.end()) pipes.push_back(std::move(earlier));
      }
    }
  }
  return false;
}

/// Such a path would go on naming the old file if that were replaced.
bool names_descriptor(const std::string& path) {
  return path.starts_with("/dev/fd/") || path.starts_with("/dev/std") || path.starts_with("/proc/");
}

bool holds_rejects(const std::string& path) {
  std::string start(kRejectStart.size(), '\0');
  std::ifstream(path).read(start.data(), std::ssize(start));
  return start == kRejectStart;
}

/// Empties the file if the kernel confirms that no process, not even this one, has it open. Only
/// then does it grant a write lease, which also delays any open(2) until the file is empty.
bool empty_if_unused(const std::string& path) {
  const Descriptor file(::open(path.c_str(), O_WRONLY | O_CLOEXEC));
  // The holder of a lease is told of such an open(2), by default with the fatal SIGIO.
  return file.valid() && ::fcntl(file.get(), F_SETSIG, SIGURG) == 0 &&
         ::fcntl(file.get(), F_SETLEASE, F_WRLCK) == 0 && ::ftruncate(file.get(), 0) == 0;
}

Status copy_contents(const std::string& path, File& to) {
  KV_ASSIGN(const std::unique_ptr<File> from, PosixFileSystem().open(path, OpenMode::read));
  std::string buffer(size_t{1} << 16, '\0');
  for (uint64_t offset = 0;;) {
    KV_ASSIGN(const size_t count, from->read_at(offset, buffer));
    if (count == 0) return to.sync();
    KV_TRY(to.write_at(offset, BytesView(buffer).substr(0, count)));
    offset += count;
  }
}

/// Durably creates a file that only this user can read, as a copy of `source` unless that is
/// empty. Returns its path, which is `prefix` and six random characters.
Result<std::string> create_file(const std::string& prefix, const std::string& source) {
  std::string path = prefix + "XXXXXX";
  Descriptor descriptor(::mkstemp(path.data()));
  if (!descriptor.valid()) return fail(posix_error(path, "create", errno));
  PosixFile file(std::move(descriptor), path);
  Status written = source.empty() ? Status() : copy_contents(source, file);
  if (written) written = PosixFileSystem().sync_directory(fs::path(path).parent_path());
  if (written) return path;
  ::unlink(path.c_str());
  return fail(written.error());
}

/// The names are hidden, so that a script which retries all files of a directory does not store
/// outdated values.
std::string prefix_beside(const fs::path& path) {
  return path.parent_path() / ("." + path.filename().string() + ".old-");
}

/// Copies the file at `path`, whose canonical path is `real`, and returns the path of the copy.
Result<std::string> save_copy(const std::string& path, const fs::path& real) {
  if (!real.empty()) {
    if (Result<std::string> beside = create_file(prefix_beside(real), path)) return beside;
  }
  const char* set = std::getenv("TMPDIR");
  const std::string directory = set != nullptr && *set != '\0' ? set : "/tmp";
  return create_file(directory + "/kv-rejects.", path);
}

/// Puts a new file at `path`, which is empty unless `keep_contents`. The readers of the old file
/// are then neither cut off nor fed this run's rejects. Returns false if that is not possible.
Result<bool> replace(const fs::path& path, const struct stat& old, bool keep_contents) {
  const Result<std::string> fresh = create_file(prefix_beside(path), keep_contents ? path : "");
  if (!fresh) return false;
  // Only root may keep another user's ownership. The group's rights are not for another group.
  const bool has_group = ::chown(fresh->c_str(), old.st_uid, old.st_gid) == 0 ||
                         ::chown(fresh->c_str(), ::geteuid(), old.st_gid) == 0;
  ::chmod(fresh->c_str(), old.st_mode & (has_group ? 0777 : 0707));
  PosixFileSystem files;
  if (!files.rename(*fresh, path)) {
    ::unlink(fresh->c_str());
    return false;
  }
  KV_TRY(files.sync_directory(path.parent_path()));
  return true;
}

Error is_input(const std::string& path) {
  return {ErrorKind::invalid, path + ": the rejects file is the input: choose another file"};
}

/// Prepares for writing to the file at `path` although it may feed stdin. Returns the path of a
/// copy of its records, or an empty string if the run will only `append`.
Result<std::string> protect_input(const std::string& path, const struct stat& status, bool append) {
  // A reader may need a moment to begin. The wait for it is short, because a process that watches
  // the file should see it emptied before the first record arrives.
  pollfd input{.fd = 0, .events = POLLIN, .revents = 0};
  ::poll(&input, 1, 100);
  std::error_code error;
  const fs::path real = fs::canonical(path, error);
  const bool has_name = !error && !names_descriptor(path);
  std::string copy;
  if (!append) {
    KV_ASSIGN(copy, save_copy(path, real));
    if (empty_if_unused(path)) return copy;
  }
  // A process that follows or locks a file of rejects must go on seeing it. In any other case the
  // file may be open in a reader that cannot be inspected, which must not be cut off within a line.
  const bool may_stay = append || (is_seen_open(status) && (!has_name || holds_rejects(path)));
  const bool is_read = feeds_stdin(status);
  if (may_stay && !is_read) return copy;
  if (has_name) {
    KV_ASSIGN(const bool is_replaced, replace(real, status, append));
    if (is_replaced) return copy;
  }
  if (!copy.empty()) ::unlink(copy.c_str());
  if (is_read) return fail(is_input(path));
  return fail(ErrorKind::invalid, path +
                                      ": cannot be replaced, and another process may be reading "
                                      "it: empty it, or choose another rejects file");
}

}  // namespace

Result<std::unique_ptr<RejectsFile>> RejectsFile::open(const std::string& path, bool append,
                                                       const Messages& messages) {
  struct stat input, rejects;
  const bool exists = ::stat(path.c_str(), &rejects) == 0;
  if (exists && !S_ISREG(rejects.st_mode))
    return fail(ErrorKind::invalid, path + ": is not a regular file, which --rejects needs");
  const bool may_be_input = exists && ::fstat(0, &input) == 0;
  if (may_be_input && is_same_file(input, rejects)) return fail(is_input(path));
  // A file that may not be written is not replaced either.
  auto file = PosixFileSystem().open(path, OpenMode::write);
  Result<std::string> copy = std::string();
  if (file && may_be_input && (S_ISFIFO(input.st_mode) || S_ISSOCK(input.st_mode)) &&
      rejects.st_size > 0) {
    file->reset();
    copy = protect_input(path, rejects, append);
    if (!copy && copy.error().kind == ErrorKind::invalid) return fail(copy.error());
    if (!copy)
      return fail(ErrorKind::io, path + ": cannot save its earlier records (" + copy.error().what +
                                     "): choose another rejects file");
    file = PosixFileSystem().open(path, OpenMode::write);
  }
  if (!file) return fail(local_failure(file.error()));
  if (!append) KV_TRY((*file)->truncate(0));
  if (!copy->empty())
    messages.say("warning: " + path + " is overwritten, and its earlier records are now in " +
                 *copy +
                 ": delete that file, or load it if this run was to retry them and misses any");
  KV_ASSIGN(const uint64_t size, (*file)->size());
  return std::unique_ptr<RejectsFile>(new RejectsFile(std::move(*file), size));
}

Status RejectsFile::write(const std::string& line) {
  const std::string whole = line.ends_with('\n') ? line : line + "\n";
  if (Status written = file_->write_at(offset_, whole); !written) {
    // A resumed run must not append to part of a line.
    static_cast<void>(file_->truncate(offset_));
    return written;
  }
  offset_ += whole.size();
  return {};
}

Status RejectsFile::finish() {
  return file_->sync();
}

}  // namespace kv
