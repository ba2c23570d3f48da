#include "libkv/command/status/member_report.h"

#include <algorithm>
#include <concepts>

namespace kv {

namespace {

/// A position in a report, at which there may be no value.
class FieldReader {
 public:
  FieldReader(const Report* value, FieldLog* log, std::string path = "")
      : value_(value != nullptr ? value : &missing()), log_(log), path_(std::move(path)) {}

  FieldReader operator[](std::string_view name) const {
    if (log_ == nullptr) return {value_->find(name), nullptr};
    return {value_->find(name), log_, (path_.empty() ? "" : path_ + ".").append(name)};
  }
  /// Returns the position of a row of a table of status fields.
  FieldReader row(std::string_view name) const {
    FieldReader position = *this;
    for (const std::string_view key : status_path(name)) position = position[key];
    return position;
  }
  bool is_answer() const { return is_object() && value_->find("error") == nullptr; }

  /// Leaves the field unchanged if the value is missing or has another type.
  template <typename T>
  void read(T* field) const {
    const bool found = convert(field);
    if (log_ != nullptr) (*log_)[path_] |= found;
  }
  void read(DaemonReport::Unread* /*field*/) const {}

  /// `names` has the name of each field in turn, separated by a comma and a space.
  void read_named(std::string_view names, auto&... fields) const {
    const auto next_name = [&names] {
      const std::string_view name = names.substr(0, names.find(','));
      names.remove_prefix(std::min(names.size(), name.size() + 2));
      return name;
    };
    ((*this)[next_name()].read(&fields), ...);
  }

 private:
  static const Report& missing() {
    static const Report kNull;
    return kNull;
  }
  bool is_object() const { return value_->kind() == Report::Kind::object; }
  bool is_array() const { return value_->kind() == Report::Kind::array; }

  template <typename From, typename T>
  static bool assign(const std::optional<From>& value, T* field) {
    if (value) *field = static_cast<T>(*value);
    return value.has_value();
  }
  bool convert(bool* field) const { return assign(value_->as_boolean(), field); }
  bool convert(double* field) const { return assign(value_->as_real(), field); }
  bool convert(std::string* field) const { return assign(value_->as_text(), field); }
  template <typename T>
  bool convert(T* field) const {
    if constexpr (std::integral<T>) {
      return assign(value_->as_unsigned(), field);
    } else {
      read_fields(*this, field);
      return is_object();
    }
  }
  template <typename T>
  bool convert(std::optional<T>* field) const {
    if (!convert(&field->emplace())) field->reset();
    return field->has_value();
  }
  template <typename T>
  bool convert(std::vector<T>* list) const {
    for (const Report& element : value_->elements())
      FieldReader(&element, log_, path_).convert(&list->emplace_back());
    // The log names the fields of the elements even if the list is empty.
    if (T unused{}; log_ != nullptr) FieldReader(nullptr, log_, path_).convert(&unused);
    return is_array();
  }
  template <typename T>
  bool convert(NamedValues<T>* list) const {
    for (const auto& [name, value] : value_->members())
      FieldReader(&value, nullptr).convert(&list->emplace_back(name, T{}).second);
    return is_object();
  }
  bool convert(BucketCounts* counts) const {
    for (const Report& bucket : value_->elements())
      if (const auto& pair = bucket.elements(); pair.size() == 2)
        (*counts)[pair[0].as_unsigned().value_or(0)] = pair[1].as_unsigned().value_or(0);
    return is_array();
  }

  const Report* value_;
  FieldLog* log_;
  std::string path_;
};

/// This serves the structs with KV_DECODED.
void read_fields(const FieldReader& in, auto* fields) {
  fields->decode(in);
}

void read_fields(const FieldReader& in, PartitionKey* key) {
  in.read_named("placement, partition", key->placement, key->partition);
}

void read_fields(const FieldReader& in, NodeReport::Refill* refill) {
  read_fields(in, &refill->key);
  in.read_named("silent, caught_up", refill->silent, refill->caught_up);
}

#define KV_READ_ROW_(type, name, ...) in.row(#name).read(&daemon->name);

void read_common_fields(const FieldReader& in, DaemonReport* daemon) {
  daemon->answered = in.is_answer();
  KV_DAEMON_STATUS(KV_READ_ROW_)
}

void read_fields(const FieldReader& in, NodeReport* daemon) {
  read_common_fields(in, daemon);
  KV_NODE_STATUS(KV_READ_ROW_)
  KV_STORAGE_STATUS(KV_READ_ROW_)
}

void read_fields(const FieldReader& in, GossipReport* daemon) {
  read_common_fields(in, daemon);
  KV_GOSSIP_STATUS(KV_READ_ROW_)
}

void read_fields(const FieldReader& in, RepairReport* daemon) {
  read_common_fields(in, daemon);
  KV_REPAIR_STATUS(KV_READ_ROW_)
}

void read_requests(const FieldReader& in, const std::string& kind, RequestReport* requests) {
  in[kind + "_us_counts"].read(&requests->histogram);
  in["outcomes"][kind].read(&requests->outcomes);
  if (kind == "transaction") return;  // No release reports percentiles of transactions.
  in[kind + "_us_p50"].read(&requests->p50_us);
  in[kind + "_us_p99"].read(&requests->p99_us);
}

void read_fields(const FieldReader& in, CoordinatorReport* daemon) {
  read_common_fields(in, daemon);
  KV_COORDINATOR_STATUS(KV_READ_ROW_)
  read_requests(in, "get", &daemon->get);
  read_requests(in, "put", &daemon->put);
  read_requests(in, "transaction", &daemon->transaction);
}

}  // namespace

void decode_fields(const Report& report, MemberReport* fields, FieldLog* log) {
  fields->decode(FieldReader(&report, log));
}

void decode_fields(const Report& report, ViewReport* fields, FieldLog* log) {
  fields->decode(FieldReader(&report, log));
}

}  // namespace kv
