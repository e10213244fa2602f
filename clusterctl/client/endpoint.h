// Parsing of server addresses and reading of the client's token file. Any thread.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"
#include "base/files.h"

namespace clusterctl::client {

inline constexpr std::string_view kDefaultServer = "unix:/run/clusterctl/clusterctl.sock";

struct Endpoint {
  std::string socket;  // path of a Unix socket, or empty
  std::string url;     // "https://HOST:PORT[/PREFIX]"; "http://localhost" with a socket
  bool local = false;  // socket or loopback: never through a proxy
  std::string name;    // as shown in messages

  bool operator==(const Endpoint&) const = default;
};

// Parses "unix:PATH", "/PATH", "http[s]://HOST[:PORT][/PREFIX]" or "HOST:PORT".
Result<Endpoint> parse_endpoint(std::string_view text);
// Parses a list separated by commas or spaces. Blank text gives the default socket.
Result<std::vector<Endpoint>> parse_endpoints(std::string_view text);
// Returns "HOST[:PORT]" of an endpoint's URL.
std::string authority_of(std::string_view url);
// Returns the hint for an endpoint at which no daemon answers.
std::string unreachable_hint(const Endpoint& endpoint);
// Reads a bearer token, which must be one word of printable ASCII.
Result<std::string> read_token(const fs::path& path);
// Returns a warning if every user can read or change the token file, and "" otherwise.
std::string exposed_token_file(const fs::path& path);

}  // namespace clusterctl::client
