// A record as commands print it: its one value, or its siblings, in one of the formats.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "libkv/cli/record.h"
#include "libkv/cli/record_writer.h"
#include "libkv/cli/units.h"
#include "libkv/frontend/keyspace_name.h"
#include "libkv/model/record.h"

namespace kv {

struct ShowOptions {
  bool siblings = false;  ///< JSON Lines with a line for each, and its dot.
  bool meta = false;      ///< JSON Lines: timestamp and size, and an expiry of null, too.
  const KeyspaceName* origin = nullptr;  ///< JSON Lines: the causal context and its source, too.
  /// The keyspace has a time to live, so a line without an expiry would get one when it is stored.
  bool has_ttl = false;
  std::string_view snapshot =
      {};  ///< JSON Lines: this field, unless it is empty (snapshot_lines.h).
};

/// Writes the record's value, or its siblings where they were asked for. JSON Lines have the
/// expiry. Errors: conflict (siblings, and one value was to be printed), invalid (the format cannot
/// hold it), io. REQUIRES: the record has at least one sibling; options other than the defaults
/// only with RecordFormat::json_lines.
Status show(BytesView key, const Record& record, const ShowOptions& options, RecordWriter& writer);

/// Writes facts about the key's values in place of them: `size` (bytes of all siblings), `expiry`
/// (when the last one expires; none if one never does), `timestamp` (of the newest) and `siblings`
/// (how many). TSV has them as columns in this order, `-` for no expiry. Errors: io. REQUIRES: the
/// writer's format is tsv or json_lines; the record has at least one sibling, and its values are
/// outlined (model/value_outline.h).
Status show_meta(BytesView key, const Record& outlined, RecordWriter& writer);

}  // namespace kv
