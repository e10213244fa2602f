#include "cli/commands/discover/first_contact.h"

#include <unistd.h>

#include <algorithm>
#include <format>
#include <map>
#include <optional>

#include "base/names.h"
#include "base/process.h"
#include "base/ssh_key.h"
#include "base/strings.h"
#include "cli/commands/discover/fingerprints.h"
#include "cli/commands/discover/question.h"
#include "cli/commands/discover/report.h"
#include "cli/commands/discover/survey.h"
#include "cli/text.h"
#include "discover/parallel.h"
#include "discover/visit.h"

namespace clusterctl::cli {
namespace {

constexpr size_t kParallelInstalls = 8, kDescriptorsForScan = 4096;
using Prospects = std::vector<const Prospect*>;

Json prospect_row(const Prospect& p, std::string_view finding) {
  const Json* node = p.node ? p.node : p.twin;
  return {{"addr", p.addr},
          {"port", p.route.port},
          {"fingerprint", ssh_fingerprint(p.host_key)},
          {"finding", finding},
          {"node", node ? text(*node, "name") : ""},
          {"message", ""}};
}

Json failure_row(const Prospect& p, const Error& why) {
  Json row = prospect_row(p, "failed");
  row.update({{"code", why.reason}, {"message", why.message}, {"hint", why.hint}});
  return row;
}

// The message names no address, so that machines with one cause share a line.
Error with_login_advice(Error error, const std::string& user, bool can_ask) {
  const std::string other = "log in as another user: USER@ADDRESS";
  if (error.reason == "login_refused") {
    error.message = std::format("the machine accepts none of your keys for {}", user);
    error.hint = "name the right user (USER@ADDRESS) or key (--identity FILE)";
    if (!can_ask) error.hint += "; a password needs a terminal or --password-stdin";
  } else if (error.reason == "password_refused") {
    error.hint = user == "root" ? "sshd usually refuses passwords for root, so " + other
                                : "check the user and the password, and repeat this";
  } else if (error.reason == "password_missing") {
    error.hint = can_ask ? "none was sent, since it was empty or refused elsewhere; repeat this"
                         : "use a terminal, or --password-stdin";
  } else if (error.reason == "no_root") {
    error.hint = std::format("give {} the right to use sudo, or {}", user, other);
  } else if (error.reason == "host_key_changed") {
    error.message = "its host key is not the one that was shown, so it got no login";
  }
  return error;
}

class Contacting {
 public:
  Contacting(Session& session, const FirstContact& wish) : session_(session), wish_(wish) {}

  Result<int> run() {
    if (auto ready = prepare(); !ready) return fail(ready.error());
    if (wish_.targets.size() > 1)
      session_.note(std::format("collecting the host keys of {} addresses", wish_.targets.size()));
    auto all = survey_targets(access_, wish_.targets, nodes_, rules_);
    if (!all) return fail(all.error());
    all_ = std::move(*all);
    if (auto some = check_any_answer(); !some) return fail(some.error());
    const auto confirmed = confirm();
    if (!confirmed) return fail(confirmed.error());
    if (declined_) {
      session_.note("nothing was done");
      return kExitRefused;
    }
    if (auto added = add(*confirmed); !added) return fail(added.error());
    return report(*confirmed);
  }

 private:
  using Change = std::pair<std::string, std::vector<std::string>>;  // what was done, and where

  bool is_for_people() const { return !session_.structured() && !session_.names_only(); }

  // Everything that can be wrong with the request is found before any machine is contacted.
  Status prepare() {
    if (!wish_.controller_user.empty() && !is_user(wish_.controller_user))
      return fail(Code::kInvalid, "usage",
                  std::format("\"{}\" is not a user name", clean(wish_.controller_user)));
    rules_.offer_known = wish_.known;
    if (!wish_.fingerprints.empty()) {
      auto listed = read_fingerprints(wish_.fingerprints);
      if (!listed) return fail(listed.error());
      rules_.fingerprints = std::move(*listed);
    }
    Json trial = wish_.request;
    trial["dry_run"] = true;
    if (const auto valid = run_discovery(session_, trial); !valid) return fail(valid.error());
    auto cluster = session_.get("/v1/cluster");
    if (!cluster) return fail(cluster.error());
    // These two come from the network and go into a script of root.
    public_key_ = plain_ssh_key(text(*cluster, "ssh_public_key")).value_or("");
    cluster_id_ = is_name(text(*cluster, "id")) ? text(*cluster, "id") : "controller";
    if (public_key_.empty())
      return fail(Code::kConflict, "no_ssh_key", "the daemon has no SSH key",
                  "set ssh.private_key in its configuration and restart it");
    auto nodes = session_.get_all("/v1/nodes", {}, "nodes");
    if (!nodes) return fail(nodes.error());
    nodes_ = std::move(*nodes);
    return prepare_access();
  }

