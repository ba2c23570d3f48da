#include "libkv/zmtp/name_dialer.h"

#include <algorithm>
#include <cerrno>
#include <utility>

#include <sys/epoll.h>
#include <sys/socket.h>
#include <sys/timerfd.h>

namespace kv {

namespace {
/// Shorter than CoordinatorLink::kSilence, so that a client tries a second address of this name
/// before its next endpoint, which may be in another data centre.
constexpr Duration kHeadStart = 100ms;
}  // namespace

NameDialer::NameDialer(Endpoint endpoint, const ParsedEndpoint& parsed, std::string avoided)
    : endpoint_(std::move(endpoint)),
      host_(parsed.host),
      port_(parsed.port),
      avoided_(std::move(avoided)),
      lookup_(HostLookup::of(host_)),
      events_(::epoll_create1(EPOLL_CLOEXEC)),
      timer_(::timerfd_create(CLOCK_MONOTONIC, TFD_CLOEXEC | TFD_NONBLOCK)),
      failure_{
          ErrorKind::unavailable,
          endpoint_ +
              (lookup_->lacks_getent()
                   ? ": getent cannot be run: install it, or use an address in place of the name "
                   : ": no address is known for the name ") +
              host_} {
  watch(timer_.get(), EPOLLIN);
  watch(lookup_->fd(), EPOLLIN);
}

NameDialer::~NameDialer() {
  if (untried_ && !has_connected_) lookup_->note_unreachable();
}

void NameDialer::watch(int descriptor, uint32_t events) {
  epoll_event wanted{};
  wanted.events = events;
  ::epoll_ctl(events_.get(), EPOLL_CTL_ADD, descriptor, &wanted);
}

void NameDialer::try_next_address() {
  while (untried_ && !untried_->empty()) {
    const std::string address = std::move(untried_->front());
    untried_->pop_front();
    Result<StreamSocket> socket = begin_tcp(address, port_, endpoint_);
    if (!socket) {
      failure_ = socket.error();
      continue;
    }
    watch(socket->fd(), awaits_greeting_ ? EPOLLIN : EPOLLOUT);
    attempts_.push_back({address, std::move(*socket)});
    const itimerspec once{{}, timespec_of(kHeadStart)};
    ::timerfd_settime(timer_.get(), 0, &once, nullptr);
    return;
  }
}

Result<bool> NameDialer::has_answered(const StreamSocket& socket) const {
  KV_ASSIGN(const bool connected, is_connected(socket, endpoint_));
  if (!connected || !awaits_greeting_) return connected;
  char first = 0;
  const ssize_t got = ::recv(socket.fd(), &first, 1, MSG_PEEK | MSG_DONTWAIT);
  if (got > 0) return true;
  if (got < 0 && (errno == EAGAIN || errno == EINTR)) return false;
  return fail(ErrorKind::unavailable, endpoint_ + ": the peer closed the connection");
}

Result<std::optional<StreamSocket>> NameDialer::advance() {
  if (!events_.valid() || !timer_.valid())
    return fail(ErrorKind::unavailable, endpoint_ + ": cannot connect: too many open files");
  if (!untried_) {
    const auto addresses = lookup_->addresses();
    if (!addresses) return std::nullopt;
    ::epoll_ctl(events_.get(), EPOLL_CTL_DEL, lookup_->fd(), nullptr);
    untried_.emplace(addresses->begin(), addresses->end());
    if (!avoided_.empty()) {
      // With a fixed cycle, a client that leaves one address after the other reaches them all.
      std::ranges::sort(*untried_);
      std::rotate(untried_->begin(), std::ranges::upper_bound(*untried_, avoided_),
                  untried_->end());
    }
    awaits_greeting_ = addresses->size() > 1;
  }
  uint64_t expirations = 0;
  bool wants_another = ::read(timer_.get(), &expirations, sizeof expirations) > 0;
  for (auto attempt = attempts_.begin(); attempt != attempts_.end();) {
    const Result<bool> connected = has_answered(attempt->socket);
    if (connected && *connected) {
      if (awaits_greeting_) chosen_ = attempt->address;
      lookup_->prefer(attempt->address);
      has_connected_ = true;
      return std::move(attempt->socket);
    }
    if (connected) {
      ++attempt;
      continue;
    }
    failure_ = connected.error();
    wants_another = true;
    ::epoll_ctl(events_.get(), EPOLL_CTL_DEL, attempt->socket.fd(), nullptr);
    attempt = attempts_.erase(attempt);
  }
  if (wants_another || attempts_.empty()) try_next_address();
  if (attempts_.empty()) return fail(failure_);
  return std::nullopt;
}

}  // namespace kv
