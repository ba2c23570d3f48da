#include "libkv/command/keys/put_files.h"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <memory>
#include <set>
#include <utility>

#include <dirent.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "libkv/base/descriptor.h"
#include "libkv/cli/byte_source.h"
#include "libkv/cli/progress.h"
#include "libkv/cli/units.h"
#include "libkv/command/bulk/window.h"
#include "libkv/command/outcome.h"
#include "libkv/frontend/answers.h"
#include "libkv/frontend/missing_keyspace.h"

namespace kv {

namespace {

struct CloseDirectory {
  void operator()(DIR* directory) const { ::closedir(directory); }
};

Error system_error() {
  return {ErrorKind::io, std::strerror(errno)};
}

/// The entries of a directory, sorted, but for itself and the one above. Takes the descriptor.
Result<std::vector<std::string>> names_in(int descriptor) {
  const std::unique_ptr<DIR, CloseDirectory> directory(::fdopendir(descriptor));
  if (!directory) return fail(system_error());
  std::vector<std::string> names;
  errno = 0;
  while (const dirent* entry = ::readdir(directory.get())) {
    const std::string name = entry->d_name;
    if (name != "." && name != "..") names.push_back(name);
  }
  if (errno != 0) return fail(system_error());
  std::sort(names.begin(), names.end());
  return names;
}

/// Counts the bytes of a path that lead out of a directory in which it is written again: up to its
/// last part `..`, and the slashes behind that.
size_t outward_bytes(const std::string& path) {
  size_t end = 0;
  for (size_t begin = 0; begin < path.size();) {
    const size_t slash = std::min(path.find('/', begin), path.size());
    if (path.compare(begin, slash - begin, "..") == 0) end = slash;
    begin = slash + 1;
  }
  return std::min(path.find_first_not_of('/', end), path.size());
}

class PutFiles {
 public:
  PutFiles(Session& session, const PutOptions& options, const Condition& condition,
           const Messages& messages)
      : session_(session),
        options_(options),
        condition_(condition),
        messages_(messages),
        window_(session.client(),
                [this](const Sent& sent, const ClientReply& reply) {
                  take(sent, std::get<msg::PutDone>(reply));
                }),
        began_(session.clock().now()) {}

  ExitCode run() {
    std::vector<std::string> paths{*options_.key};
    if (options_.value) paths.push_back(*options_.value);
    paths.insert(paths.end(), options_.more.begin(), options_.more.end());
    may_meet_ = std::any_of(paths.begin(), paths.end(), outward_bytes);
    for (const std::string& path : paths) put(path);
    window_.finish();
    progress_.clear();
    if (!options_.is_quiet) messages_.say(summary());
    return code_;
  }

 private:
  using FileId = std::pair<dev_t, ino_t>;
  struct Sent {
    std::string path;
    size_t bytes;
  };

  void put(const std::string& path) {
    if (lacks_keyspace_) return;
    // A pipe that nobody writes is not waited for.
    // A link within a tree could lead to files that nobody meant to store.
    const int links = above_.empty() || options_.follows_links ? 0 : O_NOFOLLOW;
    Descriptor file(::open(path.c_str(), O_RDONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC | links));
    struct stat status;
    if (!file.valid() && errno == ELOOP && links != 0) {
      tell(path, {ErrorKind::invalid,
                  "is a symbolic link, and was left out: --follow-links stores its target"});
    } else if (!file.valid() || ::fstat(file.get(), &status) != 0) {
      tell(path, system_error());
    } else if (S_ISDIR(status.st_mode)) {
      put_directory(path, file.release(), {status.st_dev, status.st_ino});
    } else if (S_ISREG(status.st_mode)) {
      put_file(path, file.get(), static_cast<uint64_t>(status.st_size));
    } else {
      tell(path, {ErrorKind::io, "neither a file nor a directory: left out"});
    }
  }

  void put_directory(const std::string& path, int descriptor, FileId id) {
    const bool is_within_itself = std::find(above_.begin(), above_.end(), id) != above_.end();
    const Result<std::vector<std::string>> names = names_in(descriptor);
    if (!names) return tell(path, names.error());
    if (is_within_itself)
      return tell(path, {ErrorKind::io, "links to one of its own parent directories: left out"});
    const std::string start = path.ends_with('/') ? path : path + "/";
    if (names->empty()) return send(start, {});
    above_.push_back(id);
    for (const std::string& name : *names) put(start + name);
    above_.pop_back();
  }

