#include "libkv/net/name_resolver.h"

#include <algorithm>
#include <condition_variable>
#include <map>
#include <mutex>
#include <thread>

#include <arpa/inet.h>
#include <netdb.h>
#include <netinet/in.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "libkv/base/assert.h"

namespace kv {

using Steady = std::chrono::steady_clock;

std::string address_text(const sockaddr& address) {
  const void* bytes = nullptr;
  if (address.sa_family == AF_INET) bytes = &reinterpret_cast<const sockaddr_in&>(address).sin_addr;
  if (address.sa_family == AF_INET6)
    bytes = &reinterpret_cast<const sockaddr_in6&>(address).sin6_addr;
  char text[INET6_ADDRSTRLEN] = "";
  if (bytes != nullptr) ::inet_ntop(address.sa_family, bytes, text, sizeof text);
  return text;
}

std::vector<std::string> look_up_host(const std::string& host) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  if (::getaddrinfo(host.c_str(), nullptr, &hints, &found) != 0) return {};
  std::vector<std::string> addresses;
  for (const addrinfo* each = found; each != nullptr; each = each->ai_next) {
    const std::string address = address_text(*each->ai_addr);
    // A link-local address needs an interface, which endpoints cannot name.
    const bool is_usable = !address.empty() && !address.starts_with("fe80:");
    if (is_usable && std::ranges::count(addresses, address) == 0) addresses.push_back(address);
  }
  ::freeaddrinfo(found);
  return addresses;
}

/// All threads use this, under one lock.
struct NameResolver::Shared {
  Settings settings;
  Descriptor event;
  std::mutex mutex;
  std::condition_variable changed;
  struct Host {
    std::vector<std::string> addresses;  ///< As they were told last.
    Steady::time_point due;              ///< Never, while it is being looked up.
    Steady::time_point away_until;
  };
  std::map<std::string, Host> hosts;
  News news;
  bool ended = false;

  void tell(const std::string& host, const std::vector<std::string>& addresses) {
    news.emplace_back(host, addresses);
    const uint64_t one = 1;
    (void)!::write(event.get(), &one, sizeof one);
  }
};

NameResolver::NameResolver(Settings settings) : shared_(std::make_shared<Shared>()) {
  shared_->settings = std::move(settings);
  shared_->event = Descriptor(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK));
  KV_ASSERT(shared_->event.get() >= 0);
}

NameResolver::~NameResolver() {
  const std::lock_guard lock(shared_->mutex);
  shared_->ended = true;
  shared_->changed.notify_all();
}

void NameResolver::watch(const std::string& host) {
  const std::lock_guard lock(shared_->mutex);
  const auto [known, is_new] = shared_->hosts.try_emplace(host);
  if (is_new) {
    // One slow lookup must not hold up the other names.
    constexpr size_t kThreadsMax = 16;
    if (threads_++ < kThreadsMax) std::thread([shared = shared_] { run(shared); }).detach();
    shared_->changed.notify_all();
  } else if (!known->second.addresses.empty()) {
    shared_->tell(host, known->second.addresses);
  }
}

void NameResolver::note_away(const std::string& host) {
  const std::lock_guard lock(shared_->mutex);
  const auto found = shared_->hosts.find(host);
  if (found == shared_->hosts.end()) return;
  const Steady::time_point now = Steady::now();
  const Steady::time_point soon = now + shared_->settings.retry_interval;
  Shared::Host& known = found->second;
  known.away_until = now + shared_->settings.interval;
  if (known.due <= soon || known.due == Steady::time_point::max()) return;
  known.due = soon;
  shared_->changed.notify_all();
}

int NameResolver::fd() const {
  return shared_->event.get();
}

NameResolver::News NameResolver::take() {
  const std::lock_guard lock(shared_->mutex);
  uint64_t count = 0;
  (void)!::read(fd(), &count, sizeof count);
  return std::exchange(shared_->news, {});
}

void NameResolver::run(const std::shared_ptr<Shared>& shared) {
  std::unique_lock lock(shared->mutex);
  while (!shared->ended) {
    auto next = shared->hosts.begin();
    for (auto host = shared->hosts.begin(); host != shared->hosts.end(); ++host)
      if (host->second.due < next->second.due) next = host;
    if (next == shared->hosts.end() || next->second.due == Steady::time_point::max()) {
      shared->changed.wait(lock);
      continue;
    }
    if (next->second.due > Steady::now()) {
      const Steady::time_point due = next->second.due;
      shared->changed.wait_until(lock, due);
      continue;
    }
    const std::string name = next->first;
    next->second.due = Steady::time_point::max();
    lock.unlock();
    const std::vector<std::string> addresses = shared->settings.lookup(name);
    lock.lock();
    Shared::Host& host = shared->hosts[name];
    const Settings& settings = shared->settings;
    const bool is_in_doubt = addresses.empty() || Steady::now() < host.away_until;
    host.due = Steady::now() + (is_in_doubt ? settings.retry_interval : settings.interval);
    // Name servers rotate the addresses; their order is no news.
    if (addresses.empty() || std::ranges::is_permutation(addresses, host.addresses)) continue;
    host.addresses = addresses;
    shared->tell(name, addresses);
  }
}

}  // namespace kv
