// The LSM engine's TableIngest. It skips the keys that its view of the engine has.
#pragma once

#include <memory>
#include <string>

#include "libkv/storage/key_range.h"
#include "libkv/storage/table/table_output.h"
#include "libkv/storage/table_ingest.h"

namespace kv {

class TableCache;
struct ReadView;

class LsmTableIngest final : public TableIngest {
 public:
  LsmTableIngest(KeyRange range, std::shared_ptr<const ReadView> view,
                 std::shared_ptr<TableCache> cache, std::shared_ptr<TableDirectory> directory,
                 uint64_t salt_seed);

  const std::string& resumes_after() const override { return resumes_after_; }
  Result<bool> add(BytesView key, BytesView value) override;
  uint64_t file_bytes() const override { return output_.written_bytes() + output_.open_bytes(); }
  Status finish() override;
  bool met_drop() const override { return met_drop_; }

 private:
  friend class Ingestions;

  const KeyRange range_;
  const std::shared_ptr<TableCache> cache_;
  std::shared_ptr<const ReadView> view_;
  std::unique_ptr<EntryIterator> existing_;
  TableOutput output_;
  std::string resumes_after_, last_key_;
  bool met_drop_ = false, met_removal_ = false;
};

}  // namespace kv
