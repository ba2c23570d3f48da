#include "libkv/codec/report_codec.h"

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <msgpack/null_visitor.hpp>
#include <msgpack/parse.hpp>
#include <msgpack/unpack.hpp>

#include "libkv/base/assert.h"
#include "libkv/codec/message_limits.h"

namespace kv {

void encode_report(const Report& report, MsgpackWriter& writer) {
  switch (report.kind()) {
    case Report::Kind::null:
      return writer.nil();
    case Report::Kind::boolean:
      return writer.boolean(*report.as_boolean());
    case Report::Kind::negative:
      return writer.integer(*report.as_integer());
    case Report::Kind::unsigned_integer:
      return writer.unsigned_integer(*report.as_unsigned());
    case Report::Kind::real:
      return writer.real(*report.as_real());
    case Report::Kind::text:
      return writer.text(*report.as_text());
    case Report::Kind::array:
      writer.array(report.elements().size());
      for (const Report& element : report.elements()) encode_report(element, writer);
      return;
    case Report::Kind::object:
      writer.map(report.members().size());
      for (const auto& [name, value] : report.members()) {
        writer.text(name);
        encode_report(value, writer);
      }
      return;
  }
}

namespace {

/// Builds a report from the events of msgpack-cxx's parser, which stops when one returns false. It
/// has a budget of values, as each takes far more memory than its bytes.
class ReportBuilder : public msgpack::null_visitor {
 public:
  Report take() { return std::move(root_); }

  bool visit_nil() { return add({}); }
  bool visit_boolean(bool value) { return add(value); }
  bool visit_positive_integer(uint64_t value) { return add(value); }
  bool visit_negative_integer(int64_t value) { return add(value); }
  bool visit_float32(float value) { return add(static_cast<double>(value)); }
  bool visit_float64(double value) { return add(value); }
  bool visit_str(const char* data, uint32_t size) {
    if (!expects_name()) return add(BytesView(data, size));
    open_.back().name = BytesView(data, size);
    return true;
  }
  static bool visit_bin(const char* /*data*/, uint32_t /*size*/) { return false; }
  static bool visit_ext(const char* /*data*/, uint32_t /*size*/) { return false; }
  bool start_array(uint32_t /*count*/) { return begin(Report::array()); }
  bool end_array() { return end(); }
  /// Report::set() is linear in the members, so their number is limited.
  bool start_map(uint32_t count) { return count <= kMembersMax && begin(Report::object()); }
  bool end_map() { return end(); }

 private:
  static constexpr size_t kMembersMax = 4096;
  struct Open {
    Report container;
    std::optional<BytesView> name;  ///< Of the member whose value comes next.
  };

  bool expects_name() const {
    return !open_.empty() && open_.back().container.kind() == Report::Kind::object &&
           !open_.back().name;
  }
  bool admit() {
    return !expects_name() && open_.size() <= limits::nesting_max &&
           ++values_ <= limits::report_values_max;
  }
  bool add(Report value) { return admit() && place(std::move(value)); }
  bool begin(Report container) {
    if (!admit()) return false;
    open_.push_back({std::move(container), {}});
    return true;
  }
  bool end() {
    Report container = std::move(open_.back().container);
    open_.pop_back();
    return place(std::move(container));
  }
  /// Returns false if a name came twice.
  bool place(Report value) {
    if (open_.empty()) {
      root_ = std::move(value);
      return true;
    }
    auto& [container, name] = open_.back();
    if (!name) {
      container.append(std::move(value));
      return true;
    }
    const size_t before = container.members().size();
    container.set(*std::exchange(name, std::nullopt), std::move(value));
    return container.members().size() > before;
  }

  Report root_;
  std::vector<Open> open_;
  size_t values_ = 0;
};

}  // namespace

Report decode_report(MsgpackReader& reader) {
  const BytesView bytes = reader.rest();
  ReportBuilder builder;
  size_t taken = 0;
  if (bytes.empty() || !msgpack::parse(bytes.data(), bytes.size(), taken, builder)) {
    reader.refuse();
    return {};
  }
  reader.advance(taken);
  return builder.take();
}

}  // namespace kv
