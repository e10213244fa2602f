#include "inventory/lists/launchpad.h"

#include <algorithm>
#include <array>
#include <cstdlib>
#include <format>
#include <set>

#include "base/host_name.h"
#include "base/names.h"
#include "base/ssh_key.h"
#include "base/strings.h"
#include "base/value_count.h"
#include "base/yaml.h"

namespace clusterctl::inventory {
namespace {

bool names_launchpad_api(std::string_view text) {
  return std::ranges::any_of(
      std::array{"launchpad.mirantis.com/", "mke.mirantis.com/", "k0sctl.k0sproject.io/"},
      [&](const char* api) { return text.contains(api); });
}

struct LaunchpadDocument {
  std::string text;      // The lines of other documents are empty, so that line numbers hold.
  bool certain = false;  // It is one even if it cannot be parsed.
};

// A k0sctl.yaml may hold further documents. Merge keys are quoted, which makes them plain keys.
LaunchpadDocument launchpad_document(std::string_view text) {
  LaunchpadDocument out;
  size_t lines = 0, skipped = 0;
  for (std::string& line : split(text, '\n')) {
    ++lines;
    const bool border = line.starts_with("---") || line == "...";
    if (border && out.certain) break;
    if (border) {
      out.text.clear();
      skipped = lines;
      continue;
    }
    out.certain =
        out.certain || ((line.starts_with("apiVersion") || line.starts_with("\"apiVersion")) &&
                        names_launchpad_api(line));
    if (const size_t merge = line.find("<<:"); merge != std::string::npos && merge > 0 &&
                                               (line[merge - 1] == ' ' || line[merge - 1] == '{'))
      line.replace(merge, 2, "\"<<\"");
    if (!line.starts_with("```")) out.text += line;
    out.text += '\n';
  }
  out.text.insert(0, skipped, '\n');
  return out;
}

// Returns a mapping with its merge keys resolved. Other values become an empty mapping.
Json with_merged_keys(const Json& value) {
  Json out = value.is_object() ? value : Json::object();
  const Json merged = out.value("<<", Json::array());
  out.erase("<<");
  for (const Json& other : merged.is_array() ? merged : Json::array({merged})) {
    const Json members = with_merged_keys(other);
    for (const auto& [key, member] : members.items()) out.emplace(key, member);
  }
  return out;
}

// Removes a member and returns it, or null. Releases differ in the case of keys: winRM, winrm.
Json take_member(Json& object, std::string_view key) {
  for (auto it = object.begin(); it != object.end(); ++it) {
    if (lower(it.key()) != lower(key)) continue;
    Json value = std::move(*it);
    object.erase(it);
    return value;
  }
  return {};
}

// `expression` is NAME, or NAME with :-, :=, - or = and a default.
Result<std::string> environment_value(std::string_view expression) {
  const size_t end = std::min(expression.find_first_of(":-="), expression.size());
  const std::string name(expression.substr(0, end));
  std::string_view fallback = expression.substr(end);
  const bool also_if_empty = fallback.starts_with(':');
  fallback.remove_prefix(also_if_empty ? 1 : 0);
  const bool has_default = fallback.starts_with('-') || fallback.starts_with('=');
  if (!is_identifier(name) || (end < expression.size() && !has_default))
    return fail(Code::kRefused, "bad_machine_list", "has an expression that is not supported",
                "write $NAME, ${NAME} or ${NAME:-DEFAULT}");
  const char* value = std::getenv(name.c_str());
  if (value && !(also_if_empty && *value == '\0')) return value;
  if (has_default) return std::string(fallback.substr(1));
  return fail(Code::kRefused, "bad_machine_list",
              std::format("needs the environment variable {}, which is not set", name),
              "export it, or write its value into the file");
}

Result<std::string> with_environment(std::string_view text) {
  constexpr std::string_view kNameCharacters =
      "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_";
  std::string out;
  for (size_t dollar = 0; (dollar = text.find('$')) != std::string_view::npos;) {
    out += text.substr(0, dollar);
    text.remove_prefix(dollar + 1);
    const size_t braces = text.starts_with('{') ? 1 : 0;
    const size_t end =
        std::min(braces ? text.find('}') : text.find_first_not_of(kNameCharacters), text.size());
    auto value = environment_value(text.substr(braces, end - braces));
    if (!value) return value;
    out += *value;
    text.remove_prefix(std::min(end + braces, text.size()));
  }
  return out + std::string(text);
}

class LaunchpadHosts {
 public:
  explicit LaunchpadHosts(ListedMachines& out) : out_(out) {}

