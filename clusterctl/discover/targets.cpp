#include "discover/targets.h"

#include <arpa/inet.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <format>
#include <map>
#include <optional>

#include "base/name_ranges.h"
#include "base/names.h"
#include "base/strings.h"

namespace clusterctl::discover {
namespace {

using Hosts = std::vector<std::string>;
constexpr size_t kNowhere = std::string::npos;

// An IP address as a number, with the most significant byte first.
struct IpNumber {
  int family = AF_INET;
  std::array<unsigned char, 16> bytes{};

  static std::optional<IpNumber> read(const std::string& text) {
    IpNumber out;
    out.family = text.find(':') == kNowhere ? AF_INET : AF_INET6;
    if (!is_ip(text) || inet_pton(out.family, text.c_str(), out.bytes.data()) != 1) return {};
    return out;
  }
  size_t size() const { return family == AF_INET ? 4 : 16; }
  std::string text() const {
    std::array<char, INET6_ADDRSTRLEN> out{};
    inet_ntop(family, bytes.data(), out.data(), out.size());
    return out.data();
  }
  IpNumber next() const {
    IpNumber out = *this;
    size_t at = size() - 1;
    while (++out.bytes[at] == 0 && at > 0) --at;
    return out;
  }
  auto operator<=>(const IpNumber&) const = default;
};

std::string quoted_word(std::string_view word) {
  return "\"" + truncate_utf8(one_line(word), 80) + "\"";
}

std::unexpected<Error> bad_target(std::string_view word, std::string_view why) {
  return fail(Code::kInvalid, "bad_targets", std::format("{} {}", quoted_word(word), why),
              "write it like 10.0.0.11, 10.0.0.11-13, 10.0.0.0/24, node[1-3] or ops@node1:2222");
}

std::unexpected<Error> too_many_targets(const std::string& what) {
  return fail(Code::kInvalid, "too_many_targets", std::format("{} more than 1,024 addresses", what),
              "search a smaller part at a time, at most a /22");
}

Result<Hosts> hosts_between(std::string_view word, IpNumber first, const IpNumber& last) {
  if (first.family != last.family || last < first)
    return bad_target(word, "is a range that does not begin with its lowest address");
  Hosts out{first.text()};
  while (first != last) {
    if (out.size() == kMaxTargets) return too_many_targets(quoted_word(word) + " has");
    first = first.next();
    out.push_back(first.text());
  }
  return out;
}

Result<Hosts> hosts_of_subnet(const std::string& word) {
  const size_t slash = word.find('/');
  const auto base = IpNumber::read(word.substr(0, slash));
  size_t prefix = 0;
  const char* const end = word.data() + word.size();
  const auto read = std::from_chars(word.data() + slash + 1, end, prefix);
  if (!base || read.ec != std::errc() || read.ptr != end || prefix > base->size() * 8)
    return bad_target(word, "is neither a subnet nor a file");
  IpNumber first = *base, last = *base;
  for (size_t bit = prefix; bit < base->size() * 8; ++bit) {
    const auto mask = static_cast<unsigned char>(0x80 >> (bit % 8));
    first.bytes[bit / 8] &= static_cast<unsigned char>(~mask);
    last.bytes[bit / 8] |= mask;
  }
  auto hosts = hosts_between(word, first, last);
  if (!hosts || hosts->size() <= 2) return hosts;
  hosts->erase(hosts->begin());                    // the network's own address
  if (base->family == AF_INET) hosts->pop_back();  // the broadcast address
  return hosts;
}

// The end of a range is a whole address, or only its last part.
Result<Hosts> hosts_of_range(const std::string& word, const IpNumber& first) {
  const size_t dash = word.find('-');
  const std::string end = word.substr(dash + 1);
  auto last = IpNumber::read(end);
  if (!last && !end.empty() && end.find_first_of(".:") == kNowhere)
    last = IpNumber::read(word.substr(0, word.find_last_of(".:", dash) + 1) + end);
  if (!last) return bad_target(word, "is a range whose end is no address");
  return hosts_between(word, first, *last);
}

Result<Hosts> hosts_in_brackets(const std::string& word) {
  auto names = names_in_range(word);
  if (!names) return fail(Code::kInvalid, "bad_targets", names.error().message, names.error().hint);
  if (names->size() > kMaxTargets) return too_many_targets(quoted_word(word) + " has");
  return names;
}

Result<Hosts> hosts_of(std::string word, Origin& origin) {
  if (word.ends_with(".*")) word.replace(word.size() - 1, 1, "0/24");
  origin = word.find('/') == kNowhere ? Origin::kRange : Origin::kSubnet;
  if (origin == Origin::kSubnet) return hosts_of_subnet(word);
  if (word.find('[') != kNowhere) return hosts_in_brackets(word);
  if (const size_t dash = word.find('-'); dash != kNowhere) {
    if (const auto first = IpNumber::read(word.substr(0, dash)))
      return hosts_of_range(word, *first);
  }
  origin = Origin::kNamed;
  if (word.ends_with('.')) word.pop_back();
  return Hosts{word};
}

// A name in ssh's configuration may have underscores. Digits alone are a mistyped address.
bool is_target_host(std::string host) {
  if (is_ip(host)) return non_unicast_kind(host).empty();
  if (host.find_first_not_of("0123456789.-") == kNowhere) return false;
  if (is_ip(host.substr(0, host.find('-')))) return false;  // This is a mistyped range.
  std::ranges::replace(host, '_', 'x');
  return is_host_name(host);
}

// Removes the port, and the brackets around an IPv6 address. Returns false for a bad port.
bool take_port(std::string& rest, int& port) {
  const size_t close = rest.rfind(']'), colon = rest.rfind(':');
  const bool has_port = close == kNowhere ? std::ranges::count(rest, ':') == 1 : colon == close + 1;
  if (has_port) {
    port = port_number(rest.substr(colon + 1)).value_or(0);
    if (port == 0) return false;
    rest.resize(colon);
  }
  if (rest.starts_with('[') && rest.ends_with(']') && is_ip(rest.substr(1, rest.size() - 2)))
    rest = rest.substr(1, rest.size() - 2);
  return true;
}

}  // namespace

std::vector<std::string> target_words(std::string_view text) {
  std::vector<std::string> out(1);
  bool in_brackets = false;
  for (const char c : text) {
    if (c == '[' || c == ']') in_brackets = c == '[';
    const bool separates = c == ',' || c == ' ' || c == '\t' || c == '\n' || c == '\r';
    if (separates && !in_brackets) {
      out.emplace_back();
    } else if (c != ' ') {
      out.back() += c;
    }
  }
  std::erase(out, "");
  return out;
}

Result<Targets> parse_target(std::string_view word) {
  constexpr std::string_view kScheme = "ssh://", kEnDash = "–";
  std::string rest(word.starts_with(kScheme) ? word.substr(kScheme.size()) : word);
  if (const size_t dash = rest.find(kEnDash); dash != kNowhere)
    rest.replace(dash, kEnDash.size(), "-");
  Target common;
  if (const size_t at = rest.rfind('@'); at != kNowhere) {
    common.user = rest.substr(0, at);
    rest.erase(0, at + 1);
    // The message leaves out the user, which may have a password in it.
    if (!is_user(common.user)) return bad_target("…@" + rest, "has no valid user name before @");
  }
  if (!take_port(rest, common.port)) return bad_target(word, "has no port from 1 to 65535");
  const auto hosts = hosts_of(rest, common.origin);
  if (!hosts) return fail(hosts.error());
  Targets out;
  for (const std::string& host : *hosts) {
    if (!is_target_host(host))
      return bad_target(host.empty() ? word : host, "is not the address or name of a machine");
    out.push_back(common);
    out.back().host = is_ip(host) ? canonical_addr(host) : host;
  }
  return out;
}

Status add_targets(Targets& all, const Targets& more) {
  std::map<std::pair<std::string, int>, size_t> places;
  for (size_t i = 0; i < all.size(); ++i) places[{lower(all[i].host), all[i].port}] = i;
  for (const Target& target : more) {
    const auto [place, fresh] = places.try_emplace({lower(target.host), target.port}, all.size());
    if (fresh) {
      all.push_back(target);
    } else if (target.origin < all[place->second].origin) {
      all[place->second] = target;  // The more specific word decides, as on the user.
    }
    if (all.size() > kMaxTargets) return too_many_targets("the targets have");
  }
  return {};
}

Status add_targets_in(Targets& all, std::string_view text) {
  for (const std::string& word : target_words(text)) {
    const auto targets = parse_target(word);
    if (!targets) return fail(targets.error());
    if (auto added = add_targets(all, *targets); !added) return added;
  }
  return {};
}

std::vector<std::string> address_ranges(const std::vector<std::string>& hosts) {
  std::vector<IpNumber> numbers;
  Hosts names, out;
  std::map<std::string, Hosts> by_port;
  for (const std::string& host : hosts) {
    if (const auto number = IpNumber::read(host)) {
      numbers.push_back(*number);
    } else if (host.find(':') == kNowhere) {
      names.push_back(host);
    } else if (host.starts_with('[')) {
      out.push_back(host);  // A range of IPv6 addresses cannot be written with a port.
    } else {
      by_port[host.substr(host.find(':'))].push_back(host.substr(0, host.find(':')));
    }
  }
  std::ranges::sort(numbers);
  for (size_t from = 0, to = 0; from < numbers.size(); from = ++to) {
    while (to + 1 < numbers.size() && numbers[to + 1] <= numbers[to].next()) ++to;
    const std::string first = numbers[from].text(), last = numbers[to].text();
    const size_t stem = first.find_last_of(".:") + 1;
    const bool shares =
        last.find_last_of(".:") + 1 == stem && last.starts_with(first.substr(0, stem));
    out.push_back(first == last ? first : first + "-" + last.substr(shares ? stem : 0));
  }
  for (std::string& range : name_ranges(names)) out.push_back(std::move(range));
  for (const auto& [port, members] : by_port) {
    for (const std::string& range : address_ranges(members)) out.push_back(range + port);
  }
  return out;
}

std::string login_text(const std::string& user, const std::string& host, int port) {
  const std::string who = user.empty() ? "" : user + "@";
  if (port == 0 || port == 22) return who + host;
  return std::format("{}{}:{}", who, host.find(':') == kNowhere ? host : "[" + host + "]", port);
}

}  // namespace clusterctl::discover
