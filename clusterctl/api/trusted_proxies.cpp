#include "api/trusted_proxies.h"

#include <algorithm>
#include <format>

#include "base/names.h"
#include "base/strings.h"
#include "fleet/placement/subnet.h"

namespace clusterctl::api {
namespace {

std::optional<fleet::Subnet> subnet_of_proxy(const std::string& entry) {
  if (!is_ip(entry)) return fleet::Subnet::parse(entry);
  return fleet::Subnet::parse(entry + (!entry.contains(':') ? "/32" : "/128"));
}

// Returns the IP address in "ADDRESS" or "ADDRESS:PORT", or "". A mapped IPv4 address is unmapped.
std::string ip_of_hop(const std::string& hop) {
  constexpr std::string_view kMapped = "::ffff:";
  const std::string host = is_ip(hop) ? hop : read_login(hop).value_or(Login{}).host;
  if (!is_ip(host)) return "";
  const std::string ip = canonical_addr(host);
  const bool mapped = ip.starts_with(kMapped) && ip.contains('.');
  return mapped ? ip.substr(kMapped.size()) : ip;
}

std::vector<std::string> forwarded_hops(const http::Headers& headers) {
  std::vector<std::string> out;
  for (const auto& [name, value] : headers.fields()) {
    if (lower(name) != "x-forwarded-for") continue;
    for (const std::string& hop : split(value, ',')) out.push_back(trim(hop));
  }
  return out;
}

// Each proxy appends the address that it has seen. So the list is read from its end, and whatever
// stands before the first stranger may be that stranger's invention.
void take_forwarded_client(http::Request& request, const std::vector<fleet::Subnet>& proxies) {
  if (request.peer.transport != http::Transport::kTcp) return;
  std::string client = ip_of_hop(request.peer.address);
  const auto has_client = [&client](const fleet::Subnet& one) { return one.contains(client); };
  std::vector<std::string> hops = forwarded_hops(request.headers);
  for (; !hops.empty() && std::ranges::any_of(proxies, has_client); hops.pop_back()) {
    client = ip_of_hop(hops.back());
    if (client.empty()) return;
    request.peer.address = !client.contains(':') ? client + ":0" : std::format("[{}]:0", client);
  }
}

}  // namespace

Status check_trusted_proxies(const std::vector<std::string>& proxies) {
  for (const std::string& entry : proxies) {
    if (subnet_of_proxy(entry)) continue;
    return fail(Code::kInvalid, "bad_value",
                std::format("auth.trusted_proxies must list IP addresses or subnets, not \"{}\"",
                            truncate_utf8(one_line(entry), 80)),
                "write [10.0.0.9, 10.0.1.0/28]");
  }
  return {};
}

http::Application behind_proxies(http::Application next, const std::vector<std::string>& proxies) {
  std::vector<fleet::Subnet> subnets;
  for (const std::string& entry : proxies) {
    if (const auto subnet = subnet_of_proxy(entry)) subnets.push_back(*subnet);
  }
  if (subnets.empty()) return next;
  next.handle = [handle = std::move(next.handle), subnets](http::Request& request) {
    take_forwarded_client(request, subnets);
    return handle(request);
  };
  return next;
}

}  // namespace clusterctl::api
