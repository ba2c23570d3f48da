#include "libkv/inspect/directory_metadata.h"

#include <algorithm>
#include <utility>

#include "libkv/service/directory_identity.h"
#include "libkv/storage/file_names.h"

namespace kv {

Result<bool> has_engine_files(FileSystem& files, const std::string& directory) {
  KV_ASSIGN(const auto names, files.list(directory));
  return std::any_of(names.begin(), names.end(), is_engine_file);
}

/// A directory that had data and lost its metadata is damaged; any other is not ours.
Result<std::optional<MetaSurvey>> survey_directory_metadata(Environment& environment,
                                                            const std::string& directory) {
  auto survey = survey_sqlite_meta(environment, metadata_path(directory));
  if (survey) return std::optional<MetaSurvey>(std::move(*survey));
  if (survey.error().kind != ErrorKind::not_found) return fail(survey.error());
  KV_ASSIGN(const bool has_data, has_engine_files(environment.files, directory));
  if (has_data) return std::optional<MetaSurvey>();
  const std::string node = directory + "/node";
  const bool has_node = environment.files.exists(metadata_path(node)).value_or(false);
  return fail(ErrorKind::invalid, directory +
                                      ": not a data directory of kv: it has no meta.sqlite" +
                                      (has_node ? "; the data of kv-node is in " + node : ""));
}

}  // namespace kv
