#include <arpa/inet.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <map>
#include <optional>
#include <set>

#include "base/files.h"
#include "base/poller.h"
#include "monitor/dialer.h"
#include "monitor/resolver.h"

namespace clusterctl::monitor {
namespace {

// RFC 4253, 4.2: other lines may come before the one that names the protocol.
constexpr size_t kMaxBanner = 2048;
constexpr size_t kMaxAddresses = 8;  // tried per name

struct Address {
  sockaddr_storage storage{};
  socklen_t length = 0;
};

std::optional<Address> parse_address(const std::string& text, int port) {
  Address out;
  auto* v4 = reinterpret_cast<sockaddr_in*>(&out.storage);
  if (inet_pton(AF_INET, text.c_str(), &v4->sin_addr) == 1) {
    v4->sin_family = AF_INET;
    v4->sin_port = htons(static_cast<uint16_t>(port));
    out.length = sizeof(sockaddr_in);
    return out;
  }
  auto* v6 = reinterpret_cast<sockaddr_in6*>(&out.storage);
  if (inet_pton(AF_INET6, text.c_str(), &v6->sin6_addr) == 1) {
    v6->sin6_family = AF_INET6;
    v6->sin6_port = htons(static_cast<uint16_t>(port));
    out.length = sizeof(sockaddr_in6);
    return out;
  }
  return std::nullopt;
}

class SocketDialer final : public Dialer {
 public:
  Status open(LookUp look_up) {
    if (auto ok = poller_.open(); !ok) return ok;
    resolver_.emplace([this] { poller_.wake(); }, std::move(look_up));
    return {};
  }

  void dial(uint64_t probe, const std::string& addr, int port) override {
    Call& call = calls_[probe];
    call.port = port;
    if (parse_address(addr, port)) return connect_to(probe, {addr});
    call.name = addr;
    resolve(probe, call);
  }

  void hang_up(uint64_t probe) override {
    const auto it = calls_.find(probe);
    if (it == calls_.end()) return;
    for (const uint64_t id : it->second.lines) drop(id);
    calls_.erase(it);
  }

  std::vector<Answer> wait(std::chrono::milliseconds timeout) override {
    if (!answers_.empty()) timeout = std::chrono::milliseconds(0);
    const std::vector<Poller::Event> events = poller_.wait(timeout);
    for (const Poller::Event& e : events) {
      if (const auto it = lines_.find(e.id); it != lines_.end()) happened(e.id, it->second);
    }
    if (unresolved_ > 0) resolve_all();
    std::vector<Answer> out;
    out.swap(answers_);
    return out;
  }

  void wake() override { poller_.wake(); }

 private:
  // One probe. A name may stand for several addresses; they are tried at the same time.
  struct Call {
    std::string name;  // while its addresses are looked up
    int port = 0;
    std::set<uint64_t> lines;  // connections that have not failed yet
  };
  // One connection to one address.
  struct Line {
    uint64_t probe = 0;
    Fd fd;
    bool connected = false;
    std::string banner;
  };

  void end(uint64_t probe, bool ssh, std::string why) {
    answers_.push_back({probe, ssh, std::move(why)});
    hang_up(probe);
  }

  void drop(uint64_t id) {
    const auto it = lines_.find(id);
    if (it == lines_.end()) return;
    poller_.remove(it->second.fd.get());
    lines_.erase(it);
  }

  // Drops a failed connection. The probe fails with its last one.
  void give_up(uint64_t id, std::string why) {
    const uint64_t probe = lines_.at(id).probe;
    Call& call = calls_.at(probe);
    drop(id);
    call.lines.erase(id);
    if (call.lines.empty()) end(probe, false, std::move(why));
  }

  void resolve(uint64_t probe, Call& call) {
    const auto addresses = resolver_->find(call.name);
    if (!addresses) {
      ++unresolved_;
      return;
    }
    if (addresses->empty()) return end(probe, false, call.name + " has no address");
    call.name.clear();
    connect_to(probe, *addresses);
  }

  void resolve_all() {
    unresolved_ = 0;
    std::vector<uint64_t> open;
    for (const auto& [probe, call] : calls_) {
      if (!call.name.empty()) open.push_back(probe);
    }
    for (const uint64_t probe : open) resolve(probe, calls_[probe]);
  }

  void connect_to(uint64_t probe, const Resolver::Addresses& addresses) {
    Call& call = calls_[probe];
    std::string why = "it has no address that can be used";
    for (size_t i = 0; i < std::min(addresses.size(), kMaxAddresses); ++i) {
      const auto address = parse_address(addresses[i], call.port);
      if (!address) continue;
      if (auto begun = begin_line(probe, *address)) {
        call.lines.insert(*begun);
      } else {
        why = begun.error().message;
      }
    }
    if (call.lines.empty()) end(probe, false, std::move(why));
  }

  Result<uint64_t> begin_line(uint64_t probe, const Address& address) {
    Fd fd(::socket(address.storage.ss_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
    const bool begun =
        fd.valid() && (::connect(fd.get(), reinterpret_cast<const sockaddr*>(&address.storage),
                                 address.length) == 0 ||
                       errno == EINPROGRESS);
    if (!begun) return fail(Code::kUnavailable, "unreachable", std::strerror(errno));
    const uint64_t id = ++last_line_;
    if (auto ok = poller_.add(fd.get(), id, EPOLLOUT); !ok) return fail(ok.error());
    Line& line = lines_[id];
    line.probe = probe;
    line.fd = std::move(fd);
    return id;
  }

  void happened(uint64_t id, Line& line) {
    if (!line.connected) {
      int error = 0;
      socklen_t length = sizeof error;
      ::getsockopt(line.fd.get(), SOL_SOCKET, SO_ERROR, &error, &length);
      if (error != 0) return give_up(id, std::strerror(error));
      line.connected = true;
      poller_.modify(line.fd.get(), id, EPOLLIN);
      return;
    }
    std::array<char, 512> buffer;
    const ssize_t n = ::read(line.fd.get(), buffer.data(), buffer.size());
    if (n < 0 && (errno == EAGAIN || errno == EINTR)) return;
    if (n < 0) return give_up(id, std::strerror(errno));
    if (n == 0) return give_up(id, "it hung up before sending an SSH banner");
    line.banner.append(buffer.data(), static_cast<size_t>(n));
    if (line.banner.starts_with("SSH-") || line.banner.contains("\nSSH-"))
      return end(line.probe, true, "");
    if (line.banner.size() > kMaxBanner) give_up(id, "it is not an SSH server");
  }

  Poller poller_;
  std::optional<Resolver> resolver_;
  std::map<uint64_t, Call> calls_;  // by probe
  std::map<uint64_t, Line> lines_;  // by their number in the poller
  uint64_t last_line_ = 0;
  std::vector<Answer> answers_;
  size_t unresolved_ = 0;
};

}  // namespace

Result<std::unique_ptr<Dialer>> make_socket_dialer(LookUp look_up) {
  auto dialer = std::make_unique<SocketDialer>();
  if (auto ok = dialer->open(std::move(look_up)); !ok) return fail(ok.error());
  return Result<std::unique_ptr<Dialer>>(std::move(dialer));
}

}  // namespace clusterctl::monitor
