#include "libkv/command/keys/decimal_sum.h"

#include <algorithm>

#include "libkv/cli/message.h"

namespace kv {

namespace {

struct Decimal {
  bool is_negative = false;
  std::string digits;  ///< Without the point.
  size_t scale = 0;    ///< The number of digits after the point.
};

std::optional<Decimal> parse_decimal(BytesView text) {
  Decimal number;
  number.is_negative = text.starts_with('-');
  number.digits = text.substr(number.is_negative || text.starts_with('+') ? 1 : 0);
  if (const size_t point = number.digits.find('.'); point != std::string::npos)
    number.scale = number.digits.erase(point, 1).size() - point;
  if (number.digits.empty() || number.digits.find_first_not_of("0123456789") != std::string::npos)
    return std::nullopt;
  return number;
}

}  // namespace

std::optional<std::string> decimal_sum(BytesView a, BytesView b) {
  std::optional<Decimal> larger = parse_decimal(a), smaller = parse_decimal(b);
  if (!larger || !smaller) return std::nullopt;
  const size_t scale = std::max(larger->scale, smaller->scale);
  const size_t width = std::max(a.size(), b.size()) + scale + 1;
  for (Decimal* number : {&*larger, &*smaller}) {
    number->digits.append(scale - number->scale, '0');
    number->digits.insert(0, width - number->digits.size(), '0');
  }
  if (larger->digits < smaller->digits) std::swap(*larger, *smaller);
  const int sign = larger->is_negative == smaller->is_negative ? 1 : -1;
  std::string sum = larger->digits;
  int carry = 0;
  for (size_t i = width; i-- > 0;) {
    const int digit = 10 + (sum[i] - '0') + sign * (smaller->digits[i] - '0') + carry;
    sum[i] = static_cast<char>('0' + digit % 10);
    carry = digit / 10 - 1;
  }
  const size_t first = sum.find_first_not_of('0');
  sum.erase(0, std::min(first, width - scale - 1));
  if (scale > 0) sum.insert(sum.size() - scale, 1, '.');
  return larger->is_negative && first != std::string::npos ? "-" + sum : sum;
}

Result<std::string> add_to_value(BytesView key, BytesView value, BytesView addend) {
  const size_t end = value.find_last_not_of(" \t\r\n") + 1;
  const size_t begin = std::min(value.find_first_not_of(" \t"), end);
  if (auto sum = decimal_sum(value.substr(begin, end - begin), addend))
    return sum->append(value.substr(end));
  return fail(ErrorKind::invalid,
              printable(key) + ": its value is not a decimal number, so nothing was added");
}

}  // namespace kv
