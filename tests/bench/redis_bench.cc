// The baseline for kv-bench: the same work on a Redis server, over loopback TCP. A put is
// SET and WAIT 1 in one write, acknowledged when both are answered; a get is GET. One thread. The
// clients of a connection send their commands in one write, with one WAIT for all.
//
// usage: redis_bench PORT put|get CLIENTS SECONDS RECORDS VALUE_BYTES CONNECTIONS
// Prints one JSON object: ops_per_second, p50_us, p99_us, max_us.
#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <string>
#include <vector>

#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include "libkv/base/histogram.h"
#include "libkv/base/posix_environment.h"
#include "libkv/base/random.h"
#include "libkv/zmtp/tcp_state.h"

namespace {

struct Connection {
  int fd = -1;
  size_t lines_wanted = 0;  // Of replies, counted by their CRLFs.
  kv::Instant began;
};

int connect_to(const char* port) {
  const int fd = ::socket(AF_INET, SOCK_STREAM, 0);
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  address.sin_port = htons(static_cast<uint16_t>(std::strtoul(port, nullptr, 10)));
  if (fd < 0 || ::connect(fd, reinterpret_cast<sockaddr*>(&address), sizeof address) != 0) {
    std::perror(port);
    std::exit(8);
  }
  kv::tune_tcp(fd);
  return fd;
}

std::string bulk(const std::string& text) {
  return "$" + std::to_string(text.size()) + "\r\n" + text + "\r\n";
}

struct Work {
  bool put = false;
  size_t depth = 1;  // Clients of a connection.
  uint64_t records = 1;
  std::string value;
  kv::Random random{1};
};

void begin(Connection& connection, Work& work, kv::Instant now) {
  std::string request;
  for (size_t i = 0; i < work.depth; ++i) {
    request += work.put ? "*3\r\n$3\r\nSET\r\n" : "*2\r\n$3\r\nGET\r\n";
    request += bulk("user" + std::to_string(work.random.below(work.records)));
    if (work.put) request += bulk(work.value);
  }
  if (work.put) request += "*3\r\n" + bulk("WAIT") + bulk("1") + bulk("0");
  // +OK for each and :N; or $LENGTH and the bytes for each.
  connection.lines_wanted = work.put ? work.depth + 1 : 2 * work.depth;
  connection.began = now;
  if (::write(connection.fd, request.data(), request.size()) !=
      static_cast<ssize_t>(request.size()))
    std::exit(8);
}

bool finished(Connection& connection, bool put) {
  char buffer[65536];
  const ssize_t count = ::read(connection.fd, buffer, sizeof buffer);
  if (count <= 0) std::exit(8);
  // Values are letters. A minus is of an error, or of a nil, which has one line less.
  const auto minuses = std::count(buffer, buffer + count, '-');
  if (put && minuses > 0) std::exit(8);
  const auto lines = static_cast<size_t>(std::count(buffer, buffer + count, '\n') + minuses);
  connection.lines_wanted -= std::min(lines, connection.lines_wanted);
  return connection.lines_wanted == 0;
}

}  // namespace

int main(int argc, char** argv) {
  if (argc != 8) {
    std::fprintf(
        stderr,
        "usage: redis_bench PORT put|get CLIENTS SECONDS RECORDS VALUE_BYTES CONNECTIONS\n");
    return 2;
  }
  const size_t clients = std::strtoul(argv[3], nullptr, 10);
  const auto seconds = std::chrono::seconds(std::strtol(argv[4], nullptr, 10));
  std::vector<Connection> connections(std::max(1UL, std::strtoul(argv[7], nullptr, 10)));
  Work work{std::string(argv[2]) == "put", std::max(1UL, clients / connections.size()),
            std::strtoull(argv[5], nullptr, 10),
            std::string(std::strtoul(argv[6], nullptr, 10), 'v')};
  kv::SystemClock clock;
  kv::Histogram latencies;
  std::vector<pollfd> polled;
  const kv::Instant start = clock.now();
  for (Connection& connection : connections) {
    connection.fd = connect_to(argv[1]);
    polled.push_back({connection.fd, POLLIN, 0});
    begin(connection, work, clock.now());
  }
  uint64_t done = 0;
  kv::Instant now = start;
  while (now - start < seconds) {
    ::poll(polled.data(), polled.size(), 1000);
    now = clock.now();
    for (size_t i = 0; i < connections.size(); ++i) {
      if ((polled[i].revents & POLLIN) == 0 || !finished(connections[i], work.put)) continue;
      for (size_t each = 0; each < work.depth; ++each) latencies.record(now - connections[i].began);
      done += work.depth;
      begin(connections[i], work, now);
    }
  }
  std::printf("{\"ops_per_second\":%.0f,\"p50_us\":%.1f,\"p99_us\":%.1f,\"max_us\":%.1f}\n",
              static_cast<double>(done) / kv::seconds_of(now - start),
              static_cast<double>(latencies.percentile(0.5).count()) / 1e3,
              static_cast<double>(latencies.percentile(0.99).count()) / 1e3,
              static_cast<double>(latencies.max().count()) / 1e3);
  return 0;
}
