// `controller enable` and `controller token`, which print the line that a new controller runs.
#include <unistd.h>

#include <format>

#include "base/duration.h"
#include "cli/commands/controller/group.h"
#include "cli/commands/join_token.h"
#include "cli/machine/controller_files.h"
#include "cli/machine/etcd_program.h"
#include "cli/text.h"

namespace clusterctl::cli {
namespace {

constexpr std::chrono::minutes kEnableWait{5};

// Asks for a token, and adds the lines to paste as `join` and `install`.
Result<Json> make_invitation(Session& session, Json request) {
  auto made = session.call("POST", std::string(kControllersPath) + "/tokens", std::move(request));
  if (!made) return made;
  const auto token = session.required_text(*made, "token");
  if (!token) return fail(token.error());
  const std::string url = text(*made, "url"), fingerprint = text(*made, "fingerprint");
  const std::string pin = " --fingerprint " + fingerprint;
  (*made)["join"] = std::format("clusterctl controller join {} --token {}{}", url, *token, pin);
  if (const auto line = install_line(url, *made, "CLUSTERCTL_CONTROLLER_TOKEN"); !line.empty())
    (*made)["install"] = line + pin;
  return made;
}

int show_invitation(Session& session, const Json& made) {
  if (session.structured()) {
    session.data(made);
    return kExitOk;
  }
  if (session.names_only()) {
    session.line(text(made, "join"));
    return kExitOk;
  }
  session.line(std::format("on each new controller, run as root (valid twice, until {}):",
                           short_time(field(made, "expires"))));
  if (made.contains("install")) {
    session.line("  " + text(made, "install"));
    session.line("or, if it has clusterctl already:");
  }
  session.line("  " + text(made, "join"));
  session.line("keep the token secret: it gives away all keys of the cluster");
  return kExitOk;
}

class ControllerEnable final : public Command {
 public:
  ControllerEnable() : Command("enable", "Make this controller the first of a group") {
    details =
        "Run this as root on the controller. It installs Debian's etcd-server\n"
        "if etcd is missing, starts an etcd for the controllers alone, moves the state into it,\n"
        "and prints the line that each of the two other controllers runs. It is safe to run\n"
        "again. clusterctl controller disable is the way back.\n\n"
        "The controllers must reach each other on the API's port and on the two ports of etcd.\n\n"
        "Examples:\n"
        "  clusterctl controller enable\n"
        "  clusterctl controller enable --name c1 --address 10.0.0.1";
  }

  void options(Options& o) override { member_.declare(o, "that of its listener or default route"); }

  Result<int> run(Session& session) override {
    if (auto ok = member_.check(); !ok) return fail(ok.error());
    auto group = session.get(kControllersPath);
    if (!group) return fail(group.error());
    if (field(*group, "group") == true) {
      if (auto ok = check_same_member(*group); !ok) return fail(ok.error());
      tell_step(session, text(*group, "self") + " is in a group already");
    } else {
      group = enable(session);
      if (!group) return fail(group.error());
      tell_step(session, text(*group, "self") + " leads a group of one controller");
    }
    auto made = make_invitation(session, Json::object());
    if (!made) return fail(made.error());
    (*made)["name"] = text(*group, "self");
    return show_invitation(session, *made);
  }

 private:
  // Reports options that contradict the group instead of ignoring them.
  Status check_same_member(const Json& group) const {
    const std::string name = text(group, "self");
    const std::string address = text(controller_named(group, name), "address");
    if ((member_.name.empty() || member_.name == name) &&
        (member_.address.empty() || member_.address == address))
      return {};
    return fail(Code::kConflict, "configured",
                std::format("this controller is in a group already, as {} at {}", name, address),
                "omit --name and --address");
  }

  // Only the daemon's own machine can be prepared. Elsewhere, the daemon says what it lacks.
  static Status prepare_machine(Session& session) {
    const std::string server = session.rest.server();
    if (!server.starts_with("unix:") || ::geteuid() != 0) return {};
    const auto tell = [&](const std::string& what) { tell_step(session, what); };
    if (auto ok = install_etcd(tell); !ok) return ok;
    if (server != client::kDefaultServer || !has_systemd()) return {};
    std::vector<std::string> done;
    Status written = write_etcd_unit(done);
    for (const std::string& what : done) tell(what);
    return written;
  }

  Result<Json> enable(Session& session) const {
    if (auto ok = prepare_machine(session); !ok) return fail(ok.error());
    auto asked = session.call("POST", std::string(kControllersPath) + "/enable", member_.body());
    if (!asked) return asked;
    tell_step(session, "moving the state into etcd");
    return wait_for_group(session, session.rest, kEnableWait, [](const Json& group) {
      return field(group, "group") == true &&
             text(controller_named(group, text(group, "self")), "role") == "leader";
    });
  }

  MemberOptions member_;
};

class ControllerToken final : public Command {
 public:
  ControllerToken() : Command("token", "Print the line with which a new controller joins") {
    details =
        "Run this on the leader. The token in the line admits two controllers. Whoever has it\n"
        "gets all keys and secrets of the cluster, so pass it on like a password.\n\n"
        "Example:\n"
        "  clusterctl controller token --ttl 10m";
  }

  void options(Options& o) override {
    o.value("--ttl,--expires", "DUR", ttl_, "how long the token is valid, at most 7d; default: 1h");
  }

  Result<int> run(Session& session) override {
    Json request = Json::object();
    if (!ttl_.empty()) {
      const auto ttl = parse_duration_within(ttl_, {.most = std::chrono::days(7)});
      if (!ttl)
        return fail(Code::kInvalid, "usage", "--ttl: " + ttl.error().message, ttl.error().hint);
      request["ttl_seconds"] = std::chrono::duration_cast<std::chrono::seconds>(*ttl).count();
    }
    const auto made = make_invitation(session, std::move(request));
    if (!made) return fail(made.error());
    return show_invitation(session, *made);
  }

 private:
  std::string ttl_;
};

}  // namespace

CommandPtr make_controller_enable() {
  return std::make_unique<ControllerEnable>();
}

CommandPtr make_controller_token() {
  return std::make_unique<ControllerToken>();
}

}  // namespace clusterctl::cli
