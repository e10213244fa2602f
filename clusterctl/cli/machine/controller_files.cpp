#include "cli/machine/controller_files.h"

#include <grp.h>
#include <netdb.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <charconv>
#include <cstdlib>
#include <cstring>
#include <format>
#include <memory>

#include "base/process.h"
#include "base/strings.h"
#include "base/yaml.h"
#include "cli/machine/program.h"

namespace clusterctl::cli {

extern const std::string_view kUnitText;      // packaging/clusterctl.service
extern const std::string_view kEtcdUnitText;  // packaging/clusterctl-etcd.service

namespace {

constexpr std::chrono::seconds kToolWait{60};
constexpr std::string_view kDefaultState = "/var/lib/clusterctl";
constexpr std::string_view kDefaultSocket = "/run/clusterctl/clusterctl.sock";
constexpr std::string_view kUnitProgram = "/usr/bin/clusterctl";
constexpr std::string_view kUnitName = "clusterctl.service";

std::string own_program() {
  std::error_code ec;
  return fs::read_symlink("/proc/self/exe", ec).string();
}

std::string text_at(const Json& document, std::string_view section, std::string_view key,
                    const std::string& fallback) {
  const auto part = document.find(std::string(section));
  if (part == document.end() || !part->is_object()) return fallback;
  return get_string(*part, key, fallback).value_or(fallback);
}

std::string config_text(const ControllerSetup& setup, const ControllerOptions& options,
                        const fs::path& key) {
  std::string out =
      "# Written by clusterctl cluster init. Every key and its default: docs/configuration.md.\n"
      "listen:\n"
      "  # Who may use the socket is root on every node: root, and members of the group "
      "clusterctl.\n";
  out += std::format("  unix: \"{}\"\n", setup.socket.string());
  if (!setup.listen.empty())
    out += std::format("  # Beyond loopback always with TLS.\n  tcp: \"{}\"\n", setup.listen);
  out += std::format("state_dir: \"{}\"\n", setup.state_dir.string());
  if (!options.cluster_name.empty())
    out += std::format("cluster_name: \"{}\"\n", options.cluster_name);
  out += "ssh:\n  user: root\n";
  if (!key.empty()) out += std::format("  private_key: \"{}\"\n", key.string());
  if (!options.names.empty()) {
    out += "auth:\n  # Names by which clients may call the TCP listener.\n  hosts:\n";
    for (const std::string& name : options.names) out += std::format("  - \"{}\"\n", name);
  }
  return out;
}

// Values come from the command line and become lines of a file.
Status check_plain(std::string_view what, std::string_view value) {
  const bool plain = value.find_first_of("\"\\\n\r#{}") == std::string_view::npos;
  if (plain) return {};
  return fail(Code::kInvalid, "usage",
              std::format("{} contains characters that are not allowed", what), "");
}

// Reports an option that contradicts the existing configuration instead of ignoring it.
Status check_same(const ControllerOptions& options, std::string_view option, std::string_view key,
                  const std::string& wanted, const std::string& there) {
  if (wanted.empty() || wanted == there) return {};
  return fail(Code::kConflict, "configured",
              std::format("{} says {}: {}", options.config.string(), key,
                          there.empty() ? "nothing" : there),
              std::format("change it there and restart the daemon, or omit {}", option));
}

Result<ControllerSetup> read_setup(const ControllerOptions& options) {
  const auto document = read_yaml(options.config);
  if (!document) return fail(document.error());
  const Json config = document->is_object() ? *document : Json::object();
  ControllerSetup setup;
  setup.config = options.config;
  const std::string state = get_string(config, "state_dir").value_or("");
  setup.state_dir = !state.empty()               ? fs::path(state)
                    : !options.state_dir.empty() ? options.state_dir
                                                 : fs::path(kDefaultState);
  setup.socket = text_at(config, "listen", "unix", std::string(kDefaultSocket));
  setup.listen = text_at(config, "listen", "tcp", "");
  setup.key = text_at(config, "ssh", "private_key", "");
  const auto listen = config.find("listen");
  const bool said = listen != config.end() && listen->is_object() && listen->contains("tls");
  setup.tls = said ? get_bool(*listen, "tls").value_or(false)
                   : !setup.listen.empty() && !is_loopback_listen(setup.listen);
  const std::string name = get_string(config, "cluster_name", "default").value_or("default");
  Status named = check_same(options, "--cluster-name", "cluster_name", options.cluster_name, name);
  if (!named)
    named.error().hint = "omit --cluster-name, and then run clusterctl cluster update --name " +
                         options.cluster_name;
  const std::vector<Status> same{
      check_same(options, "--listen", "listen.tcp", options.listen, setup.listen),
      check_same(options, "--socket", "listen.unix", options.socket.string(),
                 setup.socket.string()),
      named,
      // A daemon started with --state-dir may have no state_dir in its configuration.
      check_same(options, "--state-dir", "state_dir",
                 state.empty() ? "" : options.state_dir.string(), state)};
  for (const Status& ok : same) {
    if (!ok) return fail(ok.error());
  }
  return setup;
}

Status check_absolute(std::string_view what, const fs::path& path) {
  if (path.empty() || path.is_absolute()) return {};
  return fail(Code::kInvalid, "usage",
              std::format("{} must be an absolute path, not \"{}\"", what, path.string()),
              "begin it with /");
}

// Values come from the command line and become lines of a file.
Status check_options(const ControllerOptions& options) {
  std::vector<std::pair<std::string_view, std::string>> given{
      {"--listen", options.listen},
      {"--cluster-name", options.cluster_name},
      {"--config", options.config.string()},
      {"--state-dir", options.state_dir.string()},
      {"--socket", options.socket.string()}};
  for (const std::string& name : options.names) given.emplace_back("--addr", name);
  for (const auto& [what, value] : given) {
    if (auto ok = check_plain(what, value); !ok) return ok;
  }
  if (auto ok = check_absolute("--config", options.config); !ok) return ok;
  if (auto ok = check_absolute("--state-dir", options.state_dir); !ok) return ok;
  return check_absolute("--socket", options.socket);
}

std::unexpected<Error> bad_listen(const std::string& listen, const std::string& why) {
  return fail(
      Code::kInvalid, "usage", std::format("--listen {}: {}", listen, why),
      "use ADDRESS:PORT with an address of this machine, or 0.0.0.0:PORT for all addresses");
}

// Tests the address now, because the daemon would report a failure only in its log.
Status check_listen(const std::string& listen) {
  if (listen.empty()) return {};
  const size_t colon = listen.rfind(':');
  if (colon == std::string::npos || colon == 0) return bad_listen(listen, "expected ADDRESS:PORT");
  std::string host = listen.substr(0, colon);
  if (host.size() > 2 && host.front() == '[' && host.back() == ']')
    host = host.substr(1, host.size() - 2);
  const std::string port = listen.substr(colon + 1);
  int number = -1;
  const auto [end, ec] = std::from_chars(port.data(), port.data() + port.size(), number);
  if (ec != std::errc() || end != port.data() + port.size() || number < 0 || number > 65535)
    return bad_listen(listen, "a port is a number from 0 to 65535");
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  hints.ai_flags = AI_PASSIVE | AI_NUMERICSERV | (host == "localhost" ? 0 : AI_NUMERICHOST);
  addrinfo* found = nullptr;
  const int code = getaddrinfo(host.c_str(), port.c_str(), &hints, &found);
  const std::unique_ptr<addrinfo, decltype(&freeaddrinfo)> list(found, freeaddrinfo);
  if (code != 0) return bad_listen(listen, std::format("{} is not an IP address", host));
  const Fd fd(::socket(list->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0));
  if (!fd.valid()) return bad_listen(listen, std::strerror(errno));
  const int on = 1;
  ::setsockopt(fd.get(), SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
  if (list->ai_family == AF_INET6)
    ::setsockopt(fd.get(), IPPROTO_IPV6, IPV6_V6ONLY, &on, sizeof on);
  if (::bind(fd.get(), list->ai_addr, list->ai_addrlen) == 0) return {};
  if (errno == EADDRINUSE)
    return fail(Code::kConflict, "in_use",
                std::format("--listen {}: port {} is in use", listen, number),
                "stop the other program or choose another port");
  return bad_listen(listen, std::strerror(errno));
}

Status make_key(const ControllerSetup& setup, std::vector<std::string>& done) {
  std::error_code ec;
  if (setup.key.empty() || fs::exists(setup.key, ec)) return {};
  if (auto made = make_dirs(setup.key.parent_path(), 0755); !made) return made;
  if (auto made = run_program({"ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-C", "clusterctl",
                               "-f", setup.key.string()});
      !made) {
    Error error = made.error();
    error.hint = "install openssh-client";
    return fail(std::move(error));
  }
  done.push_back("created the SSH key " + setup.key.string());
  return {};
}

std::string unit_text(const ControllerSetup& setup) {
  std::string out(kUnitText);
  const auto put = [&out](std::string_view from, const std::string& to) {
    for (size_t at = out.find(from); at != std::string::npos; at = out.find(from, at + to.size()))
      out.replace(at, from.size(), to);
  };
  put(kUnitProgram, own_program());
  put(kDefaultConfig, setup.config.string());
  if (setup.state_dir != "/var/lib/clusterctl") {
    put("--state-dir /var/lib/clusterctl", "--state-dir " + setup.state_dir.string());
    put("ReadWritePaths=/tmp", "ReadWritePaths=" + setup.state_dir.string() + " /tmp");
  }
  return out;
}

// An operator's unit is always used. The packaged unit fits only the default program and paths.
bool has_unit(const ControllerSetup& setup) {
  std::error_code ec;
  if (fs::exists(fs::path("/etc/systemd/system") / kUnitName, ec)) return true;
  const auto installed = read_file(fs::path("/usr/lib/systemd/system") / kUnitName);
  return installed && (*installed != kUnitText || *installed == unit_text(setup));
}

// Runs `serve --check-config` on the real configuration or on a draft.
Status check_by_daemon(const ControllerSetup& setup, const fs::path& config) {
  const auto answer = run_process({{own_program(), "serve", "--config", config.string(),
                                    "--state-dir", setup.state_dir.string(), "--check-config"},
                                   {{"PATH", "/usr/sbin:/usr/bin:/sbin:/bin"}, {"LANG", "C.UTF-8"}},
                                   "/",
                                   false,
                                   -1,
                                   {}},
                                  kToolWait);
  if (!answer) return fail(answer.error());
  if (answer->status.ok()) return {};
  std::string message, hint;
  for (const std::string& line : split(answer->text, '\n', true)) {
    if (line.starts_with("error: ")) message = line.substr(7);
    if (line.starts_with("hint: ")) hint = line.substr(6);
  }
  if (message.empty()) message = one_line(trim(answer->text));
  // Hide the path of the temporary draft.
  const std::string prefix = config.string() + ": ";
  if (config != setup.config && message.starts_with(prefix)) message.erase(0, prefix.size());
  return fail(setup.text.empty() ? Code::kConflict : Code::kInvalid, "bad_config", message, hint);
}

}  // namespace

bool is_loopback_listen(const std::string& listen) {
  return listen.starts_with("127.") || listen.starts_with("localhost:") ||
         listen.starts_with("[::1]") || listen.starts_with("::1:");
}

bool is_wildcard_address(const std::string& host) {
  return host == "0.0.0.0" || host == "[::]" || host == "::";
}

std::string host_in_url(const std::string& address) {
  return !address.contains(':') ? address : "[" + address + "]";
}

Status check_free_port(const std::string& address, int64_t port) {
  const std::string listen = std::format("{}:{}", host_in_url(address), port);
  Status free = check_listen(listen);
  if (free) return free;
  if (free.error().reason == "in_use")
    return fail(Code::kConflict, "in_use", listen + " is in use", free.error().hint);
  return fail(Code::kInvalid, "usage", std::format("this machine cannot listen on {}", listen),
              "give one of its own addresses with --address");
}

Result<ControllerSetup> plan_controller(const ControllerOptions& options) {
  if (auto ok = check_options(options); !ok) return fail(ok.error());
  std::error_code ec;
  if (fs::exists(options.config, ec)) return read_setup(options);
  ControllerSetup setup;
  setup.config = options.config;
  setup.state_dir = options.state_dir.empty() ? fs::path(kDefaultState) : options.state_dir;
  setup.socket = options.socket.empty() ? fs::path(kDefaultSocket) : options.socket;
  setup.listen = options.listen;
  setup.tls = !setup.listen.empty() && !is_loopback_listen(setup.listen);
  setup.key = options.config.parent_path() / "id_ed25519";
  setup.text = config_text(setup, options, setup.key);
  // The daemon's check would fail on a key that does not exist yet.
  setup.draft = config_text(setup, options, fs::exists(setup.key, ec) ? setup.key : fs::path());
  return setup;
}

Status check_controller(const ControllerSetup& setup) {
  std::error_code ec;
  if (setup.text.empty()) {
    // A missing key is created later, and the check is then repeated.
    if (!setup.key.empty() && !fs::exists(setup.key, ec)) return {};
    return check_by_daemon(setup, setup.config);
  }
  if (auto ok = check_listen(setup.listen); !ok) return ok;
  std::string folder = (fs::temp_directory_path(ec) / "clusterctl-init.XXXXXX").string();
  if (!::mkdtemp(folder.data())) return fail(errno_error("create", folder));
  const fs::path draft = fs::path(folder) / "clusterctl.yml";
  auto done = create_file(draft, setup.draft, 0600);
  if (done) done = check_by_daemon(setup, draft);
  fs::remove_all(folder, ec);
  return done;
}

Status write_controller(const ControllerSetup& setup, const std::string& policy,
                        std::vector<std::string>& done) {
  if (!setup.text.empty()) {
    if (auto made = make_dirs(setup.config.parent_path(), 0755); !made) return made;
    if (auto made = create_file(setup.config, setup.text, 0640); !made) return made;
    done.push_back("wrote " + setup.config.string());
  }
  if (auto made = make_key(setup, done); !made) return made;
  if (auto made = make_dirs(setup.state_dir, 0700); !made) return made;
  if (policy.empty()) return {};
  // The daemon (daemon/leader.cpp) uses this file only when it creates a new cluster.
  return write_file_atomic(setup.state_dir / "new-cluster.json",
                           dump_json(Json{{"accept_policy", policy}}) + "\n", 0600);
}

bool has_state(const ControllerSetup& setup) {
  std::error_code ec;
  return fs::exists(setup.state_dir / "clusterctl.db", ec) || is_in_group(setup);
}

bool is_in_group(const ControllerSetup& setup) {
  std::error_code ec;
  return fs::exists(setup.state_dir / "group/member.json", ec);
}

std::string missing_ansible() {
  if (has_program("ansible-playbook")) return "";
  return "warning: jobs need ansible-playbook, which is missing: apt-get install ansible-core";
}

bool has_systemd() {
  std::error_code ec;
  return fs::is_directory("/run/systemd/system", ec);
}

Status write_etcd_unit(std::vector<std::string>& done) {
  std::error_code ec;
  for (const char* top : {"/etc", "/usr/lib", "/lib"}) {
    if (fs::exists(fs::path(top) / "systemd/system" / kEtcdUnitName, ec)) return {};
  }
  std::string unit(kEtcdUnitText);
  unit.replace(unit.find(kUnitProgram), kUnitProgram.size(), own_program());
  const fs::path file = fs::path("/etc/systemd/system") / kEtcdUnitName;
  if (auto written = write_file_atomic(file, unit, 0644); !written) return written;
  done.push_back("wrote " + file.string());
  if (auto ok = run_program({"systemctl", "daemon-reload"}); !ok) return fail(ok.error());
  return {};
}

std::string start_command(const ControllerSetup& setup) {
  return std::format("{} serve --config {} --state-dir {}", own_program(), setup.config.string(),
                     setup.state_dir.string());
}

Status start_by_systemd(const ControllerSetup& setup, std::vector<std::string>& done) {
  if (!getgrnam("clusterctl")) {
    if (auto made = run_program({"groupadd", "--system", "clusterctl"}); !made)
      return fail(made.error());
    done.push_back("created the group clusterctl");
  }
  if (!has_unit(setup)) {
    const fs::path file = fs::path("/etc/systemd/system") / kUnitName;
    if (auto written = write_file_atomic(file, unit_text(setup), 0644); !written) return written;
    done.push_back("wrote " + file.string());
    if (auto reloaded = run_program({"systemctl", "daemon-reload"}); !reloaded)
      return fail(reloaded.error());
  }
  if (auto started = run_program({"systemctl", "enable", "--now", "clusterctl"}); !started) {
    Error error = started.error();
    error.hint = "see journalctl -u clusterctl for the cause";
    return fail(std::move(error));
  }
  done.push_back("enabled and started clusterctl.service");
  return {};
}

}  // namespace clusterctl::cli
