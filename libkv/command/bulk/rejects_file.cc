#include "libkv/command/bulk/rejects_file.h"

#include <cstdlib>
#include <filesystem>
#include <fstream>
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

/// Returns true if a process is seen that has read some of `file`, but not all. One that follows
/// the file for new rejects is at its end, and one that only locks it is at its start.
bool is_being_read(const struct stat& file) {
  for (const fs::path& process : proc_entries("/proc")) {
    for (const fs::path& descriptor : proc_entries(process / "fd")) {
      // See proc(5): the first lines are "pos:" in decimal and "flags:" in octal. They come before
      // stat(2), which could wait for somebody else's network file system.
      std::ifstream info(process / "fdinfo" / descriptor.filename());
      std::string label;
      off_t position = 0;
      int flags = 0;
      info >> label >> position >> label >> std::oct >> flags;
      struct stat opened;
      if (info && (flags & O_ACCMODE) == O_RDONLY && position > 0 && position < file.st_size &&
          ::stat(descriptor.c_str(), &opened) == 0 && is_same_file(opened, file))
        return true;
    }
  }
  return false;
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
/// file are then neither cut off within a record nor fed this run's rejects.
Result<std::unique_ptr<File>> replace(const fs::path& path, const struct stat& old,
                                      File* contents) {
  KV_ASSIGN(const std::string fresh, create_file(prefix_beside(path), contents));
  // Only root may keep another user's ownership. The group's rights are not for another group.
  const bool has_group = ::chown(fresh.c_str(), old.st_uid, old.st_gid) == 0 ||
                         ::chown(fresh.c_str(), ::geteuid(), old.st_gid) == 0;
  ::chmod(fresh.c_str(), old.st_mode & (has_group ? 0777 : 0707));
  PosixFileSystem files;
  if (const Status renamed = files.rename(fresh, path); !renamed) {
    ::unlink(fresh.c_str());
    return fail(renamed.error());
  }
  KV_TRY(files.sync_directory(path.parent_path()));
  return files.open(path, OpenMode::write);
}

/// Prepares for writing to `*file` although it may feed stdin, and may replace `*file`. Returns the
/// path of a copy of its records, or an empty string if the run will only `append`.
Result<std::string> protect_input(const std::string& path, const struct stat& status, bool append,
                                  std::unique_ptr<File>* file) {
  // A reader may need a moment to begin. The wait for it is short, so that a run with an idle
  // input does not show an earlier run's rejects.
  pollfd input{.fd = 0, .events = POLLIN, .revents = 0};
  ::poll(&input, 1, 500);
  std::error_code error;
  const fs::path real = fs::canonical(path, error);
  std::string copy;
  if (!append) {
    KV_ASSIGN(copy, save_copy(**file, real));
  }
  if (!is_being_read(status)) return copy;
  auto fresh = replace(real, status, append ? file->get() : nullptr);
  if (!fresh) return fail(fresh.error());
  *file = std::move(*fresh);
  return copy;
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
  auto file = PosixFileSystem().open(path, OpenMode::write);
  if (!file) return fail(local_failure(file.error()));

  Result<std::string> copy = std::string();
  if (may_be_input && (S_ISFIFO(input.st_mode) || S_ISSOCK(input.st_mode)) && rejects.st_size > 0)
    copy = protect_input(path, rejects, append, &*file);
  if (!copy)
    return fail(ErrorKind::io, path + ": cannot save its earlier records (" + copy.error().what +
                                   "): choose another rejects file");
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
  KV_TRY(file_->write_at(offset_, whole));
  offset_ += whole.size();
  return {};
}

Status RejectsFile::finish() {
  return file_->sync();
}

}  // namespace kv