  void put_file(const std::string& path, int descriptor, uint64_t size) {
    // Reads up to the largest value that any cluster takes; this one judges.
    constexpr uint64_t kBytesMax = limits::value_bytes_max_ceiling;
    if (size > kBytesMax)
      return tell(path, {ErrorKind::invalid, "over the limit of " + format_size(kBytesMax)});
    DescriptorSource source(descriptor, path);
    Result<std::string> value = read_all(source, kBytesMax);
    if (!value) return tell(path, value.error());
    send(path, std::move(*value));
  }

  /// kv-get --to refuses keys that leave its directory, or that have empty or `.` segments.
  std::string key_of(const std::string& path) {
    const size_t outward = outward_bytes(path);
    if (outward > 0 && !std::exchange(told_outward_, true))
      messages_.say("keys leave out the leading " + printable(path.substr(0, outward)));
    const std::string normal = std::filesystem::path(path.substr(outward)).lexically_normal();
    return options_.prefix.value_or("") + (normal == "." ? "" : normal);
  }

  void send(const std::string& path, std::string value) {
    const std::string key = key_of(path);
    if (key.empty()) return;  // The directory `.` is empty.
    if (may_meet_ && !keys_.insert(key).second)
      return tell(path, {ErrorKind::invalid, "another file has this key already: left out"});
    msg::ClientPut put = session_.request<msg::ClientPut>();
    put.key = SharedBytes(key);
    put.value = SharedBytes(std::move(value));
    set_expiry(options_.expiry, &put);
    put.w = options_.w.count;
    put.strict = options_.strict;
    condition_.set_on(&put);
    Sent sent{path, put.value.size()};
    window_.add(std::move(sent), std::move(put));
    const Instant now = session_.clock().now();
    if (!options_.is_quiet && progress_.is_due(now)) progress_.show(summary(), now);
  }

  void take(const Sent& sent, const msg::PutDone& done) {
    if (done.answer == Answer::ok) {
      ++stored_;
      bytes_ += sent.bytes;
      return;
    }
    if (lacks_keyspace(done.answer, done.detail)) return stop();
    tell(sent.path, error_of_change(done.answer, done.detail));
  }

  void stop() {
    if (!std::exchange(lacks_keyspace_, true))
      code_ =
          combine(code_, tell_failure(messages_, missing_keyspace(session_.settings().keyspace)));
    ++left_out_;
  }

  void tell(const std::string& path, const Error& error) {
    progress_.clear();
    messages_.say(path, error);
    ++left_out_;
    code_ = combine(code_, exit_code_of(error.kind));
  }

  std::string summary() const {
    std::string text =
        "stored " + std::to_string(stored_) + " files, " + std::to_string(bytes_) + " bytes";
    if (left_out_ > 0) text += ", left out " + std::to_string(left_out_);
    return text + " in " + took_text(session_.clock().now() - began_);
  }

  Session& session_;
  const PutOptions& options_;
  const Condition condition_;
  const Messages& messages_;
  Window<Sent> window_;
  std::vector<FileId> above_;  ///< The directories that the walk is in.
  uint64_t stored_ = 0, left_out_ = 0, bytes_ = 0;
  ExitCode code_ = ExitCode::done;
  bool told_outward_ = false;
  bool lacks_keyspace_ = false;  ///< It does not exist: no more files are read.
  bool may_meet_ = false;        ///< Two paths may have one key.
  std::set<std::string> keys_;   ///< Only then: those that were sent.
  Progress progress_;
  const Instant began_;
};

}  // namespace

Status check_files(const PutOptions& options) {
  const auto usage = [](const std::string& what) { return fail(ErrorKind::invalid, what); };
  if (!options.files && options.prefix) return usage("--prefix is for --files");
  if (!options.files && options.follows_links) return usage("--follow-links is for --files");
  if (!options.files && !options.more.empty())
    return usage("unexpected argument '" + printable(options.more[0]) + "' (see kv-put --help)");
  if (!options.files) return {};
  if (!options.key) return usage("--files: no file or directory is named");
  const bool is_stream =
      options.null || options.json_lines || options.tsv || options.rejects || options.resume;
  if (is_stream || options.file || options.context || options.context_to || options.sibling ||
      options.exact_value)
    return usage(
        "--files cannot be combined with a format, --value, --file, --context, --context-to, "
        "--sibling, --rejects or --resume");
  return {};
}

ExitCode put_files(Session& session, const PutOptions& options, const Messages& messages) {
  const Result<Condition> condition = read_condition(options.condition);
  if (!condition) return tell_failure(messages, condition.error());
  return PutFiles(session, options, *condition, messages).run();
}

}  // namespace kv
