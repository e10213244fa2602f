#include "cli/commands/discover/question.h"

#include <unistd.h>

#include <format>
#include <map>
#include <optional>
#include <set>

#include "base/name_ranges.h"
#include "base/ssh_key.h"
#include "base/strings.h"
#include "cli/commands/discover/report.h"
#include "cli/text.h"
#include "cli/views/node_row.h"

namespace clusterctl::cli {
namespace {

std::string offered_lines(size_t place, const Prospect& p, size_t login_width,
                          const FirstContact& wish) {
  std::string out = std::format("{:>3}  {:<{}}  {}\n", place,
                                discover::login_text(p.route.user, p.addr, p.route.port),
                                login_width, ssh_fingerprint(p.host_key));
  std::vector<std::string> notes;
  if (p.node) notes.push_back("This is node " + text(*p.node, "name") + ".");
  if (p.twin) notes.push_back("Node " + text(*p.twin, "name") + " has the same host key.");
  if (p.is_this_machine) {
    notes.emplace_back(::geteuid() == 0 ? "This is the machine you are on, so it needs no login."
                                        : "This is the machine you are on.");
    if (!wish.adopts && (!p.node || !is_commissioned(*p.node)))
      notes.emplace_back("A commission will install Docker here too.");
  }
  if (!wish.fingerprints.empty() && !p.is_listed)
    notes.push_back("Its key is not in " + clean(wish.fingerprints) + ", so it is left out.");
  for (const std::string& note : notes) out += "     " + note + "\n";
  return out;
}

std::string known_lines(const std::vector<Prospect>& all) {
  std::vector<std::string> nodes;
  std::string out;
  for (const Prospect& p : all) {
    if (p.state != Prospect::State::kKnown) continue;
    if (p.twin) {
      out += std::format(
          "known: {} has the host key of {}; if it is a copy or has moved, add --known\n",
          p.where(), text(*p.twin, "name"));
    } else if (text(field(*p.node, "spec"), "acceptance") == "rejected") {
      out += std::format("known: {} was rejected\n", text(*p.node, "name"));
    } else {
      nodes.push_back(text(*p.node, "name"));
    }
  }
  return (nodes.empty() ? "" : "known: " + addresses_text(nodes) + "\n") + out;
}

// Reads numbers such as "1, 3-4". Returns nullopt for anything else.
std::optional<std::vector<const Prospect*>> chosen_by_numbers(
    const std::string& answer, const std::vector<const Prospect*>& offered) {
  const auto numbers = names_in_range("[" + join(discover::target_words(answer), ",") + "]");
  if (!numbers) return std::nullopt;
  std::set<std::string> left(numbers->begin(), numbers->end());
  std::vector<const Prospect*> out;
  for (size_t i = 0; i < offered.size(); ++i) {
    if (left.erase(std::to_string(i + 1)) != 0) out.push_back(offered[i]);
  }
  return left.empty() ? std::optional(out) : std::nullopt;
}

}  // namespace

std::string controller_account(const Prospect& prospect, const FirstContact& wish) {
  if (!wish.controller_user.empty()) return wish.controller_user;
  const std::string own =
      prospect.node ? text(field(field(*prospect.node, "spec"), "ssh"), "user") : "";
  return own.empty() ? "clusterctl" : own;
}

std::string survey_text(const std::vector<Prospect>& all, const FirstContact& wish) {
  std::vector<const Prospect*> offered;
  std::map<std::string, std::vector<std::string>> silent;
  size_t width = 0;
  for (const Prospect& p : all) {
    if (p.state == Prospect::State::kSilent) silent[clean(p.why.message)].push_back(p.where());
    if (p.state != Prospect::State::kOffered) continue;
    offered.push_back(&p);
    width = std::max(width, discover::login_text(p.route.user, p.addr, p.route.port).size());
  }
  std::string out =
      offered.empty() ? "" : std::format("{:>3}  {:<{}}  HOST KEY\n", "#", "LOGIN", width);
  for (size_t i = 0; i < offered.size(); ++i) out += offered_lines(i + 1, *offered[i], width, wish);
  out += known_lines(all);
  for (const auto& [why, addresses] : silent)
    out += std::format("silent: {} ({})\n", addresses_text(addresses), why);
  return out;
}

std::string changes_text(const std::vector<const Prospect*>& offered, const FirstContact& wish,
                         const OwnAccess& access) {
  std::map<std::string, std::vector<std::string>> accounts;
  for (const Prospect* p : offered) accounts[controller_account(*p, wish)].push_back(p->where());
  std::string out =
      std::format("\nThe login uses {} SSH access. It adds what a confirmed machine lacks:\n",
                  access.sudo_user.empty() ? "your" : access.sudo_user + "'s");
  for (const auto& [account, addresses] : accounts) {
    out += std::format(
        "  {}{}\n", accounts.size() == 1 ? "" : "on " + addresses_text(addresses) + ": ",
        account == "root"
            ? "the controller's key for root"
            : "the user " + account + ", with the controller's key and sudo without a password");
  }
  out += "  the packages python3 and sudo\n";
  if (!wish.name.empty())
    out += std::format("A commission will give the machine the host name {}.\n", wish.name);
  return out;
}

std::vector<const Prospect*> ask_which(Terminal& terminal,
                                       const std::vector<const Prospect*>& offered) {
  terminal.err("To check a key, run there: ssh-keygen -lf /etc/ssh/ssh_host_ed25519_key.pub\n");
  const std::string question =
      offered.size() == 1
          ? "Log in to this machine? [y/N] "
          : std::format("Log in to these {} machines? [y/N, or numbers such as 1,3-4] ",
                        offered.size());
  for (;;) {
    const std::string answer = lower(trim(terminal.ask(question, false)));
    if (contains({"y", "yes", "all"}, answer)) return offered;
    if (contains({"", "n", "no"}, answer)) return {};
    if (auto chosen = chosen_by_numbers(answer, offered)) return std::move(*chosen);
    terminal.err(std::format("Answer y, n, or numbers from 1 to {}.\n", offered.size()));
  }
}

}  // namespace clusterctl::cli
