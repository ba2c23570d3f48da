#include "libkv/command/bulk/rejects_file.h"

#include <algorithm>
#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include <fcntl.h>
#include <poll.h>
#include <sys/file.h>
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

/// Returns the descriptors that the process has for `file`, each with its offset.
std::map<fs::path, off_t> read_offsets(const fs::path& process, const struct stat& file) {
  std::map<fs::path, off_t> offsets;
  for (const fs::path& descriptor : proc_entries(process / "fd")) {
    struct stat opened;
    if (::stat(descriptor.c_str(), &opened) != 0 || !is_same_file(opened, file)) continue;
    // See proc(5): the first line is "pos:" and the offset.
    std::ifstream info(process / "fdinfo" / descriptor.filename());
    std::string label;
    off_t position = 0;
    if (info >> label >> position) offsets[descriptor.filename()] = position;
  }
  return offsets;
}

/// Returns the descriptors of the process that are pipes, open for owner_read or for owner_write.
std::vector<fs::path> pipes_of(const fs::path& process, fs::perms access) {
  std::vector<fs::path> pipes = proc_entries(process / "fd");
  std::erase_if(pipes, [access](const fs::path& descriptor) {
    // The link's permissions show how the descriptor was opened.
    std::error_code error;
    const fs::perms mode = fs::symlink_status(descriptor, error).permissions();
    return (mode & access) == fs::perms::none || !fs::is_fifo(descriptor, error);
  });
  return pipes;
}

/// Maps the name of each pipe to the processes that are seen to write to it.
std::multimap<fs::path, fs::path> pipe_writers() {
  std::multimap<fs::path, fs::path> writers;
  std::error_code error;
  for (const fs::path& process : proc_entries("/proc")) {
    for (const fs::path& pipe : pipes_of(process, fs::perms::owner_write))
      writers.emplace(fs::read_symlink(pipe, error), process);
  }
  return writers;
}

/// Returns true also if `pipe` is invalid, since another user's pipe cannot be opened.
bool may_have_writer(int pipe) {
  pollfd state{.fd = pipe, .events = POLLIN, .revents = 0};
  return ::poll(&state, 1, 0) <= 0 || (state.revents & POLLHUP) == 0;
}

/// Returns true if this process may not inspect a child of `process`, such as sudo.
bool has_hidden_child(const fs::path& process) {
  std::ifstream children(process / "task" / process.filename() / "children");
  for (std::string child; children >> child;) {
    std::error_code error;
    if (fs::read_symlink("/proc/" + child + "/cwd", error).empty() &&
        error == std::errc::permission_denied)
      return true;
  }
  return false;
}

/// Returns true if the process may get its data from a server, as ssh and docker do. Its stderr,
/// and a socket that this process has inherited too, do not count.
bool has_own_socket(const fs::path& process) {
  return std::ranges::any_of(proc_entries(process / "fd"), [](const fs::path& descriptor) {
    std::error_code error;
    return descriptor.filename() != "2" && fs::is_socket(descriptor, error) &&
           fs::read_symlink(descriptor, error) !=
               fs::read_symlink("/proc/self/fd" / descriptor.filename(), error);
  });
}

/// Returns true if a process that writes to stdin, directly or through further pipes, may be
/// reading `file`, or cannot be inspected because it is behind a socket, or belongs to another user
/// or container.
bool may_feed_stdin(const struct stat& file) {
  std::error_code error;
  // The whole pipeline has inherited these descriptors from its shell.
  const std::map<fs::path, off_t> inherited = read_offsets("/proc/self", file);
  std::multimap<fs::path, fs::path> writers = pipe_writers();
  std::set<fs::path> visited;
  std::vector<fs::path> pipes{"/proc/self/fd/0"};
  for (size_t i = 0; i < pipes.size(); ++i) {
    const fs::path pipe_name = fs::read_symlink(pipes[i], error);
    if (error) continue;
    if (!writers.contains(pipe_name)) {
      const Descriptor pipe(i == 0 ? ::dup(0) : ::open(pipes[i].c_str(), O_RDONLY | O_NONBLOCK));
      if (!pipe.valid() && errno == ENOENT) continue;
      // The pipe may be newer than the list, as for a shell's command substitution.
      writers = pipe_writers();
      if (!writers.contains(pipe_name) && may_have_writer(pipe.get())) return true;
    }
    const auto [first, last] = writers.equal_range(pipe_name);
    for (auto writer = first; writer != last; ++writer) {
      const fs::path& process = writer->second;
      if (!visited.insert(process).second) continue;
      if (has_hidden_child(process) || has_own_socket(process)) return true;
      for (const auto& [name, offset] : read_offsets(process, file))
        if (!inherited.contains(name) || (offset > 0 && offset < file.st_size)) return true;
      std::ranges::copy(pipes_of(process, fs::perms::owner_read), std::back_inserter(pipes));
    }
  }
  return false;
}

