#include "libkv/command/bulk/interruption.h"

#include <atomic>
#include <chrono>
#include <csignal>

#include <poll.h>

namespace kv {

namespace {

std::atomic<int> deferred_signal = 0;
// NOLINTNEXTLINE(bugprone-throwing-static-initialization): it is a constant.
constinit std::atomic<std::chrono::steady_clock::time_point> deferred_at{
    std::chrono::steady_clock::time_point()};

void end_by(int signal) {
  static_cast<void>(std::signal(signal, SIG_DFL));
  static_cast<void>(std::raise(signal));
}

void defer_signal(int signal) {
  const auto now = std::chrono::steady_clock::now();
  if (deferred_signal == 0) {
    deferred_at = now;
    deferred_signal = signal;
  } else if (now - deferred_at.load() > 1s) {
    end_by(signal);
  }
}

sigset_t stop_signal_set() {
  sigset_t signals;
  sigemptyset(&signals);
  sigaddset(&signals, SIGINT);
  sigaddset(&signals, SIGTERM);
  return signals;
}

}  // namespace

void defer_stop_signals() {
  for (const int signal : {SIGINT, SIGTERM}) {
    struct sigaction action {};
    ::sigaction(signal, nullptr, &action);
    if (action.sa_handler == SIG_IGN) continue;
    action.sa_handler = defer_signal;
    action.sa_mask = stop_signal_set();
    action.sa_flags = SA_RESTART;
    ::sigaction(signal, &action, nullptr);
  }
}

bool is_interrupted() {
  return deferred_signal != 0;
}

bool await_input(int descriptor, Duration limit) {
  const timespec timeout{.tv_sec = limit / 1s, .tv_nsec = limit % 1s / 1ns};
  pollfd wanted{.fd = descriptor, .events = POLLIN, .revents = 0};
  // Only ppoll() unblocks the signals, so none is lost between the check and the wait.
  const sigset_t signals = stop_signal_set();
  sigset_t before;
  ::pthread_sigmask(SIG_BLOCK, &signals, &before);
  const bool is_ready = !is_interrupted() && ::ppoll(&wanted, 1, &timeout, &before) > 0;
  ::pthread_sigmask(SIG_SETMASK, &before, nullptr);
  return is_ready;
}

void end_if_interrupted() {
  if (is_interrupted()) end_by(deferred_signal);
}

}  // namespace kv
