// `cluster init`: this machine becomes the controller and, if asked, its own first node.
#include <algorithm>
#include <format>

#include "base/names.h"
#include "base/plain_names.h"
#include "base/ssh_key.h"
#include "base/strings.h"
#include "cli/commands/cluster/commands.h"
#include "cli/commands/cluster/first_step.h"
#include "cli/commands/cluster/own_node.h"
#include "cli/commands/join_token.h"
#include "cli/controller_url.h"
#include "cli/machine/controller_files.h"
#include "cli/machine/facts.h"
#include "cli/machine/joining.h"
#include "cli/machine/management.h"
#include "cli/machine/membership.h"
#include "cli/session.h"
#include "cli/text.h"
#include "client/curl_client.h"

namespace clusterctl::cli {
namespace {

constexpr std::chrono::milliseconds kReadyWait{60000}, kReadyPoll{200};
constexpr std::string_view kDefaultListen = "0.0.0.0:9007";
constexpr const char* kManagementUserName = "clusterctl";

class ClusterInit final : public Command {
 public:
  ClusterInit() : Command("init", "Make this machine the controller of a new cluster") {
    needs_server = false;
    details =
        "Run this as root. It creates the configuration, SSH key, state directory and systemd\n"
        "unit, starts the daemon, waits until it is ready, and prints the next step. Existing\n"
        "files are kept, so it is safe to run again. If you have a swarm already, go on with\n"
        "clusterctl cluster adopt.\n\n"
        "With --accept-policy, -q or -o json it also prints a command by which one machine can\n"
        "join, as clusterctl cluster token create --join does. In a new cluster, machines that\n"
        "join wait for clusterctl node accept unless you pass --accept-policy always.\n\n"
        "With --node, this machine also becomes a node. Commissioning it requires\n"
        "--controller-host, and gives the machine the node's name as its host name.\n\n"
        "Examples:\n"
        "  clusterctl cluster init --vip 10.0.0.100\n"
        "  clusterctl cluster init --node m1 --host-group manager --availability active";
  }

  void options(Options& o) override {
    o.value("--listen", "HOST:PORT", listen_,
            std::format("address to listen on (TLS unless loopback), or none for the Unix socket "
                        "only; default: {}",
                        kDefaultListen));
    o.value("--accept-policy", "WORD", policy_,
            "accept joining machines at once (always) or by node accept (manual); default for a "
            "new cluster: manual")
        .choices = {"always", "manual"};
    o.value("--cluster-name", "NAME", cluster_, "name of a new cluster; default: default");
    o.value("--vip,--virtual-address", "ADDRESS", vip_,
            "free address that the managers share (service_vip); several managers need one");
    o.value("--node", "NAME", node_, "also add this machine as a node with this name");
    o.value("--addr", "ADDRESS", addr_,
            "address at which nodes and clients reach this machine; default: that of its default "
            "route");
    o.value("-g,--host-group", "GROUP", group_, "with --node: the node's host group");
    o.value("--availability", "WORD", availability_, "with --node: active, pause or drain")
        .choices = {"active", "pause", "drain"};
    o.value("--config", "FILE", config_,
            std::format("configuration file; default: {}", kDefaultConfig));
    o.value("--state-dir", "DIR", state_dir_, "state directory; default: /var/lib/clusterctl");
    o.value("--socket", "PATH", socket_,
            "Unix socket for a new configuration; default: /run/clusterctl/clusterctl.sock");
    o.flag("--no-start", no_start_, "print how to start the daemon instead of starting it");
    o.value("--root", "DIR", root_,
            "with --node: treat this directory as the node's root file system");
  }

