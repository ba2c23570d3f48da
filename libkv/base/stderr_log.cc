#include "libkv/base/stderr_log.h"

#include <array>
#include <cerrno>
#include <condition_variable>
#include <csignal>
#include <ctime>
#include <deque>
#include <mutex>
#include <optional>

#include <poll.h>

namespace kv {

namespace {

using SteadyClock = std::chrono::steady_clock;

std::string with_time(LogLevel level, std::string_view line) {
  timespec now{};
  ::clock_gettime(CLOCK_REALTIME, &now);
  tm utc{};
  ::gmtime_r(&now.tv_sec, &utc);
  std::array<char, 32> seconds{};
  std::string text(seconds.data(), std::strftime(seconds.data(), seconds.size(), "%FT%T.", &utc));
  text.append(std::to_string(1'000'000 + now.tv_nsec / 1000), 1).append("Z ");
  text.append(to_string(level)).append(" ").append(line).append("\n");
  return text;
}

bool wait_for_room(int descriptor, int milliseconds) {
  pollfd output{descriptor, POLLOUT, 0};
  return ::poll(&output, 1, milliseconds) != 0;
}

bool write_whole(int descriptor, std::string_view text) {
  while (!text.empty()) {
    const ssize_t written = ::write(descriptor, text.data(), text.size());
    if (written > 0) {
      text.remove_prefix(static_cast<size_t>(written));
    } else if (written < 0 && (errno == EAGAIN || errno == EINTR)) {
      wait_for_room(descriptor, -1);
    } else {
      return false;
    }
  }
  return true;
}

}  // namespace

struct StderrLog::Queue {
  std::mutex mutex;
  std::condition_variable changed;
  std::deque<std::string> lines;  ///< The first one stays here while it is being written.
  size_t bytes = 0;
  uint64_t dropped = 0, reported_drops = 0;
  /// The start of the present write, or of the one during which the unreported drops began.
  std::optional<SteadyClock::time_point> stalled_since;
  bool is_writing = false, is_closed = false;

  bool write_unlocked(int descriptor, std::string_view text, std::unique_lock<std::mutex>& lock) {
    if (!stalled_since) stalled_since = SteadyClock::now();
    is_writing = true;
    lock.unlock();
    const bool is_written = write_whole(descriptor, text);
    lock.lock();
    is_writing = false;
    if (is_written && dropped == reported_drops) stalled_since.reset();
    changed.notify_all();
    return is_written;
  }

  bool report_drops(int descriptor, std::unique_lock<std::mutex>& lock) {
    const uint64_t count = dropped - reported_drops;
    const std::string line = "log_lines_dropped lines=" + std::to_string(count);
    if (count > 0 && !write_unlocked(descriptor, with_time(LogLevel::warning, line), lock))
      return false;
    reported_drops += count;
    stalled_since.reset();
    return true;
  }

  void run(int descriptor) {
    std::unique_lock lock(mutex);
    const auto has_work = [this] { return !lines.empty() || is_closed; };
    while (!is_closed) {
      if (!lines.empty()) {
        if (!write_unlocked(descriptor, lines.front(), lock)) ++dropped;
        bytes -= lines.front().size();
        lines.pop_front();
      } else if (report_drops(descriptor, lock)) {
        changed.wait(lock, has_work);
      } else {
        changed.wait_for(lock, 1s, has_work);
      }
    }
  }
};

StderrLog::StderrLog(int descriptor) : queue_(std::make_shared<Queue>()) {
  // The thread inherits this mask, and so takes no signal that the loop waits for.
  sigset_t all;
  sigset_t before;
  sigfillset(&all);
  ::pthread_sigmask(SIG_SETMASK, &all, &before);
  writer_ = std::thread([queue = queue_, descriptor] { queue->run(descriptor); });
  ::pthread_sigmask(SIG_SETMASK, &before, nullptr);
}

StderrLog::~StderrLog() {
  flush();
  std::unique_lock lock(queue_->mutex);
  queue_->is_closed = true;
  const bool may_hang = queue_->is_writing;
  queue_->changed.notify_all();
  lock.unlock();
  may_hang ? writer_.detach() : writer_.join();
}

void StderrLog::write(LogLevel level, std::string_view line) {
  std::string text = with_time(level, line);
  const std::lock_guard lock(queue_->mutex);
  if (queue_->bytes >= kQueuedBytesMax) {
    ++queue_->dropped;
    return;
  }
  queue_->bytes += text.size();
  queue_->lines.push_back(std::move(text));
  queue_->changed.notify_all();
}

LogHealth StderrLog::health() const {
  const std::lock_guard lock(queue_->mutex);
  const auto now = SteadyClock::now();
  return {queue_->dropped, now - queue_->stalled_since.value_or(now)};
}

bool StderrLog::flush() {
  std::unique_lock lock(queue_->mutex);
  return queue_->changed.wait_for(lock, 2s,
                                  [this] { return queue_->lines.empty() && !queue_->is_writing; });
}

bool stderr_has_room() {
  return wait_for_room(STDERR_FILENO, 1000);
}

}  // namespace kv
