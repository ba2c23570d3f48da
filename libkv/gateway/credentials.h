// A gateway's TLS certificate and kv-http's token, which are read again on SIGHUP. Not thread-safe.
#pragma once

#include <memory>
#include <string>

#include "libkv/base/log.h"
#include "libkv/cli/settings.h"
#include "libkv/gateway/tls_certificate.h"

namespace kv {

class Credentials {
 public:
  /// `settings` and `log` must outlive it.
  Credentials(const Settings& settings, std::string section, Log& log)
      : settings_(settings), section_(std::move(section)), log_(log) {}

  /// Errors: as TlsCertificate::load(). Its dates are an error only if they are worse than those of
  /// the present certificate: the order is valid, not valid yet, expired.
  Status load_certificate(WallTime now);
  /// Reads the certificate and the token again, and logs the outcome. If one of them is faulty, its
  /// previous value stays in use.
  void reload(WallTime now, std::string* token = nullptr);
  /// Warns once an hour while clients would refuse the certificate because of its dates.
  void warn_if_invalid(WallTime now);
  /// Returns null without TLS.
  const std::shared_ptr<const TlsCertificate>& certificate() const { return certificate_; }

 private:
  const Settings& settings_;
  const std::string section_;
  Log& log_;
  std::shared_ptr<const TlsCertificate> certificate_;
  WallTime next_warning_{};
};

}  // namespace kv
