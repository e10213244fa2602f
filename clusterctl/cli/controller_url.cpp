#include "cli/controller_url.h"

#include <cstdlib>
#include <format>

#include "base/numbers.h"
#include "cli/machine/facts.h"
#include "client/endpoint.h"

namespace clusterctl::cli {
namespace {

// Returns true if the configured daemon listens at this local endpoint.
bool listens_at(const ControllerSetup& setup, const client::Endpoint& endpoint) {
  if (!endpoint.socket.empty()) return endpoint.socket == setup.socket;
  const size_t colon = setup.listen.rfind(':');
  return is_wildcard_address(setup.listen.substr(0, colon)) &&
         endpoint.url.ends_with(setup.listen.substr(colon));
}

}  // namespace

std::pair<std::string, int> host_and_port(const std::string& url) {
  std::string rest = client::authority_of(url);
  int port = url.starts_with("https") ? 443 : 80;
  const size_t colon = rest.rfind(':');
  if (colon != std::string::npos && rest.back() != ']') {
    port = static_cast<int>(parse_whole_number(rest.substr(colon + 1)).value_or(0));
    rest.resize(colon);
  }
  return {rest, port};
}

std::string primary_address() {
  // This only looks up the route and sends nothing.
  for (const char* far : {"192.0.2.1", "2001:db8::1"}) {
    const auto own = address_towards(far, 9);
    if (own && !own->starts_with("127.") && *own != "::1") return *own;
  }
  return "";
}

std::string listener_url(const ControllerSetup& setup, const std::string& addr) {
  if (setup.listen.empty()) return "";
  const size_t colon = setup.listen.rfind(':');
  std::string host = setup.listen.substr(0, colon);
  if (is_wildcard_address(host)) host = addr.empty() ? "HOST" : host_in_url(addr);
  return std::format("{}://{}{}", setup.tls ? "https" : "http", host, setup.listen.substr(colon));
}

std::string url_for_machines(const std::string& server, const fs::path& config) {
  const auto endpoint = client::parse_endpoint(server);
  if (!endpoint) return "";
  if (!endpoint->local) return endpoint->url.starts_with("https://") ? endpoint->url : "";
  std::error_code ec;
  if (!fs::exists(config, ec)) return "";
  const auto setup = plan_controller({config, {}, {}, "", "", {}});
  if (!setup || !setup->tls || is_loopback_listen(setup->listen)) return "";
  return listens_at(*setup, *endpoint) ? listener_url(*setup, primary_address()) : "";
}

}  // namespace clusterctl::cli