  void read(const Json& document) {
    Json spec = with_merged_keys(document.value("spec", Json()));
    const Json hosts = take_member(spec, "hosts");
    if (!hosts.is_array()) return out_.problem("", "spec.hosts is not a list of hosts");
    for (size_t i = 0; i < hosts.size() && !out_.has_given_up(); ++i) {
      place_ = std::format("host {}", i + 1);
      read_host(with_merged_keys(hosts[i]));
    }
    for (const auto& [why, places] : skipped_) out_.leave_out(first_few(places), why);
    std::vector<std::string> parts;
    for (const auto& [key, value] : spec.items())
      parts.push_back("spec." + truncate_utf8(one_line(key), 40));
    for (const std::string& key : not_taken_) parts.push_back(truncate_utf8(one_line(key), 40));
    if (parts.empty()) return;
    const bool has_keys = not_taken_.contains("keyPath") || not_taken_.contains("sshKeyPath");
    const bool has_interface =
        not_taken_.contains("privateInterface") || not_taken_.contains("privateAddress");
    out_.note(std::format(
        "only the hosts' roles, addresses and logins are taken, and not {}{}{}",
        first_few(parts, 20), has_keys ? "; the controller logs in with its own key" : "",
        has_interface ? "; the variable control_interface names the interface for cluster traffic"
                      : ""));
  }

 private:
  // Returns the member's text if it is valid, and otherwise "".
  std::string take_text(Json& object, std::string_view key, bool (*valid)(std::string_view),
                        std::string_view what) {
    const Json value = take_member(object, key);
    if (value.is_null()) return "";
    const std::string written = value.is_structured() ? "…" : plain_text(value);
    const auto text = with_environment(written);
    if (text && valid(trim(*text))) return trim(*text);
    failed_ = true;
    // The message shows no value from the environment.
    out_.problem(place_,
                 std::format("{} {}", key,
                             text ? std::format("{} is not {}", quoted_value(written), what)
                                  : text.error().message),
                 text ? "" : text.error().hint);
    return "";
  }

  Login take_login(Json& object, std::string_view port_key) {
    Login out;
    out.host = take_text(object, "address", is_addr, "an IP address or a host name");
    out.user = take_text(object, "user", is_user, "a user name");
    const auto is_port = [](std::string_view text) { return port_number(text).has_value(); };
    out.port = port_number(take_text(object, port_key, is_port, "a port")).value_or(0);
    return out;
  }

  std::string take_jump(Json& ssh) {
    Json options = with_merged_keys(take_member(ssh, "options")),
         bastion = with_merged_keys(take_member(ssh, "bastion"));
    const auto is_jump = [](std::string_view text) { return read_login(text).has_value(); };
    std::string proxy = take_text(options, "ProxyJump", is_jump, "one jump host");
    if (!options.empty()) not_taken_.insert("options");
    if (bastion.empty()) return proxy;
    const Login login = take_login(bastion, "port");
    if (!failed_ && (login.host.empty() || bastion.contains("bastion")))
      out_.problem(place_, "the bastion needs an address, and cannot have a bastion itself");
    name_the_rest(bastion);
    const bool v6 = login.host.contains(':');
    return (login.user.empty() ? "" : login.user + "@") +
           (v6 ? "[" + login.host + "]" : login.host) +
           (login.port == 0 ? "" : std::format(":{}", login.port));
  }

