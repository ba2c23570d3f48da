// Prints the fields of libkv/command/status/member_report.h that no member of a running cluster
// reports with the expected name and type, one on each line.
#include <cstdio>

#include "libkv/command/outcome.h"
#include "libkv/command/session.h"
#include "libkv/command/status/cluster_survey.h"

int main() {
  const kv::Messages messages("kv_unreported_fields");
  auto session = kv::Session::open({});
  if (!session) return kv::to_int(kv::tell_failure(messages, session.error()));
  const auto found = kv::survey(session->client(), session->clock(),
                                {.timeout = session->settings().timeout, .with_histograms = true});
  if (!found) return kv::to_int(kv::tell_failure(messages, found.error()));
  kv::FieldLog log;
  for (const kv::MemberSurvey& member : found->members) {
    kv::MemberReport status;
    kv::ViewReport view;
    kv::decode_fields(*member.status, &status, &log);
    kv::decode_fields(*member.cluster, &view, &log);
  }
  for (const auto& [path, is_reported] : log)
    if (!is_reported) std::puts(path.c_str());
}
