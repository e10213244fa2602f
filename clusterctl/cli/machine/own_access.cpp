#include "cli/machine/own_access.h"

#include <netdb.h>
#include <pwd.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <cstdlib>
#include <format>
#include <memory>

#include "base/names.h"
#include "base/process.h"
#include "base/ssh_key.h"
#include "base/strings.h"
#include "discover/targets.h"

namespace clusterctl::cli {
namespace {

constexpr std::chrono::seconds kSshToolWait{30};

std::string variable_in(const std::map<std::string, std::string>& env, const std::string& name) {
  const auto it = env.find(name);
  return it == env.end() ? "" : it->second;
}

bool belongs_to(const std::string& path, uid_t uid) {
  struct stat info{};
  return ::stat(path.c_str(), &info) == 0 && info.st_uid == uid;
}

bool has_ssh_files(const fs::path& home) {
  std::error_code ec;
  for (const char* name : {"config", "id_ed25519", "id_ecdsa", "id_rsa", "id_ed25519_sk"}) {
    if (fs::exists(home / ".ssh" / name, ec)) return true;
  }
  return false;
}

// sudo drops SSH_AUTH_SOCK, but still has it in its own environment.
std::string agent_before_sudo(uid_t uid) {
  constexpr std::string_view kVariable = "SSH_AUTH_SOCK=";
  constexpr int kMaxAncestors = 6;
  pid_t pid = ::getppid();
  for (int i = 0; i < kMaxAncestors && pid > 1; ++i) {
    const fs::path process = std::format("/proc/{}", pid);
    if (read_file(process / "comm").value_or("") == "sudo\n") {
      for (const std::string& entry : split(read_file(process / "environ").value_or(""), '\0')) {
        if (entry.starts_with(kVariable) && belongs_to(entry.substr(kVariable.size()), uid))
          return entry.substr(kVariable.size());
      }
    }
    const std::string status = read_file(process / "status").value_or("");
    const size_t parent = status.find("\nPPid:");
    pid = parent == std::string::npos
              ? 0
              : static_cast<pid_t>(std::strtol(status.c_str() + parent + 6, nullptr, 10));
  }
  return "";
}

void undo_sudo_for_ssh(OwnAccess& access, const std::string& identity) {
  auto& env = access.client.env;
  const std::string name = variable_in(env, "SUDO_USER");
  if (::geteuid() != 0 || name.empty()) return;
  const passwd* root = ::getpwuid(0);
  const bool root_has_access = root && has_ssh_files(root->pw_dir);
  const passwd* user = ::getpwnam(name.c_str());
  if (!user || user->pw_uid == 0) return;
  if (!identity.empty() && !belongs_to(identity, user->pw_uid)) return;
  std::string agent = variable_in(env, "SSH_AUTH_SOCK");
  if (!agent.empty() && !belongs_to(agent, user->pw_uid)) return;
  if (agent.empty()) agent = agent_before_sudo(user->pw_uid);
  const bool user_has_access = !agent.empty() || has_ssh_files(user->pw_dir);
  const bool in_shell = !variable_in(env, "SUDO_COMMAND").contains("clusterctl");
  if (identity.empty() && root_has_access && (in_shell || !user_has_access)) return;
  access.sudo_user = name;
  access.as_caller = {"setpriv", std::format("--reuid={}", user->pw_uid),
                      std::format("--regid={}", user->pw_gid), "--init-groups"};
  env["HOME"] = user->pw_dir;
  env["USER"] = env["LOGNAME"] = name;
  if (!agent.empty()) env["SSH_AUTH_SOCK"] = agent;
}

Result<Output> run_ssh_tool(const OwnAccess& access, std::vector<std::string> argv) {
  ProcessSpec spec;
  spec.argv = std::move(argv);
  spec.env = access.client.env;
  auto output = run_process(std::move(spec), kSshToolWait);
  if (output) return output;
  return fail(Code::kConflict, "no_program", output.error().message, "install openssh-client");
}

void remember_keys_in(const std::string& lines, RememberedKeys& out) {
  for (const std::string& line : split(lines, '\n', true)) {
    const std::vector<std::string> words = split(one_line(line), ' ', true);
    const size_t type = line.starts_with('@') ? 2 : 1;
    if (line.starts_with('#') || line.starts_with("@cert") || words.size() < type + 2) continue;
    const std::string fingerprint = ssh_fingerprint(words[type] + " " + words[type + 1]);
    if (!fingerprint.empty()) (type == 2 ? out.revoked : out.trusted).insert(fingerprint);
  }
}

}  // namespace

Result<OwnAccess> find_own_access(const std::map<std::string, std::string>& env,
                                  const std::string& identity) {
  if (!identity.empty() && ::access(identity.c_str(), R_OK) != 0) {
    return fail(Code::kInvalid, "usage", errno_error("read", identity).message,
                "--identity takes the file of a private key");
  }
  OwnAccess out;
  out.client.env = env;
  undo_sudo_for_ssh(out, identity);
  out.client.command.insert(out.client.command.begin(), out.as_caller.begin(), out.as_caller.end());
  if (!identity.empty())
    out.client.command.insert(out.client.command.end(),
                              {"-i", identity, "-o", "IdentitiesOnly=yes"});
  return out;
}

Result<SshRoute> find_route(const OwnAccess& access, const discover::Destination& to) {
  std::vector<std::string> argv = access.client.command;
  argv.emplace_back("-G");
  for (std::string& word : discover::destination_words(to)) argv.push_back(std::move(word));
  const auto output = run_ssh_tool(access, std::move(argv));
  if (!output) return fail(output.error());
  if (!output->status.ok()) {
    return fail(Code::kInvalid, "bad_ssh_config",
                "ssh fails: " + discover::plain_line(output->text),
                std::format("`ssh -G {}` shows the same", to.host));
  }
  std::map<std::string, std::string> values;
  for (const std::string& line : split(output->text, '\n', true)) {
    if (const size_t space = line.find(' '); space != std::string::npos)
      values[line.substr(0, space)] = line.substr(space + 1);
  }
  return SshRoute{
      values["hostname"],
      values["user"],
      values["hostkeyalias"],
      values["proxyjump"],
      values["proxycommand"],
      port_number(values["port"]).value_or(22),
      split(values["userknownhostsfile"] + " " + values["globalknownhostsfile"], ' ', true)};
}

std::string jump_host_of(const OwnAccess& access, const SshRoute& route) {
  const auto hop = discover::parse_target(route.jump);
  if (!hop || hop->size() != 1) return "";
  const auto way = find_route(access, {hop->front().host, hop->front().user, hop->front().port});
  if (!way || !way->jump.empty()) return "";
  const std::string login = discover::login_text(way->user, way->host, way->port);
  return read_login(login) ? login : "";
}

RememberedKeys remembered_keys(const OwnAccess& access, const SshRoute& route,
                               const std::string& addr) {
  std::set<std::string> names;
  for (const std::string& host : {route.host, addr})
    names.insert(route.port == 22 ? host : std::format("[{}]:{}", host, route.port));
  if (!route.key_alias.empty()) names = {route.key_alias};
  RememberedKeys out;
  for (const std::string& file : route.known_hosts) {
    std::error_code ec;
    if (!fs::is_regular_file(file, ec)) continue;
    for (const std::string& name : names) {
      std::vector<std::string> argv = access.as_caller;
      argv.insert(argv.end(), {"ssh-keygen", "-F", name, "-f", file});
      const auto found = run_ssh_tool(access, std::move(argv));
      if (!found || !found->status.ok()) continue;
      remember_keys_in(found->text, out);
      out.file = file;
      out.name = name;
    }
  }
  return out;
}

std::string address_of_name(const std::string& name) {
  for (const int family : {AF_INET, AF_INET6}) {
    addrinfo hints{};
    hints.ai_family = family;
    hints.ai_socktype = SOCK_STREAM;
    addrinfo* found = nullptr;
    if (::getaddrinfo(name.c_str(), nullptr, &hints, &found) != 0) continue;
    const std::unique_ptr<addrinfo, decltype(&freeaddrinfo)> list(found, freeaddrinfo);
    std::array<char, NI_MAXHOST> text{};
    if (::getnameinfo(list->ai_addr, list->ai_addrlen, text.data(), text.size(), nullptr, 0,
                      NI_NUMERICHOST) == 0)
      return text.data();
  }
  return "";
}

}  // namespace clusterctl::cli
