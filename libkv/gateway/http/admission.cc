#include "libkv/gateway/http/admission.h"

#include <algorithm>

#include <strings.h>

#include "libkv/base/contains.h"
#include "libkv/cli/message.h"
#include "libkv/gateway/http/console_files.h"
#include "libkv/gateway/http/route.h"

namespace kv::http {

namespace {

/// A name that an attacker's DNS points to 127.0.0.1 is not one of these.
bool names_loopback(std::string_view host) {
  if (const size_t colon = host.rfind(':'); colon != std::string_view::npos && host.back() != ']')
    host = host.substr(0, colon);
  const bool is_numeric = host.find_first_not_of("0123456789.") == std::string_view::npos;
  return host == "[::1]" || (is_numeric && host.starts_with("127.")) ||
         ::strcasecmp(std::string(host).c_str(), "localhost") == 0;
}

bool is_own_origin(const std::string& origin, const std::string* host) {
  return host != nullptr && (origin == "http://" + *host || origin == "https://" + *host);
}

HttpResponse preflight_response() {
  return {204,
          {{"Access-Control-Allow-Methods", "GET, HEAD, PUT, POST, DELETE"},
           {"Access-Control-Allow-Headers",
            "Authorization, Content-Type, If-Match, If-None-Match, Kv-Context"},
           {"Access-Control-Max-Age", "600"}}};
}

}  // namespace

bool is_origin(std::string_view text) {
  const size_t scheme = text.starts_with("https://") ? 8 : text.starts_with("http://") ? 7 : 0;
  return scheme != 0 && text.size() > scheme &&
         text.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789.-:[]", scheme) ==
             std::string_view::npos;
}

bool is_authorized(const HttpSettings& settings, const HttpRequest& request) {
  constexpr std::string_view kScheme = "Bearer ";
  if (settings.gateway.secret.empty()) return true;
  const std::string* given = request.header("authorization");
  return given != nullptr && ::strncasecmp(given->c_str(), kScheme.data(), kScheme.size()) == 0 &&
         is_secret(std::string_view(*given).substr(kScheme.size()), settings.gateway.secret);
}

std::optional<HttpResponse> admit(const HttpSettings& settings, const HttpRequest& request,
                                  HttpHeaders* common_headers) {
  common_headers->emplace_back("X-Content-Type-Options", "nosniff");
  // Keeps other sites from loading values as images or scripts, which sends no Origin.
  common_headers->emplace_back("Cross-Origin-Resource-Policy", "same-origin");
  if (!settings.origins.empty()) common_headers->emplace_back("Vary", "Origin");

  const std::string* host = request.header("host");
  if (settings.gateway.secret.empty() && request.is_tcp && host != nullptr &&
      !names_loopback(*host))
    return text_response(403,
                         "without http.token_file, the Host must be localhost or a loopback "
                         "address, and not " +
                             printable(*host));
  // Behind a proxy, the console's own origin differs from the Host. Its scripts are requested with
  // it.
  const std::string_view path = path_of(request.target);
  if (const std::string* origin = request.header("origin")) {
    if (contains(settings.origins, *origin)) {
      common_headers->emplace_back("Access-Control-Allow-Origin", *origin);
      common_headers->emplace_back("Access-Control-Expose-Headers",
                                   "ETag, Kv-Context, Kv-Cursor, Kv-Error, Kv-Expiry, "
                                   "Kv-Rejected, Kv-Stored, Kv-Warning, Retry-After");
      if (request.method == "OPTIONS") return preflight_response();
    } else if (!is_own_origin(*origin, host) && console_file(path) == nullptr) {
      return text_response(403, "pages of " + printable(*origin) +
                                    " may not use this gateway; http.origins can allow that");
    }
  }
  // The console's files hold no data, and /health tells only one word without the token.
  if (is_authorized(settings, request) || path == "/health" || console_file(path) != nullptr)
    return std::nullopt;
  HttpResponse refusal = text_response(
      401, request.header("authorization") != nullptr
               ? "the token is wrong; send that of http.token_file as Authorization: Bearer TOKEN"
               : "a token is needed; send it as Authorization: Bearer TOKEN");
  refusal.headers.emplace_back("WWW-Authenticate", "Bearer realm=\"kv\"");
  return refusal;
}

}  // namespace kv::http
