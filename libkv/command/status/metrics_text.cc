#include "libkv/command/status/metrics_text.h"

#include <map>
#include <set>
#include <vector>

#include "libkv/command/report_path.h"

namespace kv {

namespace {

/// By name, as all samples of one must stand together.
using Samples = std::map<std::string, std::vector<std::string>>;

std::string metric_name(std::string_view text) {
  std::string name;
  for (const char c : text) {
    const bool is_allowed =
        (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_';
    name += is_allowed ? c : '_';
  }
  return name;
}

void add(const std::string& name, const std::string& labels, const Report& value,
         Samples* samples) {
  // These lists would make series that come and go. Other metrics have their sizes or percentiles.
  static const std::set<std::string, std::less<>> kLists = {
      "copies_refilling", "copies_damaged", "copies_not_mended", "copies_beyond_repair",
      "get_us_counts",    "put_us_counts",  "replicas"};
  for (const auto& [member, below] : value.members())
    if (!kLists.contains(member)) add(name + "_" + metric_name(member), labels, below, samples);
  // The elements of an array differ by their index.
  for (size_t i = 0; i < value.elements().size(); ++i)
    add(name, labels + ",index=\"" + std::to_string(i) + "\"", value.elements()[i], samples);
  std::string text;
  if (const auto flag = value.as_boolean()) {
    text = *flag ? "1" : "0";
  } else if (value.as_real()) {
    text = json_line(value);
    text.pop_back();
  }
  if (!text.empty()) (*samples)[name].push_back(name + "{" + labels + "} " + text + "\n");
}

}  // namespace

std::string metrics_text(const ClusterSurvey& survey) {
  Samples samples;
  for (const MemberSurvey& member : survey.members) {
    const std::string labels = "member=\"" + std::to_string(member.member) + "\"";
    add("kv_up", labels, Report(member.status.has_value()), &samples);
    if (member.status) add("kv", labels, *member.status, &samples);
  }
  std::string text;
  for (const auto& [name, lines] : samples) {
    text += "# TYPE " + name + " untyped\n";
    for (const std::string& line : lines) text += line;
  }
  return text;
}

}  // namespace kv
