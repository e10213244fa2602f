// The command `cluster join`, which runs on the machine that becomes a node.
#include <format>
#include <tuple>

#include "access/join_token.h"
#include "base/host_name.h"
#include "base/ssh_key.h"
#include "base/strings.h"
#include "cli/commands/cluster/commands.h"
#include "cli/commands/cluster/own_node.h"
#include "cli/commands/join_token.h"
#include "cli/commands/vars.h"
#include "cli/controller_url.h"
#include "cli/machine/facts.h"
#include "cli/machine/joining.h"
#include "cli/machine/management.h"
#include "cli/machine/membership.h"
#include "cli/pinned_controller.h"
#include "cli/session.h"
#include "cli/text.h"

namespace clusterctl::cli {
namespace {

class ClusterJoin final : public Command {
 public:
  ClusterJoin() : Command("join", "Join this machine to a cluster as a node") {
    needs_server = false;
    details =
        "Run this as root on the new machine. On the controller, clusterctl cluster init and\n"
        "clusterctl cluster token create --join print the complete command.\n\n"
        "The machine reports its name, address, serial number, network cards and SSH host keys,\n"
        "and authorises the controller's SSH key for a dedicated user with sudo rights. A join\n"
        "is all or nothing. If it is interrupted, its changes are undone, either at once or by\n"
        "the next cluster join or cluster leave.\n\n"
        "The host group, capabilities and labels are only a request. An operator grants them\n"
        "with clusterctl node accept.\n\n"
        "Example:\n"
        "  clusterctl cluster join https://10.0.0.1:9007 --token CCTJ-1-…";
  }

  void options(Options& o) override {
    o.argument("URL", url_,
               "address of the controller: https://HOST:PORT; commas separate several");
    o.value("--token", "TOKEN", token_,
            "join token; @FILE reads it from a file, - from standard input")
        .required = true;
    o.value("--name", "NAME", name_, "name of the node; default: the host name");
    o.value("--addr", "ADDRESS", addr_,
            "address at which the controller reaches this machine; default: the one used to "
            "connect to the controller");
    o.number("--ssh-port", "PORT", port_, "this machine's SSH port; default: 22");
    o.value("--user", "NAME", user_,
            "user that the controller logs in as, created if missing; default: clusterctl");
    o.value("-g,--host-group", "GROUP", group_, "host group to request");
    o.list("--capability,--capabilities", "NAME", capabilities_, "capabilities to request", true);
    o.list("--label", "K=V", labels_, "label to request");
    o.flag("--dry-run", dry_run_,
           "check with the controller and show the steps without changing anything");
    o.value("--root", "DIR", root_,
            "treat this directory as the root file system, e.g. for an image");
  }

  Result<int> run(Session& session) override {
    if (auto ok = require_root(root_); !ok) return fail(ok.error());
    if (auto ok = read_arguments(); !ok) return fail(ok.error());
    auto lock = MachineLock::acquire(root_);
    if (!lock) return fail(lock.error());
    auto before = read_membership(root_);
    if (!before) return fail(before.error());
    if (auto ok = handle_previous_join(session, *before); !ok) return fail(ok.error());
    auto rest = connect_pinned(session, endpoints_, parsed_.ca);
    if (!rest) return fail(rest.error());
    auto body = announcement();
    if (!body) return fail(body.error());
    (*body)["dry_run"] = true;
    const auto offer = post(**rest, "/v1/join", *body);
    if (!offer && !dry_run_) report_conflict(**rest, *body, offer.error());
    if (!offer) return refused(session, **rest, *before, offer.error());
    const std::string cluster = text(field(*offer, "cluster"), "id");
    if (*before && (*before)->cluster != cluster) return fail(still_member(**before));
    const ManagementAccess login{root_, user_, text(*offer, "public_key"),
                                 "clusterctl-" + (cluster.empty() ? "controller" : cluster)};
    const auto prepared = prepare_management(login);
    if (!prepared) return fail(prepared.error());
    if (dry_run_) return show_offer(session, *body, *offer, prepared->steps);
    if (auto ok = confirm_name(session, *offer); !ok) return fail(ok.error());
    body->erase("dry_run");
    session.terminal.watch_termination(true);
    auto joined = join_or_roll_back(session, **rest, *body, *prepared, *before);
    session.terminal.watch_termination(false);
    if (!joined) return refused(session, **rest, *before, joined.error());
    return show_joined(session, *joined, prepared->steps);
  }

