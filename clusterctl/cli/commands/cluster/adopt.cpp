#include "cli/commands/cluster/adopt.h"

#include <algorithm>
#include <format>
#include <optional>
#include <set>

#include "base/name_lists.h"
#include "base/names.h"
#include "base/strings.h"
#include "cli/commands/discover/first_contact.h"
#include "cli/commands/job/command.h"
#include "cli/commands/job/output.h"
#include "cli/commands/job/request.h"
#include "cli/text.h"
#include "cli/views/adoption_view.h"

namespace clusterctl::cli {
namespace {

constexpr std::chrono::milliseconds kAdoptionPoll{200};

class ClusterAdopt final : public Command {
 public:
  explicit ClusterAdopt(const JobKind& kind)
      : Command(kind.command_name(), "Take over a running swarm without changing it") {
    details = job_help(
        "It asks one manager for the members, looks at each by SSH, shows what it found, and\n"
        "asks. The members then become commissioned nodes. No engine and no container restarts.\n"
        "Repeat it to adopt the members that could not be reached.\n\n"
        "With USER@, it first shows the host keys, and installs the controller's key through\n"
        "your own login, as discover does. Without it, the machines must accept that key.\n\n"
        "Examples:\n"
        "  clusterctl cluster adopt ops@10.0.0.11\n"
        "  clusterctl cluster adopt 10.0.0.11 --plan");
  }

  void options(Options& o) override {
    o.argument("ADDRESS", address_, "one manager, as [USER@]HOST[:PORT] or the name of its node");
    o.value("--login", "USER", login_, "the same as USER@ before the address");
    o.value("--ssh-user", "USER", wish_.controller_user,
            "user that the controller logs in as; default: the daemon's setting, or clusterctl "
            "with a login");
    o.number("--ssh-port", "PORT", port_, "SSH port of the members; default: 22");
    o.value("--jump", "HOST", jump_, "SSH jump host: user@host:port");
    o.value("-i,--identity", "FILE", wish_.identity, "private key for your login");
    o.flag("--password-stdin", wish_.password_stdin, "read your password from standard input");
    o.value("--fingerprints", "FILE", wish_.fingerprints,
            "use your login only on machines whose host key is in this file");
    o.flag("--trust-notes", trust_notes_,
           "use the groups, labels and variables that notes on the nodes claim");
    o.value("--reason", "TEXT", reason_, "reason to record with the job and in the nodes' history");
    o.flag("--plan", wish_.plan, "show what would be adopted without doing it");
    o.flag("--detach", detach_, "print the job id and exit without waiting");
    o.flag("-y,--yes", wish_.yes, "do not ask; trust all host keys, but no stored settings");
  }

  Result<int> run(Session& session) override {
    if (auto ok = read_address(); !ok) return fail(ok.error());
    if (asks() && !session.terminal.can_ask()) {
      return fail(Code::kInvalid, "usage",
                  "this needs a confirmation and there is no terminal to ask on",
                  "pass --yes, or preview the adoption with --plan");
    }
    auto found = login_.empty() ? look(session) : log_in_and_look(session);
    if (!found) return fail(found.error());
    if (found->is_null()) return wish_.plan ? kExitOk : kExitRefused;
    if (asks()) found = confirm_notes(session, *found);
    if (!found) return fail(found.error());
    return adopt(session, std::move(*found));
  }

 private:
  bool asks() const { return !wish_.plan && !wish_.yes; }

