#include "libkv/ring/member_settings.h"

namespace kv {

namespace {

void compare(const std::string& name, const std::string& own, const std::string& mapped,
             std::vector<std::string>* found) {
  if (own.empty() || own == mapped) return;
  found->push_back(name + " is \"" + own + "\" in kv.toml and \"" + mapped +
                   "\" in the cluster map");
}

}  // namespace

std::vector<std::string> differences(const MemberInfo& own, const MemberInfo& mapped) {
  std::vector<std::string> found;
  compare("dc", own.labels.dc, mapped.labels.dc, &found);
  compare("rack", own.labels.rack, mapped.labels.rack, &found);
  compare("host", own.labels.host, mapped.labels.host, &found);
  // kv.toml cannot have the weight 0.
  if (mapped.weight != 0)
    compare("weight", std::to_string(own.weight), std::to_string(mapped.weight), &found);
  for (int daemon = 0; daemon < kDaemonKinds; ++daemon) {
    const auto kind = static_cast<DaemonKind>(daemon);
    compare("the endpoint of " + std::string(to_string(kind)), own.endpoint(kind),
            mapped.endpoint(kind), &found);
  }
  return found;
}

std::string changed_labels(const Labels& own, const Labels& mapped) {
  std::string labels;
  for (const auto& [name, label] :
       {std::pair("dc=", &Labels::dc), {"rack=", &Labels::rack}, {"host=", &Labels::host}})
    if (!(own.*label).empty() && own.*label != mapped.*label)
      labels.append(labels.empty() ? "" : " ").append(name).append(own.*label);
  return labels;
}

}  // namespace kv