 private:
  // Rolls back an interrupted join, and reuses the SSH user of a completed one.
  Status handle_previous_join(Session& session, const std::optional<Membership>& before) {
    if (dry_run_) {
      const auto left = find_leftover(root_);
      if (!left) return fail(left.error());
      if (*left)
        session.note("an interrupted join left changes behind; they would be undone first");
    } else {
      const auto undone = undo_leftover(root_);
      if (!undone) return fail(undone.error());
      if (!undone->empty()) session.note(*undone);
    }
    if (before && !user_.empty() && user_ != before->user)
      return fail(Code::kConflict, "member",
                  std::format("the controller already logs in to this machine as {}", before->user),
                  "omit --user, or run clusterctl cluster leave first");
    if (user_.empty()) user_ = before ? before->user : "clusterctl";
    return {};
  }

  Status confirm_name(Session& session, const Json& offer) const {
    if (name_.empty() || text(offer, "finding") != "new") return {};
    const auto facts = read_machine_facts(root_);
    if (!facts || allows_rename(session, facts->name, name_)) return {};
    return fail(Code::kRefused, "declined", "nothing was done",
                "omit --name, so that the node gets the machine's name");
  }

  // The controller records nothing of a dry run, so only the real request reaches its operators.
  static void report_conflict(client::RestClient& rest, Json body, const Error& refusal) {
    if (refusal.code != Code::kConflict) return;
    body.erase("dry_run");
    std::ignore = post(rest, "/v1/join", body);
  }

  // Checks that no operator has removed or rejected the node since it joined.
  static bool is_known(client::RestClient& rest, const Membership& m) {
    const auto left =
        post(rest, "/v1/join/leave", {{"node", m.id}, {"secret", m.secret}, {"dry_run", true}});
    return left && field(*left, "left") == false;
  }

  // A used or expired token is not an error for a machine that is already a member.
  Result<int> refused(Session& session, client::RestClient& rest,
                      const std::optional<Membership>& m, const Error& why) const {
    const bool ended = why.reason == "join_token_used" || why.reason == "join_token_expired";
    // A controller without a CA is identified by its address alone.
    const bool member =
        m && m->ca == parsed_.ca && (m->ca != access::no_authority() || m->server == endpoint_.url);
    if (!ended || !member || !is_known(rest, *m)) return fail(why);
    const std::string message =
        std::format("this machine is node {} of {} already", m->node, m->cluster_name);
    if (session.structured()) {
      session.data({{"node", m->node},
                    {"id", m->id},
                    {"finding", "known"},
                    {"message", message},
                    {"cluster", {{"id", m->cluster}, {"name", m->cluster_name}}}});
    } else {
      session.line(session.names_only()
                       ? m->node
                       : std::format("{} (nothing was changed: {})", message, why.message));
    }
    return kExitOk;
  }

  // Prepares the machine, registers it and saves the membership, or rolls all of that back.
  Result<Json> join_or_roll_back(Session& session, client::RestClient& rest, const Json& body,
                                 const Preparation& prepared,
                                 const std::optional<Membership>& before) const {
    const auto attempt = begin_joining(endpoint_.url, prepared);
    if (!attempt) return fail(attempt.error());
    const auto go_on = [&session] { return !session.terminal.interrupted(); };
    auto joined = go_on() ? post(rest, "/v1/join", body, go_on)
                          : Result<Json>(fail(Code::kConflict, "interrupted", "interrupted"));
    if (!joined) return fail(undone(prepared, explained(joined.error())));
    const Membership now{endpoint_.url,
                         parsed_.ca,
                         text(field(*joined, "cluster"), "id"),
                         text(field(*joined, "cluster"), "name"),
                         text(*joined, "node"),
                         text(*joined, "id"),
                         text(*joined, "leave_secret"),
                         user_,
                         prepared.login.public_key,
                         prepared.makes_user || (before && before->made_user),
                         *attempt,
                         rest.controllers()};
    if (auto written = write_membership(root_, now); !written) {
      // The membership could not be saved, so withdraw the registration.
      (void)post(rest, "/v1/join/leave", {{"node", now.id}, {"secret", now.secret}});
      return fail(undone(prepared, written.error()));
    }
    if (auto done = finish_joining(root_); !done) return fail(done.error());
    return joined;
  }

  static Error undone(const Preparation& prepared, Error error) {
    const auto done = abandon_joining(prepared);
    if (done) return error;
    error.message += "; " + done.error().message;
    error.hint = done.error().hint;
    return error;
  }

  Status read_arguments() {
    auto given = read_token_option(token_);
    if (!given) return fail(given.error());
    token_ = std::move(*given);
    auto parsed = access::parse_join_token(token_);
    if (!parsed) return fail(parsed.error());
    parsed_ = std::move(*parsed);
    for (const std::string& url : split(url_, ',')) {
      auto endpoint = client::parse_endpoint(url);
      if (!endpoint) return fail(endpoint.error());
      if (!endpoint->socket.empty())
        return fail(Code::kInvalid, "usage", "joining needs a network address, not a Unix socket",
                    "to add the controller's own machine, run clusterctl cluster init --node NAME");
      endpoints_.push_back(std::move(*endpoint));
    }
    endpoint_ = endpoints_.front();
    return {};
  }

