// The addresses of hosts that endpoints name, looked up on other threads, since the system's
// resolver may take seconds. Each name is looked up again every few seconds: a container, or a
// machine in a cloud, comes back with another address. That happens every second while the host
// cannot be reached.
//
// Threading: all calls on one thread, the loop's. A lookup that is under way when this is destroyed
// ends by itself.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <sys/socket.h>

#include "libkv/base/descriptor.h"
#include "libkv/base/time.h"

namespace kv {

/// An IP address as text; empty for other kinds.
std::string address_text(const sockaddr& address);

/// The host's addresses, by the system's resolver, which may take seconds. Empty: not known now.
std::vector<std::string> look_up_host(const std::string& host);

class NameResolver {
 public:
  using Lookup = std::function<std::vector<std::string>(const std::string& host)>;
  struct Settings {
    Duration interval = 10s;
    Duration retry_interval = 1s;  ///< While the name is not known, or its host is away.
    Lookup lookup = look_up_host;
  };
  explicit NameResolver(Settings settings);
  ~NameResolver();
  NameResolver(const NameResolver&) = delete;
  NameResolver& operator=(const NameResolver&) = delete;

  /// From now on its addresses are told, and each change of them.
  void watch(const std::string& host);
  /// Reports that the host cannot be reached. It is then looked up more often for one interval.
  void note_away(const std::string& host);
  /// Readable when there is something to take.
  int fd() const;
  /// Hosts with their addresses, of which each has at least one.
  using News = std::vector<std::pair<std::string, std::vector<std::string>>>;
  News take();

 private:
  struct Shared;
  static void run(const std::shared_ptr<Shared>& shared);
  std::shared_ptr<Shared> shared_;
  size_t threads_ = 0;
};

}  // namespace kv
