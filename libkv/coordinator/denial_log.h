// Logs the requests that a client's role forbids. Each client gets at most one line in ten seconds,
// which counts the denials since its previous line, and gives the last reason. Not thread-safe.
#pragma once

#include <map>
#include <string>
#include <utility>

#include "libkv/base/log.h"
#include "libkv/base/time.h"

namespace kv {

class DenialLog {
 public:
  /// `log` must outlive it.
  explicit DenialLog(Log& log) : log_(log) {}

  void note(const std::string& client, std::string_view why, Instant now) {
    constexpr size_t kTextBytesMax = 300;
    ++total_;
    Denials& denials = clients_[client];
    ++denials.count;
    denials.why = why.substr(0, kTextBytesMax);
    if (now >= denials.next_line) on_tick(now);
  }
  /// Writes the lines that are due.
  void on_tick(Instant now) {
    for (auto& [client, denials] : clients_) {
      if (now < denials.next_line || denials.count == 0) continue;
      denials.next_line = now + 10s;
      log_.warning(
          "denied",
          {{"client", client}, {"count", std::exchange(denials.count, 0)}, {"why", denials.why}});
    }
    std::erase_if(clients_, [now](const auto& each) { return now >= each.second.next_line; });
  }
  uint64_t total() const { return total_; }

 private:
  struct Denials {
    uint64_t count = 0;
    std::string why;
    Instant next_line{};
  };
  Log& log_;
  std::map<std::string, Denials> clients_;
  uint64_t total_ = 0;
};

}  // namespace kv
