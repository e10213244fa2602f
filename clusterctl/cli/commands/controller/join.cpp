// The command `controller join`, which runs on the machine that becomes a standby.
#include <unistd.h>

#include <format>
#include <tuple>

#include "base/group_mark.h"
#include "base/strings.h"
#include "cli/commands/controller/group.h"
#include "cli/commands/join_token.h"
#include "cli/controller_url.h"
#include "cli/machine/etcd_program.h"
#include "cli/machine/facts.h"
#include "cli/machine/management.h"
#include "cli/machine/program.h"
#include "cli/machine/standby_files.h"
#include "cli/pinned_controller.h"
#include "cli/text.h"
#include "client/server_trust.h"
#include "lead/etcd_version.h"
#include "lead/own_disk.h"

namespace clusterctl::cli {
namespace {

constexpr std::chrono::minutes kTurnWait{5}, kVoteWait{2};
constexpr std::chrono::seconds kTurnPoll{1};

std::string short_host_name() {
  char name[256] = {};
  if (::gethostname(name, sizeof name - 1) != 0) return "";
  const std::string full = lower(name);
  return full.substr(0, full.find('.'));
}

class ControllerJoin final : public Command {
 public:
  ControllerJoin() : Command("join", "Make this machine a standby of a controller") {
    needs_server = false;
    details =
        "Run this as root on the new controller. On the leader, clusterctl controller enable and\n"
        "clusterctl controller token print the complete command.\n\n"
        "It installs Debian's etcd-server if etcd is missing, copies the leader's keys and its\n"
        "configuration, starts the daemon, and waits until this controller has a vote. It keeps a\n"
        "configuration that exists. A join that fails removes what it wrote, and can be "
        "repeated.\n\n"
        "Example:\n"
        "  clusterctl controller join https://10.0.0.1:9007 --token @FILE --fingerprint SHA256";
  }

  void options(Options& o) override {
    o.argument("URL", url_, "address of the leader: https://HOST:PORT");
    o.value("--token", "TOKEN", token_,
            "token for controllers; @FILE reads it from a file, - from standard input")
        .required = true;
    o.value("--fingerprint", "SHA256", fingerprint_, "fingerprint of the leader's CA");
    member_.declare(o, "the one used to connect to the leader");
    o.value("--config", "FILE", config_,
            std::format("configuration file; default: {}", kDefaultConfig));
    o.value("--state-dir", "DIR", state_dir_, "state directory; default: /var/lib/clusterctl");
    o.value("--socket", "PATH", socket_,
            "Unix socket for a new configuration; default: the same as the leader's");
    o.flag("--no-start", no_start_, "print how to start the daemon instead of starting it");
  }

  Result<int> run(Session& session) override {
    if (auto ok = read_arguments(); !ok) return fail(ok.error());
    const auto planned = plan_controller({config_, state_dir_, socket_, "", "", {}});
    if (!planned) return fail(planned.error());
    if (auto ok = check_machine(session, *planned); !ok) return fail(ok.error());
    if (auto ok = lead::check_room_for_etcd(planned->state_dir); !ok) return fail(ok.error());
    if (auto ok = install_etcd([&](const auto& what) { tell_step(session, what); }); !ok)
      return fail(ok.error());
    session.terminal.watch_termination(true);
    auto code = join_group(session, *planned);
    session.terminal.watch_termination(false);
    return code;
  }

 private:
  Status read_arguments() {
    if (auto ok = member_.check(); !ok) return ok;
    auto endpoint = client::parse_endpoint(url_);
    if (!endpoint) return fail(endpoint.error());
    endpoint_ = std::move(*endpoint);
    if (!endpoint_.socket.empty()) {
      return fail(Code::kInvalid, "usage", "joining needs a network address, not a Unix socket",
                  "clusterctl controller token on the leader prints the command");
    }
    auto token = read_token_option(token_);
    if (!token) return fail(token.error());
    token_ = std::move(*token);
    if (auto ok = read_fingerprint(); !ok) return ok;
    if (member_.name.empty()) member_.name = short_host_name();
    if (!member_.address.empty()) return member_.check();
    const auto [host, port] = host_and_port(endpoint_.url);
    auto own = address_towards(host, port);
    if (!own) return fail(own.error());
    member_.address = std::move(*own);
    return member_.check();
  }

  Status read_fingerprint() {
    if (fingerprint_.empty()) {
      if (!endpoint_.url.starts_with("https://")) return {};
      return fail(Code::kInvalid, "usage", "the leader cannot be recognised without --fingerprint",
                  "paste the whole line that clusterctl controller token prints on the leader");
    }
    auto pin = client::parse_fingerprint(fingerprint_);
    if (!pin) return fail(pin.error());
    fingerprint_ = std::move(*pin);
    return {};
  }

  static Result<std::unique_ptr<client::RestClient>> own_daemon(Session& session,
                                                                const ControllerSetup& setup) {
    const auto endpoint = client::parse_endpoint("unix:" + setup.socket.string());
    if (!endpoint) return fail(endpoint.error());
    return connect_pinned(session, *endpoint, "");
  }

  // The client would wait for a missing socket if a former group has left its mark beside it.
  static bool daemon_answers(Session& session, const ControllerSetup& setup) {
    std::error_code ec;
    const auto own = own_daemon(session, setup);
    if (!own || !fs::exists(setup.socket, ec)) return false;
    const auto answer = (*own)->send({"GET", kControllersPath, {}, std::nullopt, {}});
    return answer || answer.error().reason != "unreachable";
  }

