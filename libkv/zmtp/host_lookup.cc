#include "libkv/zmtp/host_lookup.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <map>
#include <mutex>
#include <string_view>
#include <utility>

#include <arpa/inet.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <poll.h>
#include <pthread.h>
#include <spawn.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "libkv/base/posix_environment.h"
#include "libkv/base/posix_error.h"
#include "libkv/base/random.h"

namespace kv {

namespace {

constexpr std::chrono::seconds kKnownFor{10}, kUnknownFor{1};
/// A name service that has hung for so long is asked anew.
constexpr std::chrono::seconds kHungAfter{60};

using LookupTable = std::map<std::string, std::shared_ptr<HostLookup>>;

/// Guards the table and all lookups. Neither it nor the table is ever destroyed, because a global
/// object may connect in its destructor.
constinit std::mutex lookups_mutex;
constinit LookupTable* lookups = nullptr;

struct LookupHooks {
  /// A fork waits for the mutex. Otherwise the child could inherit it locked, or inherit the write
  /// end of a new pipe, whose reader would then wait until that child ends.
  LookupHooks() noexcept {
    const auto unlock = [] { lookups_mutex.unlock(); };
    ::pthread_atfork([] { lookups_mutex.lock(); }, unlock, unlock);
  }
  /// At exit, this ends each getent that nobody waits for.
  ~LookupHooks() {
    const std::lock_guard lock(lookups_mutex);
    if (lookups != nullptr) lookups->clear();
  }
} const lookup_hooks;

/// getent prints several lines for each address, and each begins with the address.
std::vector<std::string> addresses_in(std::string_view text) {
  std::vector<std::string> addresses;
  while (!text.empty()) {
    const std::string address(text.substr(0, text.find_first_of(" \t\n")));
    if (!address.empty() && std::ranges::find(addresses, address) == addresses.end())
      addresses.push_back(address);
    text.remove_prefix(std::min(text.find('\n'), text.size() - 1) + 1);
  }
  return addresses;
}

/// getaddrinfo(3) sorts addresses, which undoes the rotation of a DNS server and would send all
/// clients to one member. Only its choice between IPv6 and IPv4 is kept.
void shuffle_within_families(std::vector<std::string>* addresses) {
  if (addresses->size() < 2) return;
  const auto is_ipv6 = [](const std::string& address) {
    return address.find(':') != std::string::npos;
  };
  const bool prefers_ipv6 = is_ipv6(addresses->front());
  std::shuffle(addresses->begin(), addresses->end(), Random(system_entropy()));
  std::partition(addresses->begin(), addresses->end(),
                 [&](const std::string& address) { return is_ipv6(address) == prefers_ipv6; });
}

/// Returns the process id, or 0. The child gets none of our descriptors, as it may outlive us.
pid_t spawn_getent(const std::string& host, int output) {
  posix_spawn_file_actions_t actions;
  ::posix_spawn_file_actions_init(&actions);
  ::posix_spawn_file_actions_adddup2(&actions, output, STDOUT_FILENO);
  for (const int stream : {STDIN_FILENO, STDERR_FILENO})
    ::posix_spawn_file_actions_addopen(&actions, stream, "/dev/null", O_RDWR, 0);
#if __GLIBC__ > 2 || (__GLIBC__ == 2 && __GLIBC_MINOR__ >= 34)
  ::posix_spawn_file_actions_addclosefrom_np(&actions, STDERR_FILENO + 1);
#endif
  std::array<std::string, 3> words = {"getent", "ahosts", host};
  const std::array<char*, 4> arguments = {words[0].data(), words[1].data(), words[2].data(),
                                          nullptr};
  pid_t child = 0;
  const int code =
      ::posix_spawnp(&child, arguments[0], &actions, nullptr, arguments.data(), environ);
  ::posix_spawn_file_actions_destroy(&actions);
  return code == 0 ? child : 0;
}

/// A signal of the application must not leave a zombie behind.
void reap(pid_t child) {
  uninterrupted([child] { return ::waitpid(child, nullptr, 0); });
}

template <typename Address>
bool can_bind(int family, const Address& address) {
  const Descriptor probe(::socket(family, SOCK_STREAM | SOCK_CLOEXEC, 0));
  if (!probe.valid()) return errno != EAFNOSUPPORT;
  return ::bind(probe.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0 ||
         (errno != EADDRNOTAVAIL && errno != EINVAL);
}

}  // namespace

bool is_own_address(const std::string& address) {
  sockaddr_in6 v6{};
  v6.sin6_family = AF_INET6;
  if (::inet_pton(AF_INET6, address.c_str(), &v6.sin6_addr) == 1) return can_bind(AF_INET6, v6);
  sockaddr_in v4{};
  v4.sin_family = AF_INET;
  return ::inet_pton(AF_INET, address.c_str(), &v4.sin_addr) == 1 && can_bind(AF_INET, v4);
}

std::vector<std::string> HostLookup::wait(std::chrono::nanoseconds time) {
  const Steady::time_point deadline = Steady::now() + time;
  while (true) {
    if (auto found = addresses()) return std::move(*found);
    if (Steady::now() >= deadline) return {};
    pollfd output{fd(), POLLIN, 0};
    ::poll(&output, 1, 20);
  }
}

std::shared_ptr<HostLookup> HostLookup::of(const std::string& host) {
  const std::lock_guard lock(lookups_mutex);
  if (lookups == nullptr) lookups = new LookupTable;
  std::shared_ptr<HostLookup>& lookup = (*lookups)[host];
  if (!lookup || lookup->is_outdated()) lookup = std::make_shared<HostLookup>(host);
  return lookup;
}

HostLookup::HostLookup(const std::string& host) : owner_(::getpid()) {
  std::array<int, 2> ends{};
  // The getent of musl does not know "--", so a name must not look like an option.
  if (!host.starts_with('-') && ::pipe2(ends.data(), O_CLOEXEC) == 0) {
    output_ = Descriptor(ends[0]);
    const Descriptor input(ends[1]);
    ::fcntl(output_.get(), F_SETFL, O_NONBLOCK);
    child_ = spawn_getent(host, input.get());
    lacks_getent_ = child_ == 0;
  }
  if (child_ == 0) finish();
}

HostLookup::~HostLookup() {
  // If this is a child process, or the application has reaped getent, the process id is not ours.
  if (child_ == 0 || ::waitpid(child_, nullptr, WNOHANG) != 0) return;
  ::kill(child_, SIGKILL);
  reap(child_);
}

/// The pipe stays open, and so readable, for others who wait on it.
void HostLookup::finish() {
  if (child_ != 0) reap(std::exchange(child_, 0));
  addresses_ = addresses_in(text_);
  shuffle_within_families(&*addresses_);
  ended_ = Steady::now();
  is_unreachable_ = addresses_->empty();
}

void HostLookup::read_output() {
  std::array<char, 4096> some{};
  while (!addresses_) {
    const ssize_t got = ::read(output_.get(), some.data(), some.size());
    if (got < 0 && errno == EAGAIN) return;
    if (got > 0) {
      text_.append(some.data(), static_cast<size_t>(got));
    } else if (got == 0 || errno != EINTR) {
      finish();
    }
  }
}

bool HostLookup::is_outdated() {
  // A child process must not take the output that its parent waits for.
  if (!addresses_ && owner_ != ::getpid()) return true;
  read_output();
  if (!addresses_) return Steady::now() >= begun_ + kHungAfter;
  return Steady::now() >= ended_ + (is_unreachable_ ? kUnknownFor : kKnownFor);
}

std::optional<std::vector<std::string>> HostLookup::addresses() {
  const std::lock_guard lock(lookups_mutex);
  read_output();
  return addresses_;
}

void HostLookup::note_unreachable() {
  const std::lock_guard lock(lookups_mutex);
  is_unreachable_ = true;
}

void HostLookup::prefer(const std::string& address) {
  const std::lock_guard lock(lookups_mutex);
  if (!addresses_) return;
  const auto found = std::ranges::find(*addresses_, address);
  if (found != addresses_->end()) std::rotate(addresses_->begin(), found, found + 1);
}

}  // namespace kv
