// std::format without its compile time. Each file that calls std::format instantiates all of its
// formatters, which takes about four seconds; here only formatted.cc does.
#pragma once

#include <format>
#include <string>

namespace kv {

std::string formatted_with(std::string_view format, std::format_args arguments);

template <typename... Arguments>
std::string formatted(std::format_string<const Arguments&...> format,
                      const Arguments&... arguments) {
  return formatted_with(format.get(), std::make_format_args(arguments...));
}

}  // namespace kv
