// Counts what cpp-httplib reads from one connection, and stops a request at its limits.
// It lives on the connection's thread, where the library's handlers look it up.
#pragma once

#include <optional>
#include <string_view>

#include "http/connections.h"

struct ssl_st;

namespace clusterctl::http {

class Intake {
 public:
  enum class Fault { kNone, kTooLarge, kLate, kDisplaced };

  Intake(const EngineOptions& options, Connections& connections, Connection& connection);
  ~Intake();
  Intake(const Intake&) = delete;
  Intake& operator=(const Intake&) = delete;

  // These return the intake of this thread, or null unless its connection is the one that the
  // library names. `remote_port` is a TCP port, or the pid of the peer of a Unix socket.
  static Intake* of_socket(int socket);
  static Intake* of_peer(int remote_port);

  Connection& connection() const { return connection_; }
  // Notes bytes that the library has read. Returns false if the request must be refused.
  bool count(std::string_view bytes);
  // Notes that the library has handed over what it had read, and that the request now holds `bytes`
  // in all. Returns false if the request must be refused.
  bool keep(size_t bytes);
  // Returns the limit, if any, that has made reading fail.
  Fault fault() const;
  void end_request();

 private:
  struct Progress {
    std::optional<Steady> began;
    size_t kept = 0;
    size_t unparsed = 0;  // These bytes were read since keep().
    size_t memory = 0;    // The library may need so much for them.
    size_t charged = 0;   // Connections knows of this part of `memory`.
    size_t unpaced = 0;
    std::optional<std::chrono::nanoseconds> paced_at;  // This is processor time of the thread.
  };

  bool charge();
  void pace(size_t bytes);

  const EngineOptions& options_;
  Connections& connections_;
  Connection& connection_;
  Progress request_;
  size_t read_ahead_ = 0;  // The last read may begin the next request, and need so much memory.
};

// The library calls these instead of recv(), SSL_read() and SSL_peek(). A read fails on any socket
// but that of the thread's intake. The library peeks only to see whether the client is gone. The
// answer is always no, because a client that has stopped sending may still wait for its response.
ssize_t read_plain(int socket, void* data, size_t size, int flags);
int read_tls(ssl_st* session, void* data, int size);
int peek_tls(ssl_st* session, void* data, int size);

}  // namespace clusterctl::http
