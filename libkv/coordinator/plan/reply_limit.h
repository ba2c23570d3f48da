// Keeps the reply to a get or a scan within the bytes that its client accepts
// (ClientGet::reply_bytes_max). A limit of 0 accepts any size. Pure.
#pragma once

#include "libkv/protocol/messages/client_messages.h"

namespace kv {

constexpr bool exceeds_limit(uint64_t bytes, uint64_t reply_bytes_max) {
  return reply_bytes_max != 0 && bytes > reply_bytes_max;
}

/// Returns the answer *too_large* for a get whose values have `bytes`.
msg::GetDone too_large_get(msg::RequestId id, Epoch epoch, uint64_t bytes);

/// Replaces the reply by *too_large* if its values exceed the limit.
void limit_reply(uint64_t reply_bytes_max, msg::GetDone* done);

/// Ends the page before the first record that exceeds the request's limit. If that is its first
/// record, the page is replaced by *too_large*.
void limit_page(const msg::ClientScan& request, msg::ScanDone* page);

/// Returns the `next` of a page whose last key is `key`.
std::string scan_start_after(BytesView key, bool reverse);

}  // namespace kv
