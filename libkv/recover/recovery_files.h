// The two files of kv-recover, which admins carry between hosts: a member's state, and the
// recovery. Both are text, so that they survive a clipboard: a line with the kind and the version,
// then base64 of msgpack and its checksum (kv-format(5), RECOVERY FILES). Pure.
#pragma once

#include <string>

#include "libkv/recover/recovery_plan.h"

namespace kv {

std::string encode_survivor(const Survivor& survivor);
std::string encode_recovery(const Recovery& recovery);

/// Errors: invalid (it is another kind of file), format (a newer version wrote it), corrupt.
Result<Survivor> decode_survivor(BytesView text);
Result<Recovery> decode_recovery(BytesView text);

}  // namespace kv
