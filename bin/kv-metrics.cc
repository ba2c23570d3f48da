// kv-metrics: prints every member's counters as Prometheus reads them.
#include <array>
#include <chrono>
#include <string>

#include <poll.h>
#include <unistd.h>

#include "libkv/cli/options.h"
#include "libkv/command/outcome.h"
#include "libkv/command/session.h"
#include "libkv/command/status/keyspace_sizes.h"
#include "libkv/command/status/metrics_text.h"

namespace {

/// Reads a request to its blank line. What it asks for does not matter: there is one page.
/// Returns false if it has not come in time: the connection takes the place of a scraper.
bool pass_over_request() {
  constexpr size_t kRequestBytesMax = 64u << 10;
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(2);
  std::string request;
  std::array<char, 4096> some{};
  while (request.size() < kRequestBytesMax && request.find("\n\n") == std::string::npos) {
    const auto left =
        std::chrono::ceil<std::chrono::milliseconds>(deadline - std::chrono::steady_clock::now());
    pollfd input{STDIN_FILENO, POLLIN, 0};
    if (left.count() <= 0 || ::poll(&input, 1, static_cast<int>(left.count())) == 0) return false;
    const ssize_t got = ::read(STDIN_FILENO, some.data(), some.size());
    if (got <= 0) break;
    request.append(some.data(), static_cast<size_t>(got));
    std::erase(request, '\r');
  }
  return true;
}

std::string as_http(const std::string& text) {
  return std::string("HTTP/1.0 200 OK\r\nContent-Type: ") + kv::kMetricsContentType +
         "\r\nContent-Length: " + std::to_string(text.size()) + "\r\nConnection: close\r\n\r\n" +
         text;
}

kv::Result<kv::ClusterSurvey> survey_for_metrics(kv::Session& session) {
  return kv::survey_with_sizes(session.client(), session.clock(),
                               {.timeout = session.settings().timeout, .with_histograms = true});
}

}  // namespace

int main(int argc, char** argv) {
  bool http = false, describe = false;
  kv::ClientFlags flags;
  kv::Program program{
      .name = "kv-metrics",
      .summary = "Print the metrics of the cluster for Prometheus",
      .options = {{"--http", "", "answer one HTTP request on stdin and stdout, as systemd hands it",
                   &http},
                  {"--describe", "", "list all metrics with their meaning, in Markdown",
                   &describe}},
      .examples = {{"kv-metrics >/var/lib/node_exporter/kv.prom", "for the textfile collector"},
                   {"systemctl enable --now kv-metrics.socket", "serve them on 127.0.0.1:9707"}},
  };
  kv::add_client_options(program, flags, false);
  if (const auto code = kv::parse_command_line(program, argc, argv)) return kv::to_int(*code);

  const kv::Messages messages(program.name);
  if (describe) return kv::to_int(kv::print(messages, kv::metrics_manual()));
  if (http && !pass_over_request()) {
    messages.say("no HTTP request came within 2 seconds");
    return kv::to_int(kv::ExitCode::usage);
  }
  auto session = kv::Session::open(flags);
  if (!session) return kv::to_int(kv::tell_failure(messages, session.error()));
  const auto found = survey_for_metrics(*session);
  if (!found) return kv::to_int(kv::tell_failure(messages, found.error()));
  kv::MetricsPage page;
  kv::add_cluster_metrics(*found, &page);
  const std::string text = page.text();
  return kv::to_int(kv::print(messages, http ? as_http(text) : text));
}
