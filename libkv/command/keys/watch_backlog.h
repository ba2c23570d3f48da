// A watcher's events that have not been printed yet. Pure.
#pragma once

#include <map>
#include <string>
#include <utility>

#include "libkv/client/watcher.h"

namespace kv {

class WatchBacklog {
 public:
  /// A renewal replaces its key's last event if that is a renewal, too. So renewals alone never
  /// fill the backlog.
  void add(WatcherActions actions) {
    if (actions.failure) all_.failure = std::move(actions.failure);
    for (WatchEvent& event : actions.events) {
      if (event.kind == WatchEvent::Kind::reset) renewals_.clear();
      if (event.kind != WatchEvent::Kind::put || !event.is_renewal) {
        renewals_.erase(event.key);
        bytes_ += sizeof event + event.key.size() + event.record.value_bytes();
      } else if (const auto [last, is_new] = renewals_.try_emplace(event.key, all_.events.size());
                 !is_new) {
        all_.events[last->second] = std::move(event);
        continue;
      }
      all_.events.push_back(std::move(event));
    }
  }

  bool empty() const { return all_.events.empty() && !all_.failure; }
  /// Returns false if the watch has failed, or has to pause. Renewals take at most as much memory
  /// as the watched keys, and do not count.
  bool has_room() const { return !all_.failure && bytes_ < kBytesMax; }
  WatcherActions take() { return std::exchange(*this, {}).all_; }

 private:
  static constexpr size_t kBytesMax = 16U << 20;

  WatcherActions all_;
  // The index of each key's last event, if it is a renewal.
  std::map<std::string, size_t> renewals_;
  size_t bytes_ = 0;
};

}  // namespace kv
