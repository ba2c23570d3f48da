#include "libkv/gateway/http/batch_get.h"

#include <utility>

#include "libkv/cli/message.h"
#include "libkv/command/keys/shown_record.h"
#include "libkv/frontend/answers.h"
#include "libkv/frontend/missing_keyspace.h"
#include "libkv/gateway/http/key_requests.h"

namespace kv::http {

BatchGet::BatchGet(BytesView body, const Route& route, Pipeline& pipeline, Duration timeout,
                   size_t value_bytes_max)
    : source_(body),
      reader_(make_record_reader(source_, {.format = RecordFormat::json_lines,
                                           .keys_only = true,
                                           .limits = {.value_bytes_max = value_bytes_max}})),
      pipeline_(pipeline),
      model_(get_for(route)),
      lists_siblings_(route.siblings) {
  model_.time_left = timeout;
}

Status BatchGet::read_line() {
  KV_ASSIGN(const std::optional<ReadRecord> line, reader_->next());
  pipeline_.expect_more(line.has_value());
  if (!line) {
    is_read_ = true;
    return {};
  }
  if (const auto* bad = std::get_if<BadRecord>(&*line))
    return fail(ErrorKind::invalid, reader_->place_text(bad->place) + ": " + bad->reason);
  msg::ClientGet get = model_;
  get.key = keys_.emplace_back(SharedBytes::copy_of(std::get<KeyValue>(*line).key));
  pipeline_.add(std::move(get));
  return {};
}

Result<bool> BatchGet::append_next(ClusterId cluster, ByteSink& lines) {
  const std::optional<RunQueue::Done> taken = pipeline_.take();
  if (!taken) return false;
  const SharedBytes key = std::move(keys_.front());
  keys_.pop_front();
  const auto& done = std::get<msg::GetDone>(taken->reply);
  if (lacks_keyspace(done.answer, done.detail)) return fail(missing_keyspace(model_.keyspace));
  if (done.answer == Answer::not_found) return true;
  if (done.answer != Answer::ok) {
    Error error = error_of_read(done.answer, done.detail);
    error.what = printable(key.view()) + ": " + error.what;
    return fail(std::move(error));
  }
  const KeyspaceName origin{cluster, model_.keyspace};
  RecordWriter writer(lines, RecordFormat::json_lines);
  if (!show(key.view(), done.record, {.siblings = lists_siblings_, .origin = &origin}, writer))
    KV_TRY(writer.write_without_value(key.view(),
                                      JsonLine().number("siblings", done.record.siblings.size())));
  return true;
}

}  // namespace kv::http
