#include "api/compat/listen_address.h"

#include <format>
#include <optional>

#include "base/names.h"
#include "fleet/input_checks.h"

namespace clusterctl::api::compat {
namespace {

constexpr const char* kLoopback = "127.0.0.1";

// No other name is taken for loopback, because the resolver might lead it elsewhere.
std::string numeric_host(const std::string& host) {
  const std::string canonical = canonical_addr(host);
  return canonical == "localhost" ? kLoopback : canonical;
}

std::optional<ListenAddress> split_address(const std::string& text) {
  const size_t colon = text.rfind(':');
  const bool has_host = colon != std::string::npos;
  const std::string digits = has_host ? text.substr(colon + 1) : text;
  const std::optional<int> port = digits == "0" ? std::optional(0) : port_number(digits);
  std::string host = has_host ? text.substr(0, colon) : kLoopback;
  if (host.size() > 2 && host.front() == '[' && host.back() == ']')
    host = host.substr(1, host.size() - 2);
  if (!port || host.empty()) return std::nullopt;
  return ListenAddress{numeric_host(host), *port};
}

// A wildcard address holds the port on every address of its own IP version.
bool share_port(const ListenAddress& own, const ListenAddress& tcp) {
  if (own.port == 0 || own.port != tcp.port) return false;
  const std::string other = numeric_host(tcp.host);
  return other == own.host || other == (own.host == "::1" ? "::" : "0.0.0.0");
}

}  // namespace

Result<ListenAddress> read_listen_address(const Json& value, const ListenAddress& tcp) {
  if (value.is_null() || value == Json("")) return ListenAddress{};
  const std::string text = value.is_string() ? value.get<std::string>() : dump_json(value);
  const auto address = split_address(text);
  if (!address) {
    return fail(Code::kInvalid, "bad_listen",
                std::format("compat.listen must be ADDRESS:PORT, not {}", fleet::shown(text)),
                "write 127.0.0.1:9008, for example");
  }
  if (!is_ip(address->host) || !is_loopback(address->host)) {
    return fail(
        Code::kInvalid, "not_loopback",
        std::format("compat.listen has no TLS, so it must be a loopback address, not {}",
                    fleet::shown(text)),
        std::format("write 127.0.0.1:{}, which also answers a client on this machine that calls "
                    "0.0.0.0",
                    address->port));
  }
  if (share_port(*address, tcp)) {
    return fail(Code::kInvalid, "bad_listen",
                std::format("compat.listen and listen.tcp both use port {}", tcp.port),
                "give one of them another port");
  }
  return *address;
}

std::string url_host(const std::string& host) {
  const bool bare_v6 = host.contains(':') && !host.starts_with('[');
  return bare_v6 ? "[" + host + "]" : host;
}

}  // namespace clusterctl::api::compat
