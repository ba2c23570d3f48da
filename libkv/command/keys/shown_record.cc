#include "libkv/command/keys/shown_record.h"

#include <algorithm>
#include <cstdio>
#include <ctime>

#include "libkv/codec/context_codec.h"
#include "libkv/frontend/put_ttl.h"
#include "libkv/model/register.h"
#include "libkv/model/value_outline.h"

namespace kv {

namespace {

JsonLine more_members(const Sibling& sibling, const ShowOptions& options,
                      const std::string& source) {
  JsonLine members;
  if (!source.empty()) members.text("source", source);
  if (options.siblings) {
    CausalContext dot;
    dot.see(sibling.dot);
    std::string shown = to_string(dot);
    // `[s1:2]`: the brackets are a context's.
    members.text("dot", shown.substr(1, shown.size() - 2));
  }
  if (options.meta) members.text("timestamp", time_text(sibling.timestamp));
  if (sibling.expiry) {
    members.text("expiry", time_text(*sibling.expiry));
  } else if (options.has_ttl) {
    members.text("expiry", kNeverText);
  } else if (options.meta || !source.empty()) {
    members.null("expiry");  // At its source, a line with a context then stays without one.
  }
  if (options.meta) members.number("size", sibling.value.size());
  if (!options.snapshot.empty()) members.text("snapshot", options.snapshot);
  return members;
}

/// A scan returns all recent versions of a linearizable key, but a write takes only the newest.
std::string context_text_of(const Record& record) {
  if (record.kind != RecordKind::linearizable || record.context.puts().empty())
    return context_to_text(record.context);
  return context_to_text(context_of(version_of(record, Round())));
}

}  // namespace

Status show(BytesView key, const Record& record, const ShowOptions& options, RecordWriter& writer) {
  if (record.siblings.size() > 1 && !options.siblings)
    return fail(ErrorKind::conflict, std::to_string(record.siblings.size()) +
                                         " siblings; --siblings shows them, and a put with their "
                                         "--context resolves them");
  std::string context, source;
  if (options.origin != nullptr) {
    context = context_text_of(record);
    source = source_of(*options.origin, key, record.siblings.size());
  }
  for (const Sibling& sibling : record.siblings) {
    KeyValue pair{key, sibling.value.view()};
    if (options.origin != nullptr) pair.context = context;
    KV_TRY(writer.write(pair, more_members(sibling, options, source)));
  }
  return {};
}

Status show_meta(BytesView key, const Record& outlined, RecordWriter& writer) {
  const std::optional<WallTime> expiry = last_expiry(outlined);
  const std::string size = std::to_string(outlined_bytes(outlined));
  const std::string siblings = std::to_string(outlined.siblings.size());
  const std::string expires = expiry ? time_text(*expiry) : "";
  const std::string changed = time_text(outlined.newest_timestamp());
  JsonLine members;
  members.json("size", size);
  expiry ? members.text("expiry", expires) : members.null("expiry");
  return writer.write_about(
      key, size + '\t' + (expiry ? expires : "-") + '\t' + changed + '\t' + siblings,
      members.text("timestamp", changed).json("siblings", siblings));
}

}  // namespace kv