bool is_seen_open(const struct stat& file) {
  return std::ranges::any_of(proc_entries("/proc"), [&file](const fs::path& process) {
    return !read_offsets(process, file).empty();
  });
}

/// Such a path would go on naming the old file if that were replaced.
bool names_descriptor(const std::string& path) {
  return path.starts_with("/dev/fd/") || path.starts_with("/dev/std") || path.starts_with("/proc/");
}

/// A file's use by any process, this one included, as the kernel reports it.
enum class KnownUse : uint8_t { none, open, locked, unknown };

/// Asks for a write lease, which only the file's owner gets, and only if the file is not open. If
/// it is granted and `empty` is set, the file is emptied, while the lease delays any open(2).
KnownUse known_use(const std::string& path, bool empty) {
  const Descriptor file(::open(path.c_str(), O_WRONLY | O_CLOEXEC));
  // Such an open(2) sends a signal to the lease's holder, by default the fatal SIGIO.
  if (!file.valid() || ::fcntl(file.get(), F_SETSIG, SIGURG) != 0) return KnownUse::unknown;
  if (::fcntl(file.get(), F_SETLEASE, F_WRLCK) == 0)
    return !empty || ::ftruncate(file.get(), 0) == 0 ? KnownUse::none : KnownUse::unknown;
  if (errno != EAGAIN) return KnownUse::unknown;
  return ::flock(file.get(), LOCK_EX | LOCK_NB) == 0 ? KnownUse::open : KnownUse::locked;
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
/// are then neither cut off nor fed this run's rejects. Returns false if that is not possible,
/// or would change the file's owner, group or links although it is not `required`.
Result<bool> replace(const fs::path& path, const struct stat& old, bool keep_contents,
                     bool required) {
  if (!required && old.st_nlink > 1) return false;
  const Result<std::string> fresh = create_file(prefix_beside(path), keep_contents ? path : "");
  if (!fresh) return false;
  // Only root may keep another user's ownership. The group's rights are not for another group.
  const bool has_both = ::chown(fresh->c_str(), old.st_uid, old.st_gid) == 0;
  const bool has_group = has_both || ::chown(fresh->c_str(), ::geteuid(), old.st_gid) == 0;
  ::chmod(fresh->c_str(), old.st_mode & (has_group ? 0777 : 0707));
  PosixFileSystem files;
  if (!(required || has_both) || !files.rename(*fresh, path)) {
    ::unlink(fresh->c_str());
    return false;
  }
  KV_TRY(files.sync_directory(path.parent_path()));
  return true;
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
  }
  const KnownUse known = known_use(path, !append);
  if (known == KnownUse::none) return copy;
  // A reader that is cut off within a line may pass on part of a key or value. But a process that
  // only follows or locks the file should go on seeing it. One that cannot be seen may do either.
  const bool has_unseen_user = known == KnownUse::open && !is_seen_open(status);
  const bool required = may_feed_stdin(status);
  if (has_name && (required || has_unseen_user)) {
    KV_ASSIGN(const bool is_replaced, replace(real, status, append, required));
    if (is_replaced) return copy;
  }
  if (!required) return copy;
  if (!copy.empty()) ::unlink(copy.c_str());
  return fail(ErrorKind::invalid, path +
                                      ": the rejects file may be the input, and cannot be "
                                      "replaced: empty it, or choose another file");
}

}  // namespace

Result<std::unique_ptr<RejectsFile>> RejectsFile::open(const std::string& path, bool append,
                                                       const Messages& messages) {
  struct stat input, rejects;
  const bool exists = ::stat(path.c_str(), &rejects) == 0;
  if (exists && !S_ISREG(rejects.st_mode))
    return fail(ErrorKind::invalid, path + ": is not a regular file, which --rejects needs");
  const bool may_be_input = exists && ::fstat(0, &input) == 0;
  if (may_be_input && is_same_file(input, rejects))
    return fail(ErrorKind::invalid, path + ": the rejects file is the input: choose another file");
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
