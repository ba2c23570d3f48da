#include "libkv/zmtp/key_proof.h"

#include <array>
#include <cerrno>
#include <utility>

#include <sodium.h>
#include <sys/socket.h>
#include <unistd.h>

#include "libkv/base/assert.h"
#include "libkv/base/posix_error.h"
#include "libkv/zmtp/sodium_bytes.h"

namespace kv {

namespace {

constexpr size_t kChallengeBytes = 32;
constexpr size_t kProofBytes = crypto_auth_hmacsha256_BYTES;

/// Returns 0 for a process that this one's pid namespace does not contain.
pid_t peer_process(int socket) {
  ucred peer{};
  socklen_t size = sizeof peer;
  return ::getsockopt(socket, SOL_SOCKET, SO_PEERCRED, &peer, &size) == 0 ? peer.pid : 0;
}

}  // namespace

KeyProof::KeyProof(int socket, Side side, std::string name, std::vector<KeyPair> keys)
    : socket_(socket), side_(side), name_(std::move(name)), keys_(std::move(keys)) {
  KV_ASSERT(!keys_.empty());
  initialize_sodium();
}

Result<bool> KeyProof::advance() {
  if (challenge_.empty()) {
    challenge_.resize(kChallengeBytes);
    randombytes_buf(challenge_.data(), challenge_.size());
    KV_TRY(send(challenge_));
  }
  if (received_.size() < kChallengeBytes) {
    KV_ASSIGN(const bool has_challenge, receive(kChallengeBytes));
    if (!has_challenge) return false;
    KV_TRY(send(proof_of(side_, keys_.front())));
  }
  KV_ASSIGN(const bool has_proof, receive(kChallengeBytes + kProofBytes));
  if (!has_proof) return false;
  const Side peer = side_ == Side::caller ? Side::listener : Side::caller;
  for (const KeyPair& key : keys_)
    if (sodium_memcmp(proof_of(peer, key).data(), &received_[kChallengeBytes], kProofBytes) == 0)
      return true;
  return fail(ErrorKind::denied, name_ + ": the peer does not have the cluster's key");
}

/// The buffer of a new socket always has space for these few bytes.
Status KeyProof::send(BytesView bytes) const {
  const ssize_t sent = uninterrupted(
      [&] { return ::send(socket_, bytes.data(), bytes.size(), MSG_DONTWAIT | MSG_NOSIGNAL); });
  if (sent == std::ssize(bytes)) return {};
  return fail(ErrorKind::unavailable, name_ + ": the connection was closed");
}

/// Returns true once so many bytes have come in all.
Result<bool> KeyProof::receive(size_t bytes) {
  std::array<char, kChallengeBytes + kProofBytes> buffer{};
  const ssize_t got = uninterrupted(
      [&] { return ::recv(socket_, buffer.data(), bytes - received_.size(), MSG_DONTWAIT); });
  if (got < 0 && errno == EAGAIN) return false;
  if (got <= 0) return fail(ErrorKind::unavailable, name_ + ": the connection was closed");
  received_.append(buffer.data(), static_cast<size_t>(got));
  return received_.size() == bytes;
}

std::string KeyProof::proof_of(Side prover, const KeyPair& key) const {
  const std::string own = std::to_string(::getpid()) + " " + challenge_;
  const std::string peer =
      std::to_string(peer_process(socket_)) + " " + received_.substr(0, kChallengeBytes);
  const std::string text = (prover == Side::caller ? "caller " : "listener ") + name_ + " " +
                           (prover == side_ ? own + peer : peer + own);
  std::string secret = key.secret_key;
  secret.resize(crypto_auth_hmacsha256_KEYBYTES);
  std::string proof(kProofBytes, '\0');
  crypto_auth_hmacsha256(raw(proof), raw(text), text.size(), raw(secret));
  return proof;
}

}  // namespace kv
