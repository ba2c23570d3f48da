#include "libkv/command/bulk/resume_file.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <filesystem>
#include <fstream>
#include <set>
#include <vector>

#include <fcntl.h>
#include <poll.h>
#include <sys/stat.h>

#include "libkv/base/hash.h"
#include "libkv/base/posix_environment.h"
#include "libkv/command/context_file.h"

namespace kv {

namespace {

namespace fs = std::filesystem;

Status replace_file(const std::string& path, const std::string& text) {
  PosixFileSystem files;
  const std::string temporary = path + ".new";
  {
    const auto file = files.open(temporary, OpenMode::write);
    if (!file) return fail(local_failure(file.error()));
    KV_TRY((*file)->truncate(0));
    KV_TRY((*file)->write_at(0, text));
  }
  return files.rename(temporary, path);
}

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

/// Returns the names of the descriptors from which the process has read some of `file`, but not
/// all.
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
    if (info && (flags & O_ACCMODE) == O_RDONLY && position > 0 && position < file.st_size)
      names.insert(descriptor.filename());
  }
  return names;
}

/// Returns true if an earlier command of this pipeline is seen reading `file`, as in
/// `cat FILE | kv-put --rejects FILE`. That command may need a moment to open the file. The wait
/// for it is short, so that a run with an idle input does not show an earlier run's rejects.
bool feeds_stdin(const struct stat& file) {
  // The whole pipeline has inherited these descriptors from its shell, so they prove nothing.
  const std::set<fs::path> inherited = reading_descriptors("/proc/self", file);
  pollfd input{.fd = 0, .events = POLLIN, .revents = 0};
  ::poll(&input, 1, 500);

  const std::vector<fs::path> processes = proc_entries("/proc");
  std::error_code error;
  std::vector<fs::path> pipes{fs::read_symlink("/proc/self/fd/0", error)};
  for (size_t i = 0; i < pipes.size(); ++i) {
    if (pipes[i].empty()) continue;
    for (const fs::path& process : processes) {
      if (fs::read_symlink(process / "fd/1", error) != pipes[i]) continue;
      if (!std::ranges::includes(inherited, reading_descriptors(process, file))) return true;
      if (!fs::is_fifo(process / "fd/0", error)) continue;
      fs::path earlier = fs::read_symlink(process / "fd/0", error);
      if (std::ranges::find(pipes, earlier) == pipes.end()) pipes.push_back(std::move(earlier));
    }
  }
  return false;
}

}  // namespace

Result<std::unique_ptr<ResumeFile>> ResumeFile::open(const std::string& path,
                                                     const std::string& keyspace) {
  std::unique_ptr<ResumeFile> resume(new ResumeFile(path));
  resume->read_.hash = hash64(keyspace);
  PosixFileSystem files;
  KV_ASSIGN(const bool exists, files.exists(path));
  if (exists) KV_TRY(resume->read());
  // What cannot be written is told before anything is stored.
  KV_TRY(resume->write());
  return resume;
}

Status ResumeFile::read() {
  PosixFileSystem files;
  const auto file = files.open(path_, OpenMode::read);
  if (!file) return fail(local_failure(file.error()));
  std::array<char, 64> text{};
  KV_ASSIGN(const size_t size, (*file)->read_at(0, text));
  const auto end = std::from_chars(text.data(), text.data() + size, at_start_);
  const bool whole = end.ec == std::errc() && end.ptr + 1 == text.data() + size && *end.ptr == '\n';
  if (!whole)
    return fail(ErrorKind::invalid, path_ + ": not a file that --resume wrote; nothing was done");
  count_ = at_start_;
  read_sum();
  return {};
}

/// Older versions wrote no sum, and a user may have lowered the count.
void ResumeFile::read_sum() {
  Sum sum;
  std::ifstream file(path_ + ".sum");
  if (file >> sum.records >> sum.hash && sum.records <= at_start_) settled_ = sum;
}

Status ResumeFile::note_read(uint64_t hash) {
  read_ = {read_.records + 1, hash64(std::to_string(hash), read_.hash)};
  if (read_.records > at_start_) unsettled_.push_back(read_.hash);
  if (read_.records != settled_.records || read_.hash == settled_.hash) return {};
  return fail(ErrorKind::invalid, path_ +
                                      ": belongs to another input or keyspace, and nothing was "
                                      "done: remove it to start a new job, or remove " +
                                      path_ + ".sum to resume at the saved position anyway");
}

Status ResumeFile::settle_one(Instant now) {
  ++count_;
  if (!unsettled_.empty()) {
    settled_ = {count_, unsettled_.front()};
    unsettled_.pop_front();
  }
  if (now < next_write_) return {};
  next_write_ = now + 1s;
  return write();
}

Status ResumeFile::finish() {
  return write();
}

Status ResumeFile::write() {
  KV_TRY(replace_file(path_, std::to_string(count_) + "\n"));
  return replace_file(path_ + ".sum", std::to_string(settled_.records) + " " +
                                          std::to_string(settled_.hash) + "\n");
}

Result<std::unique_ptr<RejectsFile>> RejectsFile::open(const std::string& path, bool append) {
  struct stat input, rejects;
  const bool exists = ::stat(path.c_str(), &rejects) == 0;
  if (exists && !S_ISREG(rejects.st_mode))
    return fail(ErrorKind::invalid, path + ": is not a regular file, which --rejects needs");
  const bool may_be_input = exists && ::fstat(0, &input) == 0;
  const bool may_be_piped = may_be_input && S_ISFIFO(input.st_mode) && rejects.st_size > 0;
  if ((may_be_input && is_same_file(input, rejects)) || (may_be_piped && feeds_stdin(rejects)))
    return fail(ErrorKind::invalid, path + ": the rejects file is the input: choose another file");
  PosixFileSystem files;
  auto file = files.open(path, OpenMode::write);
  if (!file) return fail(local_failure(file.error()));
  if (!append) KV_TRY((*file)->truncate(0));
  KV_ASSIGN(const uint64_t size, (*file)->size());
  return std::unique_ptr<RejectsFile>(new RejectsFile(path, std::move(*file), size));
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
