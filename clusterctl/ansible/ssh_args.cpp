#include "ansible/ssh_args.h"

#include <algorithm>
#include <format>

#include "base/digest.h"
#include "base/names.h"
#include "base/ssh_key.h"
#include "base/strings.h"

namespace clusterctl::ansible {
namespace {

// Quotes a path for ssh_config, and doubles "%", which would start a token.
std::string config_path(std::string_view path) {
  std::string out;
  for (char c : path) {
    if (c == '"' || c == '\\') out += '\\';
    out += c;
    if (c == '%') out += '%';
  }
  return "\"" + out + "\"";
}

std::string percent_twice(std::string_view text) {
  std::string out;
  for (char c : text) out.append(c == '%' ? 2 : 1, c);
  return out;
}

// An explicit command rather than ProxyJump, because that would not pass our key on. The jump
// host's own key is learnt at first use in the daemon user's known_hosts, and a changed one is
// refused.
std::string jump_command(const Login& jump, const Connection& connection) {
  std::string out = "ssh -W [%h]:%p -o BatchMode=yes -o StrictHostKeyChecking=accept-new";
  if (!connection.private_key.empty())
    out += " -o IdentitiesOnly=yes -i " + percent_twice(shell_word(connection.private_key));
  for (const std::string& key : connection.other_keys)
    out += " -i " + percent_twice(shell_word(key));
  if (jump.port != 0) out += " -p " + std::to_string(jump.port);
  if (!jump.user.empty()) out += " -l " + jump.user;
  return out + " -- " + percent_twice(shell_word(jump.host));
}

std::unexpected<Error> refuse_connection(std::string_view who, std::string_view what,
                                         std::string_view value, std::string_view hint) {
  return fail(Code::kInvalid, "bad_connection",
              std::format("{}: {} \"{}\" cannot be used", one_line(who), what,
                          truncate_utf8(one_line(value), 80)),
              std::string(hint));
}

// ssh replaces %C by a digest of the address, the port and the user.
std::string socket_pattern(const Connection& connection) {
  const std::string way = connection.ssh->jump + "\n" + join(connection.ssh->extra_args, "\n");
  return std::format("{}.{}.%C", connection.id, sha256_hex(way).substr(0, 6));
}

}  // namespace

Status check_connection(std::string_view who, std::string_view addr, std::string_view user,
                        const fleet::Ssh& ssh) {
  if (!is_addr(addr))
    return refuse_connection(who, "the address", addr, "give an IP address or a host name");
  if (!user.empty() && !is_user(user))
    return refuse_connection(who, "the ssh user", user, "letters, digits, . _ -");
  if (ssh.port < 1 || ssh.port > 65535)
    return refuse_connection(who, "the ssh port", std::to_string(ssh.port), "1 to 65535");
  if (!ssh.host_key.empty() && !plain_ssh_key(ssh.host_key)) {
    return refuse_connection(who, "the host key", ssh.host_key,
                             "one line as in known_hosts without the host: ssh-ed25519 AAAA…");
  }
  if (!ssh.jump.empty() && !read_login(ssh.jump))
    return refuse_connection(who, "the jump host", ssh.jump, "user@host:port");
  for (const std::string& arg : ssh.extra_args) {
    if (arg.empty() || one_line(arg) != arg || !valid_utf8(arg)) {
      return refuse_connection(who, "the ssh argument", arg, "no control characters, not empty");
    }
  }
  return {};
}

std::vector<std::string> connection_words(const Connection& connection) {
  const fleet::Ssh& ssh = *connection.ssh;
  const std::string strict = ssh.host_key.empty() ? "accept-new" : "yes";
  std::vector<std::string> options = {
      "HostKeyAlias=" + connection.id,
      "UserKnownHostsFile=" + config_path(connection.known_hosts),
      "GlobalKnownHostsFile=/dev/null",
      "StrictHostKeyChecking=" + strict,
      "UpdateHostKeys=no",
      "CheckHostIP=no",
      "HashKnownHosts=no",
      "VerifyHostKeyDNS=no",
  };
  if (!connection.private_key.empty()) options.push_back("IdentitiesOnly=yes");
  for (const std::string& key : connection.other_keys)
    options.push_back("IdentityFile=" + config_path(key));
  if (const auto jump = read_login(ssh.jump))
    options.push_back("ProxyCommand=" + jump_command(*jump, connection));
  std::vector<std::string> words;
  for (const std::string& option : options) words.insert(words.end(), {"-o", option});
  words.insert(words.end(), ssh.extra_args.begin(), ssh.extra_args.end());
  return words;
}

std::string common_args(const Connection& connection) {
  std::vector<std::string> words = connection_words(connection);
  for (std::string& word : words) word = shell_word(word);
  return join(words, " ");
}

std::string control_path(const Connection& connection) {
  return "%(directory)s/" + percent_twice(socket_pattern(connection));
}

std::string control_path_in(std::string_view folder, const Connection& connection) {
  return std::format("{}/{}", folder, socket_pattern(connection));
}

std::string login_identity(std::string_view addr, std::string_view user,
                           const Connection& connection) {
  const fleet::Ssh& ssh = *connection.ssh;
  if (ssh.host_key.empty()) return "";
  return sha256_hex(std::format("{}\n{}\n{}\n{}\n{}\n{}\n{}\n{}", addr, user, ssh.port,
                                ssh.host_key, ssh.jump, join(ssh.extra_args, " "),
                                connection.private_key, join(connection.other_keys, " ")));
}

std::string shell_word(std::string_view text) {
  constexpr std::string_view kPlain =
      "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_@%+=:,./-";
  if (!text.empty() && text.find_first_not_of(kPlain) == std::string_view::npos)
    return std::string(text);
  std::string out = "'";
  for (char c : text) {
    if (c == '\'') {
      out += "'\\''";
    } else {
      out += c;
    }
  }
  return out + "'";
}

}  // namespace clusterctl::ansible
