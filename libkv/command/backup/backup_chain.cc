#include "libkv/command/backup/backup_chain.h"

#include <set>

#include <fcntl.h>
#include <sys/stat.h>

#include "libkv/base/descriptor.h"
#include "libkv/base/posix_error.h"
#include "libkv/command/context_file.h"

namespace kv {

namespace {

struct ChainFile {
  ChainFile(Descriptor opened, std::string name, DumpKind kind)
      : descriptor(std::move(opened)),
        path(std::move(name)),
        source(descriptor.get(), path),
        reader(source, kind) {}

  Status advance() {
    auto key = reader.next();
    if (!key && key.error().kind == ErrorKind::invalid)
      return fail(ErrorKind::corrupt, path + " is damaged, or was replaced by another file");
    if (!key) return fail(key.error().kind, path + ": " + key.error().what);
    head = std::move(*key);
    return {};
  }

  Descriptor descriptor;
  std::string path;
  DescriptorSource source;
  DumpReader reader;
  std::optional<DumpedKey> head;  ///< Empty at the end of the file.
};

Result<std::unique_ptr<ChainFile>> open_chain_file(const std::string& path, DumpKind kind) {
  Descriptor descriptor(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (!descriptor.valid() && errno == ENOENT) return fail(ErrorKind::corrupt, path + " is missing");
  if (!descriptor.valid()) return fail(local_failure(posix_error(path, "open", errno)));
  return std::make_unique<ChainFile>(std::move(descriptor), path, kind);
}

class ChainKeys final : public KeySource {
 public:
  ChainKeys(DumpKind kind, std::string prefix) : kind_(kind), prefix_(std::move(prefix)) {}

  /// The file overrides those that were added before it.
  Status add(std::unique_ptr<ChainFile> file) {
    files_.push_back(std::move(file));
    return advance(files_.size() - 1);
  }

  Result<std::optional<DumpedKey>> next() override {
    while (!heads_.empty()) {
      DumpedKey key;
      do {
        const size_t index = heads_.begin()->second;
        heads_.erase(heads_.begin());
        key = std::move(*files_[index]->head);
        KV_TRY(advance(index));
      } while (!heads_.empty() && heads_.begin()->first == key.key.view());
      if ((key.siblings.empty() && kind_ == DumpKind::full) || key.key.view() < prefix_) continue;
      if (key.key.view().starts_with(prefix_)) return key;
      heads_.clear();
    }
    return std::nullopt;
  }

 private:
  Status advance(size_t index) {
    ChainFile& file = *files_[index];
    KV_TRY(file.advance());
    if (file.head) heads_.emplace(file.head->key.view(), index);
    return {};
  }

  const DumpKind kind_;
  const std::string prefix_;
  std::vector<std::unique_ptr<ChainFile>> files_;
  std::set<std::pair<BytesView, size_t>> heads_;  ///< Each file's next key, and the file's index.
};

}  // namespace

Result<std::unique_ptr<KeySource>> open_chain(const Backup& backup, const std::string& keyspace,
                                              std::string prefix) {
  return open_chain(backup.file_paths(keyspace), DumpKind::full, std::move(prefix));
}

Result<std::unique_ptr<KeySource>> open_chain(const std::vector<std::string>& paths, DumpKind kind,
                                              std::string prefix) {
  auto keys = std::make_unique<ChainKeys>(kind, std::move(prefix));
  for (size_t index = 0; index < paths.size(); ++index) {
    KV_ASSIGN(auto file, open_chain_file(paths[index], index == 0 ? kind : DumpKind::delta));
    KV_TRY(keys->add(std::move(file)));
  }
  return std::unique_ptr<KeySource>(std::move(keys));
}

Result<ChainVerifier::File> ChainVerifier::verify_file(const Backup& backup,
                                                       const std::string& keyspace, size_t index) {
  KV_ASSIGN(const auto file, open_chain_file(backup.file_path(keyspace, index),
                                             index == 0 ? DumpKind::full : DumpKind::delta));
  struct stat status {};
  if (::fstat(file->descriptor.get(), &status) != 0)
    return fail(local_failure(posix_error(file->path, "stat", errno)));
  const std::tuple<uint64_t, uint64_t, size_t> id(status.st_dev, status.st_ino, index);
  // File systems without links may not have unique inode numbers.
  if (status.st_nlink > 1 && sound_.contains(id)) return sound_.at(id);
  do {
    KV_TRY(file->advance());
  } while (file->head);
  return sound_[id] = {file->reader.checksum(), file->reader.counts().keys,
                       static_cast<uint64_t>(status.st_size)};
}

Result<std::vector<ChainVerifier::File>> ChainVerifier::verify(const Backup& backup,
                                                               const std::string& keyspace) {
  const SavedKeyspace& saved = backup.saved.at(keyspace);
  std::vector<File> files;
  for (const std::optional<uint64_t>& checksum : saved.files) {
    KV_ASSIGN(const File file, verify_file(backup, keyspace, files.size()));
    if (checksum ? file.checksum != *checksum : file.keys != saved.keys)
      return fail(ErrorKind::corrupt, backup.file_path(keyspace, files.size()) +
                                          " is not the dump that MANIFEST lists");
    files.push_back(file);
  }
  return files;
}

}  // namespace kv
