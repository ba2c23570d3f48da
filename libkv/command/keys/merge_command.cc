#include "libkv/command/keys/merge_command.h"

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <cstring>

#include <fcntl.h>
#include <unistd.h>

#include "libkv/cli/output.h"
#include "libkv/command/filter.h"
#include "libkv/command/outcome.h"
#include "libkv/command/session.h"
#include "libkv/frontend/answers.h"

namespace kv {

namespace {

/// Merges of one key before it is left to those who keep writing it.
constexpr unsigned kMergesMax = 10;

/// The values of a record as files in a directory of their own, which goes with this object.
class ValueFiles {
 public:
  static Result<ValueFiles> make(const std::vector<Sibling>& siblings) {
    const char* set = std::getenv("TMPDIR");
    std::string directory = std::string(set != nullptr && *set != '\0' ? set : "/tmp");
    directory += "/kv-merge.XXXXXX";
    if (::mkdtemp(directory.data()) == nullptr)
      return fail(ErrorKind::io, directory + ": " + std::strerror(errno));
    ValueFiles files(std::move(directory));
    for (const Sibling& sibling : siblings) KV_TRY(files.add(sibling.value.view()));
    return files;
  }
  ValueFiles(ValueFiles&& other) noexcept
      : directory_(std::move(other.directory_)), paths_(std::move(other.paths_)) {
    other.directory_.clear();
    other.paths_.clear();
  }
  ValueFiles& operator=(ValueFiles&&) = delete;
  ~ValueFiles() {
    for (const std::string& path : paths_) ::unlink(path.c_str());
    if (!directory_.empty()) ::rmdir(directory_.c_str());
  }
  const std::vector<std::string>& paths() const { return paths_; }

 private:
  explicit ValueFiles(std::string directory) : directory_(std::move(directory)) {}

  Status add(BytesView value) {
    const std::string path = directory_ + "/" + std::to_string(paths_.size() + 1);
    const int file = ::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (file < 0) return fail(ErrorKind::io, path + ": " + std::strerror(errno));
    paths_.push_back(path);
    Output output(file, path);
    KV_TRY(output.write(value));
    return output.finish();
  }

  std::string directory_;
  std::vector<std::string> paths_;
};

/// Each value as lines: one that does not end in a newline gets one.
std::string lines_of(const std::vector<Sibling>& siblings) {
  std::string lines;
  for (const Sibling& sibling : siblings) {
    lines.append(sibling.value.view());
    if (!sibling.value.view().ends_with('\n')) lines += '\n';
  }
  return lines;
}

class Merge {
 public:
  Merge(Session& session, const MergeOptions& options, const Messages& messages)
      : session_(session), options_(options), messages_(messages) {}

  Result<ExitCode> run() {
    bool owes_expiry = options_.expiry.is_set();
    for (unsigned merges = 0; merges <= kMergesMax; ++merges) {
      const msg::GetDone got = get();
      if (got.answer != Answer::ok) return missing(got);
      const bool is_single = got.record.siblings.size() <= 1 && !got.hides_equal;
      if (is_single && (!owes_expiry || (options_.expiry.never && !last_expiry(got.record))))
        return ExitCode::done;
      if (got.record.kind == RecordKind::last_write_wins)
        return fail(ErrorKind::invalid, "keyspace " + session_.settings().keyspace +
                                            " is lww, where a new expiry could undo another write: "
                                            "put the value again with --ttl or --no-expiry");
      if (merges == kMergesMax) break;
      KV_ASSIGN(std::string value, merged(got.record.siblings));
      if (value.empty() && got.record.siblings.size() > 1 && !options_.allows_empty)
        return fail(empty_output_error());
      const msg::PutDone done = put(got.record, std::move(value));
      if (done.answer == Answer::conflict) continue;  // A key of a cp keyspace has changed.
      if (done.answer != Answer::ok) return told(error_of_change(done.answer, done.detail));
      owes_expiry = false;
    }
    return told({ErrorKind::conflict, "siblings again after " + std::to_string(kMergesMax) +
                                          " merges: others keep writing it"});
  }

  /// Names the key, as whoever merges many reads one line of each.
  ExitCode told(const Error& error) {
    messages_.say(options_.key, error);
    return exit_code_of(error.kind);
  }

 private:
  msg::GetDone get() {
    msg::ClientGet get = session_.request<msg::ClientGet>();
    get.key = SharedBytes::copy_of(options_.key);
    get.r = options_.r.count;
    get.strict = options_.strict;
    return session_.client().get(std::move(get));
  }

  ExitCode missing(const msg::GetDone& got) {
    if (got.answer != Answer::not_found || !got.detail.empty())
      return told(error_of_read(got.answer, got.detail));
    messages_.say(options_.key, "no such key");
    return ExitCode::no;
  }

  Result<std::string> merged(const std::vector<Sibling>& siblings) {
    // Equal siblings are shown as one, and need no filter.
    if (siblings.size() == 1) return std::string(siblings[0].value.view());
    // The largest value that any cluster takes; this one judges.
    constexpr size_t bytes_max = limits::value_bytes_max_ceiling;
    if (!options_.files) return run_filter({options_.with, {}, bytes_max}, lines_of(siblings));
    KV_ASSIGN(const ValueFiles files, ValueFiles::make(siblings));
    return run_filter({options_.with, files.paths(), bytes_max}, {});
  }

  msg::PutDone put(const Record& before, std::string value) {
    msg::ClientPut put = session_.request<msg::ClientPut>();
    put.put = session_.client().next_put_id();
    put.key = SharedBytes::copy_of(options_.key);
    put.value = SharedBytes(std::move(value));
    put.mode = PutMode::over_context;
    put.context = before.context;
    set_expiry_of_edit(options_.expiry, before, Renewal::none, &put);
    put.w = options_.w.count;
    put.strict = options_.strict;
    return session_.client().put(std::move(put));
  }

  Session& session_;
  const MergeOptions& options_;
  const Messages& messages_;
};

Result<ExitCode> merge(const MergeOptions& options, const ClientFlags& flags,
                       const Messages& messages) {
  if (options.with.empty())
    return fail(ErrorKind::invalid, "no filter: --with CMD says what merges the siblings");
  KV_TRY(check_expiry_options(options.expiry));
  KV_ASSIGN(Session session, Session::open(flags));
  Merge merge(session, options, messages);
  const Result<ExitCode> code = merge.run();
  return code ? *code : merge.told(code.error());
}

}  // namespace

ExitCode run_merge(const MergeOptions& options, const ClientFlags& flags,
                   const Messages& messages) {
  Result<ExitCode> code = merge(options, flags, messages);
  return code ? *code : tell_failure(messages, code.error());
}

}  // namespace kv
