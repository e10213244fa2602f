#include "discover/ssh_client.h"

#include <algorithm>
#include <array>
#include <format>

#include "base/strings.h"

namespace clusterctl::discover {
namespace {

constexpr size_t kMaxRemarks = 40, kMaxRemarkBytes = 256;

// ssh takes the first value of each option, so these win over its configuration.
constexpr std::array kGuardOptions{"StrictHostKeyChecking=yes",
                                   "UserKnownHostsFile=/dev/null",
                                   "GlobalKnownHostsFile=/dev/null",
                                   "NoHostAuthenticationForLocalhost=no",
                                   "VerifyHostKeyDNS=no",
                                   "UpdateHostKeys=no",
                                   "CheckHostIP=no",
                                   "ControlPath=none",
                                   "ForwardAgent=no",
                                   "ForwardX11=no",
                                   "GSSAPIDelegateCredentials=no",
                                   "ClearAllForwardings=yes",
                                   "PermitLocalCommand=no",
                                   "RemoteCommand=none",
                                   "ConnectionAttempts=1",
                                   "NumberOfPasswordPrompts=3",
                                   "ServerAliveInterval=15",
                                   "LogLevel=INFO"};

}  // namespace

std::vector<std::string> destination_words(const Destination& to) {
  std::vector<std::string> out{"-T"};
  if (!to.user.empty()) out.insert(out.end(), {"-l", to.user});
  if (to.port != 0) out.insert(out.end(), {"-p", std::to_string(to.port)});
  out.insert(out.end(), to.options.begin(), to.options.end());
  out.insert(out.end(), {"--", to.host});
  return out;
}

Result<std::unique_ptr<Dialogue>> start_ssh(const SshClient& client, const Destination& to,
                                            const std::string& alias,
                                            const std::vector<std::string>& options,
                                            std::chrono::seconds limit) {
  ProcessSpec spec;
  spec.argv = client.command;
  spec.env = client.env;
  const auto add = [&spec](const std::string& option) {
    spec.argv.insert(spec.argv.end(), {"-o", option});
  };
  for (const std::string& option : options) add(option);
  for (const char* option : kGuardOptions) add(option);
  add("HostKeyAlias=" + alias);
  for (std::string& word : destination_words(to)) spec.argv.push_back(std::move(word));
  spec.argv.emplace_back("sh");
  return Dialogue::start(std::move(spec), client.passwords != nullptr, limit, client.stop);
}

void Remarks::add(const std::string& line) {
  if (trim(line).empty()) return;
  if (lines_.size() == kMaxRemarks) lines_.erase(lines_.begin());
  lines_.push_back(plain_line(line));
}

std::string Remarks::with(std::string_view words) const {
  const auto line = std::find_if(lines_.rbegin(), lines_.rend(), [&](const std::string& one) {
    return lower(one).contains(lower(words));
  });
  return line == lines_.rend() ? "" : *line;
}

std::string plain_line(std::string_view text) {
  std::string out(text);
  if (!valid_utf8(out)) std::erase_if(out, [](char c) { return (c & 0x80) != 0; });
  return truncate_utf8(trim(one_line(out)), kMaxRemarkBytes);
}

Error unanswered_question(const std::string& question) {
  return {Code::kRefused,
          "unanswered_question",
          std::format("ssh asks \"{}\"", plain_line(question.substr(0, question.find('\n')))),
          "only passphrases and the machines' own passwords can be typed here; a jump host has to "
          "be in your known_hosts and accept your key",
          {}};
}

}  // namespace clusterctl::discover
