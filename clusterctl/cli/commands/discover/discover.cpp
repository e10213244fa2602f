// The command `discover`, which finds machines by SSH and adds them as nodes.
#include <algorithm>
#include <format>

#include "base/names.h"
#include "base/strings.h"
#include "cli/commands/discover/first_contact.h"
#include "cli/commands/discover/report.h"
#include "cli/commands/discover/targets.h"
#include "cli/commands/node/commands.h"
#include "cli/commands/vars.h"
#include "cli/text.h"

namespace clusterctl::cli {
namespace {

constexpr int64_t kMaxConnectTimeout = 120;

class Discover final : public Command {
 public:
  Discover() : Command("discover", "Find machines by SSH and add them as nodes") {
    details =
        "It first collects host keys without logging in, and asks which machines to use.\n"
        "It logs in to those as your ssh would: with your agent, keys and ~/.ssh/config,\n"
        "or with a password that you type once, which also serves sudo. There it creates\n"
        "the user clusterctl with the controller's key and sudo rights. The machines\n"
        "become accepted nodes under their own host names. It is safe to repeat.\n\n"
        "It exits with 1 if a confirmed machine fails, a host key has changed, or a\n"
        "machine that you named on its own is silent or missing from --fingerprints.\n\n"
        "Examples:\n"
        "  clusterctl discover ops@10.0.0.11-13 --host-group manager\n"
        "  clusterctl discover 10.0.0.0/24 --user ops --fingerprints rack3.txt\n"
        "  clusterctl discover machines.txt --plan";
  }

  void options(Options& o) override {
    o.arguments("TARGETS", words_,
                "[USER@]HOST[:PORT], 10.0.0.11-13, node[1-3], 10.0.0.0/24 or a file; at most 1,024 "
                "addresses");
    o.list("-f,--file", "FILE", files_, "file with one target a line, an inventory or a CSV");
    add_sheet_options(o, reading_);
    o.value("-u,--user,--ssh-user", "USER", user_, "user to log in as; default: as in ssh");
    o.number("-p,--ssh-port", "PORT", port_, "SSH port; default: as in ssh");
    o.value("-i,--identity", "FILE", wish_.identity, "private key to log in with");
    o.flag("--password-stdin", wish_.password_stdin, "read the password from standard input");
    o.value("-g,--host-group", "GROUP", group_, "host group to assign");
    o.list("--capability,--capabilities", "NAME", capabilities_, "capabilities to assign", true);
    o.list("--label", "K=V", labels_, "label to assign; can be repeated");
    o.flag("--rename", rename_,
           "let a commission rename machines whose host name is localhost or not unique");
    o.flag("--known", wish_.known,
           "also log in to machines that are nodes, to restore the controller's access");
    o.value("--controller-user", "USER", wish_.controller_user,
            "account for the controller, created if missing; default: clusterctl");
    o.flag("--controller-key", by_controller_,
           "let the daemon search with its own key; what it finds waits for node accept");
    o.value("--fingerprints", "FILE", wish_.fingerprints,
            "do not ask, and use only machines whose host key is in this file");
    o.flag("-y,--yes", wish_.yes, "do not ask, and trust every host key");
    o.flag("--plan", wish_.plan, "show the host keys and stop");
    o.number("--connect-timeout", "SECONDS", timeout_,
             "time after which an address counts as silent; default: 5");
    o.list("-e,--extra-vars", "JSON", ignored_, "ignored; accepted for compatibility with contiv");
  }

  Result<int> run(Session& session) override {
    if (auto ok = check_options(); !ok) return fail(ok.error());
    auto labels = parse_labels(labels_, false);
    if (!labels) return fail(labels.error());
    auto targets = read_targets(session, words_, files_, reading_);
    if (!targets) return fail(targets.error());
    for (discover::Target& target : *targets) {
      if (target.user.empty()) target.user = user_;
      if (target.port == 0) target.port = static_cast<int>(port_.value_or(0));
    }
    wish_.targets = std::move(*targets);
    wish_.connect_timeout = std::chrono::seconds(timeout_.value_or(5));
    wish_.request = {{"labels", *labels}, {"capabilities", capabilities_}, {"rename", rename_}};
    if (!group_.empty()) wish_.request["host_group"] = group_;
    return by_controller_ ? search_by_controller(session) : make_first_contact(session, wish_);
  }

 private:
  Status check_options() const {
    const auto refuse = [](std::string message, std::string hint = "") {
      return fail(Code::kInvalid, "usage", std::move(message), std::move(hint));
    };
    if (!user_.empty() && !is_user(user_))
      return refuse(std::format("--user: \"{}\" is not a user name", clean(user_)));
    if (port_ && !port_number(std::to_string(*port_)))
      return refuse("--ssh-port must be from 1 to 65535");
    if (timeout_ && (*timeout_ < 1 || *timeout_ > kMaxConnectTimeout))
      return refuse(std::format("--connect-timeout must be 1 to {} seconds", kMaxConnectTimeout));
    if (wish_.password_stdin && (contains(words_, "-") || contains(files_, "-")))
      return refuse("standard input cannot give both the password and the targets");
    const bool own_login = !wish_.identity.empty() || wish_.password_stdin || wish_.known ||
                           !wish_.controller_user.empty() || !wish_.fingerprints.empty() ||
                           timeout_;
    if (!by_controller_ || !own_login) return {};
    return refuse("--controller-key makes no login of yours, so it takes no option for one",
                  "leave out --identity, --password-stdin, --known, --controller-user, "
                  "--fingerprints and --connect-timeout");
  }

  Result<int> search_by_controller(Session& session) const {
    Json request = wish_.request;
    request["dry_run"] = wish_.plan;
    for (const discover::Target& target : wish_.targets)
      request["targets"].push_back(discover::login_text(target.user, target.host, target.port));
    const auto discovery = run_discovery(session, request);
    if (!discovery) return fail(discovery.error());
    const Json& machines = field(*discovery, "machines");
    if (session.structured()) {
      session.data(*discovery);
    } else if (session.names_only()) {
      for (const Json& row : machines) {
        if (text(row, "finding") == "new") session.line(text(row, "node"));
      }
    } else if (wish_.plan) {
      session.line("addresses at which the daemon would try its key: " +
                   text(*discovery, "addresses"));
    } else if (auto printed = print_search(session, *discovery); !printed) {
      return fail(printed.error());
    }
    const auto failed = [](const Json& row) { return text(row, "finding") == "failed"; };
    const bool complete =
        !machines.empty() && std::none_of(machines.begin(), machines.end(), failed);
    return complete || wish_.plan ? kExitOk : kExitJobFailed;
  }

  static Status print_search(Session& session, const Json& discovery) {
    const Json& machines = field(discovery, "machines");
    if (auto printed = print_found(session, machines); !printed) return printed;
    if (const auto silent = texts(field(discovery, "silent")); !silent.empty())
      session.line("silent: " + join(silent, ", "));
    print_failures(session, machines, "error");
    return print_next_command(session, machines);
  }

  FirstContact wish_;
  ReadingOptions reading_;
  std::vector<std::string> words_, files_, capabilities_, labels_, ignored_;
  std::string user_, group_;
  std::optional<int64_t> port_, timeout_;
  bool rename_ = false, by_controller_ = false;
};

}  // namespace

CommandPtr make_discover() {
  return std::make_unique<Discover>();
}

}  // namespace clusterctl::cli
