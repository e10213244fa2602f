#include "fleet/input_checks.h"

#include <algorithm>
#include <cctype>
#include <format>

#include "base/names.h"
#include "base/ssh_key.h"
#include "base/strings.h"

namespace clusterctl::fleet {
namespace {

bool has_control(std::string_view text) {
  return std::any_of(text.begin(), text.end(),
                     [](char c) { return static_cast<unsigned char>(c) < 0x20 || c == 0x7f; });
}

std::unexpected<Error> bad(std::string reason, std::string message, std::string hint) {
  return fail(Code::kInvalid, std::move(reason), std::move(message), std::move(hint));
}

int depth_of(const Json& value, int limit) {
  if (!value.is_structured() || limit == 0) return 0;
  int deepest = 0;
  for (const Json& item : value) deepest = std::max(deepest, depth_of(item, limit - 1));
  return deepest + 1;
}

bool all_valid_utf8(const Json& value) {
  if (value.is_string()) return valid_utf8(value.get_ref<const std::string&>());
  if (value.is_object()) {
    for (const auto& [key, item] : value.items()) {
      if (!valid_utf8(key) || !all_valid_utf8(item)) return false;
    }
  } else if (value.is_array()) {
    return std::all_of(value.begin(), value.end(), all_valid_utf8);
  }
  return true;
}

// Neither a file nor a command line can hold a NUL character.
bool holds_nul(const Json& value) {
  const auto has = [](const std::string& text) { return text.contains('\0'); };
  if (value.is_string()) return has(value.get_ref<const std::string&>());
  if (value.is_object()) {
    for (const auto& [key, item] : value.items()) {
      if (has(key) || holds_nul(item)) return true;
    }
    return false;
  }
  return value.is_array() && std::any_of(value.begin(), value.end(), holds_nul);
}

}  // namespace

std::string shown(std::string_view text) {
  const std::string out = one_line(truncate_utf8(text, 60));
  return "\"" + out + (text.size() > 60 ? "…" : "") + "\"";
}

Status check_name(std::string_view name) {
  // Words that mean something else to Ansible, or to this program's own commands.
  constexpr std::string_view kTaken[] = {"all", "ungrouped", "active", "last"};
  const bool taken = std::find(std::begin(kTaken), std::end(kTaken), name) != std::end(kTaken);
  if (taken || is_loopback(name)) {
    return bad("reserved_name", std::format("{} is not a node name: it is reserved", shown(name)),
               "choose another name");
  }
  if (is_name(name)) return {};
  const std::string small = lower(name);
  if (name.empty()) return bad("bad_name", "a node needs a name", "e.g. \"node1\"");
  return bad("bad_name", std::format("{} is not a node name", shown(name)),
             is_name(small) ? std::format("names are lower case: use \"{}\"", small)
                            : "1 to 63 lower-case letters, digits, '.' and '-', beginning and "
                              "ending with a letter or digit");
}

Status check_word(std::string_view word, std::string_view what) {
  if (is_word(word)) return {};
  return bad("bad_word", std::format("{} is not a {}", shown(word), what),
             "1 to 63 lower-case letters, digits, '.', '_' and '-', beginning and ending with a "
             "letter or digit");
}

Status check_addr(std::string_view addr, std::string_view what) {
  if (const std::string_view kind = non_unicast_kind(addr); !kind.empty()) {
    return bad("bad_addr", std::format("{} {} is {}", what, shown(addr), kind),
               "the address of one machine, e.g. \"10.0.0.11\" or \"fd00::11\"");
  }
  if (is_ip(addr) || is_host_name(addr)) return {};
  if (addr.empty()) {
    return bad("bad_addr", std::format("{} is missing", what), "an IP address or a host name");
  }
  return bad(
      "bad_addr", std::format("{} {} is neither an IP address nor a host name", what, shown(addr)),
      "e.g. \"10.0.0.11\", \"fd00::11\" or \"node1.example.com\"; the port belongs to ssh.port");
}

Status check_label(std::string_view key, std::string_view value) {
  if (!is_label_key(key)) {
    return bad("bad_label", std::format("{} is not a label key", shown(key)),
               "1 to 63 letters, digits, '.', '_', '-' and '/', beginning and ending with a letter "
               "or digit");
  }
  if (value.size() > 256 || has_control(value) || !valid_utf8(value)) {
    return bad("bad_label", std::format("the value of label \"{}\" is invalid", key),
               "at most 256 bytes of UTF-8 on one line");
  }
  return {};
}

Status check_version(std::string_view service, const Json& value) {
  if (auto ok = check_word(service, "service"); !ok) return ok;
  if (value.is_number()) {
    return bad("number_as_version",
               std::format("the version of {} is the number {}, and numbers lose digits", service,
                           dump_json(value)),
               "quote it, e.g. \"20.10\"");
  }
  if (!value.is_string()) {
    return bad("wrong_type", std::format("the version of {} must be a string", service),
               "e.g. \"20.10.24\"");
  }
  const std::string& text = value.get_ref<const std::string&>();
  if (is_version(text)) return {};
  return bad("bad_version", std::format("{} is not a version of {}", shown(text), service),
             "letters, digits and . + : ~ _ -");
}

Status check_ssh_user(std::string_view user) {
  if (user.empty() || is_user(user)) return {};
  return bad("bad_ssh_user", std::format("ssh.user {} is not a user name", shown(user)),
             "letters, digits, '_', '.' and '-', not beginning with '-' or '.'");
}

Status check_ssh_port(int64_t port) {
  if (port >= 1 && port <= 65535) return {};
  return bad("bad_ssh_port", std::format("ssh.port {} is not a port", port),
             "1 to 65535, usually 22");
}

Status check_ssh_jump(std::string_view jump) {
  if (jump.empty() || read_login(jump)) return {};
  return bad("bad_ssh_jump", std::format("ssh.jump {} is not a jump host", shown(jump)),
             "[user@]host[:port], with an IPv6 address in brackets");
}

namespace {

// These options cannot start a program or read a file on the controller. Permission to change a
// node must not give root access to the controller.
const std::vector<std::string>& harmless_ssh_options() {
  static const std::vector<std::string> kOptions{"AddressFamily",
                                                 "BindAddress",
                                                 "BindInterface",
                                                 "Ciphers",
                                                 "Compression",
                                                 "ConnectionAttempts",
                                                 "ConnectTimeout",
                                                 "HostKeyAlgorithms",
                                                 "IPQoS",
                                                 "KexAlgorithms",
                                                 "MACs",
                                                 "PreferredAuthentications",
                                                 "PubkeyAcceptedAlgorithms",
                                                 "RekeyLimit",
                                                 "ServerAliveCountMax",
                                                 "ServerAliveInterval",
                                                 "SetEnv",
                                                 "TCPKeepAlive"};
  return kOptions;
}

// Accepts "Name=value" and "Name value" in any case, as ssh does.
bool harmless_ssh_option(const std::string& option) {
  const size_t end = option.find_first_of("= \t");
  if (end == std::string::npos) return false;
  const std::string name = lower(option.substr(0, end));
  const auto& known = harmless_ssh_options();
  return std::any_of(known.begin(), known.end(),
                     [&](const std::string& k) { return lower(k) == name; });
}

}  // namespace

Status check_ssh_extra_args(const std::vector<std::string>& args) {
  if (args.size() > kMaxListItems) {
    return bad("bad_ssh_args", "ssh.extra_args has too many entries",
               std::format("at most {}", kMaxListItems));
  }
  for (size_t i = 0; i < args.size(); ++i) {
    const std::string& arg = args[i];
    if (arg.empty() || arg.size() > 1024 || has_control(arg) || !valid_utf8(arg)) {
      return bad("bad_ssh_args", std::format("ssh.extra_args: {} is invalid", shown(arg)),
                 "one argument of ssh per entry, 1 to 1024 bytes on one line");
    }
    if (arg == "-4" || arg == "-6" || arg == "-C") continue;
    const bool separate = arg == "-o" && i + 1 < args.size();
    const std::string option = separate ? args[++i] : arg.starts_with("-o") ? arg.substr(2) : "";
    if (harmless_ssh_option(option)) continue;
    return bad("bad_ssh_args", std::format("ssh.extra_args: {} is not allowed", shown(arg)),
               "-4, -6, -C, or -o with one of: " + join(harmless_ssh_options(), ", ") +
                   "; for a jump host, use ssh.jump");
  }
  return {};
}

Result<std::string> check_host_key(std::string_view key) {
  if (key.empty()) return std::string();
  if (key.size() <= 8192 && !has_control(key)) {
    if (auto plain = plain_ssh_key(key)) return *plain;
  }
  return bad("bad_host_key", std::format("ssh.host_key {} is not a public host key", shown(key)),
             "one line as in /etc/ssh/ssh_host_ed25519_key.pub: \"ssh-ed25519 AAAA…\"");
}

Status check_vars(const Json& vars, std::string_view what, size_t max_bytes) {
  if (!vars.is_object()) {
    return bad("not_an_object",
               std::format("{} must be a JSON object, not {}", what, vars.type_name()),
               "{\"name\": value, …}");
  }
  for (const auto& [name, value] : vars.items()) {
    if (!is_identifier(name)) {
      return bad("bad_var_name", std::format("{}: {} is not a variable name", what, shown(name)),
                 "letters, digits and '_', not beginning with a digit");
    }
    if (depth_of(value, kMaxVarsDepth + 1) > kMaxVarsDepth) {
      return bad("too_deep",
                 std::format("{}: {} has more than {} levels", what, name, kMaxVarsDepth),
                 "flatten it, or put it into a file on the nodes");
    }
    if (!all_valid_utf8(value)) {
      return bad("bad_utf8", std::format("{}: {} is not valid UTF-8", what, name), "");
    }
    if (holds_nul(value)) {
      return bad("bad_value", std::format("{}: {} holds a NUL character", what, name),
                 "remove it: it cannot be passed in a file or on a command line");
    }
  }
  if (dump_json(vars).size() > max_bytes) {
    return fail(Code::kTooLarge, "vars_too_large",
                std::format("{} take more than {} KiB", what, max_bytes >> 10),
                "put big values into files");
  }
  return {};
}

bool is_workload_name(std::string_view name) {
  return !name.empty() && name.size() <= 63 && std::ranges::all_of(name, [](unsigned char c) {
    return std::isalnum(c) != 0 || c == '-' || c == '_' || c == '.';
  });
}

}  // namespace clusterctl::fleet
