#include "libkv/inspect/directory_tables.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "libkv/base/result.h"
#include "libkv/inspect/directory_metadata.h"
#include "libkv/service/directory_identity.h"
#include "libkv/storage/levels/manifest.h"

namespace kv {

namespace {

bool comes_before(const TableInfo& a, const TableInfo& b) {
  if (a.level != b.level) return a.level < b.level;
  return a.level == 0 ? a.sequence_max > b.sequence_max : a.first_key < b.first_key;
}

}  // namespace

Result<std::vector<TableInfo>> tables_of_directory(Environment& environment,
                                                   const std::string& directory,
                                                   const TellFinding& tell) {
  const std::string path = metadata_path(directory);
  const auto corrupt = [&](const std::string& what) {
    tell({Finding::Severity::corrupt, path, std::nullopt, what});
  };
  KV_ASSIGN(std::optional<MetaSurvey> metadata, survey_directory_metadata(environment, directory));
  if (!metadata) {
    corrupt(kMetadataLost);
    return std::vector<TableInfo>();
  }
  for (const Error& error : metadata->corruption) corrupt(without_path(path, error));
  const auto meta = open_memory_meta(&metadata->sound);
  auto manifest = Manifest(*meta).survey([&](const Error& error) { corrupt(error.what); });
  const bool is_missing = !manifest && manifest.error().kind == ErrorKind::not_found;
  if (is_missing && !metadata->corruption.empty()) return std::vector<TableInfo>();
  if (is_missing)
    return fail(ErrorKind::invalid, path + ": not a kv-node's: it has no rows of an engine");
  if (!manifest) return fail(manifest.error());
  std::vector<TableInfo> tables = std::move(manifest->state.tables);
  std::sort(tables.begin(), tables.end(), comes_before);
  return tables;
}

}  // namespace kv
