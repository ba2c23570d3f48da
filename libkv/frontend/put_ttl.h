// The expiry that a client asks for: by an option, by a record's fields, or by editing a value. In
// the templates, `Write` is a msg::ClientPut or a msg::TxnKey. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "libkv/base/result.h"
#include "libkv/base/time.h"
#include "libkv/model/record.h"
#include "libkv/model/ttl.h"

namespace kv {

/// Errors: invalid, beginning with `name`: zero, or longer than a message can carry.
Status check_ttl(const std::string& name, const std::optional<Duration>& ttl);

/// The time to live as a put carries it, in whole microseconds; zero: none. Rounded up, so that a
/// short time does not become none.
Duration carried_ttl(const std::optional<Duration>& ttl);

/// Holds the values of --ttl and --no-expiry.
struct ExpiryOptions {
  std::optional<Duration> ttl = {};
  bool never = false;

  bool is_set() const { return ttl || never; }
};

/// `prefix` is "--" or "?". Errors: invalid.
Status check_expiry_options(const ExpiryOptions& options, const std::string& prefix = "--");

/// Checks --initial-ttl, which applies only if an edit creates its key. Errors: invalid.
Status check_initial_ttl(const std::optional<Duration>& ttl, const ExpiryOptions& options,
                         const std::string& prefix = "--");

/// Returns when the last sibling expires; none if one never does.
std::optional<WallTime> last_expiry(const Record& record);

template <typename Write>
void set_expiry(const ExpiryOptions& options, Write* write) {
  write->ttl = carried_ttl(options.ttl);
  write->never_expires = options.never;
}

/// Says whether an edit starts the keyspace's time to live again for a value that expires.
enum class Renewal : uint8_t { none, by_keyspace };

/// Unless the options are set, the write keeps the expiry of the values that were read.
template <typename Write>
void set_expiry_of_edit(const ExpiryOptions& options, const Record& read, Renewal renewal,
                        Write* write) {
  if (options.is_set() || read.siblings.empty()) return set_expiry(options, write);
  const std::optional<WallTime> expiry = last_expiry(read);
  write->never_expires = !expiry;
  if (expiry) (renewal == Renewal::none ? write->expires_at : write->earlier_expiry) = *expiry;
}

/// The "expiry" of a record whose value never expires, even in a keyspace with a time to live.
inline constexpr std::string_view kNeverText = "never";

/// Reads any other "expiry". Errors: invalid.
Result<WallTime> parse_expiry(std::string_view text);

/// As carried_ttl(), of a record's "ttl": `30m`. Errors: invalid.
Result<Duration> parse_ttl(std::string_view text);

}  // namespace kv
