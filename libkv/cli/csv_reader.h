// Reads a spreadsheet's rows as records. The separator and the number of columns are taken from the
// first 64 KiB, before any record is returned, so that ambiguous input is refused as a whole. A
// slow input is read as soon as its first rows leave no doubt.
#pragma once

#include <memory>

#include "libkv/cli/record_reader.h"

namespace kv {

/// Errors: invalid, which names the option.
Status check_csv_options(const CsvOptions& options);

/// REQUIRES: check_csv_options(options.csv).
std::unique_ptr<RecordReader> make_csv_reader(ByteSource& source, const ReaderOptions& options);

}  // namespace kv
