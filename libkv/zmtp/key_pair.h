// Keys of a cluster and of its clients: Curve25519 pairs, as libzmq and libsodium have them, and
// how they stand in files.
//
//   secret = "64 hexadecimal digits"        a line of a key file; the public key follows from it
//
// While a cluster's key is changed its file has two: members listen by the first, and let in
// whoever has either.
//
// Thread-safe.
#pragma once

#include <string>
#include <vector>

#include "libkv/base/bytes.h"
#include "libkv/base/result.h"

namespace kv {

inline constexpr size_t kKeyBytes = 32;

struct KeyPair {
  std::string public_key, secret_key;  ///< kKeyBytes each; both empty: none.
  bool is_none() const { return secret_key.empty(); }
};

/// Prepares libsodium. It may be called repeatedly, and while another thread forks.
void initialize_sodium();

KeyPair new_key_pair();

std::string key_text(BytesView key);
/// The inverse of key_text(). Errors: invalid, without the text, which may be a secret.
Result<std::string> decode_key(BytesView text);
/// Like decode_key(), but also refuses a key that no handshake can use. That costs a Curve25519
/// multiplication, so call it only for keys that a user has supplied.
Result<std::string> parse_key(BytesView text);
/// The pair of a secret key as text. Errors: invalid.
Result<KeyPair> parse_secret_key(BytesView text);

/// The text of a key file, as `kv-access new-cluster-key` prints it.
std::string key_file_text(const KeyPair& keys);
/// At least one. Errors: denied (others may read the file), io, invalid.
Result<std::vector<KeyPair>> read_key_file(const std::string& path);
/// Refuses a file with a secret in it that others than its owner may read.
Status check_secret_file(const std::string& path);

}  // namespace kv