  Status prepare_access() {
    auto access = find_own_access(session_.env, wish_.identity);
    if (!access) return fail(access.error());
    access_ = std::move(*access);
    access_.client.connect_timeout = wish_.connect_timeout;
    raise_descriptor_limit(kDescriptorsForScan);
    if (passwords_) {
      access_.client.passwords = &*passwords_;
      return {};
    }
    std::string given;
    discover::Passwords::Ask ask;
    if (session_.terminal.can_ask()) {
      ask = [&terminal = session_.terminal](const std::string& question) {
        return terminal.ask(clean(question), true);
      };
    } else if (wish_.password_stdin) {
      given = session_.terminal.ask("", true);
      if (given.empty())
        return fail(Code::kInvalid, "usage", "standard input has no password",
                    "--password-stdin reads its first line");
    }
    if (ask || !given.empty())
      access_.client.passwords = &passwords_.emplace(std::move(given), std::move(ask));
    return {};
  }

  Status check_any_answer() const {
    std::map<std::string, std::vector<std::string>> silent;
    for (const Prospect& p : all_) {
      if (p.state != Prospect::State::kSilent) return {};
      silent[p.why.message].push_back(p.where());
    }
    std::vector<std::string> parts;
    for (const auto& [why, addresses] : silent)
      parts.push_back(std::format("{} ({})", addresses_text(addresses), why));
    return fail(Code::kRefused, "silent", "no SSH server answers at " + join(parts, ", "),
                "check the addresses, and give another port than 22 as ADDRESS:PORT");
  }

  Result<Prospects> confirm() {
    Prospects offered;
    Json barred = Json::array();
    for (const Prospect& p : all_) {
      if (p.state == Prospect::State::kOffered && (!rules_.fingerprints || p.is_listed))
        offered.push_back(&p);
      if (p.state == Prospect::State::kBarred) barred.push_back(failure_row(p, p.why));
    }
    const bool asks = !offered.empty() && !wish_.plan && !wish_.yes && !rules_.fingerprints;
    const auto show = [&](const std::string& text) {
      if (asks && session_.terminal.can_ask()) return session_.terminal.err(text);
      if (!is_for_people() || text.empty()) return;
      for (const std::string& line : split(text.substr(0, text.size() - 1), '\n'))
        session_.line(line);
    };
    show(survey_text(all_, wish_));
    print_failures(session_, barred, "warning");
    if (!offered.empty()) show(changes_text(offered, wish_, access_));
    if (!asks) return wish_.plan ? Prospects() : offered;
    if (!session_.terminal.can_ask())
      return fail(Code::kInvalid, "usage",
                  "this needs a confirmation and there is no terminal to ask on",
                  "pass --fingerprints FILE with the keys that you trust, or --yes to trust all");
    offered = ask_which(session_.terminal, offered);
    declined_ = offered.empty();
    return offered;
  }

  Result<discover::Report> let_controller_in(const Prospect& p) const {
    const discover::Errand errand =
        discover::let_controller_in(controller_account(p, wish_), public_key_, cluster_id_);
    if (p.is_this_machine && ::geteuid() == 0) return discover::run_here(errand);
    return discover::visit(access_.client, p.destination, p.route.user, p.host_key, errand);
  }

  Json machine_request(const Prospect& p, const discover::Report& report) const {
    // Behind a jump host, only the machine can tell the address that its name stands for.
    const auto connection = split(report.one("connection"), ' ');
    const bool asks_machine = !p.node && !is_ip(p.addr) && connection.size() == 4;
    Json out{
        {"addr", asks_machine && is_ip(connection[2]) ? connection[2] : p.addr},
        {"host_key", p.host_key},
        {"ssh_user", controller_account(p, wish_)},
        {"ssh_port", p.route.port},
        {"name", wish_.name},
        {"fallback_name", p.target.name},
        // A machine that only happens to lie in a subnet was not chosen with care.
        {"controller_host", p.is_this_machine && p.target.origin != discover::Origin::kSubnet}};
    if (p.target.name.empty() && !is_ip(p.target.host)) out["fallback_name"] = p.target.host;
    const std::string jump = p.node ? text(field(field(*p.node, "spec"), "ssh"), "jump") : "";
    if (!jump.empty()) out["jump"] = jump;
    if (jump.empty() && !p.route.jump.empty())
      out["fallback_jump"] = jump_host_of(access_, p.route);
    return out;
  }

