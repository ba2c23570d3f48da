#include "libkv/gateway/tls_certificate.h"

#include <gnutls/gnutls.h>
#include <gnutls/x509.h>

#include "libkv/cli/units.h"
#include "libkv/gateway/gateway_settings.h"
#include "libkv/zmtp/key_pair.h"

namespace kv {

namespace {

gnutls_datum_t datum_of(std::string& text) {
  return {reinterpret_cast<unsigned char*>(text.data()), static_cast<unsigned>(text.size())};
}

}  // namespace

Result<std::shared_ptr<const TlsCertificate>> TlsCertificate::load(
    const std::string& certificate_file, const std::string& key_file) {
  constexpr size_t kPemBytesMax = 1u << 20;
  auto loaded = std::make_shared<TlsCertificate>();
  loaded->file_ = certificate_file;
  KV_ASSIGN(loaded->chain_pem_, read_setting_file(certificate_file, kPemBytesMax));
  KV_ASSIGN(loaded->key_pem_, read_setting_file(key_file, kPemBytesMax));
  KV_TRY(check_secret_file(key_file));

  gnutls_certificate_credentials_t credentials = nullptr;
  gnutls_x509_crt_t leaf = nullptr;
  if (gnutls_certificate_allocate_credentials(&credentials) < 0)
    return fail(ErrorKind::io, "there is not enough memory for the certificate");
  loaded->credentials_.reset(credentials, gnutls_certificate_free_credentials);
  if (gnutls_x509_crt_init(&leaf) < 0)
    return fail(ErrorKind::io, "there is not enough memory for the certificate");
  const std::shared_ptr<gnutls_x509_crt_int> owned_leaf(leaf, gnutls_x509_crt_deinit);

  const gnutls_datum_t chain = datum_of(loaded->chain_pem_), key = datum_of(loaded->key_pem_);
  if (gnutls_x509_crt_import(leaf, &chain, GNUTLS_X509_FMT_PEM) < 0)
    return fail(ErrorKind::invalid,
                certificate_file +
                    ": does not hold a certificate in PEM, which is ASCII text with a line BEGIN "
                    "CERTIFICATE; convert DER, PKCS #12 or UTF-16 first");
  loaded->activation_ = WallTime(std::chrono::seconds(gnutls_x509_crt_get_activation_time(leaf)));
  loaded->expiry_ = WallTime(std::chrono::seconds(gnutls_x509_crt_get_expiration_time(leaf)));

  const int code =
      gnutls_certificate_set_x509_key_mem(credentials, &chain, &key, GNUTLS_X509_FMT_PEM);
  if (code == GNUTLS_E_CERTIFICATE_KEY_MISMATCH)
    return fail(ErrorKind::invalid, key_file +
                                        ": this key does not match the first certificate in " +
                                        certificate_file +
                                        "; install both files of one renewal, with the server's "
                                        "certificate first in the chain");
  if (code < 0)
    return fail(ErrorKind::invalid,
                certificate_file + " and " + key_file +
                    " must hold a certificate and its unencrypted key, both in PEM: " +
                    gnutls_strerror(code));
  return loaded;
}

Status TlsCertificate::check_dates(WallTime now) const {
  if (now > expiry_)
    return fail(ErrorKind::invalid, file_ + ": the certificate expired at " + time_text(expiry_) +
                                        "; renew it, and send SIGHUP");
  if (now < activation_)
    return fail(ErrorKind::invalid, file_ + ": the certificate is not valid before " +
                                        time_text(activation_) + "; check this host's clock");
  return {};
}

void TlsCertificate::present_in(void* session) const {
  gnutls_credentials_set(static_cast<gnutls_session_t>(session), GNUTLS_CRD_CERTIFICATE,
                         credentials_.get());
}

}  // namespace kv
