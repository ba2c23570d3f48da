#include "libkv/command/backup/save_files.h"

#include <cstdlib>

#include <fcntl.h>

#include "libkv/base/posix_error.h"
#include "libkv/command/context_file.h"

namespace kv {

namespace {

std::string unnamed_files_directory() {
  const char* set = std::getenv("TMPDIR");
  return set != nullptr && *set != '\0' ? set : "/tmp";
}

}  // namespace

Result<std::string> UnnamedFiles::temporary_path() {
  // Not every file system supports O_TMPFILE.
  std::string name = unnamed_files_directory() + "/kv-dump.XXXXXX";
  Descriptor file(::mkostemp(name.data(), O_CLOEXEC));
  if (!file.valid() || ::unlink(name.c_str()) != 0) {
    const int code = errno;
    return fail(local_failure(posix_error(unnamed_files_directory(), "create a file", code)));
  }
  std::string path = "/proc/self/fd/" + std::to_string(file.get());
  files_[path] = std::move(file);
  return path;
}

Status UnnamedFiles::write_file(const std::string& path,
                                const std::function<Status(ByteSink&)>& write) const {
  Output output(files_.at(path).get(), unnamed_files_directory());
  KV_TRY(write(output));
  return output.flush();
}

}  // namespace kv
