#include "libkv/command/keys/snapshot_lines.h"

#include "libkv/base/hex.h"
#include "libkv/cli/units.h"

namespace kv {

std::string snapshot_text(const SnapshotLine& line) {
  return std::to_string(line.index + 1) + '/' + std::to_string(line.count) + ':' +
         hex_text(line.name);
}

Status SnapshotTally::add(BytesView text) {
  const size_t slash = text.find('/'), colon = text.find(':', slash);
  if (colon != BytesView::npos) {
    const Result<uint64_t> number = parse_number(text.substr(0, slash));
    const Result<uint64_t> count = parse_number(text.substr(slash + 1, colon - slash - 1));
    if (number && count && *number >= 1 && *number <= *count) {
      seen_[{std::string(text.substr(colon + 1)), *count}].insert(*number);
      return {};
    }
  }
  return fail(ErrorKind::invalid,
              "\"snapshot\" is malformed: keep it as kv-get printed it, or delete the field");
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
