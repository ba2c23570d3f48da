// kv-put: stores a value, or a stream of records.
#include "libkv/cli/message.h"
#include "libkv/cli/options.h"
#include "libkv/command/keys/put_command.h"

int main(int argc, char** argv) {
  kv::PutOptions options;
  kv::ClientFlags flags;
  kv::Program program{
      .name = "kv-put",
      .summary = "Store a value under a key, or a stream of records",
      .arguments = {{"KEY", "the key", &options.key},
                    {"VALUE", "the value; if it is omitted or is -, stdin is read", &options.value,
                     0, "to store any text, a dash included, use --value TEXT"},
                    {"PATH", "with --files: a file or directory to store", &options.more}},
      .options =
          {
              {"--value", "TEXT", "store TEXT, even if it is empty; never read stdin",
               &options.exact_value},
              {"--file", "FILE", "the value is the contents of FILE", &options.file},
              {"--allow-empty", "", "store a value from a pipe or device even if it is empty",
               &options.allows_empty},
              {"-0,--null", "", "read KEY NUL VALUE NUL … from stdin", &options.null},
              {"--jsonl", "", "read JSON Lines with key, value, context, ttl and expiry from stdin",
               &options.json_lines},
              {"--tsv", "", "read KEY TAB VALUE, escaped, from stdin", &options.tsv},
              {"--csv", "", "read a spreadsheet's rows from stdin", &options.is_csv},
              {"--header", "",
               "with --csv: the first row names the columns; with more than two, the value is a "
               "JSON object",
               &options.csv.header},
              {"--separator", "CHAR",
               "with --csv: a character, or comma, semicolon or tab (default: detect it)",
               &options.csv.separator},
              {"--key-column", "COLUMN",
               "with --csv: the key column's name or number (default: 1); with --jsonl: store each "
               "object under this field",
               &options.csv.key_column},
              {"--key-prefix", "P", "with --csv or --key-column: put P in front of each key",
               &options.csv.key_prefix},
              {"--value-column", "COLUMN",
               "with --csv: the value column's name or number; with --jsonl --key-column: the "
               "value's field",
               &options.csv.value_column},
              {"--verbatim", "",
               "with --csv: keep all spaces, and rows that look like titles or headers",
               &options.csv.verbatim},
              {"--short-rows", "",
               "with --csv: take the cells that a row lacks at its end as empty",
               &options.csv.short_rows},
              {"--backslashes", "",
               "with --csv: a backslash escapes the next character, as cqlsh and MySQL write it",
               &options.csv.backslashes},
              {"--encoding", "NAME", "with --csv: utf-8, windows-1252 or iso-8859-1",
               &options.csv.encoding},
              {"--keep-expiry", "",
               "with --jsonl: use each record's expiry even if it has passed, or is null for never",
               &options.keep_expiry},
              {"--context", "FILE", "replace only the values read by kv-get --context-to FILE",
               &options.context},
              {"--context-to", "FILE", "save the new causal context", &options.context_to},
              {"--sibling", "", "keep the existing values, and add a sibling", &options.sibling},
              {"--ttl", "DURATION", "let the value expire after this time", &options.expiry.ttl},
              {"--no-expiry", "", "let the value never expire, even in a keyspace with a ttl",
               &options.expiry.never},
              {"--w", "N",
               "wait for N replicas instead of the keyspace's W; N may also be one, quorum, all, "
               "local-quorum or each-quorum",
               &options.w},
              {"--strict", "", "count only a key's own replicas, not fallbacks", &options.strict},
              {"--rejects", "FILE", "write a stream's failed records to FILE, with the reasons",
               &options.rejects},
              {"--resume", "FILE", "save a stream's position in FILE, and resume from it",
               &options.resume},
              {"--keep-position", "", "keep the file of --resume when nothing is left to resume",
               &options.keeps_position},
              {"--quiet", "", "print only failures and warnings", &options.is_quiet},
              {"--files", "", "store files and directories, with their paths as keys",
               &options.files},
              {"--follow-links", "", "with --files: also follow symbolic links within directories",
               &options.follows_links},
              {"--prefix", "P", "with --files: put P in front of the keys", &options.prefix},
          },
      .examples = {{"echo hello | kv-put greeting", "from a pipe"},
                   {"kv-put greeting hello", "from the argument"},
                   {"while read -r k; do kv-put --value \"$v\" \"seen:$k\"; done <keys",
                    "in a loop, without consuming its input"},
                   {"kv-put --context ctx cart:7 <cart", "replace exactly what was read"},
                   {"kv-put --csv --header --key-column id <people.csv", "a spreadsheet"},
                   {"kv-put --files --prefix site/ index.html images", "a file and a tree"},
                   {"kv-scan --jsonl >all && KV_ENDPOINT=… kv-put --jsonl <all",
                    "copy a keyspace elsewhere"}},
      .notes =
          "Exit: 0 stored, 2 bad input, 3 unavailable (not stored), 4 unknown (it may have been\n"
          "stored), 5 the condition is not met, 8 a local failure. In a stream, the code\n"
          "describes the failed records, and the others are stored.",
  };
  kv::add_condition_options(program, options.condition);
  kv::add_client_options(program, flags);
  kv::add_trace_option(program, flags);
  if (const auto code = kv::parse_command_line(program, argc, argv)) return kv::to_int(*code);
  return kv::to_int(kv::run_put(options, flags, kv::Messages(program.name)));
}
