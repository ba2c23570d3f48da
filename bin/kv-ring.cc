// kv-ring: shows which members own which partitions.
#include "libkv/cli/options.h"
#include "libkv/command/ask_coordinators.h"
#include "libkv/command/outcome.h"
#include "libkv/command/report_path.h"
#include "libkv/command/session.h"
#include "libkv/command/status/ring_svg.h"
#include "libkv/command/status/ring_text.h"

int main(int argc, char** argv) {
  bool json = false, svg = false;
  kv::ClientFlags flags;
  kv::Program program{
      .name = "kv-ring",
      .summary = "Show which members own which partitions",
      .options = {{"--svg", "", "draw the ring, with its moves and the members that are down",
                   &svg},
                  {"--json", "", "print one JSON object", &json}},
      .examples = {{"kv-ring", "each member's share, and the owners of each partition"},
                   {"kv-ring --svg >ring.svg", "a picture to open in a browser"},
                   {"kv-ring --json | jq '.placements[0].rows[17]'", "one partition"}},
      .notes =
          "Each partition is shown as the members that hold its replicas, in order: 2,1,3.\n"
          "The first normally creates (mints) new versions. ! marks a member that is down, and ?\n"
          "one that is suspected. 1>4 is a replica that is moving from member 1 to member 4.",
  };
  kv::add_client_options(program, flags, false);
  if (const auto code = kv::parse_command_line(program, argc, argv)) return kv::to_int(*code);

  const kv::Messages messages(program.name);
  if (json && svg)
    return kv::to_int(kv::tell_failure(
        messages, {kv::ErrorKind::invalid, "--json and --svg cannot be combined: choose one"}));
  auto session = kv::Session::open(flags);
  if (!session) return kv::to_int(kv::tell_failure(messages, session.error()));
  const auto ring = kv::ask_first(session->client(), session->clock(), "ring", kv::Report(),
                                  session->settings().timeout);
  if (!ring) return kv::to_int(kv::tell_failure(messages, ring.error()));
  const kv::Report shown = kv::ring_in_use(ring->report);
  const std::string text = json  ? kv::json_line(shown)
                           : svg ? kv::ring_svg(shown)
                                 : kv::ring_text(shown);
  return kv::to_int(kv::print(messages, text));
}
