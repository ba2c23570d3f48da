#include "libkv/command/backup/dump_command.h"

#include <unistd.h>

#include "libkv/cli/output.h"
#include "libkv/cli/progress.h"
#include "libkv/cli/units.h"
#include "libkv/command/backup/dump_format.h"
#include "libkv/command/bulk/key_scan.h"
#include "libkv/command/outcome.h"

namespace kv {

namespace {

class Dump {
 public:
  Dump(Session& session, ByteSink& sink)
      : session_(session), writer_(sink), began_(session.clock().now()) {}

  Status run(KeyScan& scan) {
    while (true) {
      KV_ASSIGN(const auto page, scan.next());
      if (page.empty()) return writer_.finish();
      for (const msg::KeyRecord& found : page) KV_TRY(write(found));
      const Instant now = session_.clock().now();
      if (progress_.is_due(now)) progress_.show(summary(), now);
    }
  }

  uint64_t keys() const { return writer_.counts().keys; }

  std::string summary() const {
    const DumpCounts& counts = writer_.counts();
    std::string text = "dumped " + std::to_string(counts.keys) + " keys";
    if (counts.siblings > counts.keys) text += ", " + std::to_string(counts.siblings) + " values";
    return text + ", " + std::to_string(bytes_) + " bytes in " +
           took_text(session_.clock().now() - began_) + " from keyspace " +
           session_.settings().keyspace;
  }

 private:
  Status write(const msg::KeyRecord& found) {
    DumpedKey key{found.key, {}};
    for (const Sibling& sibling : found.record.siblings)
      key.siblings.push_back({sibling.value, sibling.expiry});
    bytes_ += key.bytes();
    return writer_.write(std::move(key));
  }

  Session& session_;
  DumpWriter writer_;
  Progress progress_;
  const Instant began_;
  uint64_t bytes_ = 0;
};

struct Dumped {
  uint64_t keys = 0;
  std::string summary;
};

Result<Dumped> dump_to(ByteSink& sink, Session& session, const DumpOptions& options,
                       const Messages& messages) {
  auto request = session.request<msg::ClientScan>();
  request.r = options.r.count;
  request.strict = !options.sloppy;
  request.everywhere = true;
  request.salvage = options.sloppy || options.r.count == 1;
  KeyScan scan(session, {.prefix = options.prefix, .from = {}, .to = {}}, request);
  Dump dump(session, sink);
  KV_TRY(dump.run(scan));
  scan.warn_if_doubtful(messages);
  return Dumped{dump.keys(), dump.summary()};
}

Result<std::string> dump(const DumpOptions& options, const ClientFlags& flags,
                         const Messages& messages) {
  KV_ASSIGN(Session session, Session::open(flags));
  Output output;
  KV_ASSIGN(Dumped dumped, dump_to(output, session, options, messages));
  KV_TRY(output.finish());
  return std::move(dumped.summary);
}

}  // namespace

Result<uint64_t> write_dump(Session& session, const DumpOptions& options, ByteSink& sink,
                            const Messages& messages) {
  KV_ASSIGN(const Dumped dumped, dump_to(sink, session, options, messages));
  messages.say(dumped.summary);
  return dumped.keys;
}

ExitCode run_dump(const DumpOptions& options, const ClientFlags& flags, const Messages& messages) {
  if (::isatty(1) != 0)
    return tell_failure(messages,
                        {ErrorKind::invalid, "a dump is not for a terminal: kv-dump >FILE"});
  const Result<std::string> summary = dump(options, flags, messages);
  if (!summary) {
    Error error = summary.error();
    if (error.what.find(in_words(Answer::refilling)) != std::string::npos)
      error.what +=
          "; kv-status says whether that will pass or needs kv-member accept-loss, and --sloppy "
          "--r 1 dumps what is left";
    return tell_failure(messages, error);
  }
  messages.say(*summary);
  return ExitCode::done;
}

}  // namespace kv
