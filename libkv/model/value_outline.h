// An outline stands for a value that a scan does not show: the value's size, and a hash by which
// equal values are known.
//
//   outline := size (8 bytes) | hash (16 bytes)
//
// These are three little-endian words, with the high half of the hash first. Outlined records merge
// as whole ones do. On the wire: never change. Pure.
#pragma once

#include <cstdint>

#include "libkv/model/record.h"

namespace kv {

SharedBytes outline_of(BytesView value);

/// Replaces each value by its outline. The record then keeps no buffer of the values alive.
void outline_values(Record* record);

/// Returns the size of the value that an outline stands for.
uint64_t outlined_bytes(BytesView outline);
/// The sum of the values' sizes.
uint64_t outlined_bytes(const Record& outlined);

}  // namespace kv