  Result<int> run(Session& session) override {
    if (auto ok = require_root(root_); !ok) return fail(ok.error());
    if (node_.empty() && (!group_.empty() || !availability_.empty()))
      return fail(Code::kInvalid, "usage", "--host-group and --availability require --node",
                  "clusterctl cluster init --help");
    if (auto ok = check_no_member(); !ok) return fail(ok.error());
    if (addr_.empty()) addr_ = primary_address();
    // Validate everything before writing anything.
    if (auto ok = check_vip_option(vip_, addr_); !ok) return fail(ok.error());
    auto setup = plan_controller(requested_options());
    if (!setup) return fail(setup.error());
    if (auto ok = check_own_machine(); !ok) return fail(ok.error());
    auto rest = connect(session, *setup);
    if (!rest) return fail(rest.error());
    const bool runs = send(**rest, "GET", "/readyz").has_value();
    if (!runs && is_in_group(*setup)) {
      return fail(Code::kConflict, "member", "this machine is a controller of a group",
                  "run this on the leader, which clusterctl controller ls shows");
    }
    if (auto ok = runs ? check_running(*setup) : check_controller(*setup); !ok)
      return fail(ok.error());
    std::vector<std::string> done;
    const auto written = write_controller(*setup, runs ? "" : first_policy(), done);
    for (const std::string& what : done) tell(session, what);
    if (!written) return fail(written.error());
    if (!runs) {
      if (auto ok = start(session, *setup, **rest); !ok) return fail(ok.error());
    }
    if (auto ok = set_first_vip(**rest, vip_); !ok) return fail(ok.error());
    if (auto ok = add_own_node(session, **rest); !ok) return fail(ok.error());
    if (auto ok = set_policy(**rest); !ok) return fail(ok.error());
    return show(session, *setup, **rest);
  }

 private:
  static void tell(Session& session, const std::string& what) {
    if (!session.structured() && !session.names_only()) session.line(what);
  }

  ControllerOptions requested_options() const {
    std::error_code ec;
    ControllerOptions requested_options{config_, state_dir_, socket_, listen_, cluster_, {}};
    if (listen_ == "none") requested_options.listen.clear();
    if (listen_.empty() && !fs::exists(config_, ec)) requested_options.listen = kDefaultListen;
    if (!addr_.empty()) requested_options.names.push_back(addr_);
    if (auto facts = read_machine_facts("/"); facts && !facts->name.empty())
      requested_options.names.push_back(facts->name);
    return requested_options;
  }

  // By default, joining machines need an operator's approval.
  std::string first_policy() const { return policy_.empty() ? "manual" : policy_; }

  // A node has one controller.
  Status check_no_member() const {
    if (node_.empty()) return {};
    const auto member = read_membership(root_);
    if (!member) return fail(member.error());
    if (*member) return fail(still_member(**member));
    return {};
  }

  Status check_own_machine() const {
    if (node_.empty()) return {};
    if (!is_name(node_))
      return fail(Code::kInvalid, "bad_name",
                  std::format("--node: \"{}\" is not a node name", node_),
                  "lower case letters, digits, dots and hyphens, at most 63");
    if (addr_.empty())
      return fail(Code::kInvalid, "usage", "cannot determine this machine's address",
                  "pass the address at which nodes reach it: --addr ADDRESS");
    if (auto facts = read_machine_facts(root_); !facts) return fail(facts.error());
    return {};
  }

  // Rejects a running daemon that uses another state directory, since it would ignore these files.
  static Status check_running(const ControllerSetup& setup) {
    if (has_state(setup)) return {};
    return fail(Code::kConflict, "other_state",
                std::format("a daemon is running at unix:{}, but its state is not in {}",
                            setup.socket.string(), setup.state_dir.string()),
                "give the --config and --state-dir that it was started with, or another --socket");
  }

  static Result<client::Response> send(client::RestClient& rest, const std::string& method,
                                       const std::string& path, Json body = nullptr,
                                       client::KeepGoing keep_going = nullptr) {
    client::Request request{method, path, {}, std::nullopt, {}, std::move(keep_going)};
    if (!body.is_null()) request.body = std::move(body);
    return rest.send(request);
  }

  static Result<std::unique_ptr<client::RestClient>> connect(Session& session,
                                                             const ControllerSetup& setup) {
    client::Settings settings;
    settings.user_agent = "clusterctl/" + session.version;
    auto endpoint = client::parse_endpoint("unix:" + setup.socket.string());
    if (!endpoint) return fail(endpoint.error());
    settings.endpoints = {std::move(*endpoint)};
    return session.connect(std::move(settings));
  }

