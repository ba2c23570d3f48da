#include "libkv/command/bulk/rejects_file.h"

#include <algorithm>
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

/// Returns the names of the descriptors from which the process has read some of `file`.
std::set<fs::path> reading_descriptors(const fs::path& process, const struct stat& file) {
  std::set<fs::path> names;
  for (const fs::path& descriptor : proc_entries(process / "fd")) {
    struct stat opened;
    if (::stat(descriptor.c_str(), &opened) != 0 || !is_same_file(opened, file)) continue;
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

bool holds_rejects(File& file) {
  std::string start(kRejectStart.size(), '\0');
  return file.read_at(0, start) && start == kRejectStart;
}

Status copy_contents(File& from, File& to) {
  std::string buffer(size_t{1} << 16, '\0');
  for (uint64_t offset = 0;;) {
    KV_ASSIGN(const size_t count, from.read_at(offset, buffer));
    if (count == 0) return to.sync();
    KV_TRY(to.write_at(offset, BytesView(buffer).substr(0, count)));
    offset += count;
  }
}

/// Durably creates a file that only this user can read, with a copy of `contents` unless that is
/// null. Returns its path, which is `prefix` and six random characters.
Result<std::string> create_file(const std::string& prefix, File* contents) {
  std::string path = prefix + "XXXXXX";
  Descriptor descriptor(::mkstemp(path.data()));
  if (!descriptor.valid()) return fail(posix_error(path, "create", errno));
  PosixFile file(std::move(descriptor), path);
  Status written = contents != nullptr ? copy_contents(*contents, file) : Status();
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

/// Copies `file`, whose canonical path is `path`, and returns the path of the copy.
Result<std::string> save_copy(File& file, const fs::path& path) {
  if (!path.empty()) {
    if (Result<std::string> beside = create_file(prefix_beside(path), &file)) return beside;
  }
  const char* set = std::getenv("TMPDIR");
  const std::string directory = set != nullptr && *set != '\0' ? set : "/tmp";
  return create_file(directory + "/kv-rejects.", &file);
}

/// Puts a new file at `path`, with a copy of `contents` unless that is null. The readers of the old
/// file are then neither cut off nor fed this run's rejects. Returns false if that is not possible.
Result<bool> replace(const fs::path& path, const struct stat& old, File* contents) {
  const Result<std::string> fresh = create_file(prefix_beside(path), contents);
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
  KV_ASSIGN(const std::unique_ptr<File> file, PosixFileSystem().open(path, OpenMode::read));
  std::error_code error;
  const fs::path real = fs::canonical(path, error);
  std::string copy;
  if (!append) {
    KV_ASSIGN(copy, save_copy(*file, real));
  }
  // An unseen reader may be cut off within a line, unless the file fits into its first read. Part
  // of a rejected record is malformed, but part of another line may be a valid key or value.
  const bool has_name = !error && !names_descriptor(path);
  const bool may_cut_data =
      has_name && !append && status.st_size > off_t{kFilePageBytes} && !holds_rejects(*file);
  if (!may_cut_data && !feeds_stdin(status)) return copy;
  if (has_name) {
    KV_ASSIGN(const bool is_replaced, replace(real, status, append ? file.get() : nullptr));
    if (is_replaced) return copy;
  }
  if (!copy.empty()) ::unlink(copy.c_str());
  if (!may_cut_data) return fail(is_input(path));
  return fail(ErrorKind::invalid, path +
                                      ": holds other data than rejects, and may be the input: "
                                      "empty it, or choose another rejects file");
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