  static std::string reason_to_skip(Json& host) {
    const Json local = take_member(host, "localhost");
    if (!take_member(host, "winRM").is_null()) return "Windows machines (winRM) cannot be nodes";
    if (local == true || with_merged_keys(local).value("enabled", Json()) == true)
      return "localhost has no address; add it with clusterctl node add";
    return take_member(host, "reset") == true ? "it is marked for removal (reset)" : "";
  }

  void read_host(Json host) {
    failed_ = false;
    if (const std::string why = reason_to_skip(host); !why.empty())
      return skipped_[why].push_back(place_);
    Json ssh = with_merged_keys(take_member(host, "ssh"));
    if (ssh.empty()) ssh = with_merged_keys(take_member(host, "openSSH"));
    // Before v1.3 the address stood beside `ssh`, and in v1beta1 also user and port.
    const Login old = take_login(host, "sshPort"), login = take_login(ssh, "port");
    ListedMachine machine;
    machine.place = place_;
    machine.spec["addr"] = login.host.empty() ? old.host : login.host;
    if (!(login.user + old.user).empty())
      machine.spec["ssh"]["user"] = login.user.empty() ? old.user : login.user;
    if (login.port + old.port != 0)
      machine.spec["ssh"]["port"] = login.port == 0 ? old.port : login.port;
    const auto is_key = [](std::string_view text) { return plain_ssh_key(text).has_value(); };
    if (const std::string key = take_text(ssh, "hostKey", is_key, "a public host key");
        !key.empty())
      machine.spec["ssh"]["host_key"] = key;
    if (const std::string jump = take_jump(ssh); !jump.empty()) machine.spec["ssh"]["jump"] = jump;
    const auto is_node_name = [](std::string_view text) { return is_name(normal_host_name(text)); };
    machine.name_if_new =
        normal_host_name(take_text(host, "hostname", is_node_name, "a node name"));
    machine.group =
        take_text(host, "role", [](std::string_view text) { return !text.empty(); }, "a role");
    name_the_rest(host);
    name_the_rest(ssh);
    if (failed_) return;
    if (login.host.empty() && old.host.empty())
      return out_.problem(place_, "ssh.address is missing");
    out_.add(std::move(machine));
  }

  void name_the_rest(const Json& object) {
    for (const auto& [key, value] : object.items()) not_taken_.insert(key);
  }

  ListedMachines& out_;
  std::string place_;    // of the current host
  bool failed_ = false;  // The current host has a problem.
  std::set<std::string> not_taken_;
  std::map<std::string, std::vector<std::string>> skipped_;  // places by reason
};

// A password that begins with ! or * is taken for a tag or an alias, which the parser would quote.
void report_launchpad_syntax(const Error& error, ListedMachines& out) {
  std::string why =
      error.message.substr(error.message.starts_with(out.file()) ? out.file().size() : 0);
  if (why.starts_with(':')) why = why[1] == ' ' ? why.substr(2) : "line " + why.substr(1);
  const size_t place_end = why.find(": ");
  const auto mentions = [&](const char* word) { return why.contains(word); };
  if (place_end == std::string::npos ||
      !(mentions("tag") || mentions("anchor") || mentions("alias")))
    return out.problem("", trim(why), error.hint);
  out.problem(why.substr(0, place_end), "this tag or alias cannot be read",
              "put a value that begins with ! or * in quotes");
}

}  // namespace

bool read_launchpad(std::string_view text, ListedMachines& out) {
  // The next reader refuses a file with too many lines.
  if (!names_launchpad_api(text) || !check_file_item_count(text, out.file())) return false;
  const LaunchpadDocument document = launchpad_document(text);
  const auto parsed = parse_yaml(document.text, out.file());
  if (!parsed && document.certain) report_launchpad_syntax(parsed.error(), out);
  if (!parsed) return document.certain;
  if (!names_launchpad_api(get_string(*parsed, "apiVersion").value_or(""))) return false;
  LaunchpadHosts(out).read(*parsed);
  return true;
}

}  // namespace clusterctl::inventory
