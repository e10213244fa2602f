#include "client/endpoint.h"

#include <algorithm>
#include <format>

#include "base/names.h"
#include "base/strings.h"
#include "client/rest_client.h"

namespace clusterctl::client {
namespace {

constexpr size_t kMaxSocketPath = 107;  // of sockaddr_un
constexpr std::string_view kForms =
    "give unix:PATH, https://HOST:PORT, http://HOST:PORT, or several of them separated by commas";

std::unexpected<Error> bad(std::string_view text, std::string_view why) {
  return fail(Code::kInvalid, "bad_server",
              std::format("\"{}\" is not a server address: {}", one_line(text), why),
              std::string(kForms));
}

bool host_character(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '.' ||
         c == '-' || c == '_' || c == ':' || c == '[' || c == ']';
}

// A proxy may serve the daemon below a path, such as "/ctl".
Status check_path_prefix(std::string_view text, std::string_view prefix) {
  if (prefix.empty()) return {};
  if (prefix.ends_with("/v1")) return bad(text, "leave out /v1");
  for (const std::string& segment : split(prefix.substr(1), '/')) {
    if (segment.empty() || escape(segment) != segment)
      return bad(text, "a path may have only letters, digits and - . _ ~ between its slashes");
  }
  return {};
}

Result<Endpoint> parse_socket(std::string_view text, std::string_view path) {
  if (path.empty() || path[0] != '/') return bad(text, "the path of a socket must begin with /");
  if (path.size() > kMaxSocketPath || path.contains('\0')) {
    return bad(text, std::format("a socket's path has at most {} bytes", kMaxSocketPath));
  }
  return Endpoint{std::string(path), "http://localhost", true, "unix:" + std::string(path)};
}

}  // namespace

Result<Endpoint> parse_endpoint(std::string_view text) {
  if (text.starts_with("unix://")) return parse_socket(text, text.substr(7));
  if (text.starts_with("unix:")) return parse_socket(text, text.substr(5));
  if (text.starts_with("/")) return parse_socket(text, text);
  std::string_view scheme = "http://";
  std::string_view rest = text;
  if (text.starts_with("https://")) scheme = "https://";
  if (text.starts_with(scheme)) {
    rest.remove_prefix(scheme.size());
  } else if (text.contains("://")) {
    return bad(text, "only http, https and unix are supported");
  }
  if (rest.ends_with('/')) rest.remove_suffix(1);
  // Without a scheme, a slash rather belongs to the relative path of a socket.
  const size_t slash = text.starts_with(scheme) ? rest.find('/') : std::string_view::npos;
  const std::string prefix(rest.substr(std::min(slash, rest.size())));
  if (auto ok = check_path_prefix(text, prefix); !ok) return fail(ok.error());
  rest.remove_suffix(prefix.size());
  if (rest.empty() || !std::all_of(rest.begin(), rest.end(), host_character)) {
    return bad(text, "expected a host and a port");
  }
  std::string_view host = rest;
  const size_t colon = rest.rfind(':');
  if (colon != std::string_view::npos && rest.back() != ']') {
    host = rest.substr(0, colon);
    if (!port_number(rest.substr(colon + 1))) {
      return bad(text, "the port must be a number from 1 to 65535");
    }
  }
  if (host.empty() || (host.contains(':') && host[0] != '[')) {
    return bad(text, "expected a host; put an IPv6 address in brackets");
  }
  if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
  // A local server gets the token without TLS, so no name that DNS might resolve counts.
  const bool local = host == "localhost" || (is_ip(host) && is_loopback(host));
  const std::string url = std::string(scheme) + std::string(rest) + prefix;
  return Endpoint{"", url, local, url};
}

Result<std::vector<Endpoint>> parse_endpoints(std::string_view text) {
  std::string blanks(text);
  std::replace(blanks.begin(), blanks.end(), ',', ' ');
  std::vector<std::string> parts = split(trim(blanks), ' ', true);
  if (parts.empty() && !trim(text).empty()) return bad(text, "the list is empty");
  if (parts.empty()) parts.emplace_back(kDefaultServer);
  std::vector<Endpoint> out;
  for (const std::string& part : parts) {
    auto endpoint = parse_endpoint(part);
    if (!endpoint) return fail(endpoint.error());
    out.push_back(std::move(*endpoint));
  }
  return out;
}

std::string authority_of(std::string_view url) {
  const std::string_view rest = url.substr(url.find("://") + 3);
  return std::string(rest.substr(0, rest.find('/')));
}

std::string unreachable_hint(const Endpoint& endpoint) {
  // Only a socket proves that the daemon belongs on this machine.
  return endpoint.socket.empty()
             ? "check the address and that the daemon runs there: systemctl status "
               "clusterctl"
             : "start it (systemctl start clusterctl; the first time: clusterctl cluster init), or "
               "name another with --server or "
               "CLUSTERCTL_SERVER";
}

Result<std::string> read_token(const fs::path& path) {
  auto text = read_file(path, 4096);
  if (!text) {
    Error error = text.error();
    error.code = Code::kUnauthenticated;
    error.message = "the token file cannot be used: " + error.message;
    error.hint = "the daemon creates it at its first start, readable by root only";
    return fail(std::move(error));
  }
  std::string token = trim(*text);
  const bool printable =
      std::all_of(token.begin(), token.end(), [](char c) { return c > 0x20 && c < 0x7f; });
  if (token.empty() || !printable) {
    return fail(Code::kUnauthenticated, "bad_token",
                std::format("{} does not hold a token: expected one word", path.string()));
  }
  return token;
}

std::string exposed_token_file(const fs::path& path) {
  std::error_code ec;
  const fs::file_status file = fs::status(path, ec);
  const bool open =
      (file.permissions() & (fs::perms::others_read | fs::perms::others_write)) != fs::perms::none;
  if (ec || !fs::is_regular_file(file) || !open) return "";
  return std::format(
      "everybody on this machine can {} the token file {}; chmod 600 {}",
      (file.permissions() & fs::perms::others_read) != fs::perms::none ? "read" : "change",
      one_line(path.string()), one_line(path.string()));
}

}  // namespace clusterctl::client
