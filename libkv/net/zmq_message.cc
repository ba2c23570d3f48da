#include "libkv/net/zmq_message.h"

#include <memory>
#include <utility>

namespace kv {

namespace {

/// What keeps a frame alive while libzmq writes it.
struct Loan {
  Frame frame;
  ByteCount peer_unsent;
  ByteCount all_unsent;
  std::shared_ptr<EncryptedCopy> copy;
};

void give_back(void*, void* hint) {
  const std::unique_ptr<Loan> loan(static_cast<Loan*>(hint));
  if (loan->copy) loan->copy->on_release(loan->frame.size());
  *loan->peer_unsent -= loan->frame.size();
  *loan->all_unsent -= loan->frame.size();
}

}  // namespace

Frame frame_of(zmq::message_t message) {
  // The bytes of a small message lie inside it, so the view is taken after the move.
  auto owner = std::make_shared<zmq::message_t>(std::move(message));
  const BytesView view = owner->to_string_view();
  return {std::move(owner), view};
}

zmq::message_t shared_message(Frame frame, const ByteCount& peer_unsent,
                              const ByteCount& all_unsent, std::shared_ptr<EncryptedCopy> copy) {
  *peer_unsent += frame.size();
  *all_unsent += frame.size();
  auto loan =
      std::make_unique<Loan>(Loan{std::move(frame), peer_unsent, all_unsent, std::move(copy)});
  // libzmq only reads what it sends; its signature merely lacks the const.
  char* bytes = const_cast<char*>(loan->frame.data());
  const size_t size = loan->frame.size();
  return {bytes, size, give_back, loan.release()};
}

}  // namespace kv
