#include "libkv/command/session.h"

#include <algorithm>
#include <cerrno>
#include <cstdio>

#include "libkv/base/process_memory.h"
#include "libkv/cli/message.h"
#include "libkv/command/ask_coordinators.h"
#include "libkv/command/report_path.h"
#include "libkv/command/trace_text.h"
#include "libkv/frontend/client_setup.h"

namespace kv {

Result<CurveKeys> member_keys() {
  KV_ASSIGN(const Settings settings, load_settings({}));
  return settings.has("key_file") ? keys_in(settings.text("key_file")) : CurveKeys();
}

Result<WallTime> Session::agreed_time() {
  if (!clock_offset_) {
    const Instant deadline = clock_->now() + settings_.timeout;
    auto answer = ask_first(*client_, *clock_, "cluster", Report(), settings_.timeout);
    while (!answer && answer.error().kind == ErrorKind::unavailable && clock_->now() < deadline) {
      client_->sleep(100ms);
      answer = ask_first(*client_, *clock_, "cluster", Report(), settings_.timeout);
    }
    KV_ASSIGN(const Informed told, std::move(answer));
    if (number_at(told.report, {"cluster_time"}, 1) == 0)
      return fail(ErrorKind::unavailable,
                  "expiry needs the cluster's time, which is disputed: see kv-status");
    const auto time = static_cast<int64_t>(number_at(told.report, {"cluster_time"}));
    clock_offset_ = time != 0 ? wall_time_of(time) - clock_->wall() : 0us;
  }
  return clock_->wall() + *clock_offset_;
}

WallTime Session::cluster_time() {
  const Result<WallTime> agreed = agreed_time();
  return agreed ? *agreed : clock_->wall();
}

Result<Session> Session::open(const ClientFlags& flags, bool pauses_timeouts) {
  // A page of a scan takes the place of the one before it.
  constexpr uint64_t kKeptBlockBytes = 8u << 20;
  settle_allocator(kKeptBlockBytes);
  Session session;
  KV_ASSIGN(session.settings_, load_client_settings(flags));
  KV_ASSIGN(ClientOptions options, client_options_of(session.settings_));
  if (session.settings_.ignores_client_key)
    Messages(program_invocation_short_name)
        .say("warning: KV_KEY_FILE is set, so the client's key in " + session.settings_.file +
             " and its role are not used: unset KV_KEY_FILE");
  session.clock_ = std::make_unique<SystemClock>();
  options.pauses_timeouts_between_turns = pauses_timeouts;
  if (flags.trace)
    options.on_trace = [](const RequestTrace& trace) {
      std::fputs(trace_text(trace).c_str(), stderr);
    };
  session.client_ = std::make_unique<Client>(std::move(options), *session.clock_, system_entropy());
  return session;
}

Session Session::over(AdminNetwork& network, ClientSettings settings,
                      std::unique_ptr<Clock> clock) {
  Session session;
  session.settings_ = std::move(settings);
  session.clock_ = std::move(clock);
  ClientOptions options{.endpoints = session.settings_.endpoints, .admin_network = &network};
  session.client_ = std::make_unique<Client>(std::move(options), *session.clock_, system_entropy());
  return session;
}

Result<ClusterId> Session::learn_cluster() {
  if (!client_->cluster().is_none()) return client_->cluster();
  msg::ClientGet get = request<msg::ClientGet>();
  get.key = SharedBytes::copy_of("any key");
  const msg::GetDone got = client_->get(std::move(get));
  if (!client_->cluster().is_none()) return client_->cluster();
  return fail(got.answer == Answer::denied ? ErrorKind::denied : ErrorKind::unavailable,
              got.detail);
}

}  // namespace kv
