// The files that hold a keyspace while it is being saved (save_keyspace.h). Blocking file
// operations. Not thread-safe.
//
// Errors of all functions: no_space, io.
#pragma once

#include <functional>
#include <map>
#include <string>

#include "libkv/base/descriptor.h"
#include "libkv/cli/output.h"

namespace kv {

class SaveFiles {
 public:
  virtual ~SaveFiles() = default;
  /// Returns a new path for write_file(). The caller must pass it to remove_temporary().
  virtual Result<std::string> temporary_path() = 0;
  /// Writes a new file, which only its owner can read.
  virtual Status write_file(const std::string& path,
                            const std::function<Status(ByteSink&)>& write) const = 0;
  /// Does nothing if the file is already removed.
  virtual void remove_temporary(const std::string& path) = 0;
};

/// Keeps the files in TMPDIR or /tmp. They are unlinked before their first byte, so even a killed
/// process leaves no values behind. Their paths are valid only in this process.
class UnnamedFiles final : public SaveFiles {
 public:
  Result<std::string> temporary_path() override;
  Status write_file(const std::string& path,
                    const std::function<Status(ByteSink&)>& write) const override;
  void remove_temporary(const std::string& path) override { files_.erase(path); }

 private:
  std::map<std::string, Descriptor> files_;  ///< By path.
};

}  // namespace kv
