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
              {"--from", "A", "keys from A on, A included", &options.range.from},
              {"--to", "B", "keys before B", &options.range.to},
              {"--limit", "N", "at most N keys", &options.limit},
              {"--reverse", "", "from the last key to the first; --from stays the lower bound",
               &options.reverse},
              {"--unordered", "", "in no particular order, which is faster", &options.unordered},
              {"--segment", "I/N", "only the I-th of N parts of the keyspace, in no order",
               &options.segment},
              {"--keys", "", "keys only", &options.keys_only},
              {"--count", "", "print how many keys there are, and nothing else", &options.count},
              {"--meta", "",
               "KEY TAB SIZE TAB EXPIRY TAB TIME TAB SIBLINGS, no values; or as --jsonl",
               &options.meta},
              {"-0,--null", "", "KEY NUL VALUE NUL … (a value with a NUL is refused)",
               &options.null},
              {"--jsonl", "", "JSON Lines", &options.json_lines},
              {"--tsv", "", "KEY TAB VALUE, escaped (as without any of these)", &options.tsv},
              {"--csv", "", "KEY,VALUE for spreadsheets", &options.csv},
              {"--header", "", "with --csv: begin with the names of the columns", &options.header},
              {"--column", "NAME",
               "with --csv: this member of JSON values as a column; may be repeated",
               &options.columns},
              {"--siblings", "", "with --jsonl: a line for each sibling", &options.siblings},
              {"--expiry", "", "with --jsonl: add expiry, timestamp and size to each value",
               &options.expiry},
              {"--r", "N",
               "wait for N replicas instead of the keyspace's R; or one, quorum, all, local-quorum "
               "or each-quorum",
               &options.r},
              {"--strict", "", "count only what the slots hold durably", &options.strict},
          },
      .examples = {{"kv-scan --prefix user: --limit 10", "the first ten users"},
                   {"kv-scan --jsonl | jq -r .key",
                    "JSON Lines, for programs; a backup is kv-dump's"},
                   {"kv-scan --count --prefix user:", "how many users"},
                   {"kv-scan --meta | sort -t $'\\t' -k 2,2nr | head", "the largest values"}},
      .notes = "What it prints, kv-put reads in the same format.",
      .stray_hint = "--prefix takes the beginning of keys",
  };
  kv::add_client_options(program, flags);
  kv::add_trace_option(program, flags);
  if (const auto code = kv::parse_command_line(program, argc, argv)) return kv::to_int(*code);
  return kv::to_int(kv::run_scan(options, flags, kv::Messages(program.name)));
}
