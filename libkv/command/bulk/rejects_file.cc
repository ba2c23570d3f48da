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
#include "libkv/cli/line_source.h"
#include "libkv/cli/output.h"
#include "libkv/command/context_file.h"
#include "libkv/command/file_mode.h"

namespace kv {

namespace {

/// An empty partial file is only a lock. This line shows that a run has begun to use it.
constexpr BytesView kFirstLine = "\n";

/// The file may have the lines of another job, so a record's place alone does not identify it.
Hash128 identity_of(BytesView key, BytesView value) {
  return hash128(value, hash64(key));
}

Hash128 identity_of(BytesView line) {
  const Result<JsonRecord> record = parse_json_record(line, false);
  return record ? identity_of(record->key, record->value) : hash128(line);
}

tl::unexpected<Error> file_failure(const std::string& path, const char* action) {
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

/// The lines keep their ends. A last line without one was cut short, and is left out.
template <typename Visit>
Status for_each_whole_line(const std::string& path, const Visit& visit) {
  std::ifstream lines(path, std::ios::binary);
  if (!lines) return file_failure(path, "open");
  for (std::string line; std::getline(lines, line) && !lines.eof();) KV_TRY(visit(line += '\n'));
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
  continues_file_ = is_new_ && may_continue_file;
  if (const Status made =
          is_new_ ? replace_partial(kFirstLine, continues_file_ ? path_ : "") : Status();
      !made) {
    abandon();
    return made;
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
  std::string path = partial_;
  KV_ASSIGN(Descriptor descriptor, create_unique(&path));
  ::flock(descriptor.get(), LOCK_EX);
  Output output(::dup(descriptor.get()), path);
  Status written = output.write(start);
  if (written && !source.empty())
    written = for_each_whole_line(source, [&output](const std::string& line) {
      return line.find_first_not_of(' ') == line.size() - 1 ? Status() : output.write(line);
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
    Line line{0, std::exchange(size_, size_ + text.size()), text.size()};
    if (!text.starts_with(kRejectStart)) return {};
    std::from_chars(text.data() + kRejectStart.size(), text.data() + text.size(), line.place);
    earlier_tries_.emplace(std::pair(line.place, identity_of(text)), line);
    const Result<JsonRecord> record = parse_json_record(text, false);
    if (record && !is_of_siblings(record->source.value_or("")))
      by_key_.emplace(hash128(record->key), line);
    return {};
  };
  KV_TRY(for_each_whole_line(partial_, take));
  return file_->truncate(size_);
}

Status RejectsFile::add(uint64_t place, std::optional<BytesView> key, const std::string& line) {
  if (Status written = file_->write_at(size_, line); !written) {
    static_cast<void>(file_->truncate(size_));
    return written;
  }
  if (key) by_key_.emplace(hash128(*key), Line{place, size_, line.size()});
  size_ += line.size();
  is_unsynced_ = true;
  return earlier_tries_.empty() ? Status() : blank_earlier_try(place, identity_of(line));
}

Status RejectsFile::on_stored(uint64_t place, const KeyValue& record, bool replaced) {
  if (!earlier_tries_.empty())
    KV_TRY(blank_earlier_try(place, identity_of(record.key, record.value)));
  if (!replaced || by_key_.empty()) return {};
  for (auto [each, end] = by_key_.equal_range(hash128(record.key)); each != end;) {
    const auto line = each++;
    if (line->second.place <= place) KV_TRY(blank(by_key_.extract(line).mapped()));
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
  // Readers pass over blank lines, so a full disk need not stop it here.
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
