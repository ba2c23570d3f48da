#include "libkv/base/formatted.h"

namespace kv {

std::string formatted_with(std::string_view format, std::format_args arguments) {
  return std::vformat(format, arguments);
}

}  // namespace kv
