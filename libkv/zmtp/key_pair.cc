#include "libkv/zmtp/key_pair.h"

#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <fstream>
#include <mutex>

#include <pthread.h>
#include <sodium.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "libkv/base/assert.h"
#include "libkv/zmtp/sodium_bytes.h"

namespace kv {

namespace {

static_assert(kKeyBytes == crypto_box_PUBLICKEYBYTES && kKeyBytes == crypto_box_SECRETKEYBYTES);

/// sodium_init() takes a lock of its own. A fork waits for this mutex, so that no child inherits
/// that lock from another thread.
constinit std::mutex sodium_mutex;
[[maybe_unused]] const int sodium_hooks = ::pthread_atfork(
    [] { sodium_mutex.lock(); }, [] { sodium_mutex.unlock(); }, [] { sodium_mutex.unlock(); });

}  // namespace

void initialize_sodium() {
  const std::lock_guard lock(sodium_mutex);
  KV_ASSERT(sodium_init() >= 0);
}

KeyPair new_key_pair() {
  initialize_sodium();
  KeyPair keys{std::string(kKeyBytes, '\0'), std::string(kKeyBytes, '\0')};
  KV_ASSERT(crypto_box_keypair(raw(keys.public_key), raw(keys.secret_key)) == 0);
  return keys;
}

std::string key_text(BytesView key) {
  std::string text(2 * key.size() + 1, '\0');
  sodium_bin2hex(text.data(), text.size(), raw(key), key.size());
  text.pop_back();
  return text;
}

Result<std::string> decode_key(BytesView text) {
  std::string key(kKeyBytes, '\0');
  size_t length = 0;
  const char* end = nullptr;
  const int parsed =
      sodium_hex2bin(raw(key), key.size(), text.data(), text.size(), nullptr, &length, &end);
  if (parsed != 0 || length != kKeyBytes || end != text.data() + text.size())
    return fail(ErrorKind::invalid, "a key has 64 hexadecimal digits");
  return key;
}

Result<std::string> parse_key(BytesView text) {
  KV_ASSIGN(std::string key, decode_key(text));
  // libsodium refuses to encrypt for a point of small order, such as zero.
  const std::string scalar(kKeyBytes, '\1');
  std::string product(kKeyBytes, '\0');
  if (crypto_scalarmult(raw(product), raw(scalar), raw(key)) != 0)
    return fail(ErrorKind::invalid, "this is not a valid Curve25519 key: make one with kv-access");
  return key;
}

Result<KeyPair> parse_secret_key(BytesView text) {
  KeyPair keys;
  KV_ASSIGN(keys.secret_key, parse_key(text));
  keys.public_key.resize(kKeyBytes);
  if (crypto_scalarmult_base(raw(keys.public_key), raw(keys.secret_key)) != 0)
    return fail(ErrorKind::invalid, "not a secret key");
  return keys;
}

std::string key_file_text(const KeyPair& keys) {
  return "# The key of a kv cluster. Who has it is one of its members, and may do everything.\n"
         "secret = \"" +
         key_text(keys.secret_key) + "\"\n";
}

namespace {

/// systemd lets a service's user read its credentials by an access list, which the group's bits of
/// the mode show.
bool is_credential(const std::string& path) {
  const char* directory = std::getenv("CREDENTIALS_DIRECTORY");
  return directory != nullptr && *directory != '\0' &&
         path.starts_with(std::string(directory) + "/");
}

}  // namespace

Status check_secret_file(const std::string& path) {
  struct stat found {};
  if (::access(path.c_str(), R_OK) != 0 || ::stat(path.c_str(), &found) != 0)
    return fail(errno == EACCES ? ErrorKind::denied : ErrorKind::io,
                path + ": " + std::strerror(errno));
  // Kubernetes mounts a secret as root's, and lets the service read it through a group. Root
  // itself needs no access through its own group.
  const bool is_shared_by_root = found.st_uid == 0 && (::geteuid() != 0 || found.st_gid != 0);
  const mode_t group = is_shared_by_root ? S_IWGRP : S_IRWXG;
  const mode_t others = is_credential(path) ? S_IRWXO : group | S_IRWXO;
  if ((found.st_mode & others) == 0) return {};
  std::string cure = "chmod 600";
  struct statvfs mount {};
  if (::statvfs(path.c_str(), &mount) == 0 && (mount.f_flag & ST_RDONLY) != 0) {
    cure =
        "mount it for this user with mode 0400, or for root and this user's group with mode 0440 "
        "(defaultMode and fsGroup in Kubernetes; uid and mode in Docker Swarm; the host's file in "
        "Compose)";
  } else if (::geteuid() != 0 && found.st_uid != ::geteuid()) {
    cure = "as root, chown " + std::to_string(::geteuid()) + " and chmod 600";
  }
  return fail(ErrorKind::denied, path + ": it holds a secret, and others may read it: " + cure);
}

Result<std::vector<KeyPair>> read_key_file(const std::string& path) {
  KV_TRY(check_secret_file(path));
  std::ifstream file(path);
  if (!file) return fail(ErrorKind::io, path + ": cannot be read");
  std::vector<KeyPair> all;
  for (std::string line; std::getline(file, line);) {
    const size_t first = line.find('"'), last = line.rfind('"');
    if (!line.starts_with("secret") || first == last) continue;
    auto keys = parse_secret_key(BytesView(line).substr(first + 1, last - first - 1));
    if (!keys) return fail(ErrorKind::invalid, path + ": " + keys.error().what);
    all.push_back(std::move(*keys));
  }
  if (!all.empty()) return all;
  return fail(ErrorKind::invalid,
              path + ": no line secret = \"…\": make a key file with kv-access new-cluster-key");
}

}  // namespace kv
