#include "libkv/command/bulk/resume_file.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <filesystem>
#include <fstream>

#include <poll.h>

#include "libkv/base/hash.h"
#include "libkv/base/posix_environment.h"
#include "libkv/command/ask_coordinators.h"
#include "libkv/command/context_file.h"
#include "libkv/command/report_path.h"

namespace kv {

namespace {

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

/// Returns a hash of the cluster's id and the keyspace's, or 0 if there is no such keyspace.
/// Clusters that were set up alike number their keyspaces alike.
Result<uint64_t> keyspace_id_of(Session& session) {
  KV_ASSIGN(const Informed told, ask_first(session.client(), session.clock(), "keyspaces", Report(),
                                           session.settings().timeout));
  for (const Report& keyspace : told.report.elements()) {
    if (text_at(keyspace, {"name"}) != session.settings().keyspace) continue;
    KV_ASSIGN(const ClusterId cluster, session.learn_cluster());
    return hash64(cluster.to_hex(), number_at(keyspace, {"id"}));
  }
  return 0;
}

}  // namespace

Result<std::unique_ptr<ResumeFile>> ResumeFile::open(const std::string& path, Session& session,
                                                     std::string command) {
  std::unique_ptr<ResumeFile> resume(new ResumeFile(path, session, std::move(command)));
  resume->read_.hash = hash64(session.settings().keyspace);
  PosixFileSystem files;
  KV_ASSIGN(const bool exists, files.exists(path));
  if (exists) KV_TRY(resume->read());
  if (resume->keyspace_id_ != 0) {
    KV_ASSIGN(const uint64_t id, keyspace_id_of(session));
    if (id != resume->keyspace_id_)
      return fail(
          ErrorKind::invalid,
          path +
              ": belongs to another keyspace or cluster, or the keyspace has been emptied or "
              "dropped since; nothing was done: remove this file to start again");
  } else {
    resume->keyspace_id_ = keyspace_id_of(session).value_or(0);
  }
  // What cannot be written is told before anything is stored.
  KV_TRY(resume->save());
  return resume;
}

bool ResumeFile::uses(const std::string& path, const std::string& other) {
  const auto resolved = [](const std::string& name) {
    std::error_code error;
    return std::filesystem::weakly_canonical(std::filesystem::absolute(name, error), error);
  };
  const std::filesystem::path wanted = resolved(other);
  return !wanted.empty() &&
         std::ranges::any_of(std::array{"", ".new", ".sum", ".sum.new"},
                             [&](const char* suffix) { return resolved(path + suffix) == wanted; });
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
  return read_sum();
}

/// A user may have removed the sum, or lowered the count.
Status ResumeFile::read_sum() {
  Sum sum;
  std::ifstream file(path_ + ".sum");
  if (file >> sum.records >> sum.hash && sum.records <= at_start_) settled_ = sum;
  std::string command;
  if (at_start_ == 0 || !(file >> command)) return {};
  file >> keyspace_id_;
  if (command == command_) return {};
  return fail(ErrorKind::invalid, path_ + ": belongs to a job of " + command +
                                      ", and nothing was done: remove it to start a new job");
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

Status ResumeFile::settle_one() {
  ++count_;
  if (!unsettled_.empty()) {
    settled_ = {count_, unsettled_.front()};
    unsettled_.pop_front();
  }
  if (session_.clock().now() < next_write_) return {};
  const Status saved = save();
  next_write_ = session_.clock().now() + 1s;  // save() may have waited for the cluster.
  return saved;
}

Status ResumeFile::save_if_idle(int input) {
  pollfd wanted{.fd = input, .events = POLLIN, .revents = 0};
  return count_ != saved_ && ::poll(&wanted, 1, 1000) == 0 ? save() : Status();
}

Status ResumeFile::remove(const std::string& path) {
  for (const std::string& file : {path, path + ".sum"})
    if (std::error_code error; !std::filesystem::remove(file, error) && error)
      return fail(ErrorKind::io, file + ": cannot be removed (" + error.message() +
                                     "), so the next job would start at its position");
  return {};
}

Status ResumeFile::save() {
  // A position advances only with the id, which an outage at the start may have kept unknown.
  if (count_ != saved_ && keyspace_id_ == 0) {
    const Result<uint64_t> id = keyspace_id_of(session_);
    if (!id) return {};
    keyspace_id_ = *id;
  }
  if (before_saving_) KV_TRY(before_saving_());
  saved_ = count_;
  KV_TRY(replace_file(path_, std::to_string(count_) + "\n"));
  return replace_file(path_ + ".sum", std::to_string(settled_.records) + " " +
                                          std::to_string(settled_.hash) + " " + command_ + " " +
                                          std::to_string(keyspace_id_) + "\n");
}

}  // namespace kv
