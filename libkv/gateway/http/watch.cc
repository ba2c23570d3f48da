// GET /v1/KEYSPACE/KEY?watch, and the same for a range.
#include <algorithm>
#include <utility>
#include <vector>

#include "libkv/base/task_group.h"
#include "libkv/client/watcher.h"
#include "libkv/command/keys/watch_command.h"
#include "libkv/frontend/answers.h"
#include "libkv/gateway/http/ask.h"
#include "libkv/gateway/http/key_requests.h"
#include "libkv/gateway/http/stream.h"

namespace kv::http {

namespace {

constexpr const char* kEventsType = "text/event-stream";
constexpr Duration kHeartbeatInterval = 15s;

/// The replies that the watcher has not seen yet, with the numbers of their requests.
using Inbox = std::vector<std::pair<uint64_t, Stream::Reply>>;

WatchTarget target_for(const Route& route, Duration timeout) {
  const msg::ClientScan bounds = ScanCursor(route.range, {}).request();
  WatchTarget target{route.keyspace, {},           bounds.from, bounds.to,
                     route.replicas, route.strict, timeout};
  if (route.key) target.keys = {*route.key};
  return target;
}

bool accepts_events(const HttpRequest& request) {
  const std::string* accepted = request.header("accept");
  return accepted != nullptr && accepted->contains(kEventsType);
}

std::string framed(std::string line, bool is_event) {
  if (is_event) line.insert(0, "data: ").push_back('\n');
  return line;
}

/// An empty reason means that the trouble is over.
std::string trouble_line(const std::string& reason) {
  JsonLine line;
  line.text("event", reason.empty() ? "recovered" : "warning");
  if (!reason.empty()) line.text("reason", reason);
  return line.line();
}

void append_event(Stream& stream, const WatchEvent& event, bool is_event) {
  const bool keys_only = stream.route.keys_only;
  if (keys_only || event.record.siblings.size() != 1 ||
      event.record.value_bytes() <= ResponseText::kSliceBytes)
    return stream.text.append(framed(watch_line(event, keys_only), is_event));
  stream.text.append_with_values(framed(watch_line(event, true), is_event), event.key,
                                 event.record);
}

/// Sends one of the watcher's requests, and puts its reply into the inbox.
Task<> fetch(Stream& stream, uint64_t number, ClientMessage request, Inbox* inbox) {
  const auto* page = std::get_if<msg::ClientScan>(&request);
  if (page != nullptr && page->watch.watcher != 0) {
    // A poll has no values, and may wait for long, so nothing is reserved for it.
    ClientReply news =
        co_await ask(stream.context.link, stream.context.scheduler, std::move(request));
    Reservation nothing = co_await stream.reserve(0);
    inbox->emplace_back(number, Stream::Reply{std::move(news), std::move(nothing)});
  } else if (page != nullptr) {
    Stream::Reply reply = co_await stream.read(*page);
    inbox->emplace_back(number, std::move(reply));
  } else {
    Stream::Reply reply = co_await stream.read(std::get<msg::ClientGet>(request),
                                               Stream::kSmallBytes / thresholds.watch_gets_at_once);
    inbox->emplace_back(number, std::move(reply));
  }
  stream.changed.notify();
}

}  // namespace

/// Passes the time and the replies to a Watcher, writes its events, and only then sends its next
/// requests. So a watch pauses while its client does not read. It ends only with an error.
Task<> watch(Stream& stream) {
  if (ScanCursor(stream.route.range, {}).is_over())
    co_return co_await stream.end_with(
        {ErrorKind::invalid, "no key can be in this range: nothing to watch"});
  StreamContext& context = stream.context;
  const bool sends_events = accepts_events(stream.exchange->request);
  stream.head = stream_head(sends_events ? kEventsType : kJsonLinesType);
  stream.exchange->is_endless = true;
  Watcher watcher(target_for(stream.route, context.timeout), context.random.next() | 1);
  Inbox inbox;
  TaskGroup fetches;
  Instant next_heartbeat = Instant::max();

  while (!stream.interruption) {
    const Instant now = context.scheduler.now();
    WatcherActions actions;
    watcher.on_tick(now, &actions);
    Inbox replies = std::exchange(inbox, {});
    for (auto& [number, reply] : replies)
      if (!actions.failure)
        watcher.on_reply(number, std::move(reply.message), now, context.link.wall(), &actions);

    // A client that has reconnected must forget its keys, and need not know that it has.
    if (!stream.has_begun() && !stream.interruption && (!actions.events.empty() || actions.trouble))
      append_event(stream, {.kind = WatchEvent::Kind::reset, .reason = "the watch begins"},
                   sends_events);
    for (const WatchEvent& event : actions.events) {
      if (!stream.interruption) append_event(stream, event, sends_events);
      if (stream.is_full()) co_await stream.flush();
    }
    if (actions.trouble && stream.route.warnings)
      stream.text.append(framed(trouble_line(*actions.trouble), sends_events));
    // Proxies close a quiet connection. Every JSON parser skips a space before the next line,
    // whereas some fail on an empty line.
    if (now >= next_heartbeat && stream.text.empty())
      stream.text.append(sends_events ? ":\n\n" : " ");
    if (!stream.text.empty() || (stream.has_begun() && !actions.events.empty())) {
      co_await stream.flush();
      next_heartbeat = context.scheduler.now() + kHeartbeatInterval;
    }
    actions.events.clear();
    replies.clear();

    if (actions.failure)
      stream.interruption = error_of_read(actions.failure->first, actions.failure->second);
    if (stream.interruption) break;
    for (auto& [number, request] : std::exchange(actions.requests, {}))
      fetches.add(fetch(stream, number, std::move(request), &inbox));
    if (inbox.empty())
      co_await context.scheduler.wait(stream.changed,
                                      std::min(watcher.next_wake(), next_heartbeat));
  }
  const Error error = stream.interruption.value_or(Error());
  co_await stream.end_with(
      error,
      framed(JsonLine().text("event", "error").text("reason", error.what).line(), sends_events));
}

}  // namespace kv::http
