#include "base/names.h"

#include <arpa/inet.h>

#include <algorithm>
#include <array>
#include <charconv>

#include "base/strings.h"

namespace clusterctl {
namespace {

bool is_lower(char c) {
  return c >= 'a' && c <= 'z';
}
bool is_digit(char c) {
  return c >= '0' && c <= '9';
}
// Accepts only ASCII letters and digits, whatever the locale.
bool is_alnum(char c) {
  return is_lower(c) || (c >= 'A' && c <= 'Z') || is_digit(c);
}

// Checks that the text begins and ends with a letter or digit and has at most `max` characters.
// Those of `inner` are also allowed in between.
bool shaped(std::string_view text, size_t max, std::string_view inner, bool upper) {
  if (text.empty() || text.size() > max) return false;
  const auto edge = [&](char c) { return upper ? is_alnum(c) : is_lower(c) || is_digit(c); };
  return edge(text.front()) && edge(text.back()) &&
         std::all_of(text.begin(), text.end(),
                     [&](char c) { return edge(c) || inner.contains(c); });
}

}  // namespace

bool is_name(std::string_view text) {
  return shaped(text, 63, ".-", false);
}
bool is_word(std::string_view text) {
  return shaped(text, 63, "._-", false);
}

bool is_label_key(std::string_view text) {
  return shaped(text, 63, "._-/", true);
}

bool is_ip(std::string_view text) {
  if (text.size() > 45) return false;
  const std::string copy(text);
  if (copy.contains('\0')) return false;
  std::array<unsigned char, 16> bytes;
  return inet_pton(AF_INET, copy.c_str(), bytes.data()) == 1 ||
         inet_pton(AF_INET6, copy.c_str(), bytes.data()) == 1;
}

bool is_host_name(std::string_view text) {
  if (text.empty() || text.size() > 253) return false;
  const auto labels = split(text, '.');
  for (const std::string& label : labels) {
    if (!shaped(label, 63, "-", true)) return false;
  }
  // "10.0.0.300", "1234" and "0x7f000001" are mistyped addresses, and resolvers read them as such.
  const std::string& last = labels.back();
  const bool hex = last.size() > 1 && last[0] == '0' && (last[1] == 'x' || last[1] == 'X') &&
                   std::all_of(last.begin() + 2, last.end(),
                               [](unsigned char c) { return std::isxdigit(c) != 0; });
  return !hex && !std::all_of(last.begin(), last.end(), is_digit);
}

bool is_loopback(std::string_view addr) {
  const std::string a = canonical_addr(addr);
  if (is_ip(a)) return a.starts_with("127.") || a == "::1";
  // The default names in /etc/hosts.
  constexpr std::string_view kNames[] = {"localhost",
                                         "localhost.localdomain",
                                         "localhost4",
                                         "localhost6",
                                         "localhost4.localdomain4",
                                         "localhost6.localdomain6",
                                         "ip6-localhost",
                                         "ip6-loopback"};
  return a.ends_with(".localhost") ||
         std::find(std::begin(kNames), std::end(kNames), a) != std::end(kNames);
}

std::string canonical_addr(std::string_view addr) {
  std::string out = lower(addr);
  std::array<unsigned char, 16> bytes;
  std::array<char, 64> text;
  if (is_ip(out) && inet_pton(AF_INET6, out.c_str(), bytes.data()) == 1) {
    // ::ffff:10.0.0.1 is 10.0.0.1, written for programs that only know IPv6.
    constexpr std::array<unsigned char, 12> kMapped{0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff};
    const bool v4 = std::equal(kMapped.begin(), kMapped.end(), bytes.begin());
    inet_ntop(v4 ? AF_INET : AF_INET6, bytes.data() + (v4 ? kMapped.size() : 0), text.data(),
              text.size());
    return text.data();
  }
  return out;
}

bool same_addr(std::string_view a, std::string_view b) {
  return canonical_addr(a) == canonical_addr(b);
}

std::string_view non_unicast_kind(std::string_view addr) {
  if (!is_ip(addr)) return "";
  const std::string text = canonical_addr(addr);
  std::array<unsigned char, 4> v4;
  if (inet_pton(AF_INET, text.c_str(), v4.data()) != 1)
    return text == "::"                               ? "no address (any)"
           : text.starts_with("ff") && text[4] == ':' ? "a multicast address"
                                                      : "";
  if (v4[0] == 0) return "no address (any)";
  if (text == "255.255.255.255") return "a broadcast address";
  return v4[0] >= 224 && v4[0] < 240 ? "a multicast address" : "";
}

bool is_addr(std::string_view text) {
  return (is_ip(text) && non_unicast_kind(text).empty()) || is_host_name(text);
}

bool is_user(std::string_view text) {
  return !text.empty() && text.size() <= 64 && (is_alnum(text[0]) || text[0] == '_') &&
         std::all_of(text.begin(), text.end(),
                     [](char c) { return is_alnum(c) || c == '_' || c == '.' || c == '-'; });
}

bool is_identifier(std::string_view text) {
  return !text.empty() && text.size() <= 128 && !is_digit(text[0]) &&
         std::all_of(text.begin(), text.end(), [](char c) { return is_alnum(c) || c == '_'; });
}

bool is_version(std::string_view text) {
  return !text.empty() && text.size() <= 64 && is_alnum(text[0]) &&
         std::all_of(text.begin(), text.end(),
                     [](char c) { return is_alnum(c) || std::string_view(".+:~_-").contains(c); });
}

std::optional<int> port_number(std::string_view text) {
  int port = 0;
  const char* const end = text.data() + text.size();
  const auto [last, ec] = std::from_chars(text.data(), end, port);
  if (text.empty() || !is_digit(text[0]) || ec != std::errc() || last != end) return std::nullopt;
  return port >= 1 && port <= 65535 ? std::optional(port) : std::nullopt;
}

std::optional<Login> read_login(std::string_view text) {
  Login out;
  if (const size_t at = text.find('@'); at != std::string_view::npos) {
    out.user = text.substr(0, at);
    if (!is_user(out.user)) return std::nullopt;
    text.remove_prefix(at + 1);
  }
  const bool brackets = text.starts_with('[');
  const size_t end = brackets ? text.find(']') : std::min(text.find(':'), text.size());
  if (end == std::string_view::npos) return std::nullopt;
  out.host = brackets ? text.substr(1, end - 1) : text.substr(0, end);
  text.remove_prefix(brackets ? end + 1 : end);
  if (!is_addr(out.host) || (brackets && !is_ip(out.host))) return std::nullopt;
  if (text.empty()) return out;
  const auto port = text[0] == ':' ? port_number(text.substr(1)) : std::nullopt;
  if (!port) return std::nullopt;
  out.port = *port;
  return out;
}

}  // namespace clusterctl