  Status add(const Prospects& confirmed) {
    std::vector<Result<discover::Report>> reports(confirmed.size());
    discover::in_parallel(confirmed.size(), kParallelInstalls,
                          [&](size_t i) { reports[i] = let_controller_in(*confirmed[i]); });
    Json request = wish_.request;
    for (size_t i = 0; i < confirmed.size(); ++i) {
      const Prospect& p = *confirmed[i];
      if (reports[i]) {
        request["machines"].push_back(machine_request(p, *reports[i]));
        note_changes(p, reports[i]->all("did"));
      } else {
        rows_.push_back(failure_row(
            p, with_login_advice(reports[i].error(), p.route.user, passwords_.has_value())));
      }
    }
    print_changes();
    if (!request.contains("machines")) return {};
    const auto discovery = run_discovery(session_, request);
    if (!discovery) return fail(discovery.error());
    for (const Json& row : field(*discovery, "machines")) {
      rows_.push_back(row);
      if (wish_.more_spec.empty() || text(row, "finding") != "new") continue;
      const auto patched = session_.call("PATCH", "/v1/nodes/" + client::escape(text(row, "node")),
                                         {{"spec", wish_.more_spec}});
      if (!patched) return fail(patched.error());
    }
    return {};
  }

  void note_changes(const Prospect& p, std::vector<std::string> done) {
    if (done.empty()) done = {"nothing was missing"};
    for (const std::string& change : done) {
      auto row = std::ranges::find(changes_, change, &Change::first);
      if (row == changes_.end()) row = changes_.insert(row, {change, {}});
      row->second.push_back(p.where());
    }
  }

  void print_changes() {
    if (!is_for_people()) return;
    std::string with_new_user;  // On other machines the account is the operator's.
    bool added_key = false;
    for (const auto& [change, addresses] : changes_) {
      session_.line(addresses_text(addresses) + ": " + clean(change));
      if (change == "created the user clusterctl") with_new_user = addresses_text(addresses);
      added_key = added_key || change.starts_with("added");
    }
    if (!with_new_user.empty()) {
      session_.line(std::format("To undo this on {}, run there as root:", with_new_user));
      session_.line("  userdel -r clusterctl; rm /etc/sudoers.d/clusterctl-clusterctl");
    } else if (added_key) {
      session_.line(
          "To undo this, remove what was added. The key's line in authorized_keys ends with "
          "clusterctl-" +
          cluster_id_);
    }
  }

  Result<int> report(const Prospects& confirmed) {
    Json machines = rows_;
    std::vector<std::string> silent;
    bool incomplete = !wish_.name.empty() && !wish_.plan && rows_.empty();
    for (const Prospect& p : all_) {
      using State = Prospect::State;
      if (std::ranges::contains(confirmed, &p)) continue;
      if (p.state == State::kSilent) silent.push_back(p.where());
      if (p.state == State::kBarred) machines.push_back(failure_row(p, p.why));
      if (p.state == State::kKnown) machines.push_back(prospect_row(p, "known"));
      if (p.state == State::kOffered) machines.push_back(prospect_row(p, "unconfirmed"));
      const bool left_out = p.state == State::kSilent ||
                            (p.state == State::kOffered && rules_.fingerprints && !p.is_listed);
      incomplete = incomplete || (left_out && p.target.origin == discover::Origin::kNamed);
    }
    for (const Json& row : machines) incomplete = incomplete || text(row, "finding") == "failed";
    if (auto printed = print(machines, silent); !printed) return fail(printed.error());
    return incomplete ? kExitJobFailed : kExitOk;
  }

  Status print(const Json& machines, const std::vector<std::string>& silent) {
    if (is_for_people() && !rows_.empty() && !wish_.rows) {
      if (auto printed = print_found(session_, rows_); !printed) return printed;
    }
    print_failures(session_, rows_, "error");
    if (wish_.rows) {
      *wish_.rows = machines;
    } else if (session_.structured()) {
      session_.data({{"machines", machines}, {"silent", discover::address_ranges(silent)}});
    } else if (session_.names_only()) {
      for (const Json& row : rows_) {
        if (text(row, "finding") != "failed") session_.line(text(row, "node"));
      }
    } else if (wish_.plan) {
      session_.next("nothing was done; run it again without --plan to proceed");
    } else {
      return print_next_command(session_, machines);
    }
    return {};
  }

  Session& session_;
  const FirstContact& wish_;
  SurveyRules rules_;
  OwnAccess access_;
  std::optional<discover::Passwords> own_passwords_;
  std::optional<discover::Passwords>& passwords_ =
      wish_.passwords ? *wish_.passwords : own_passwords_;
  std::string public_key_, cluster_id_;
  Json nodes_;
  std::vector<Prospect> all_;
  bool declined_ = false;
  std::vector<Change> changes_;
  Json rows_ = Json::array();  // the results of the confirmed machines
};

}  // namespace

Result<int> make_first_contact(Session& session, const FirstContact& wish) {
  return Contacting(session, wish).run();
}

}  // namespace clusterctl::cli
