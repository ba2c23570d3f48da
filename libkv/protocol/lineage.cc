#include "libkv/protocol/lineage.h"

#include <algorithm>

namespace kv {

Lineage Lineage::inherited(uint64_t starts, uint64_t judged) {
  if (starts == 0) return {};
  return {starts, judged, {{starts, 0}}};
}

void Lineage::begin(uint64_t name) {
  starts.push_back({(starts.empty() ? base : present().number) + 1, name});
  if (starts.size() <= kStartsMax) return;
  if (starts.front().number < judged) {
    base = starts.front().number;
    starts.erase(starts.begin());
  } else {
    // The base must not pass the last verdict. In a crash loop, the voters most likely hold one of
    // the first starts or one of the last.
    starts.erase(starts.begin() + kStartsMax / 2);
  }
}

void Lineage::reset(uint64_t latest, uint64_t name) {
  base = judged = std::max(latest, present().number);
  starts.clear();
  begin(name);
}

}  // namespace kv
