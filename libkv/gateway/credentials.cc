#include "libkv/gateway/credentials.h"

#include "libkv/cli/units.h"
#include "libkv/gateway/gateway_settings.h"

namespace kv {

Status Credentials::load_certificate(WallTime now) {
  const std::string chain = section_ + ".certificate_file", key = section_ + ".private_key_file";
  if (settings_.has(chain) != settings_.has(key))
    return fail(ErrorKind::invalid, "TLS needs both " + chain + " and " + key);
  if (!settings_.has(chain)) return {};
  KV_ASSIGN(auto loaded, TlsCertificate::load(settings_.text(chain), settings_.text(key)));
  const auto usefulness = [now](const TlsCertificate& each) {
    return each.check_dates(now) ? 2 : now <= each.expiry() ? 1 : 0;
  };
  if (certificate_ && usefulness(*loaded) < usefulness(*certificate_))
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
  if (token != nullptr && settings_.has("http.token_file"))
    report("token",
           read_secret(settings_.text("http.token_file")).transform([token](std::string read) {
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

}  // namespace kv