  Status start(Session& session, const ControllerSetup& setup, client::RestClient& rest) const {
    // Check again, now that the SSH key exists.
    ControllerSetup written = setup;
    written.text.clear();
    if (auto ok = check_controller(written); !ok) return ok;
    if (no_start_ || !has_systemd()) {
      return fail(
          Code::kUnavailable, "not_started",
          no_start_ ? "the daemon is not running yet" : "there is no systemd to start the daemon",
          std::format("start it: {}; then run this command again", start_command(setup)));
    }
    std::vector<std::string> done;
    auto started = start_by_systemd(setup, done);
    for (const std::string& what : done) tell(session, what);
    if (!started) return started;
    const auto end = session.timer.now() + kReadyWait;
    for (;;) {
      auto ready = send(rest, "GET", "/readyz");
      if (ready) return {};
      if (session.timer.now() > end)
        return fail(Code::kUnavailable, "not_ready",
                    "the daemon is not ready: " + ready.error().message,
                    "see journalctl -u clusterctl for the cause, then run this command again");
      session.timer.sleep(kReadyPoll);
    }
  }

  // Changes the policy of an existing cluster only if the option was given.
  Status set_policy(client::RestClient& rest) const {
    if (policy_.empty()) return {};
    const auto done = send(rest, "PATCH", "/v1/cluster", {{"accept_policy", policy_}});
    if (!done) return fail(done.error());
    return {};
  }

  // Reports options that contradict the existing node instead of ignoring them.
  Status check_known(const Json& spec) const {
    if (text(spec, "addr") != addr_)
      return fail(Code::kConflict, "name_taken",
                  std::format("{} is already a node, at {}", node_, text(spec, "addr")),
                  "choose another name");
    const std::string group = plain_name(NameOf::kHostGroup, text(spec, "host_group")),
                      availability = text(spec, "availability");
    if ((group_.empty() || plain_name(NameOf::kHostGroup, group_) == group) &&
        (availability_.empty() || availability_ == availability))
      return {};
    return fail(Code::kConflict, "name_taken",
                std::format("{} is already a node, with host group {} and availability {}", node_,
                            group.empty() ? "(none)" : group, availability),
                "omit --host-group and --availability; change them with clusterctl node update, "
                "node activate, node pause or node drain");
  }

  Status add_own_node(Session& session, client::RestClient& rest) {
    if (node_.empty()) return {};
    auto lock = MachineLock::acquire(root_);
    if (!lock) return fail(lock.error());
    const auto undone = undo_leftover(root_);
    if (!undone) return fail(undone.error());
    if (!undone->empty()) session.note(*undone);
    auto known = send(rest, "GET", "/v1/nodes/" + client::escape(node_));
    if (!known && known.error().code != Code::kNotFound) return fail(known.error());
    if (known) {
      record_ = std::move(known->json);
      if (auto ok = check_known(field(record_, "spec")); !ok) return ok;
      // Leave access alone if the operator configured another SSH user.
      if (text(field(field(record_, "spec"), "ssh"), "user") != kManagementUserName) return {};
    } else if (const auto facts = read_machine_facts(root_)) {
      keeps_host_name_ = !allows_rename(session, facts->name, node_);
    }
    auto key = public_key(rest);
    if (!key) return fail(key.error());
    const auto prepared =
        prepare_management({root_, kManagementUserName, *key, "clusterctl-controller"});
    if (!prepared) return fail(prepared.error());
    session.terminal.watch_termination(true);
    auto entered = enter(session, rest, *prepared);
    session.terminal.watch_termination(false);
    if (!entered) return entered;
    for (const MachineStep& s : prepared->steps) tell(session, "done: " + s.what);
    if (!known) tell(session, std::format("this machine is node {}", text(record_, "name")));
    return {};
  }

  // Grants the daemon access and adds this machine as a node, or rolls back on failure.
  Status enter(Session& session, client::RestClient& rest, const Preparation& prepared) {
    auto facts = read_machine_facts(root_);
    if (!facts) return fail(facts.error());
    if (auto begun = begin_joining(rest.server(), prepared); !begun) return fail(begun.error());
    if (!record_.is_null()) return finish_joining(root_);
    Json spec{{"addr", addr_},
              {"acceptance", "accepted"},
              {"ssh", {{"user", kManagementUserName}, {"host_key", preferred(facts->host_keys)}}}};
    if (!group_.empty()) spec["host_group"] = group_;
    if (!availability_.empty()) spec["availability"] = availability_;
    if (keeps_host_name_) spec["vars"] = {{"base_set_host_name", false}};
    auto added = send(rest, "POST", "/v1/nodes", {{"name", node_}, {"spec", std::move(spec)}},
                      [&session] { return !session.terminal.interrupted(); });
    if (added) {
      record_ = std::move(added->json);
      return finish_joining(root_);
    }
    Error error = added.error();
    if (error.reason == "interrupted") {
      error.code = Code::kConflict;
      error.message = "stopped by a signal: the changes to this machine were undone";
      error.hint = "run the same command again to continue";
    }
    if (auto undone = abandon_joining(prepared); !undone) {
      error.message += "; " + undone.error().message;
      error.hint = undone.error().hint;
    }
    return fail(std::move(error));
  }

