#include "libkv/command/keys/snapshot_lines.h"

#include <charconv>

#include "libkv/base/hash.h"
#include "libkv/base/hex.h"
#include "libkv/cli/units.h"

namespace kv {

uint64_t hash_of_version(BytesView key, const Version& version) {
  return hash64(key, hash64(std::to_string(version.number), version.client));
}

SnapshotLine first_line_of(std::span<const msg::KeyRecord> snapshot) {
  SnapshotLine line{.count = snapshot.size()};
  for (const msg::KeyRecord& row : snapshot)
    line.name +=
        hash_of_version(row.key.view(), version_in(row.record.context).value_or(Version()));
  return line;
}

std::string snapshot_text(const SnapshotLine& line) {
  return std::to_string(line.index + 1) + '/' + std::to_string(line.count) + ':' +
         hex_text(line.name);
}

Status SnapshotTally::add(BytesView text) {
  const size_t slash = text.find('/'), colon = text.find(':', slash);
  if (colon != BytesView::npos) {
    const Result<uint64_t> number = parse_number(text.substr(0, slash));
    const Result<uint64_t> count = parse_number(text.substr(slash + 1, colon - slash - 1));
    uint64_t name = 0;
    const auto [end, error] = std::from_chars(text.data() + colon + 1, text.end(), name, 16);
    const bool has_name = error == std::errc() && end == text.end();
    if (has_name && number && count && *number >= 1 && *number <= *count) {
      seen_[{name, *count}].insert(*number);
      return {};
    }
  }
  return fail(ErrorKind::invalid,
              "\"snapshot\" is malformed: keep it as it was printed, or delete the field");
}

SnapshotLine SnapshotTally::total() const {
  SnapshotLine total;
  for (const auto& [snapshot, numbers] : seen_) {
    total.name += snapshot.first;
    total.count += snapshot.second;
  }
  return total;
}

Status SnapshotTally::check_complete() const {
  for (const auto& [snapshot, numbers] : seen_)
    if (numbers.size() < snapshot.second)
      return fail(ErrorKind::invalid,
                  "the input has only " + std::to_string(numbers.size()) + " of the " +
                      std::to_string(snapshot.second) +
                      " keys of a snapshot, so nothing was stored: a key does not exist, or an "
                      "earlier command has failed or dropped its line. To commit a part on "
                      "purpose, delete the field \"snapshot\" from the lines");
  return {};
}

}  // namespace kv
