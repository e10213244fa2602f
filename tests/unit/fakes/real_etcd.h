// A member of Debian's etcd on free loopback ports, which ends with the object. One thread.
#pragma once

#include <arpa/inet.h>
#include <fcntl.h>
#include <signal.h>
#include <sys/socket.h>

#include <memory>
#include <stdexcept>
#include <thread>

#include "base/process.h"
#include "fakes/temp_dir.h"
#include "store/etcd_client.h"

namespace clusterctl::fakes {

// Waits for a condition, with a limit that only a broken test reaches.
template <typename Condition>
bool comes_true(const Condition& condition) {
  const auto until = std::chrono::steady_clock::now() + std::chrono::seconds(90);
  while (!condition()) {
    if (std::chrono::steady_clock::now() > until) return false;
    std::this_thread::sleep_for(std::chrono::milliseconds(10));
  }
  return true;
}

// A bound loopback socket. Nobody else is given its port, but etcd may listen there.
struct HeldPort {
  HeldPort() {
    const int on = 1;
    ::setsockopt(socket.get(), SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    socklen_t size = sizeof address;
    auto* raw = reinterpret_cast<sockaddr*>(&address);
    if (::bind(socket.get(), raw, size) != 0 || ::getsockname(socket.get(), raw, &size) != 0)
      throw std::runtime_error("no port is free");
  }
  std::string url() const { return std::format("http://127.0.0.1:{}", ntohs(address.sin_port)); }

  Fd socket{::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)};
  sockaddr_in address{};
};

class RealEtcd {
 public:
  RealEtcd() = default;
  ~RealEtcd() { kill(); }
  RealEtcd(const RealEtcd&) = delete;
  RealEtcd& operator=(const RealEtcd&) = delete;

  // Starts a cluster of one member and waits until it answers.
  static std::unique_ptr<RealEtcd> alone(const std::vector<std::string>& options = {}) {
    auto etcd = std::make_unique<RealEtcd>();
    etcd->start(etcd->entry(), options);
    if (!comes_true([&] { return etcd->client()->get("any").has_value(); }))
      throw std::runtime_error("etcd does not answer: " + etcd->dir_.read("log"));
    return etcd;
  }
  // Returns one etcd for all tests of the program that do it no harm, without any keys.
  static RealEtcd& shared() {
    static const std::unique_ptr<RealEtcd> kEtcd = alone();
    const Json everything = {{"key", "AA=="}, {"range_end", "AA=="}};
    if (!kEtcd->client()->call("/v3/kv/deleterange", everything, std::chrono::seconds(60)))
      throw std::runtime_error("etcd cannot be emptied");
    return *kEtcd;
  }

  // `cluster` lists the entry() of each member. With setpriv, a crashed test leaves no etcd behind.
  void start(const std::string& cluster, const std::vector<std::string>& options = {}) {
    const Fd log(::open((dir_.path() / "log").c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600));
    ProcessSpec spec;
    spec.argv = {"setpriv",
                 "--pdeathsig=KILL",
                 "etcd",
                 "--name=" + name(),
                 "--data-dir=" + (dir_.path() / "data").string(),
                 "--listen-client-urls=" + url(),
                 "--advertise-client-urls=" + url(),
                 "--listen-peer-urls=" + peer_url(),
                 "--initial-advertise-peer-urls=" + peer_url(),
                 "--initial-cluster=" + cluster,
                 "--heartbeat-interval=20",
                 "--election-timeout=200",
                 "--max-request-bytes=4194304"};
    spec.argv.insert(spec.argv.end(), options.begin(), options.end());
    spec.env = {{"PATH", "/usr/bin:/bin"}};
    spec.output = log.get();
    pid_ = spawn(spec).value();
  }
  void kill() {
    if (pid_ == 0) return;
    ::kill(pid_, SIGKILL);
    (void)wait_process(std::exchange(pid_, 0));
  }

  const sockaddr_in& address() const { return client_port_.address; }
  std::string url() const { return client_port_.url(); }
  std::string peer_url() const { return peer_port_.url(); }
  std::string name() const { return std::format("m{}", ntohs(address().sin_port)); }
  std::string entry() const { return name() + "=" + peer_url(); }
  std::shared_ptr<store::EtcdClient> client() const { return client_of({url()}); }
  static std::shared_ptr<store::EtcdClient> client_of(std::vector<std::string> urls) {
    return std::make_shared<store::EtcdClient>(store::EtcdAccess{std::move(urls), {}, {}, {}});
  }

 private:
  TempDir dir_;
  HeldPort client_port_, peer_port_;
  pid_t pid_ = 0;
};

}  // namespace clusterctl::fakes