  Result<Json> announcement() const {
    auto facts = read_machine_facts(root_);
    if (!facts) return fail(facts.error());
    auto labels = parse_labels(labels_, false);
    if (!labels) return fail(labels.error());
    std::string addr = addr_;
    if (addr.empty()) {
      const auto [host, port] = host_and_port(endpoint_.url);
      auto own = address_towards(host, port);
      if (!own) return fail(own.error());
      addr = std::move(*own);
      if (addr.starts_with("127.") || addr == "::1")
        return fail(
            Code::kInvalid, "usage",
            std::format("this machine connects to {} from {}, which other machines cannot reach",
                        endpoint_.name, addr),
            "give its address with --addr");
    }
    Json requested = Json::object();
    if (!group_.empty()) requested["host_group"] = group_;
    if (!capabilities_.empty()) requested["capabilities"] = capabilities_;
    if (!labels->empty()) requested["labels"] = *labels;
    return Json{{"token", token_},
                {"name", name_.empty() ? facts->name : name_},
                {"addr", addr},
                {"user", user_},
                {"ssh_port", port_.value_or(22)},
                {"serial", facts->serial},
                {"uuid", facts->uuid},
                {"macs", facts->macs},
                {"host_keys", facts->host_keys},
                {"os", facts->os},
                {"requested", std::move(requested)}};
  }

  // Adds a hint to errors after which the controller may or may not have received the request.
  static Error explained(Error error) {
    constexpr const char* kMayKnow =
        "the controller may have registered this machine: check with clusterctl node ls there; "
        "joining again with a new token is safe";
    if (error.reason == "connection_lost") error.hint = kMayKnow;
    if (error.reason == "interrupted") {
      error.code = Code::kConflict;
      error.message = "stopped by a signal: the changes to this machine were undone";
      error.hint = kMayKnow;
    }
    return error;
  }

  static std::string fingerprints(const Json& body) {
    std::vector<std::string> out;
    for (const std::string& key : texts(field(body, "host_keys")))
      out.push_back(ssh_fingerprint(key));
    return join(out, " ");
  }

  Result<int> show_offer(Session& session, const Json& body, const Json& offer,
                         const std::vector<MachineStep>& steps) const {
    Json todo = Json::array();
    for (const MachineStep& s : steps) todo.push_back(s.what);
    if (session.structured()) {
      Json announced = body;
      announced.erase("token");
      announced.erase("dry_run");
      session.data({{"announcement", announced}, {"answer", offer}, {"steps", todo}});
      return kExitOk;
    }
    session.line(std::format("the controller would say: {}", text(offer, "message")));
    for (const auto& [what, key] : {std::pair{"name", "name"},
                                    {"address", "addr"},
                                    {"serial", "serial"},
                                    {"uuid", "uuid"},
                                    {"os", "os"}}) {
      if (const std::string value = text(body, key); !value.empty())
        session.line(std::format("  {:<9} {}", what, value));
    }
    session.line(std::format("  {:<9} {}", "host keys", fingerprints(body)));
    for (const Json& s : todo) session.line(std::format("would {}", text(s)));
    session.line("nothing was done");
    return kExitOk;
  }

  Result<int> show_joined(Session& session, const Json& joined,
                          const std::vector<MachineStep>& steps) const {
    if (session.structured()) {
      Json shown = joined;
      shown.erase("leave_secret");
      session.data(shown);
      return kExitOk;
    }
    if (session.names_only()) {
      session.line(text(joined, "node"));
      return kExitOk;
    }
    for (const MachineStep& s : steps) session.line(std::format("done: {}", s.what));
    session.line(std::format("{} (id {}, {})", text(joined, "message"), text(joined, "id"),
                             text(joined, "acceptance")));
    std::vector<std::string> shown;
    if (auto facts = read_machine_facts(root_)) {
      for (const std::string& key : facts->host_keys) shown.push_back(ssh_fingerprint(key));
    }
    session.line(std::format("host keys: {}", join(shown, " ")));
    if (const std::string next = text(joined, "next"); !next.empty())
      session.next("on the controller: " + next);
    return kExitOk;
  }

  std::string url_, token_, name_, addr_, user_, group_, root_ = "/";
  std::vector<std::string> labels_, capabilities_;
  std::optional<int64_t> port_;
  bool dry_run_ = false;
  access::JoinTokenText parsed_;
  std::vector<client::Endpoint> endpoints_;
  client::Endpoint endpoint_;  // the first of them
};

}  // namespace

CommandPtr make_cluster_join() {
  return std::make_unique<ClusterJoin>();
}

}  // namespace clusterctl::cli
