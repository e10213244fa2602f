// Shares count how much of something limited each client holds, so that the greediest gives way.
// A Shares and its Share objects belong to one thread or lock.
#pragma once

#include <array>
#include <map>
#include <string>

#include "http/message.h"

namespace clusterctl::http {

// Returns what one stranger may own as a whole: an IPv4 address, also a mapped one, the /64 of an
// IPv6 address, or a user of the Unix socket.
std::string network_of(const Peer& peer);

// These are the amounts that a client's transport, its network and its address hold. They compare
// in this order, so a client gains nothing by spreading over the addresses of its network.
using Weight = std::array<size_t, 3>;

class Shares {
 public:
  size_t total() const { return total_; }

 private:
  friend class Share;
  struct Sum {
    size_t amount = 0;
    size_t shares = 0;
  };
  using Sums = std::map<std::string, Sum>;

  std::array<Sums, 3> levels_;  // in the order of Weight
  size_t total_ = 0;
};

// A Share is the part that one connection holds. It must not outlive its Shares.
class Share {
 public:
  Share(Shares& all, const Peer& peer, size_t amount);
  ~Share();
  Share(const Share&) = delete;
  Share& operator=(const Share&) = delete;

  void set(size_t amount);
  size_t amount() const { return amount_; }
  Weight weight() const;

 private:
  Shares& all_;
  std::array<Shares::Sums::iterator, 3> sums_;
  size_t amount_ = 0;
};

}  // namespace clusterctl::http
