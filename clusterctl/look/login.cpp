#include "look/login.h"

#include <format>

#include "ansible/ssh_args.h"
#include "base/strings.h"

namespace clusterctl::look {
namespace {

constexpr std::string_view kRunInput =
    "-I -c 'import json, sys; exec(json.loads(sys.stdin.readline()))'";

// A file for each node keeps ssh from reading the keys of the whole fleet at each login.
Result<fs::path> known_hosts_of(const fleet::Node& node, const fs::path& folder) {
  fs::path file = folder / node.id;
  const std::vector<std::string> key = split(node.spec.ssh.host_key, ' ', true);
  const std::string wanted =
      key.size() < 2 ? "" : std::format("{} {} {}\n", node.id, key[0], key[1]);
  if (const auto present = read_file(file); present && *present == wanted) return file;
  if (auto ok = make_dirs(folder, 0700); !ok) return fail(ok.error());
  if (auto ok = write_file_atomic(file, wanted, 0600); !ok) return fail(ok.error());
  return file;
}

std::string remote_command(const fleet::Node& node, const Login& login, const std::string& user) {
  std::string python = login.python.starts_with('/') ? login.python : node.status.interpreter;
  if (python.empty()) python = "/usr/bin/python3";
  return std::format("{}{} {}", user == "root" ? "" : "sudo -H -n ", ansible::shell_word(python),
                     kRunInput);
}

const std::string& user_for(const fleet::Node& node, const Login& login) {
  return node.spec.ssh.user.empty() ? login.default_user : node.spec.ssh.user;
}

}  // namespace

std::string identity_of(const fleet::Node& node, const Login& login) {
  return ansible::login_identity(
      node.spec.addr, user_for(node, login),
      {node.id, login.private_key, "", &node.spec.ssh, login.other_keys});
}

Result<ProcessSpec> ssh_command(const fleet::Node& node, const Login& login,
                                const Settings& settings) {
  const fleet::Ssh& ssh = node.spec.ssh;
  const std::string& user = user_for(node, login);
  if (auto ok = ansible::check_connection(node.name, node.spec.addr, user, ssh); !ok)
    return fail(ok.error());
  const auto known_hosts = known_hosts_of(node, settings.known_hosts);
  if (!known_hosts) return fail(known_hosts.error());

  ProcessSpec out;
  out.env = settings.env;
  out.cwd = "/";
  const auto program = settings.env.find("ANSIBLE_SSH_EXECUTABLE");
  out.argv = {program == settings.env.end() ? "ssh" : program->second, "-T", "-p",
              std::to_string(ssh.port)};
  const ansible::Connection connection{node.id, login.private_key, known_hosts->string(), &ssh,
                                       login.other_keys};
  const std::string socket =
      login.sockets.empty() ? "none" : ansible::control_path_in(login.sockets.string(), connection);
  out.argv.insert(out.argv.end(), {"-o", "ControlPath=" + socket});
  for (const char* option : {"BatchMode=yes", "ConnectTimeout=8", "ControlMaster=no",
                             "ServerAliveInterval=5", "ServerAliveCountMax=2"})
    out.argv.insert(out.argv.end(), {"-o", option});
  if (!user.empty()) out.argv.insert(out.argv.end(), {"-l", user});
  if (!login.private_key.empty()) out.argv.insert(out.argv.end(), {"-i", login.private_key});
  for (std::string& word : ansible::connection_words(connection))
    out.argv.push_back(std::move(word));
  out.argv.insert(out.argv.end(), {"--", node.spec.addr, remote_command(node, login, user)});
  return out;
}

}  // namespace clusterctl::look
