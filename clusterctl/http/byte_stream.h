// Non-blocking reads and writes on one connection, over a plain socket or TLS.
// Only one thread may use a stream at a time, but it may hand the stream to another.
#pragma once

#include <sys/uio.h>

#include <cstddef>
#include <cstdint>
#include <memory>

#include "base/files.h"

namespace clusterctl::http {

class ByteStream {
 public:
  // After kBlocked, retry when the socket is ready for waits_for(). kGone means that the peer
  // closed or an error occurred; the stream may then only be destroyed.
  enum class Io { kDone, kBlocked, kGone };

  virtual ~ByteStream() = default;
  // Reads at least one byte on kDone. The stream buffers no input, so unread data still makes the
  // socket readable.
  virtual Io read(char* data, size_t size, size_t& n) = 0;
  // Writes as much as possible, at least one byte on kDone. After kBlocked, the next call must
  // begin with the same bytes and must not be shorter.
  virtual Io write(const iovec* parts, size_t count, size_t& n) = 0;
  // Tells the peer that nothing more will be written.
  virtual void finish() = 0;

  // Gives up ownership of the socket. The stream may then only be destroyed.
  virtual Fd release() = 0;

  virtual int fd() const = 0;
  // Returns the event that the last kBlocked waits for, EPOLLIN or EPOLLOUT. With TLS, a read may
  // have to wait until the socket is writable.
  virtual uint32_t waits_for() const = 0;
  // Returns true once the handshake, if there is one, is complete.
  virtual bool established() const { return true; }
  // Returns the number of bytes read from the socket so far.
  virtual uint64_t received() const = 0;
};

// Returns a stream without TLS. It never blocks, even if the socket is in blocking mode.
std::unique_ptr<ByteStream> make_plain_stream(Fd fd);

}  // namespace clusterctl::http
