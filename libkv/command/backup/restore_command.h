// kv-restore puts back the keys of a dump. Pipelined, in batches, in bounded memory.
//
// Each key is looked at first, and written only if it is not yet as the dump has it, so that a
// restore that is repeated, or resumed, changes nothing more:
//
//   get ─┬─ the same siblings ────────────────────────────▶ unchanged
//        ├─ something, and --keep-existing ───────────────▶ kept
//        ├─ the dump has one value: a plain put ──────────▶ restored
//        └─ the dump has siblings: a put for each, all     ▶ restored
//           with the context of the get. None covers
//           another, and all cover what was there.
//
// The contexts and dots of the dumped cluster mean nothing here, so that none is in a dump.
#pragma once

#include <optional>
#include <string>

#include "libkv/cli/client_options.h"
#include "libkv/cli/exit_code.h"
#include "libkv/cli/message.h"
#include "libkv/cli/program.h"

namespace kv {

struct RestoreOptions {
  bool keep_existing = false;
  std::optional<std::string> resume;
  Replicas w;
  bool strict = false;
};

ExitCode run_restore(const RestoreOptions& options, const ClientFlags& flags,
                     const Messages& messages);

}  // namespace kv
