#include "libkv/coordinator/plan/reply_limit.h"

#include "libkv/base/formatted.h"

namespace kv {

namespace {

template <typename Done>
Done too_large_reply(msg::RequestId id, Epoch epoch, uint64_t bytes) {
  Done done;
  done.id = id;
  done.answer = Answer::too_large;
  done.detail = formatted("the reply needs {} bytes: ask again with that reply_bytes_max", bytes);
  done.epoch = epoch;
  done.needed_bytes = bytes;
  return done;
}

}  // namespace

msg::GetDone too_large_get(msg::RequestId id, Epoch epoch, uint64_t bytes) {
  return too_large_reply<msg::GetDone>(id, epoch, bytes);
}

void limit_reply(uint64_t reply_bytes_max, msg::GetDone* done) {
  const uint64_t bytes = done->record.value_bytes();
  if (exceeds_limit(bytes, reply_bytes_max)) *done = too_large_get(done->id, done->epoch, bytes);
}

void limit_page(const msg::ClientScan& request, msg::ScanDone* page) {
  if (request.reply_bytes_max == 0) return;
  uint64_t total = 0;
  for (size_t i = 0; i < page->records.size(); ++i) {
    const uint64_t bytes = page->records[i].key.size() + page->records[i].record.value_bytes();
    total += bytes;
    if (total <= request.reply_bytes_max) continue;
    if (i == 0) {
      *page = too_large_reply<msg::ScanDone>(page->id, page->epoch, bytes);
      return;
    }
    page->records.resize(i);
    page->more = true;
    page->next = scan_start_after(page->records.back().key.view(), request.reverse);
    page->needed_bytes = bytes;
    return;
  }
}

std::string scan_start_after(BytesView key, bool reverse) {
  std::string start(key);
  // This is the least key above it. A reverse scan needs none, because `to` is exclusive.
  if (!reverse) start.push_back('\0');
  return start;
}

}  // namespace kv
