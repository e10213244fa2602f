#include "http/intake.h"

#include <openssl/ssl.h>
#include <sys/socket.h>

#include <algorithm>
#include <ctime>

namespace clusterctl::http {
namespace {

constexpr size_t kLargestRead = 16 << 10;
constexpr size_t kLongestTarget = 8 << 10;
// The library splits a query as soon as it has the request line, and keeps each parameter.
constexpr size_t kMemoryOfParameter = 192;
constexpr size_t kBytesBetweenPaces = 4 << 10;
constexpr std::chrono::microseconds kTimeOfFirstBytes{200};  // This is an estimate.
constexpr size_t kLeastGrowth = 512;  // Tiny chunks must not take the lock of all connections each.

thread_local Intake* intake_of_thread = nullptr;

std::chrono::nanoseconds time_of_thread() {
  timespec used{};
  clock_gettime(CLOCK_THREAD_CPUTIME_ID, &used);
  return std::chrono::seconds(used.tv_sec) + std::chrono::nanoseconds(used.tv_nsec);
}

template <typename Read>
auto counted(int socket, const void* data, Read read) -> decltype(read()) {
  if (Intake* intake = Intake::of_socket(socket)) {
    const auto n = read();
    if (n <= 0 || intake->count({static_cast<const char*>(data), static_cast<size_t>(n)})) return n;
  }
  errno = ECONNABORTED;
  return -1;
}

}  // namespace

Intake::Intake(const EngineOptions& options, Connections& connections, Connection& connection)
    : options_(options), connections_(connections), connection_(connection) {
  intake_of_thread = this;
}

Intake::~Intake() {
  intake_of_thread = nullptr;
}

Intake* Intake::of_socket(int socket) {
  Intake* own = intake_of_thread;
  return own && own->connection_.accepted == socket ? own : nullptr;
}

Intake* Intake::of_peer(int remote_port) {
  if (!intake_of_thread) return nullptr;
  // The address ends with the port or the pid.
  const std::string& address = intake_of_thread->connection_.peer.address;
  return address.ends_with(":" + std::to_string(remote_port)) ? intake_of_thread : nullptr;
}

bool Intake::count(std::string_view bytes) {
  if (!request_.began) request_.began = options_.now();
  if (connection_.peer.transport == Transport::kTcp) pace(bytes.size());
  read_ahead_ = kMemoryOfParameter * static_cast<size_t>(std::ranges::count(bytes, '&'));
  request_.unparsed += bytes.size();
  request_.memory += bytes.size() + read_ahead_;
  return request_.unparsed <= kLongestTarget + options_.limits.header_bytes + kLargestRead &&
         charge();
}

// A usual request stays below the first step, and so takes no lock here.
bool Intake::charge() {
  if (request_.memory - request_.charged <= kLargestRead) return true;
  request_.charged = request_.memory;
  return connections_.hold(connection_, request_.kept + request_.memory);
}

// A small request never waits, and does not even read the clock.
void Intake::pace(size_t bytes) {
  request_.unpaced += bytes;
  if (request_.unpaced < kBytesBetweenPaces) return;
  request_.unpaced = 0;
  const auto now = time_of_thread();
  connections_.pace(connection_, request_.paced_at ? now - *request_.paced_at : kTimeOfFirstBytes);
  request_.paced_at = now;
}

bool Intake::keep(size_t bytes) {
  const Steady now = options_.now();
  if (!request_.began) request_.began = now;
  const bool changed = request_.charged > 0 || bytes >= request_.kept + kLeastGrowth;
  if (changed) request_.kept = bytes;
  request_.unparsed = request_.memory = request_.charged = 0;
  // The library limits the time of a head and of each read, but not that of a whole body.
  return now < *request_.began + options_.request_timeout &&
         (!changed || connections_.hold(connection_, bytes));
}

Intake::Fault Intake::fault() const {
  if (connection_.displaced) return Fault::kDisplaced;
  if (request_.unparsed > options_.limits.header_bytes) return Fault::kTooLarge;
  // The library's clock starts a little earlier than this one.
  const auto allowed = options_.request_timeout * 3 / 4;
  return request_.began && options_.now() > *request_.began + allowed ? Fault::kLate : Fault::kNone;
}

void Intake::end_request() {
  connections_.end_request(connection_);
  request_ = {};
  request_.memory = read_ahead_;
  if (!charge()) shutdown(connection_.socket.get(), SHUT_RD);
}

ssize_t read_plain(int socket, void* data, size_t size, int flags) {
  if ((flags & MSG_PEEK) != 0) return 1;
  return counted(socket, data, [&] { return recv(socket, data, size, flags); });
}

int read_tls(SSL* session, void* data, int size) {
  return counted(SSL_get_fd(session), data, [&] { return SSL_read(session, data, size); });
}

int peek_tls(SSL*, void*, int) {
  return 1;
}

}  // namespace clusterctl::http
