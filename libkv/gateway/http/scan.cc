// GET /v1/KEYSPACE/?prefix=P, as one stream, with ?cursor, with ?count, or with ?snapshot.
#include <algorithm>
#include <utility>

#include "libkv/command/keys/snapshot_lines.h"
#include "libkv/frontend/range_snapshot.h"
#include "libkv/gateway/http/ask.h"
#include "libkv/gateway/http/key_requests.h"
#include "libkv/gateway/http/stream.h"

namespace kv::http {

namespace {

ScanCursor cursor_for(const Route& route) {
  msg::ClientScan request;
  request.keyspace = route.keyspace;
  request.reverse = route.reverse;
  request.keys_only = route.keys_only || route.counts;
  request.r = route.replicas;
  request.strict = route.strict;
  return {route.unread_range(), std::move(request), route.limit};
}

Error doubtful_error(const ScanCursor& cursor) {
  return {ErrorKind::unavailable, doubtful_text(cursor.doubtful())};
}

/// Appends the lines that kv-scan prints for a record. `snapshot` is the field of that name.
void append_scanned(Stream& stream, const msg::KeyRecord& found, const KeyspaceName& origin,
                    bool has_ttl, std::string_view snapshot = {}) {
  const Route& route = stream.route;
  if (route.keys_only) return stream.text.append(JsonLine().bytes("key", found.key.view()).line());
  stream.text.append_record(
      found.key.view(), found.record,
      {route.siblings, route.expiry, route.siblings || route.is_snapshot ? &origin : nullptr,
       has_ttl, snapshot});
}

Task<> respond_with_count(Stream& stream, uint64_t count) {
  stream.head = {200, {{"Content-Type", "text/plain"}, {"Cache-Control", "no-store"}}};
  stream.text.append(std::to_string(count) + "\n");
  return stream.finish();
}

Task<> respond_with_snapshot(Stream& stream, const RangeSnapshot& snapshot) {
  if (stream.route.counts) co_return co_await respond_with_count(stream, snapshot.records.size());
  stream.head = stream_head(kJsonLinesType);
  const KeyspaceName origin{stream.context.link.cluster(), stream.route.keyspace};
  SnapshotLine line = first_line_of(snapshot.records);
  for (const msg::KeyRecord& found : snapshot.records) {
    append_scanned(stream, found, origin, snapshot.has_ttl, snapshot_text(line));
    ++line.index;
    if (stream.is_full()) co_await stream.flush();
  }
  co_await stream.finish();
}

/// Returns how many bytes to reserve for the page after this one. A scan of small values does with
/// small pages if memory is short. One of large values has to wait, and does so for a whole page.
size_t next_page_bytes(const Stream& stream, const msg::ScanDone& page) {
  const size_t last = page.records.empty() ? 0 : page.records.back().record.value_bytes();
  if (std::max<size_t>(last, page.needed_bytes) <= Stream::kSmallBytes) return Stream::kSmallBytes;
  return std::max<size_t>(stream.page_bytes(), page.needed_bytes);
}

/// Appends the page's records to a response to ?cursor. If that is full before their end, the page
/// is cut there, and the result is false. `escapes` bounds what the large values will add to the
/// text.
bool append_to_page(Stream& stream, msg::ScanDone* page, size_t* escapes) {
  constexpr size_t kTextBytesMax = 2U << 20;
  const KeyspaceName origin{stream.context.link.cluster(), stream.route.keyspace};
  for (size_t index = 0; index < page->records.size(); ++index) {
    const size_t bytes = stream.text.size();
    if (bytes >= stream.page_bytes() || bytes + *escapes >= kTextBytesMax) {
      // The start of a range is included, and its end is not.
      page->next = page->records[index - (stream.route.reverse ? 1 : 0)].key.view();
      page->more = true;
      return false;
    }
    msg::KeyRecord& found = page->records[index];
    if (found.record.value_bytes() > ResponseText::kSliceBytes) {
      for (Sibling& sibling : found.record.siblings) {
        // A view would keep the frame in memory, also the records that are text already.
        sibling.value = SharedBytes::copy_of(sibling.value.view());
        *escapes += escape_bytes_max(sibling.value.view());
      }
    }
    append_scanned(stream, found, origin, page->has_ttl);
  }
  return true;
}

/// The status is not 503, because no retry with this cursor can succeed.
HttpResponse cursor_refusal(const Route& route) {
  return text_response(
      410, "keyspace " + route.keyspace +
               " was emptied or recreated since the first page, or ?cursor is from another "
               "cluster; discard the earlier pages, and start again with an empty ?cursor");
}

}  // namespace

/// Reads a page, writes it as the client reads, and repeats that until the range ends.
Task<> scan(Stream& stream) {
  ScanCursor cursor = cursor_for(stream.route);
  stream.head = stream_head(kJsonLinesType);
  for (size_t bytes = Stream::kSmallBytes; !cursor.is_over();) {
    const Stream::Reply reply = co_await stream.read(cursor.request(), bytes);
    const auto& page = std::get<msg::ScanDone>(reply.message);
    if (const Status taken = cursor.take(page); !taken)
      co_return co_await stream.end_with(taken.error());
    if (page.doubtful > 0 && !stream.has_begun())
      stream.head.headers.emplace_back("Kv-Warning", doubtful_text(page.doubtful));
    const KeyspaceName origin{stream.context.link.cluster(), stream.route.keyspace};
    for (const msg::KeyRecord& found : page.records) {
      append_scanned(stream, found, origin, page.has_ttl);
      if (stream.is_full()) co_await stream.flush();
    }
    if (cursor.is_over() && cursor.doubtful() == 0) co_return co_await stream.finish();
    co_await stream.flush();
    bytes = next_page_bytes(stream, page);
  }
  // As with kv-scan, the keys that could be read come before this error.
  if (cursor.doubtful() > 0) co_return co_await stream.end_with(doubtful_error(cursor));
  co_await stream.finish();
}

/// Reads the keys of all pages, and responds with their number.
Task<> count_range(Stream& stream) {
  ScanCursor cursor = cursor_for(stream.route);
  uint64_t count = 0;
  while (!cursor.is_over()) {
    const Stream::Reply reply = co_await stream.read(cursor.request());
    const auto& page = std::get<msg::ScanDone>(reply.message);
    if (const Status taken = cursor.take(page); !taken)
      co_return co_await stream.end_with(taken.error());
    if (cursor.doubtful() > 0) co_return co_await stream.end_with(doubtful_error(cursor));
    count += page.records.size();
  }
  co_await respond_with_count(stream, count);
}

/// Reserves memory, reads the whole range into it, and responds. If the range does not fit, it
/// waits for more memory and begins again.
Task<> scan_snapshot(Stream& stream) {
  const Route& route = stream.route;
  StreamContext& context = stream.context;
  if (route.replicas != 0)
    co_return co_await stream.end_with({ErrorKind::invalid, "?snapshot and ?r exclude each other"});
  const size_t bytes_max = context.link.memory_bytes() / 4;
  for (size_t bytes = Stream::kSmallBytes;;) {
    Reservation memory =
        co_await stream.reserve(bytes, std::min(4 * stream.page_bytes(), bytes_max));
    const size_t for_page = std::min(memory.bytes() / 2, stream.page_bytes());
    const Result<RangeSnapshot> snapshot = co_await read_range_snapshot(
        {route.keyspace, route.range, context.timeout, route.keys_only || route.counts,
         route.reverse, route.limit, memory.bytes() - for_page},
        [&context](ClientMessage request) {
          return ask(context.link, context.scheduler, std::move(request));
        },
        [&context] { return context.link.now(); });
    if (snapshot) {
      memory.resize(memory_of(snapshot->records));
      co_return co_await respond_with_snapshot(stream, *snapshot);
    }
    if (snapshot.error().code != ErrorCode::snapshot_too_large)
      co_return co_await stream.end_with(snapshot.error());
    if (bytes == bytes_max)
      co_return co_await stream.respond(text_response(
          413,
          "the range needs more than a quarter of http.memory for a snapshot; read a smaller one"));
    bytes = std::min(8 * memory.bytes(), bytes_max);
  }
}

/// Reserves memory for a page, and reads until that is half full or the range ends. Only then does
/// it respond, because the header must have the cursor, and the status must show any error.
Task<> scan_page(Stream& stream) {
  const Route& route = stream.route;
  ScanCursor cursor = cursor_for(route);
  Reservation memory = co_await stream.reserve(stream.page_bytes());
  std::optional<PageStart> next;
  size_t escapes = 0;
  while (!cursor.is_over() && stream.text.size() + escapes < stream.page_bytes() / 2) {
    const size_t accepted = memory.bytes() - stream.text.size();
    ClientReply reply = co_await stream.read_within(cursor.request(), accepted);
    if (const size_t needed = needed_bytes(reply); needed > accepted) {
      if (!stream.text.empty()) break;
      memory.resize(0);
      memory = co_await stream.reserve(with_margin(needed));
      continue;
    }
    auto& page = std::get<msg::ScanDone>(reply);
    if (const Status taken = cursor.take(page); !taken)
      co_return co_await stream.end_with(taken.error());
    const uint64_t contents = contents_id(stream.context.link.cluster(), page.keyspace);
    if (route.page_start && route.page_start->contents != contents)
      co_return stream.exchange->respond(cursor_refusal(route));
    const bool has_all = append_to_page(stream, &page, &escapes);
    next = page.more ? std::optional(PageStart{std::move(page.next), contents}) : std::nullopt;
    if (!has_all) break;
  }
  if (cursor.doubtful() > 0) co_return co_await stream.end_with(doubtful_error(cursor));
  memory.resize(stream.text.size());
  stream.head = {200, {{"Content-Type", kJsonLinesType}, {"Cache-Control", "no-store"}}};
  if (next) stream.head.headers.emplace_back("Kv-Cursor", cursor_text(route, *next));
  co_await stream.finish();
}

}  // namespace kv::http
