#include "libkv/db/shared_client.h"

#include <thread>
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
    : options_(std::move(options)),
      client_(options_, clock_, system_entropy()),
      process_(::getpid()) {}

ClientReply SharedClient::run(ClientMessage request) {
  const auto call = std::make_shared<Call>();
  call->request = std::move(request);
  wait_for(call);
  return std::move(*call->reply);
}

void SharedClient::run_many(Batch batch) {
  if (batch.count == 0) return;
  const auto call = std::make_shared<Call>();
  call->batch = std::move(batch);
  wait_for(call);
}

void SharedClient::wait_for(const std::shared_ptr<Call>& call) {
  adopt_process();
  std::unique_lock lock(mutex_);
  if (calls_.empty() && !wake_.valid())
    wake_ = Descriptor(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK));
  const Place place(*this, lock, call);
  if (!place.is_first() && !std::exchange(is_woken_, true)) ::eventfd_write(wake_.get(), 1);
  call->changed.wait(lock, [&] { return call->is_done || place.is_first(); });
  while (!call->is_done) drive(lock);
}

/// It cannot use the mutex, which may belong to a thread that exists only in the parent.
void SharedClient::adopt_process() {
  const pid_t process = ::getpid();
  for (pid_t user = process_; user != process; user = process_) {
    if (user != -process && process_.compare_exchange_strong(user, -process)) {
      reset_after_fork(user < 0);
      process_ = process;
    } else {
      std::this_thread::yield();
    }
  }
}

void SharedClient::reset_after_fork(bool was_adopting) {
  const bool was_unlocked = mutex_.try_lock();
  if (was_unlocked) mutex_.unlock();
  if (was_unlocked && !was_adopting && calls_.empty()) {
    client_.after_fork(system_entropy());
  } else {
    // A thread of the parent may have left these half changed, so their destructors must not run.
    std::construct_at(&mutex_);
    std::construct_at(&calls_);
    std::construct_at(&client_, options_, clock_, system_entropy());
  }
  wake_ = Descriptor();
  is_woken_ = false;
}

void SharedClient::start(const std::shared_ptr<Call>& call) {
  ClientMessage request = std::exchange(call->request, std::nullopt).value();
  if (auto* put = std::get_if<msg::ClientPut>(&request)) put->put = client_.next_put_id();
  if (auto* txn = std::get_if<msg::ClientTxn>(&request)) txn->put = client_.next_put_id();
  client_.start(std::move(request), [this, call](ClientReply reply) {
    const std::lock_guard relocked(mutex_);
    call->reply = std::move(reply);
    call->is_done = true;
    call->changed.notify_one();
  });
}

/// Returns true if the next turn must not wait.
bool SharedClient::advance_batch(Call& call) {
  // Other threads' requests are sent, and their replies read, after each step.
  constexpr size_t kStepRequests = 256;
  const Batch& batch = call.batch;
  if (!call.pipeline)
    call.pipeline = Pipeline::open(client_, {{.is_ordered = false}, batch.gives_up_after});
  while (std::optional<RunQueue::Done> done = call.pipeline->take())
    batch.on_outcome(call.indices[done->number - 1], std::move(done->reply));
  const size_t before = call.added;
  const size_t step_end = std::min(batch.count, before + kStepRequests);
  for (; call.added < step_end && call.pipeline->has_room(); ++call.added) {
    Result<ClientMessage> request = batch.request_at(call.added);
    if (!request) {
      batch.on_outcome(call.added, fail(request.error()));
      continue;
    }
    call.indices.push_back(call.added);
    call.pipeline->add(std::move(*request));
  }
  call.pipeline->expect_more(call.added < batch.count);
  call.is_done = call.added == batch.count && call.pipeline->size() == 0;
  if (!call.is_done) return call.added > before;
  call.changed.notify_one();
  return true;
}

void SharedClient::drive(std::unique_lock<std::mutex>& lock) {
  eventfd_t count = 0;
  if (std::exchange(is_woken_, false)) ::eventfd_read(wake_.get(), &count);
  // If the process had no descriptor left for wake_, only a short poll lets new calls begin.
  Duration limit = wake_.valid() ? 1000ms : 1ms;
  for (const std::shared_ptr<Call>& call : calls_) {
    if (call->request) start(call);
    if (call->batch.count > 0 && !call->is_done && advance_batch(*call)) limit = {};
  }
  lock.unlock();
  client_.turn(limit, wake_.get());
  lock.lock();
}

}  // namespace kv
