#include "inventory/lists/csv_values.h"

#include <algorithm>

#include "base/host_name.h"
#include "base/names.h"
#include "base/ssh_key.h"
#include "base/strings.h"

namespace clusterctl::inventory {
namespace {

constexpr const char* kAsTextHint = "format the column as text, enter the values again and save";

bool consists_of(std::string_view text, std::string_view characters) {
  return !text.empty() && text.find_first_not_of(characters) == std::string_view::npos;
}

bool is_decimal(std::string_view text) {
  return consists_of(text, "0123456789");
}

// Returns "22" for 22.0 and 22,00. In 22.000 the zeros may be thousands.
std::string without_zero_fraction(const std::string& value) {
  const size_t point = value.find_first_of(".,");
  if (point == std::string::npos || !is_decimal(value.substr(0, point))) return value;
  const std::string fraction = value.substr(point + 1);
  return consists_of(fraction, "0") && fraction.size() != 3 ? value.substr(0, point) : value;
}

bool has_thousands_separators(const std::string& value) {
  const auto groups = pieces_between(value, ".,'");
  return groups.size() > 1 && groups[0].size() <= 3 && std::ranges::all_of(groups, is_decimal) &&
         std::all_of(groups.begin() + 1, groups.end(),
                     [](const std::string& g) { return g.size() == 3; });
}

std::unexpected<Error> bad_cell(std::string message, std::string hint = "") {
  return fail(Code::kRefused, "bad_machine_list", std::move(message), std::move(hint));
}

// Returns "00:25:b5:00:00:1a" for any notation of one address, or "".
std::string one_mac(const std::string& text) {
  const auto groups = pieces_between(text.starts_with("0x") ? text.substr(2) : text, ":-. ");
  std::string digits;
  for (const std::string& group : groups)
    digits += groups.size() == 6 && group.size() == 1 ? "0" + group : group;
  const bool even = std::ranges::all_of(groups, [&](const std::string& g) {
    return groups.size() == 6 ? g.size() <= 2 : g.size() == groups[0].size();
  });
  if (!even || digits.size() != 12 || groups.size() == 4 ||
      !consists_of(digits, "0123456789abcdef"))
    return "";
  for (size_t i = 2; i < digits.size(); i += 3) digits.insert(i, ":");
  return digits;
}

Status read_mac_cell(const std::string& value, ListedMachine& machine) {
  for (const std::string& part : pieces_between(lower(value), ",;/|\n")) {
    for (const std::string& text :
         one_mac(part).empty() ? split(part, ' ', true) : std::vector{part}) {
      const std::string mac = one_mac(text);
      if (mac.empty())
        return bad_cell("is not a MAC address", consists_of(value, "0123456789.,")
                                                    ? kAsTextHint
                                                    : "write it like 00:25:b5:00:00:1a");
      if (mac == "00:00:00:00:00:00" || mac == "ff:ff:ff:ff:ff:ff") continue;
      Json& macs = machine.identity["macs"];
      if (std::find(macs.begin(), macs.end(), mac) == macs.end()) macs.push_back(mac);
    }
  }
  return {};
}

std::string without_prefix_length(const std::string& addr) {
  const size_t slash = addr.find('/');
  const bool has_length = slash != std::string::npos && is_ip(addr.substr(0, slash)) &&
                          is_decimal(addr.substr(slash + 1));
  return has_length ? addr.substr(0, slash) : addr;
}

// Returns the addresses of a list, or none if it holds anything else.
std::vector<std::string> listed_ip_addresses(const std::string& value) {
  std::vector<std::string> out;
  for (const std::string& piece : pieces_between(value, ",;| \n[]'\"<>")) {
    if (piece == "br" || piece == "/") continue;
    out.push_back(without_prefix_length(piece));
    if (!is_ip(out.back())) return {};
  }
  return out;
}

// An inventory agent also lists the addresses of loopback, of the link and of Docker's bridge.
std::string likeliest_address(const std::vector<std::string>& addresses) {
  return *std::ranges::min_element(addresses, {}, [](const std::string& addr) {
    const bool local = is_loopback(addr) || addr.starts_with("169.254.") ||
                       lower(addr).starts_with("fe80:") || addr == "172.17.0.1";
    return std::pair(local, addr.find(':') != std::string::npos);
  });
}

Status read_address_cell(const std::string& value, bool guess, ListedMachine& machine) {
  const std::vector<std::string> listed = listed_ip_addresses(value);
  std::string addr = listed.empty() ? value : likeliest_address(listed);
  machine.has_several_addresses = listed.size() > 1;
  if (addr.ends_with('.')) addr.pop_back();
  const auto login = is_addr(addr) ? std::optional(Login{"", addr, 0}) : read_login(addr);
  if (!login) {
    const bool number = is_decimal(value) || consists_of(value, "0123456789,");
    return bad_cell("is neither an IP address nor a host name",
                    number ? kAsTextHint : "give one address, like 192.0.2.11 or n1.example.com");
  }
  machine.spec["addr"] = login->host;
  if (!login->user.empty()) machine.spec["ssh"]["user"] = login->user;
  if (login->port != 0) machine.spec["ssh"]["port"] = login->port;
  if (guess || listed.size() > 1) machine.guessed.insert("addr");
  if (guess && !login->user.empty()) machine.guessed.insert("ssh.user");
  if (guess && login->port != 0) machine.guessed.insert("ssh.port");
  return {};
}

Status read_name_cell(const std::string& value, ListedMachine& machine) {
  machine.name = normal_host_name(value);
  if (is_name(machine.name)) return {};
  return bad_cell("is not a node name",
                  "use letters from a to z, digits, dots and dashes; at most 63; --where can leave "
                  "the row out");
}

Status read_serial_cell(const std::string& value, ListedMachine& machine) {
  if (without_zero_fraction(value) != value || has_thousands_separators(value))
    return bad_cell("was saved as a number, which loses leading zeros", kAsTextHint);
  if (!std::ranges::all_of(value, [](unsigned char c) { return c >= 0x20 && c < 0x7f; }))
    return bad_cell("is not a serial number", "give one serial in plain letters and digits");
  machine.identity["serial"] = value;
  return {};
}

Status read_labels_cell(const std::string& value, ListedMachine& machine) {
  // A bar may also be part of a value.
  const bool by_bars = std::ranges::all_of(split(value, '|', true), [&](const std::string& part) {
    return part.find('=') != std::string::npos || value.find('=') == std::string::npos;
  });
  const std::string separators = by_bars ? ",;\n|" : ",;\n";
  const bool by_spaces =
      value.find_first_of(separators) == std::string::npos && std::ranges::count(value, '=') > 1;
  for (const std::string& pair : pieces_between(value, by_spaces ? " " : separators)) {
    const size_t equals = pair.find('=');
    const std::string key = trim(pair.substr(0, equals));
    if (!is_label_key(key))
      return bad_cell("is not a list of labels", "write it like rack=r7; tier=web");
    machine.spec["labels"][key] = equals == std::string::npos ? "" : trim(pair.substr(equals + 1));
  }
  return {};
}

Status read_ssh_cell(const CsvColumn& column, const std::string& value, ListedMachine& machine) {
  using enum CsvColumn::Kind;
  const std::string other =
      "if the column means something else, add " + column_option(column, "ignore");
  Json& ssh = machine.spec["ssh"];
  const char* field = "ssh.host_key";
  if (column.kind == kUser) {
    field = "ssh.user";
    if (!is_user(value)) return bad_cell("is not an SSH user name", other);
    ssh["user"] = value;
  } else if (column.kind == kPort) {
    field = "ssh.port";
    const auto port = port_number(without_zero_fraction(value));
    if (!port) return bad_cell("is not an SSH port", "write it like 2222; " + other);
    ssh["port"] = *port;
  } else if (column.kind == kJump) {
    field = "ssh.jump";
    if (!read_login(value)) return bad_cell("is not a jump host", "write it like user@host:port");
    ssh["jump"] = value;
  } else {
    if (!plain_ssh_key(value))
      return bad_cell("is not a public host key", "write it like ssh-ed25519 AAAA…");
    ssh["host_key"] = value;
  }
  if (!column.guessed.empty()) machine.guessed.insert(field);
  return {};
}

bool is_dash(const std::string& value) {
  return value == "-" || value == "--" || value == "–" || value == "—" || value == "&mdash;";
}

}  // namespace

std::vector<std::string> pieces_between(std::string text, std::string_view separators) {
  std::ranges::replace_if(
      text, [&](char c) { return separators.find(c) != std::string_view::npos; }, '\n');
  return split(text, '\n', true);
}

bool means_no_value(const std::string& value) {
  static const std::vector<std::string> kWords{
      "", "?", "n/a", "n.a.", "none", "null", "nan", "tbd", "unknown", "dhcp", "unnamed device"};
  return is_dash(value) || contains(kWords, lower(value));
}

bool holds_ip_addresses(const std::string& value) {
  return !listed_ip_addresses(value).empty();
}

std::string host_name_from(const std::string& value) {
  std::string name = normal_host_name(join(pieces_between(value, " _"), "-"));
  return is_name(name) && is_host_name(name) ? name : "";
}

bool is_spoilt_value(const std::string& value) {
  static const std::vector<std::string> kErrors{"#N/A",  "#REF!", "#VALUE!", "#NAME?", "#DIV/0!",
                                                "#NUM!", "#NV",   "#WERT!",  "#BEZUG!"};
  if (contains(kErrors, value) || (value.size() > 2 && consists_of(value, "#"))) return true;
  // 12E45 may be a serial, but a spreadsheet writes a sign or a fraction.
  const size_t e = value.find_first_of("eE");
  if (e == std::string::npos || !consists_of(value.substr(0, e), "0123456789.,")) return false;
  const bool fraction =
      e > 1 && (value[1] == '.' || value[1] == ',') && is_decimal(value.substr(2, e - 2));
  const std::string exponent = value.substr(e + 1);
  return exponent.starts_with('+') ? is_decimal(exponent.substr(1))
                                   : fraction && consists_of(exponent, "-0123456789");
}

Status read_csv_value(const CsvColumn& column, const std::string& given, ListedMachine& machine) {
  using enum CsvColumn::Kind;
  if (given.empty() || column.kind > kLabel) return {};
  if ((column.kind == kLabel || column.also_label) && !is_dash(given))
    machine.spec["labels"][column.label] = one_line(given);
  if (column.kind == kLabel) return {};
  // An apostrophe tells a spreadsheet that the cell is text.
  const std::string value = given.substr(given.starts_with('\'') ? 1 : 0);
  if (value.empty() || (means_no_value(value) && (column.kind != kName || !is_name(lower(value)))))
    return {};
  if (is_spoilt_value(value))
    return bad_cell("is what a spreadsheet has made of the real value", kAsTextHint);
  switch (column.kind) {
    case kName:
      return read_name_cell(value, machine);
    case kAddress:
      return read_address_cell(value, !column.guessed.empty(), machine);
    case kSerial:
      return read_serial_cell(value, machine);
    case kMac:
      return read_mac_cell(value, machine);
    case kLabels:
      return read_labels_cell(value, machine);
    case kUuid:
      machine.identity["uuid"] = value;  // The daemon checks it.
      return {};
    case kGroup:
      machine.group = value;
      if (!column.guessed.empty()) machine.guessed.insert("host_group");
      return {};
    case kCapabilities:
      machine.spec["capabilities"] = pieces_between(lower(value), ",; \n");
      return {};
    default:
      return read_ssh_cell(column, value, machine);
  }
}

}  // namespace clusterctl::inventory
