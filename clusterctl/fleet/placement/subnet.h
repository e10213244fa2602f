// An IPv4 or IPv6 subnet, for checking whether an address lies inside it.
// Pure; any thread.
#pragma once

#include <array>
#include <optional>
#include <string_view>

namespace clusterctl::fleet {

class Subnet {
 public:
  // Parses "10.0.0.0/24" or "fd00::/64". Host bits may be set. Returns nullopt for invalid text.
  static std::optional<Subnet> parse(std::string_view cidr);
  bool contains(std::string_view ip) const;
  bool overlaps(const Subnet& other) const;
  // Returns true for the network or broadcast address of an IPv4 subnet, which no host can use.
  bool is_edge(std::string_view ip) const;

 private:
  std::array<unsigned char, 16> bytes_{};
  int size_ = 4;    // bytes of an address of this family
  int prefix_ = 0;  // bits
};

}  // namespace clusterctl::fleet
