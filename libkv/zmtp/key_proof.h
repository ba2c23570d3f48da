// Lets two processes prove to each other, over a Unix socket, that they have the cluster's key.
//
// Each sends 32 random bytes, and then an HMAC-SHA-256, under its secret key, of:
//
//     its side, the name of the socket, its own process id and bytes, and those of the peer
//
// The kernel supplies the peer's process id, so a third process cannot relay the proofs between two
// that have the key. Nothing is encrypted: only the two processes can read their socket.
//
// Not thread-safe.
#pragma once

#include <string>
#include <vector>

#include "libkv/base/result.h"
#include "libkv/zmtp/key_pair.h"

namespace kv {

class KeyProof {
 public:
  enum class Side { caller, listener };

  /// `socket` is connected, and must outlive this. It proves the first of `keys`, and accepts any
  /// of them. In a cluster without a key, that is one empty pair.
  KeyProof(int socket, Side side, std::string name, std::vector<KeyPair> keys);

  /// Proceeds as far as it can without waiting, and reads nothing beyond the peer's proof. Returns
  /// true once that is verified; until then, call it whenever the socket is readable.
  /// Errors: denied (the proof is wrong), unavailable (the connection has ended).
  Result<bool> advance();

 private:
  Status send(BytesView bytes) const;
  Result<bool> receive(size_t bytes);
  std::string proof_of(Side prover, const KeyPair& key) const;

  const int socket_;
  const Side side_;
  const std::string name_;
  const std::vector<KeyPair> keys_;
  std::string challenge_;  ///< Empty until it is sent.
  std::string received_;   ///< The peer's challenge, and then its proof.
};

}  // namespace kv
