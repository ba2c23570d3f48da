// kv-scan: keys and values in key order.
#include "libkv/cli/message.h"
#include "libkv/cli/options.h"
#include "libkv/command/keys/scan_command.h"

int main(int argc, char** argv) {
  kv::ScanOptions options;
  kv::ClientFlags flags;
  kv::Program program{
      .name = "kv-scan",
      .summary = "Print keys and values in key order",
      .options =
          {
              {"--prefix", "P", "keys that begin with P", &options.range.prefix},
              {"--from", "A", "keys greater than or equal to A", &options.range.from},
              {"--to", "B", "keys before B", &options.range.to},
              {"--limit", "N", "at most N keys", &options.limit},
              {"--reverse", "", "from the last key to the first; --from stays the lower bound",
               &options.reverse},
              {"--snapshot", "", "the range as it was at one moment; needs a cp keyspace",
               &options.snapshot},
              {"--unordered", "", "in no particular order, which is faster", &options.unordered},
              {"--segment", "I/N", "only the I-th of N parts of the keyspace, in no order",
               &options.segment},
              {"--keys", "", "keys only", &options.keys_only},
              {"--count", "", "print how many keys there are, and nothing else", &options.count},
              {"--meta", "",
               "print key, size, expiry, timestamp and number of siblings, but no values",
               &options.meta},
              {"-0,--null", "", "KEY NUL VALUE NUL … (a value with a NUL is refused)",
               &options.null},
              {"--jsonl", "", "JSON Lines", &options.json_lines},
              {"--tsv", "", "KEY TAB VALUE, escaped (the default)", &options.tsv},
              {"--csv", "", "KEY,VALUE for spreadsheets", &options.csv},
              {"--header", "", "with --csv: begin with the names of the columns", &options.header},
              {"--column", "NAME",
               "with --csv: print this field of JSON values as a column; may be repeated",
               &options.columns},
              {"--siblings", "", "with --jsonl: a line for each sibling", &options.siblings},
              {"--expiry", "", "with --jsonl: add expiry, timestamp and size to each value",
               &options.expiry},
              {"--r", "N",
               "wait for N replicas instead of the keyspace's R; N may also be one, quorum, all, "
               "local-quorum or each-quorum",
               &options.r},
              {"--strict", "", "count only a key's own replicas, not fallbacks", &options.strict},
          },
      .examples = {{"kv-scan --prefix user: --limit 10", "the first ten users"},
                   {"kv-scan --jsonl | jq -r .key",
                    "JSON Lines, for programs; for a backup, use kv-dump"},
                   {"kv-scan --count --prefix user:", "how many users"},
                   {"kv-scan --meta | sort -t $'\\t' -k 2,2nr | head", "the largest values"}},
      .notes = "kv-put can read the output if it is given the same format option.",
      .stray_hint = "to select keys, use --prefix",
  };
  kv::add_client_options(program, flags);
  kv::add_trace_option(program, flags);
  if (const auto code = kv::parse_command_line(program, argc, argv)) return kv::to_int(*code);
  return kv::to_int(kv::run_scan(options, flags, kv::Messages(program.name)));
}
