// A TCP relay in front of an etcd, which can lose answers or drop all connections. Any thread.
#pragma once

#include <poll.h>

#include <atomic>
#include <list>

#include "fakes/real_etcd.h"

namespace clusterctl::fakes {

class EtcdRelay {
 public:
  explicit EtcdRelay(const RealEtcd& etcd) : target_(etcd.address()) {
    ::listen(port_.socket.get(), 16);
    thread_ = std::jthread([this](const std::stop_token& stop) {
      while (!stop.stop_requested()) turn();
    });
  }
  std::string url() const { return port_.url(); }

  std::atomic<int> answers_to_lose = 0;  // Their requests reach etcd.
  std::atomic<bool> cut = false;         // No request reaches etcd.
  std::atomic<int> connections = 0;

 private:
  struct Link {
    Fd client, server;
  };

  void turn() {
    std::vector<pollfd> watched = {{port_.socket.get(), POLLIN, 0}};
    for (const Link& link : links_) {
      watched.push_back({link.client.get(), POLLIN, 0});
      watched.push_back({link.server.get(), POLLIN, 0});
    }
    if (::poll(watched.data(), watched.size(), 20) <= 0) return;
    size_t next = 1;
    links_.remove_if([&](const Link& link) {
      const bool request = watched[next++].revents != 0, answer = watched[next++].revents != 0;
      if (request && (cut || !pass(link.client, link.server))) return true;
      if (answer && answers_to_lose > 0) return --answers_to_lose >= 0;
      return answer && !pass(link.server, link.client);
    });
    if (watched[0].revents == 0) return;
    Link link{Fd(::accept4(port_.socket.get(), nullptr, nullptr, SOCK_CLOEXEC)),
              Fd(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0))};
    ++connections;
    const auto* address = reinterpret_cast<const sockaddr*>(&target_);
    if (::connect(link.server.get(), address, sizeof target_) == 0)
      links_.push_back(std::move(link));
  }

  static bool pass(const Fd& from, const Fd& to) {
    char buffer[65536];
    const ssize_t size = ::read(from.get(), buffer, sizeof buffer);
    return size > 0 && ::send(to.get(), buffer, static_cast<size_t>(size), MSG_NOSIGNAL) == size;
  }

  const sockaddr_in target_;
  HeldPort port_;
  std::list<Link> links_;
  std::jthread thread_;
};

}  // namespace clusterctl::fakes
