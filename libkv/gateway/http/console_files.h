// The files of console/ and openapi.json, which the build copies into the program. Pure.
#pragma once

#include <string_view>

namespace kv::http {

struct ConsoleFile {
  std::string_view path;  ///< In the URL.
  const char* type;
  std::string_view content;
};

/// Returns null if there is no file at this path.
const ConsoleFile* console_file(std::string_view path);

}  // namespace kv::http
