#include "libkv/command/bulk/rejects_file.h"

#include <charconv>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <utility>

#include <fcntl.h>
#include <sys/file.h>

#include "libkv/base/posix_environment.h"
#include "libkv/cli/json_record.h"
#include "libkv/cli/output.h"
#include "libkv/command/context_file.h"
#include "libkv/command/file_mode.h"

namespace kv {

namespace {

/// An empty partial file is only a lock. A run begins it with one of these blank lines, of which
/// the second says that the lines of FILE follow.
constexpr BytesView kFirstLine = "\n", kFirstLineOfCopy = " \n";

/// The file may have the lines of another job, so a record's place alone does not identify it.
Hash128 identity_of(BytesView key, BytesView value) {
  return hash128(value, hash64(key));
}

Hash128 identity_of(BytesView line) {
  const Result<JsonRecord> record = parse_json_record(line, false);
  return record ? identity_of(record->key, record->value) : hash128(line);
}

std::unexpected<Error> file_failure(const std::string& path, const char* action) {
  return fail(local_failure(posix_error(path, action, errno)));
}

Status rename_file(const std::string& from, const std::string& to) {
  return ::rename(from.c_str(), to.c_str()) == 0 ? Status() : file_failure(to, "rename");
}

/// Creates a private file whose name is `*path` and a random suffix, and appends that to `*path`.
Result<Descriptor> create_unique(std::string* path) {
  Descriptor file(::mkostemp(path->append(".XXXXXX").data(), O_CLOEXEC));
  if (!file.valid()) return file_failure(*path, "create");
  return file;
}

/// Each line has its end, but for a last one that lacks it.
template <typename Visit>
Status for_each_line(const std::string& path, const Visit& visit) {
  std::ifstream lines(path, std::ios::binary);
  if (!lines) return file_failure(path, "open");
  for (std::string line; std::getline(lines, line);)
    KV_TRY(visit(lines.eof() ? line : line + '\n'));
  return lines.bad() ? file_failure(path, "read") : Status();
}

}  // namespace

Result<std::unique_ptr<RejectsFile>> RejectsFile::open(const std::string& path, bool resumes,
                                                       const Messages& messages) {
  struct stat status {};
  const bool exists = ::stat(path.c_str(), &status) == 0;
  if (exists && !S_ISREG(status.st_mode))
    return fail(ErrorKind::invalid, path + ": is not a regular file, which --rejects needs");
  // A symbolic link stays, and its target is replaced.
  std::error_code error;
  const bool is_link = exists && std::filesystem::is_symlink(path, error);
  const std::string target = is_link ? std::filesystem::canonical(path, error).string() : path;
  if (target.empty()) return fail(ErrorKind::io, path + ": names no file that could be replaced");
  std::unique_ptr<RejectsFile> rejects(new RejectsFile(target));
  KV_TRY(rejects->begin(resumes, resumes && exists, messages));
  return rejects;
}

Status RejectsFile::begin(bool resumes, bool may_continue_file, const Messages& messages) {
  KV_TRY(lock_partial());
  KV_ASSIGN(const uint64_t left_over, file_->size());
  is_new_ = !resumes || left_over == 0;
  if (is_new_ && left_over > kFirstLine.size()) {
    std::string aside = partial_;
    KV_TRY(create_unique(&aside));
    KV_TRY(rename_file(partial_, aside));
    messages.say(
        "warning: the rejects of a run that did not end are now in " + aside +
        ": if that run's input is gone, load them before newer data; otherwise delete that file");
    KV_TRY(lock_partial());
  }
  if (is_new_) {
    const Status made = may_continue_file ? replace_partial(kFirstLineOfCopy, path_)
                                          : replace_partial(kFirstLine, "");
    if (!made) abandon();
    KV_TRY(made);
  }
  return index_earlier_lines();
}

Status RejectsFile::lock_partial() {
  const int opened = ::open(partial_.c_str(), O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);
  if (opened < 0) return file_failure(partial_, "open");
  file_.emplace(Descriptor(opened), partial_);
  // Another command may have renamed the file just before it released the lock.
  struct stat locked {};
  struct stat named {};
  if ((::flock(opened, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK) ||
      ::fstat(opened, &locked) != 0 || ::stat(partial_.c_str(), &named) != 0 ||
      locked.st_ino != named.st_ino)
    return fail(ErrorKind::invalid,
                path_ + ": another command is writing its rejects there: choose another file");
  return {};
}

/// Atomically replaces the partial file by a private one. That has `start`, and the lines of the
/// file `source` that are not blank, unless that name is empty.
Status RejectsFile::replace_partial(BytesView start, const std::string& source) {
  std::string path = path_ + ".new";
  KV_ASSIGN(Descriptor descriptor, create_unique(&path));
  ::flock(descriptor.get(), LOCK_EX);
  Output output(::dup(descriptor.get()), path);
  Status written = output.write(start);
  if (written && !source.empty())
    written = for_each_line(source, [&output](const std::string& line) {
      if (line.find_first_not_of(" \n") == std::string::npos) return Status();
      return output.write(line.ends_with('\n') ? line : line + '\n');
    });
  if (const Status finished = output.finish(); written) written = finished;
  if (written && !source.empty() && ::fdatasync(descriptor.get()) != 0)
    written = file_failure(path, "sync");
  if (written) written = rename_file(path, partial_);
  if (!written) ::unlink(path.c_str());
  if (written) file_.emplace(std::move(descriptor), partial_);
  return written;
}

Status RejectsFile::index_earlier_lines() {
  const auto take = [this](const std::string& text) -> Status {
    if (!text.ends_with('\n')) return {};  // A kill has cut it short.
    if (size_ == 0) continues_file_ = text == kFirstLineOfCopy;
    const Line line{std::exchange(size_, size_ + text.size()), text.size()};
    if (!text.starts_with(kRejectStart)) return {};
    uint64_t place = 0;
    std::from_chars(text.data() + kRejectStart.size(), text.data() + text.size(), place);
    earlier_tries_.emplace(std::pair(place, identity_of(text)), line);
    return {};
  };
  KV_TRY(for_each_line(partial_, take));
  return file_->truncate(size_);
}

Status RejectsFile::add(uint64_t place, const KeyValue* record, const std::string& line) {
  if (Status written = file_->write_at(size_, line); !written) {
    static_cast<void>(file_->truncate(size_));
    return written;
  }
  if (record != nullptr) by_key_.add({*record, place}, {size_, line.size()});
  size_ += line.size();
  is_unsynced_ = true;
  return earlier_tries_.empty() ? Status() : blank_earlier_try(place, identity_of(line));
}

void RejectsFile::on_skipped(uint64_t place, const KeyValue& record) {
  if (earlier_tries_.empty()) return;
  if (const auto earlier = earlier_tries_.extract({place, identity_of(record.key, record.value)}))
    by_key_.add({record, place}, earlier.mapped());
}

Status RejectsFile::on_stored(uint64_t place, const KeyValue& record, PutMode mode) {
  if (!earlier_tries_.empty())
    KV_TRY(blank_earlier_try(place, identity_of(record.key, record.value)));
  if (by_key_.empty()) return {};
  for (const Line& line : by_key_.take_obsolete({record, place}, mode)) {
    KV_TRY(blank(line));
    ++dropped_;
  }
  return {};
}

Status RejectsFile::blank_earlier_try(uint64_t place, Hash128 identity) {
  const auto earlier = earlier_tries_.extract({place, identity});
  return earlier ? blank(earlier.mapped()) : Status();
}

Status RejectsFile::blank(const Line& line) {
  is_unsynced_ = true;
  return file_->write_at(line.offset, std::string(line.bytes - 1, ' '));
}

Status RejectsFile::sync() {
  return std::exchange(is_unsynced_, false) ? file_->sync() : Status();
}

Status RejectsFile::publish() {
  // Readers skip blank lines, so a full disk need not stop it here.
  if (!replace_partial("", partial_)) KV_TRY(sync());
  if (struct stat old{}; ::stat(path_.c_str(), &old) == 0) {
    if (const std::optional<RawFile> raw = file_->raw()) copy_permissions(old, raw->descriptor);
    if (old.st_size > 0 && !continues_file_) KV_TRY(rename_file(path_, path_ + kOldSuffix));
  }
  KV_TRY(rename_file(partial_, path_));
  const std::string directory = std::filesystem::path(path_).parent_path();
  // It fails in a directory that this user may not read.
  static_cast<void>(PosixFileSystem().sync_directory(directory.empty() ? "." : directory));
  return {};
}

void RejectsFile::abandon() {
  if (is_new_) ::unlink(partial_.c_str());
}

}  // namespace kv
