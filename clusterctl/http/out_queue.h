// The queue of bytes waiting to be sent to one client.
// Text that goes to many clients is shared, not copied. Not thread-safe.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "http/byte_stream.h"

namespace clusterctl::http {

using SharedText = std::shared_ptr<const std::string>;

class OutQueue {
 public:
  enum class Sent { kAll, kBlocked, kGone };

  void push(std::string text);
  void push(SharedText text);
  bool empty() const { return pieces_.empty(); }
  void clear();

  // Sends as much as possible without blocking. Sets `progress` if at least one byte was sent.
  Sent send(ByteStream& io, bool& progress);

 private:
  struct Piece {
    std::string own;
    SharedText shared;
    std::string_view view() const { return shared ? *shared : own; }
  };
  void drop_sent(size_t n);

  std::vector<Piece> pieces_;
  size_t first_ = 0;  // index of the first piece that is not fully sent
  size_t sent_ = 0;   // bytes of that piece already sent
};

}  // namespace clusterctl::http
