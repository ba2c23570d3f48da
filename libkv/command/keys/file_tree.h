// Writes keys and values as files below a directory, for kv-get --to. put_files.h reads such trees.
//
// No key leaves the directory, whatever it is: one that begins with a slash, has a part `..`, or
// has a symbolic link on its way is refused. Directories are opened part by part, without following
// links, so that this holds beside others who change the tree. Not thread-safe.
#pragma once

#include <cstdint>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "libkv/base/bytes.h"
#include "libkv/base/descriptor.h"
#include "libkv/base/result.h"
#include "libkv/model/record.h"

namespace kv {

class FileTree {
 public:
  /// Makes the directory if it is missing. Errors: io.
  static Result<FileTree> open(const std::string& directory);

  /// Writes the value into the file that the key names, with the directories on its way. New files
  /// and directories are private, and a file gets its name once it is complete. A file that is
  /// replaced keeps its mode. Other hard links to it keep what they have. A key that ends in a
  /// slash is a directory. Errors: invalid (no name within the directory, or this object has
  /// written another key into that file), io, no_space.
  Status write(BytesView key, BytesView value);
  /// The same of a record's one value. Errors: conflict (siblings), too.
  Status write(BytesView key, const Record& record);

 private:
  struct Directory {
    std::string name;
    Descriptor descriptor;
  };
  explicit FileTree(Descriptor top) : top_(std::move(top)) {}
  Result<int> enter(const std::vector<std::string>& names);

  Descriptor top_;
  std::vector<Directory> open_;                     ///< On the way to the last file, from the top.
  std::unordered_map<uint64_t, uint64_t> written_;  ///< The hashes of each path and of its key.
};

}  // namespace kv