  Status read_address() {
    const auto refuse = [](std::string message, std::string hint) {
      return fail(Code::kInvalid, "usage", std::move(message), std::move(hint));
    };
    const auto targets = discover::parse_target(address_);
    if (!targets) return fail(targets.error());
    if (targets->size() != 1)
      return refuse("name one manager", "the other members are found through it");
    const discover::Target& target = targets->front();
    address_ = target.host;
    if (!target.user.empty()) login_ = target.user;
    if (target.port != 0) port_ = target.port;
    if (!login_.empty() && !is_user(login_))
      return refuse(std::format("--login: \"{}\" is not a user name", clean(login_)), "");
    if (port_ && !port_number(std::to_string(*port_)))
      return refuse("--ssh-port must be from 1 to 65535", "");
    if (!jump_.empty() && !read_login(jump_))
      return refuse(std::format("--jump: \"{}\" is not user@host:port", clean(jump_)), "");
    if (!login_.empty() ||
        (wish_.identity.empty() && !wish_.password_stdin && wish_.fingerprints.empty()))
      return {};
    return refuse("--identity, --password-stdin and --fingerprints belong to a login of yours",
                  "write the address as USER@" + address_);
  }

  Result<Json> fetch(Session& session, const Json& adoption) const {
    return session.get("/v1/adoptions/" + client::escape(text(adoption, "id")),
                       {{"trust_notes", trust_notes_ ? "true" : "false"}});
  }

  Result<Json> look(Session& session) const {
    // After a login, the controller's key goes only to machines whose host key was confirmed.
    Json body{{"address", address_}, {"known_only", !login_.empty()}};
    if (!wish_.controller_user.empty()) body["ssh_user"] = wish_.controller_user;
    if (port_) body["ssh_port"] = *port_;
    if (!jump_.empty()) body["jump"] = jump_;
    auto found = session.call("POST", "/v1/adoptions", body);
    if (found && !session.structured())
      session.note(std::format("looking at the swarm of {}", address_));
    while (found && text(*found, "state") == "running") {
      session.timer.sleep(kAdoptionPoll);
      found = fetch(session, *found);
    }
    if (!found || text(*found, "state") != "failed") return found;
    const Json& error = field(*found, "error");
    return fail(Code::kConflict, text(error, "code"), text(error, "message"), text(error, "hint"));
  }

  // Returns the rows of the machines, or null if the user has declined.
  Result<Json> log_in(Session& session, const std::set<std::string>& addresses, bool known) {
    Json rows;
    FirstContact wish = wish_;
    wish.known = known;
    wish.adopts = true;
    wish.rows = &rows;
    wish.passwords = &passwords_;
    for (const std::string& address : addresses) {
      discover::Target& target = wish.targets.emplace_back();
      target.user = login_;
      target.host = address;
      target.port = static_cast<int>(port_.value_or(0));
      target.jump = jump_;
    }
    if (auto done = make_first_contact(session, wish); !done) return fail(done.error());
    return rows;
  }

  static std::set<std::string> members_without_login(const Json& adoption) {
    std::set<std::string> out;
    for (const Json& member : members_found_as(adoption, "left_out")) {
      const std::string code = text(member, "code");
      for (const std::string& address : {text(member, "addr"), lower(text(member, "host_name"))}) {
        if (!is_addr(address) || (code != "not_asked" && code != "login_refused")) continue;
        out.insert(address);
        break;
      }
    }
    return out;
  }

  // Only the manager can name the other members, so it gets its login first. Returns null if the
  // command ends here.
  Result<Json> log_in_and_look(Session& session) {
    const auto rows = log_in(session, {address_}, false);
    if (!rows || rows->empty()) return rows ? Result<Json>(Json()) : rows;
    const Json& manager = rows->front();
    if (text(manager, "finding") == "unconfirmed" && wish_.plan) {
      if (session.structured()) session.data({{"machines", *rows}});
      session.next("nothing was done; the swarm can be looked at only after this login");
      return Json();
    }
    if (contains({"failed", "unconfirmed"}, text(manager, "finding")))
      return fail(Code::kRefused, "no_login", "the controller got no login at " + address_);
    if (!text(manager, "node").empty()) address_ = text(manager, "node");
    auto found = look(session);
    if (!found && found.error().reason == "login_refused" && !wish_.plan) {
      const auto again = log_in(session, {text(manager, "addr")}, true);
      if (!again || again->is_null()) return again;
      found = look(session);
    }
    if (!found) return found;
    const auto missing = members_without_login(*found);
    if (missing.empty()) return found;
    auto more = log_in(session, missing, true);
    if (!more && more.error().reason == "silent") {
      session.note("warning: " + more.error().message);
      return found;
    }
    if (!more || more->is_null()) return more;
    return wish_.plan ? found : look(session);
  }