  static std::string preferred(const std::vector<std::string>& keys) {
    for (const std::string& key : keys) {
      if (key.starts_with("ssh-ed25519 ")) return key;
    }
    return keys.front();
  }

  static Result<std::string> public_key(client::RestClient& rest) {
    const auto cluster = send(rest, "GET", "/v1/cluster");
    if (!cluster) return fail(cluster.error());
    std::string key = text(cluster->json, "ssh_public_key");
    if (key.empty())
      return fail(Code::kConflict, "no_ssh_key", "the daemon has no SSH key",
                  "set ssh.private_key in its configuration and restart it");
    return key;
  }

  // Returns a warning if other machines cannot reach the address in the join command.
  static std::string loopback_warning(const ControllerSetup& setup) {
    if (setup.listen.empty() || !is_loopback_listen(setup.listen)) return "";
    return std::format(
        "no other machine reaches {}: set listen.tcp to {} in {} (this turns TLS on), restart the "
        "daemon, then run this command again",
        setup.listen, kDefaultListen, setup.config.string());
  }

  static std::string acceptance(const std::string& policy) {
    return policy == "manual"
               ? "machines that join wait for clusterctl node accept"
               : "machines that join are accepted at once (--accept-policy manual makes them wait)";
  }

  Result<int> show(Session& session, const ControllerSetup& setup, client::RestClient& rest) const {
    const std::string address = listener_url(setup, addr_), warning = loopback_warning(setup);
    const auto cluster = send(rest, "GET", "/v1/cluster");
    if (!cluster) return fail(cluster.error());
    Json out{{"accept_policy", text(cluster->json, "accept_policy")},
             {"socket", setup.socket.string()},
             {"config", setup.config.string()}};
    const bool asks_for_token = !policy_.empty() || session.structured() || session.names_only();
    if (!address.empty() && asks_for_token) {
      const auto token = send(rest, "POST", "/v1/join-tokens", Json::object());
      if (!token) return fail(token.error());
      const std::string given = text(token->json, "token");
      out["url"] = address;
      out["token"] = given;
      out["ca_fingerprint"] = given.substr(std::min<size_t>(7, given.size()), 64);
      out["expires"] = text(token->json, "expires");
      out["join"] = join_line(address, given);
      if (const std::string line = install_line(address, token->json); !line.empty())
        out["install"] = line;
    }
    if (const std::string missing = missing_ansible(); !missing.empty()) session.note(missing);
    if (!warning.empty()) session.note("warning: " + warning);
    if (session.structured()) {
      session.data(out);
      return kExitOk;
    }
    if (session.names_only()) {
      session.line(text(out, "join"));
      return kExitOk;
    }
    session.line(std::format("the controller is ready: unix:{}", setup.socket.string()));
    if (address.empty()) {
      session.line("it listens on its socket only: no machine can join (listen.tcp)");
    } else if (asks_for_token) {
      session.line(std::format("authority: {}", text(out, "ca_fingerprint")));
      session.line(std::format("on a new machine, run as root (valid once, until {}):",
                               short_time(field(out, "expires"))));
      if (out.contains("install")) {
        session.line("  " + text(out, "install"));
        session.line("or, if it has clusterctl already:");
      }
      session.line("  " + text(out, "join"));
      session.line(acceptance(text(out, "accept_policy")));
    }
    if (!vip_.empty()) session.line("the managers will share the address " + vip_);
    print_step_after_init(session, root_, node_, record_);
    return kExitOk;
  }

  std::string listen_, policy_, cluster_, vip_, node_, addr_, group_, availability_,
      config_ = kDefaultConfig, state_dir_, socket_, root_ = "/";
  bool no_start_ = false, keeps_host_name_ = false;
  Json record_;  // this machine's node record, if any
};

}  // namespace

CommandPtr make_cluster_init() {
  return std::make_unique<ClusterInit>();
}

}  // namespace clusterctl::cli
