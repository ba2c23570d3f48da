#include "libkv/net/open_connections.h"

#include <algorithm>
#include <utility>

namespace kv {

void OpenConnections::open(int descriptor, const std::string& address, Instant now) {
  close(descriptor);  // Its end was not heard of.
  const uint64_t number = ++last_number_;
  connections_[descriptor] = {address, number, now};
  Address& from = addresses_[address];
  from.silent[number] = silent_[number] = descriptor;
  ++from.open;
  ++open_;
  if (from.open > options_.tcp_connections_per_address_max) {
    limit_ = {limit_.closed + 1, std::to_string(from.open - 1) + " connections from " + address};
    return dismiss(descriptor);
  }
  if (open_ <= options_.tcp_connections_max) return;
  const bool lacks_descriptors = options_.tcp_connections_max < NetOptions().tcp_connections_max;
  limit_ = {limit_.closed + 1,
            std::to_string(open_ - 1) + " connections" +
                (lacks_descriptors ? ", a third of its limit on open files" : "")};
  dismiss((from.silent.size() > 1 ? from.silent : silent_).begin()->second);
}

void OpenConnections::release(const Connection& connection) {
  const auto from = addresses_.find(connection.address);
  from->second.silent.erase(connection.number);
  silent_.erase(connection.number);
  if (--from->second.open == 0) addresses_.erase(from);
  --open_;
}

void OpenConnections::dismiss(int descriptor) {
  Connection& connection = connections_.at(descriptor);
  connection.is_dismissed = true;
  release(connection);
  to_close_.insert(descriptor);
}

void OpenConnections::close(int descriptor) {
  const auto known = connections_.find(descriptor);
  if (known == connections_.end()) return;
  if (!known->second.is_dismissed) release(known->second);
  to_close_.erase(descriptor);
  connections_.erase(known);
}

OpenConnections::State OpenConnections::state(const ConnectionName& name) const {
  const auto known = connections_.find(name.descriptor);
  if (known == connections_.end() || known->second.number > name.ticket) return State::closed;
  return known->second.is_dismissed ? State::dismissed : State::open;
}

void OpenConnections::dismiss(const ConnectionName& name) {
  if (state(name) == State::open) dismiss(name.descriptor);
}

uint64_t OpenConnections::let_in(const std::string& address) {
  const auto from = addresses_.find(address);
  if (from != addresses_.end()) from->second.let_in_up_to = last_number_;
  last_ticket_ = last_number_;
  return last_ticket_;
}

bool OpenConnections::awaits_first_message(Instant since) const {
  const auto later = silent_.upper_bound(last_ticket_);
  return later != silent_.begin() && connections_.at(std::prev(later)->second).opened_at > since;
}

void OpenConnections::on_message(const ConnectionName& name, uint64_t bytes) {
  if (state(name) != State::open) return;
  Connection& connection = connections_.at(name.descriptor);
  connection.finished_bytes += bytes;
  if (std::exchange(connection.has_spoken, true)) return;
  silent_.erase(connection.number);
  addresses_.at(connection.address).silent.erase(connection.number);
}

void OpenConnections::look(const std::function<uint64_t(int)>& received_bytes) {
  std::vector<std::pair<uint64_t, int>> unfinished;
  uint64_t total = 0;
  for (auto& [descriptor, connection] : connections_) {
    if (connection.is_dismissed) continue;
    const uint64_t received = received_bytes(descriptor);
    connection.finished_bytes = std::min(connection.finished_bytes, received);
    const uint64_t bytes = received - connection.finished_bytes;
    if (bytes <= options_.handshake_bytes_max) continue;
    if (connection.number > addresses_.at(connection.address).let_in_up_to) {
      dismiss(descriptor);
      continue;
    }
    unfinished.emplace_back(bytes, descriptor);
    total += bytes;
  }
  std::ranges::sort(unfinished);
  for (; total > options_.unfinished_bytes_max; unfinished.pop_back()) {
    total -= unfinished.back().first;
    dismiss(unfinished.back().second);
  }
}

std::vector<int> OpenConnections::take_dismissed() {
  std::vector<int> descriptors(to_close_.begin(), to_close_.end());
  if (!descriptors.empty()) to_close_ = {};
  return descriptors;
}

}  // namespace kv