  // The leader reserves a place in the group as soon as it is asked, so all checks come first.
  Status check_machine(Session& session, const ControllerSetup& setup) const {
    std::string root = "/";
    if (auto ok = no_start_ ? Status() : require_root(root); !ok) return ok;
    if (auto ok = check_no_controller(setup); !ok) return ok;
    if (daemon_answers(session, setup)) {
      return fail(Code::kConflict, "second_daemon",
                  std::format("a daemon is running at unix:{}", setup.socket.string()),
                  "stop it first, or join on another machine");
    }
    if (no_start_) return {};
    if (!has_systemd()) {
      return fail(Code::kConflict, "no_systemd", "there is no systemd to start the daemon",
                  "add --no-start, and start it yourself");
    }
    for (const int64_t port : {member_.client_port.value_or(kGroupClientPort),
                               member_.peer_port.value_or(kGroupPeerPort)}) {
      if (auto ok = check_free_port(member_.address, port); !ok) return ok;
    }
    return {};
  }

  // etcd takes one new member at a time.
  Result<Json> ask_leader(Session& session) const {
    const auto rest = connect_pinned(session, endpoint_, fingerprint_);
    if (!rest) return fail(rest.error());
    Json body = member_.body();
    body["version"] = session.version;
    body["etcd_version"] = lead::installed_etcd_version();
    const auto go_on = [&] { return !session.terminal.interrupted(); };
    client::Request request{"POST", std::string(kControllersPath) + "/join", {}, {}, {}, go_on};
    request.body = std::move(body);
    request.headers["Authorization"] = "Bearer " + token_;
    const auto end = session.timer.now() + kTurnWait;
    for (bool first = true;; first = false) {
      auto answer = (*rest)->send(request);
      if (answer && field(answer->json, "group").is_object()) return std::move(answer->json);
      if (answer) return fail(client::foreign_answer(endpoint_.name, "\"group\" is missing"));
      Error error = answer.error();
      if (error.code == Code::kUnauthenticated)
        error.hint = "clusterctl controller token on the leader prints a new line";
      if (error.reason != "learner_pending" || session.timer.now() > end || !go_on())
        return fail(std::move(error));
      if (first) tell_step(session, "waiting, because " + error.line());
      session.timer.sleep(kTurnPoll);
    }
  }

  Result<int> join_group(Session& session, const ControllerSetup& planned) const {
    const auto answer = ask_leader(session);
    if (!answer) return fail(answer.error());
    StandbyFiles files(planned, member_.address, !socket_.empty());
    std::vector<std::string> done;
    if (auto ok = files.write(*answer, done); !ok) return fail(ok.error());
    const auto setup = plan_controller({config_, planned.state_dir, {}, "", "", {}});
    if (!setup) return fail(setup.error());
    if (auto ok = check_controller(*setup); !ok) return fail(ok.error());
    for (const std::string& what : done) tell_step(session, what);
    if (const std::string missing = missing_ansible(); !missing.empty()) session.note(missing);
    if (no_start_) {
      files.keep();
      return show(session, *setup, nullptr);
    }
    const auto group = start(session, *setup);
    if (!group) return fail(give_up(group.error(), *setup, files));
    files.keep();
    return show(session, *setup, *group);
  }

  Result<Json> start(Session& session, const ControllerSetup& setup) const {
    std::vector<std::string> done;
    Status started = write_etcd_unit(done);
    if (started) started = start_by_systemd(setup, done);
    for (const std::string& what : done) tell_step(session, what);
    if (!started) return fail(started.error());
    const auto own = own_daemon(session, setup);
    if (!own) return fail(own.error());
    bool answers = false;
    auto group = wait_for_group(session, **own, kVoteWait, [&](const Json& now) {
      answers = true;
      return field(controller_named(now, member_.name), "voter") == true;
    });
    if (group || group.error().reason != "timeout" || !answers) return group;
    return fail(Code::kUnavailable, "no_vote", member_.name + " has not caught up with the leader",
                std::format("let the controllers reach each other on the ports {} and {}, then "
                            "run this command again",
                            member_.client_port.value_or(kGroupClientPort),
                            member_.peer_port.value_or(kGroupPeerPort)));
  }

  // An etcd that may have got its vote must go on: without it, a group of two has no majority.
  static Error give_up(Error error, const ControllerSetup& setup, StandbyFiles& files) {
    const bool may_vote =
        error.reason != "no_vote" &&
        (error.reason == "interrupted" || run_program({"systemctl", "is-active", kEtcdUnitName}));
    if (may_vote) {
      files.keep();
      error.hint = "the join goes on in the background; see clusterctl controller ls on the leader";
      return error;
    }
    std::ignore = run_program({"systemctl", "disable", "--now", "clusterctl"});
    std::ignore = run_program({"systemctl", "stop", kEtcdUnitName});
    ::unlink(group_mark_of(setup.socket).c_str());
    error.message += "; the join was undone";
    return error;
  }

  // `group` is null if the daemon was not started.
  int show(Session& session, const ControllerSetup& setup, const Json& group) const {
    if (session.structured()) {
      session.data({{"name", member_.name},
                    {"address", member_.address},
                    {"config", setup.config.string()},
                    {"socket", setup.socket.string()},
                    {"voter", !group.is_null()}});
    } else if (session.names_only()) {
      session.line(member_.name);
    } else if (group.is_null()) {
      session.line(member_.name + " gets its vote once its daemon runs");
      session.next(start_command(setup));
    } else {
      session.line(member_.name + " is a standby");
    }
    if (const std::string warning = group_warning(group); !warning.empty()) session.note(warning);
    return kExitOk;
  }

  std::string url_, token_, fingerprint_, config_ = kDefaultConfig, state_dir_, socket_;
  MemberOptions member_;
  bool no_start_ = false;
  client::Endpoint endpoint_;
};

}  // namespace

CommandPtr make_controller_join() {
  return std::make_unique<ControllerJoin>();
}

}  // namespace clusterctl::cli