  Result<Json> confirm_notes(Session& session, const Json& found) {
    const std::string claims = adoption_claims_text(found, viewport_of_question(session));
    if (claims.empty()) return found;
    session.terminal.err(claims);
    if (trust_notes_) return found;
    trust_notes_ = session.terminal.confirm("Use what these notes claim?");
    return trust_notes_ ? fetch(session, found) : Result<Json>(found);
  }

  void show(Session& session, const Json& found, const Json& plan) const {
    const Viewport viewport = asks() ? viewport_of_question(session) : viewport_of(session);
    std::string words = asks() ? "" : adoption_claims_text(found, viewport);
    if (!words.empty() && !trust_notes_) words += "They are not used without --trust-notes.\n";
    words += adoption_text(found, viewport);
    for (const std::string& note : texts(field(plan, "notes")))
      words += lines_text(viewport.paragraph("", note));
    if (asks()) {
      session.terminal.err(words);
    } else if (!session.structured() && !session.names_only()) {
      session.terminal.out(words);
    }
  }

  // Ends the command without a job.
  int report(Session& session, const Json& found, const std::vector<std::string>& nodes) const {
    const bool complete = members_found_as(found, "left_out").empty();
    if (session.structured()) {
      session.data(found);
    } else if (session.names_only()) {
      for (const std::string& node : nodes) session.line(node);
    } else if (nodes.empty()) {
      session.line(complete ? "There is nothing to adopt." : "No further member can be adopted.");
    } else {
      session.next("nothing was done; run it again without --plan to proceed");
    }
    return complete || wish_.plan ? kExitOk : kExitJobFailed;
  }

  Result<int> adopt(Session& session, Json found) const {
    std::vector<std::string> nodes;
    for (const Json& member : members_found_as(found, "new")) nodes.push_back(text(member, "node"));
    Json body{{"kind", "adopt"}, {"adoption", text(found, "id")}, {"trust_notes", trust_notes_}};
    if (!reason_.empty()) body["reason"] = reason_;
    const Result<Json> plan = nodes.empty() ? Result<Json>(Json()) : fetch_plan(session, body);
    if (!plan) return fail(plan.error());
    show(session, found, *plan);
    if (wish_.plan || nodes.empty()) {
      found["plan"] = *plan;
      return report(session, found, nodes);
    }
    if (asks() && !session.terminal.confirm(std::format("Adopt {}?", brief_names(nodes, 40)))) {
      session.note("nothing was adopted");
      return kExitRefused;
    }
    if (asks()) bind_to_plan(body, *plan);
    const bool shown = asks() || !session.structured();
    return start_job(session, body, detach_, shown ? field(*plan, "warnings") : Json());
  }

  FirstContact wish_;
  std::optional<discover::Passwords>
      passwords_;  // Both logins share them, so that one is typed once.
  std::string address_, login_, jump_, reason_;
  std::optional<int64_t> port_;
  bool trust_notes_ = false, detach_ = false;
};

}  // namespace

CommandPtr make_cluster_adopt(const JobKind& kind) {
  return std::make_unique<ClusterAdopt>(kind);
}

std::string after_adoption(Session&, const Json& job, const std::vector<std::string>&) {
  for (const Json& warning : field(job, "warnings")) {
    if (text(warning, "code") == "etcd_authority_lost") return "clusterctl cluster rotate etcd-ca";
  }
  return "clusterctl status shows the cluster, clusterctl workload pin STACK --override the pins "
         "for a stack with data";
}

}  // namespace clusterctl::cli
