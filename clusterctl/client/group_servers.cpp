#include "client/group_servers.h"

#include <algorithm>

#include "base/strings.h"

namespace clusterctl::client {
namespace {

constexpr size_t kMostControllers = 16;

void add_once(std::vector<Endpoint>& list, const Endpoint& one) {
  if (std::ranges::count(list, one) == 0) list.push_back(one);
}

std::vector<Endpoint> tls_endpoints(const std::vector<std::string>& urls) {
  std::vector<Endpoint> out;
  for (const std::string& url : urls) {
    const auto endpoint = parse_endpoint(trim(url));
    if (endpoint && endpoint->url.starts_with("https://") && out.size() < kMostControllers)
      add_once(out, *endpoint);
  }
  return out;
}

}  // namespace

GroupServers::GroupServers(std::vector<Endpoint> given, const std::vector<std::string>& learned)
    : given_(std::move(given)), learned_(tls_endpoints(learned)) {}

bool GroupServers::learn(const std::string& server, std::string_view header) {
  std::vector<Endpoint> now = tls_endpoints({server});
  if (now.empty()) return false;
  const std::vector<Endpoint> announced = tls_endpoints(split(header, ',', true));
  if (announced.size() > 1) {
    for (const Endpoint& one : announced) add_once(now, one);
  } else if (std::ranges::count(given_, now.front()) > 0) {
    now.clear();  // Otherwise the group has shrunk to a controller that the user never named.
  }
  if (now == learned_) return false;
  learned_ = std::move(now);
  return true;
}

std::vector<std::string> GroupServers::learned() const {
  std::vector<std::string> out;
  for (const Endpoint& one : learned_) out.push_back(one.url);
  return out;
}

std::vector<Endpoint> GroupServers::all() const {
  // A socket keeps its place before the ports, because its caller may have no token.
  const bool socket_first = !given_.empty() && !given_.front().socket.empty();
  const bool learned_first = is_group() && !socket_first;
  std::vector<Endpoint> out = learned_first ? learned_ : given_;
  for (const Endpoint& one : learned_first ? given_ : learned_) add_once(out, one);
  return out;
}

void GroupServers::prefer(const Endpoint& leader) {
  std::erase(learned_, leader);
  learned_.insert(learned_.begin(), leader);
}

}  // namespace clusterctl::client
