#include "ddc/stream.h"

#include <netdb.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/time.h>
#include <sys/un.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstdint>
#include <cstring>

#include "ddc/log.h"

namespace ddc {
namespace {

class SocketStream : public Stream {
 public:
  explicit SocketStream(int descriptor) : descriptor_(descriptor) {}
  ~SocketStream() override { close(descriptor_); }
  SocketStream(const SocketStream&) = delete;
  SocketStream& operator=(const SocketStream&) = delete;

  bool read(std::string& to) override {
    std::array<char, 32768> part;
    const ssize_t count = recv(descriptor_, part.data(), part.size(), 0);
    if (count < 0 && errno == EINTR) return true;
    if (count < 0) throw Fatal(std::string("read: ") + std::strerror(errno));
    to.append(part.data(), static_cast<std::size_t>(count));
    return count > 0;
  }

  void write(std::string_view data) override {
    while (!data.empty()) {
      const ssize_t count = send(descriptor_, data.data(), data.size(), MSG_NOSIGNAL);
      if (count < 0 && errno == EINTR) continue;
      if (count < 0) throw Fatal(std::string("write: ") + std::strerror(errno));
      data.remove_prefix(static_cast<std::size_t>(count));
    }
  }

  void end_writing() override { shutdown(descriptor_, SHUT_WR); }
  int descriptor() const override { return descriptor_; }

 private:
  int descriptor_;
};

sockaddr_un unix_address(const std::string& path) {
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  if (path.size() >= sizeof address.sun_path) throw Fatal(path + ": too long for a socket");
  std::memcpy(address.sun_path, path.c_str(), path.size() + 1);
  return address;
}

constexpr int kConnectSeconds = 5;

}  // namespace

void limit_waits(int descriptor, int seconds) {
  const timeval limit{.tv_sec = seconds, .tv_usec = 0};
  setsockopt(descriptor, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof limit);
  setsockopt(descriptor, SOL_SOCKET, SO_SNDTIMEO, &limit,
             sizeof limit);  // limits connect() as well
}

StreamPtr socket_stream(int descriptor) {
  return std::make_unique<SocketStream>(descriptor);
}

StreamPtr connect_unix(const std::string& path) {
  const sockaddr_un address = unix_address(path);
  const int descriptor = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
  if (connect(descriptor, reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0) {
    const std::string reason = std::strerror(errno);
    close(descriptor);
    throw Fatal("dial unix " + path + ": connect: " + reason);
  }
  return socket_stream(descriptor);
}

int connect_tcp(const std::string& host, int port) {
  const std::string target = host + ":" + std::to_string(port);
  addrinfo hints{};
  hints.ai_family = AF_INET;
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  const int problem = getaddrinfo(host.c_str(), std::to_string(port).c_str(), &hints, &found);
  if (problem != 0) throw Fatal("dial tcp: lookup " + host + ": " + gai_strerror(problem));
  const std::unique_ptr<addrinfo, decltype(&freeaddrinfo)> addresses(found, freeaddrinfo);
  const int descriptor = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  limit_waits(descriptor, kConnectSeconds);
  if (connect(descriptor, addresses->ai_addr, addresses->ai_addrlen) != 0) {
    const std::string reason = errno == EINPROGRESS ? "i/o timeout" : std::strerror(errno);
    close(descriptor);
    throw Fatal("dial tcp " + target + ": connect: " + reason);
  }
  return descriptor;
}

int listen_tcp(int port) {
  const int descriptor = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  const int on = 1;
  setsockopt(descriptor, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(static_cast<std::uint16_t>(port));
  if (bind(descriptor, reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0 ||
      listen(descriptor, SOMAXCONN) != 0) {
    throw Fatal("listen tcp :" + std::to_string(port) + ": " + std::strerror(errno));
  }
  return descriptor;
}

int listen_unix(const std::string& path) {
  const sockaddr_un address = unix_address(path);
  const int descriptor = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
  unlink(path.c_str());
  if (bind(descriptor, reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0 ||
      chmod(path.c_str(), 0660) != 0 || listen(descriptor, SOMAXCONN) != 0) {
    throw Fatal("listen unix " + path + ": " + std::strerror(errno));
  }
  return descriptor;
}

void relay(Stream& client, Stream& server) {
  bool client_writes = true;
  std::string data;
  while (true) {
    std::array<pollfd, 2> sockets{
        {{server.descriptor(), POLLIN, 0}, {client_writes ? client.descriptor() : -1, POLLIN, 0}}};
    const bool waiting = !server.has_buffered() && !(client_writes && client.has_buffered());
    if (poll(sockets.data(), sockets.size(), waiting ? -1 : 0) < 0 && errno != EINTR) return;
    if (server.has_buffered() || sockets[0].revents != 0) {
      data.clear();
      const bool more = server.read(data);
      client.write(data);
      if (!more) return;
    }
    if (client_writes && (client.has_buffered() || sockets[1].revents != 0)) {
      data.clear();
      client_writes = client.read(data);
      server.write(data);
      if (!client_writes) server.end_writing();
    }
  }
}

}  // namespace ddc
