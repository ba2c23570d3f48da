#include "libkv/db/shared_client.h"

#include <utility>

#include <sys/eventfd.h>
#include <unistd.h>

namespace kv {

/// A call's place in the list. It is given up even if an exception ends the call.
class SharedClient::Place {
 public:
  Place(SharedClient& owner, std::unique_lock<std::mutex>& lock, std::shared_ptr<Call> call)
      : calls_(owner.calls_),
        lock_(lock),
        position_(calls_.insert(calls_.end(), std::move(call))) {}
  Place(const Place&) = delete;
  Place& operator=(const Place&) = delete;
  ~Place() {
    if (!lock_.owns_lock()) lock_.lock();
    const bool was_first = is_first();
    calls_.erase(position_);
    if (was_first && !calls_.empty()) calls_.front()->changed.notify_one();
  }

  bool is_first() const { return position_ == calls_.begin(); }

 private:
  std::list<std::shared_ptr<Call>>& calls_;
  std::unique_lock<std::mutex>& lock_;
  const std::list<std::shared_ptr<Call>>::iterator position_;
};

SharedClient::SharedClient(ClientOptions options)
    : client_(std::move(options), clock_, system_entropy()), process_(::getpid()) {}

ClientReply SharedClient::run(ClientMessage request) {
  const auto call = std::make_shared<Call>();
  call->request = std::move(request);
  std::unique_lock lock(mutex_);
  if (calls_.empty()) adopt_process();
  const Place place(*this, lock, call);
  if (!place.is_first() && !std::exchange(is_woken_, true)) ::eventfd_write(wake_.get(), 1);
  call->changed.wait(lock, [&] { return call->reply || place.is_first(); });
  while (!call->reply) drive(lock);
  return std::move(*call->reply);
}

void SharedClient::adopt_process() {
  const pid_t process = ::getpid();
  const bool is_child = std::exchange(process_, process) != process;
  if (is_child) client_.after_fork(system_entropy());
  if (is_child || !wake_.valid()) wake_ = Descriptor(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK));
}

void SharedClient::drive(std::unique_lock<std::mutex>& lock) {
  eventfd_t count = 0;
  if (std::exchange(is_woken_, false)) ::eventfd_read(wake_.get(), &count);
  for (const std::shared_ptr<Call>& call : calls_) {
    if (!call->request) continue;
    ClientMessage request = *std::exchange(call->request, std::nullopt);
    if (auto* put = std::get_if<msg::ClientPut>(&request)) put->put = client_.next_put_id();
    if (auto* txn = std::get_if<msg::ClientTxn>(&request)) txn->put = client_.next_put_id();
    client_.start(std::move(request), [this, call](ClientReply reply) {
      const std::lock_guard relocked(mutex_);
      call->reply = std::move(reply);
      call->changed.notify_one();
    });
  }
  lock.unlock();
  // If the process had no descriptor left for wake_, only a short poll lets new calls begin.
  client_.turn(wake_.valid() ? 1000ms : 1ms, wake_.get());
  lock.lock();
}

}  // namespace kv
