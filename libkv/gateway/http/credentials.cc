#include "libkv/gateway/http/credentials.h"

#include "libkv/command/keys/shown_record.h"
#include "libkv/gateway/gateway_settings.h"

namespace kv::http {

Status Credentials::load_certificate(WallTime now) {
  if (settings_.has("http.certificate_file") != settings_.has("http.private_key_file"))
    return fail(ErrorKind::invalid,
                "TLS needs both http.certificate_file and http.private_key_file");
  if (!settings_.has("http.certificate_file")) return {};
  KV_ASSIGN(auto loaded, TlsCertificate::load(settings_.text("http.certificate_file"),
                                              settings_.text("http.private_key_file")));
  if (certificate_ && now <= certificate_->expiry() && now > loaded->expiry())
    return loaded->check_dates(now);
  certificate_ = std::move(loaded);
  log_.info("certificate", {{"expires", time_text(certificate_->expiry())}});
  next_warning_ = {};
  warn_if_invalid(now);
  return {};
}

void Credentials::reload(WallTime now, std::string* token) {
  const auto report = [this](const char* what, const Status& outcome) {
    if (outcome) return log_.info("reloaded", {{"what", what}});
    log_.error("reload_failed", {{"keeps_previous", what}, {"why", outcome.error().what}});
  };
  if (settings_.has("http.token_file"))
    report("token", read_secret(settings_.text("http.token_file")).map([token](std::string read) {
      *token = std::move(read);
    }));
  if (certificate_) report("certificate", load_certificate(now));
}

void Credentials::warn_if_invalid(WallTime now) {
  if (!certificate_ || now < next_warning_) return;
  if (const Status valid = certificate_->check_dates(now); !valid) {
    log_.warning("certificate_invalid", {{"why", valid.error().what}});
    next_warning_ = now + 1h;
  }
}

}  // namespace kv::http
