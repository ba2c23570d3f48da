// POST /v1/KEYSPACE/?get, which reads the keys in a body of JSON Lines. Not thread-safe.
#pragma once

#include <deque>
#include <memory>
#include <string>

#include "libkv/cli/output.h"
#include "libkv/cli/record_reader.h"
#include "libkv/client/pipeline.h"
#include "libkv/gateway/http/body_source.h"
#include "libkv/gateway/http/route.h"

namespace kv::http {

class BatchGet {
 public:
  /// `body` and `pipeline` must outlive it. `timeout` applies to each key.
  BatchGet(BytesView body, const Route& route, Pipeline& pipeline, Duration timeout,
           size_t value_bytes_max);

  /// Returns false if replies must be taken first, or all lines have been read.
  bool can_read() { return !is_read_ && pipeline_.has_room(); }
  /// Reads one line, and asks for its key. Errors: invalid. REQUIRES: can_read().
  Status read_line();
  /// Appends the lines of the next key, if it exists. Returns false if its reply has not come.
  /// Errors: why the key cannot be read.
  Result<bool> append_next(ClusterId cluster, ByteSink& lines);
  bool is_done() const { return is_read_ && keys_.empty(); }
  /// Returns the number of the body's bytes that have been read.
  size_t offset() const { return source_.offset; }

 private:
  BodySource source_;
  const std::unique_ptr<RecordReader> reader_;
  Pipeline& pipeline_;
  msg::ClientGet model_;
  const bool lists_siblings_;
  std::deque<SharedBytes> keys_;  ///< Those in the pipeline.
  bool is_read_ = false;
};

}  // namespace kv::http
