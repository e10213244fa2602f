#include "inventory/ssh_arguments.h"

#include <format>
#include <map>

#include "base/names.h"
#include "base/strings.h"

namespace clusterctl::inventory {
namespace {

constexpr std::string_view kSshLettersWithValue = "BbcDEeFIiJLlmOoPpQRSWw";
constexpr const char* kJumpHint = "name one jump host in clusterctl_ssh_jump: user@host:port";

struct SshCommandLine {
  std::map<std::string, std::string> options;  // by their long names in lower case; the first wins
  std::vector<std::string> operands;
};

void add_ssh_option(char letter, const std::string& value, SshCommandLine& out) {
  static const std::map<char, std::string> kLongNames{
      {'J', "proxyjump"}, {'l', "user"}, {'p', "port"}};
  if (letter == 'o') {
    const size_t end = std::min(value.find_first_of("= \t"), value.size());
    const size_t begin = std::min(value.find_first_not_of("= \t", end), value.size());
    out.options.try_emplace(lower(value.substr(0, end)), value.substr(begin));
    return;
  }
  const auto it = kLongNames.find(letter);
  out.options.try_emplace(it == kLongNames.end() ? std::string(1, letter) : it->second, value);
}

SshCommandLine ssh_command_line(const std::vector<std::string>& words) {
  SshCommandLine out;
  for (size_t i = 0; i < words.size(); ++i) {
    const std::string& word = words[i];
    if (!word.starts_with('-')) {
      out.operands.push_back(word);
      continue;
    }
    const size_t letter = word.find_first_of(kSshLettersWithValue);
    if (letter == std::string::npos) {
      out.options.try_emplace(word);
    } else if (letter + 1 < word.size() || i + 1 == words.size()) {
      add_ssh_option(word[letter], word.substr(letter + 1), out);
    } else {
      add_ssh_option(word[letter], words[++i], out);
    }
  }
  return out;
}

// Returns the jump host of "ssh -W %h:%p HOST", or "" for any other command.
std::string jump_of_proxy_command(const std::string& command) {
  SshCommandLine line = ssh_command_line(shell_words(command).value_or(std::vector<std::string>()));
  const bool is_jump = line.operands.size() == 2 &&
                       (line.operands[0] == "ssh" || line.operands[0].ends_with("/ssh")) &&
                       contains({"%h:%p", "[%h]:%p"}, line.options["W"]) &&
                       !line.options.contains("proxyjump") &&
                       !line.options.contains("proxycommand");
  if (!is_jump) return "";
  const std::string &user = line.options["user"], &port = line.options["port"];
  return (user.empty() ? "" : user + "@") + line.operands[1] + (port.empty() ? "" : ":" + port);
}

}  // namespace

std::optional<std::vector<std::string>> shell_words(std::string_view text) {
  std::vector<std::string> out;
  bool in_word = false;
  char quote = 0;
  for (size_t i = 0; i < text.size(); ++i) {
    const char c = text[i];
    if (quote == 0 && (c == ' ' || c == '\t' || c == '\n')) {
      in_word = false;
      continue;
    }
    if (!in_word) out.emplace_back();
    in_word = true;
    const bool escapes = c == '\\' && quote != '\'' && i + 1 < text.size() &&
                         std::string_view("\\\"' ").contains(text[i + 1]);
    if (escapes) {
      out.back() += text[++i];
    } else if (quote == 0 ? c == '"' || c == '\'' : c == quote) {
      quote = quote == 0 ? c : '\0';
    } else {
      out.back() += c;
    }
  }
  if (quote != 0) return std::nullopt;
  return out;
}

Result<SshArguments> read_ssh_arguments(std::string_view text) {
  const auto refuse = [](std::string why, std::string hint) {
    return fail(Code::kInvalid, "ssh_arguments", std::move(why), std::move(hint));
  };
  const auto words = shell_words(text);
  if (!words) return refuse("a quote is never closed", "");
  SshCommandLine line = ssh_command_line(*words);
  for (const auto& [option, variable] : {std::pair{"hostname", "ansible_host"},
                                         {"port", "ansible_port"},
                                         {"user", "ansible_user"}}) {
    if (line.options.contains(option))
      return refuse(std::format("the {} cannot be set here", option),
                    std::format("use {}", variable));
  }
  SshArguments out;
  if (const auto command = line.options.extract("proxycommand");
      command && command.mapped() != "none") {
    out.jump = jump_of_proxy_command(command.mapped());
    if (out.jump.empty()) return refuse("the controller cannot run this ProxyCommand", kJumpHint);
  }
  if (const auto jump = line.options.extract("proxyjump"); jump && jump.mapped() != "none")
    out.jump = jump.mapped();
  if (!out.jump.empty() && !read_login(out.jump))
    return refuse("the controller can use only one jump host, given as user@host:port", kJumpHint);
  out.has_others = !line.options.empty() || !line.operands.empty();
  return out;
}

}  // namespace clusterctl::inventory
