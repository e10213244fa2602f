#include "http/shares.h"

#include <arpa/inet.h>
#include <netinet/in.h>

#include <algorithm>
#include <format>

#include "http/rate_limit.h"

namespace clusterctl::http {

std::string network_of(const Peer& peer) {
  if (peer.transport == Transport::kUnix) return std::format("uid:{}", peer.uid);
  std::string host = address_without_port(peer.address);
  in6_addr v6{};
  if (!host.starts_with('[') ||
      inet_pton(AF_INET6, host.substr(1, host.size() - 2).c_str(), &v6) != 1)
    return host;
  std::array<char, INET6_ADDRSTRLEN> text{};
  if (IN6_IS_ADDR_V4MAPPED(&v6))
    return inet_ntop(AF_INET, &v6.s6_addr[12], text.data(), text.size());
  std::fill_n(&v6.s6_addr[8], 8, 0);
  return std::format("{}/64", inet_ntop(AF_INET6, &v6, text.data(), text.size()));
}

Share::Share(Shares& all, const Peer& peer, size_t amount) : all_(all) {
  const std::string network = network_of(peer);
  const std::array<std::string, 3> keys{
      peer.transport == Transport::kUnix ? "unix" : "tcp", network,
      network.ends_with("/64") ? address_without_port(peer.address) : network};
  for (size_t level = 0; level < keys.size(); ++level) {
    sums_[level] = all_.levels_[level].try_emplace(keys[level]).first;
    ++sums_[level]->second.shares;
  }
  set(amount);
}

Share::~Share() {
  set(0);
  for (size_t level = 0; level < sums_.size(); ++level) {
    if (--sums_[level]->second.shares == 0) all_.levels_[level].erase(sums_[level]);
  }
}

void Share::set(size_t amount) {
  for (const auto& sum : sums_) sum->second.amount = sum->second.amount + amount - amount_;
  all_.total_ = all_.total_ + amount - amount_;
  amount_ = amount;
}

Weight Share::weight() const {
  return {sums_[0]->second.amount, sums_[1]->second.amount, sums_[2]->second.amount};
}

}  // namespace clusterctl::http
