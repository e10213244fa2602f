#include "cli/commands/controller/group.h"

#include <format>

#include "base/names.h"
#include "cli/text.h"

namespace clusterctl::cli {
namespace {

constexpr std::chrono::milliseconds kGroupPoll{200};

std::unexpected<Error> bad_member(std::string message, std::string hint) {
  return fail(Code::kInvalid, "usage", std::move(message), std::move(hint));
}

}  // namespace

void MemberOptions::declare(Options& o, const std::string& default_address) {
  o.value("--name", "NAME", name, "name of this controller; default: its host name");
  o.value("--address,--addr", "ADDRESS", address,
          "IP address at which the other controllers reach it; default: " + default_address);
  o.number("--client-port", "PORT", client_port,
           std::format("port of its etcd for the daemons; default: {}", kGroupClientPort));
  o.number("--peer-port", "PORT", peer_port,
           std::format("port of its etcd for the other members; default: {}", kGroupPeerPort));
}

Status MemberOptions::check() const {
  if (!name.empty() && !is_name(name)) {
    return bad_member(std::format("--name: \"{}\" is not a controller's name", clean(name)),
                      "use lower case letters, digits, dots and hyphens, at most 63");
  }
  if (!address.empty() && !is_ip(address)) {
    return bad_member(std::format("--address: \"{}\" is not an IP address", clean(address)),
                      "give an address of this machine that does not change");
  }
  const int64_t client = client_port.value_or(kGroupClientPort);
  const int64_t peer = peer_port.value_or(kGroupPeerPort);
  for (const auto& [option, port] : {std::pair{"--client-port", client}, {"--peer-port", peer}}) {
    if (port < 1 || port > 65535)
      return bad_member(std::format("{}: {} is not a port", option, port), "use 1 to 65535");
  }
  if (client != peer) return {};
  return bad_member(std::format("the client port and the peer port are both {}", peer),
                    "give two different ports");
}

Json MemberOptions::body() const {
  Json out = Json::object();
  if (!name.empty()) out["name"] = name;
  if (!address.empty()) out["address"] = address;
  if (client_port) out["client_port"] = *client_port;
  if (peer_port) out["peer_port"] = *peer_port;
  return out;
}

void tell_step(Session& session, const std::string& what) {
  if (!session.structured() && !session.names_only()) session.line(what);
}

Result<Json> wait_for_group(Session& session, client::RestClient& rest,
                            std::chrono::milliseconds limit,
                            const std::function<bool(const Json&)>& is_done) {
  const auto end = session.timer.now() + limit;
  const auto go_on = [&] { return !session.terminal.interrupted(); };
  while (go_on()) {
    auto answer = rest.send({"GET", kControllersPath, {}, std::nullopt, {}, go_on});
    if (!answer && answer.error().code != Code::kUnavailable) return fail(answer.error());
    if (answer && is_done(answer->json)) return std::move(answer->json);
    if (const std::string failure = answer ? text(answer->json, "failure") : ""; !failure.empty())
      return fail(Code::kConflict, "group_failed", failure, "journalctl -u clusterctl tells more");
    if (session.timer.now() > end) {
      return fail(Code::kUnavailable, "timeout",
                  answer ? "the daemon has not finished in time" : answer.error().message,
                  "see clusterctl controller ls and journalctl -u clusterctl -u clusterctl-etcd");
    }
    session.timer.sleep(kGroupPoll);
  }
  return fail(Code::kConflict, "interrupted", "interrupted");
}

const Json& controller_named(const Json& group, const std::string& name) {
  static const Json kNone;
  for (const Json& controller : field(group, "controllers")) {
    if (text(controller, "name") == name) return controller;
  }
  return kNone;
}

std::string group_warning(const Json& group) {
  if (field(group, "group") != true) return "";
  if (field(group, "removed") == true)
    return "warning: this controller was removed from its group; stop it, and wipe its state";
  if (field(group, "majority") == false) {
    return "warning: the controllers have no majority, so none leads; start the missing ones, or "
           "see clusterctl controller disable --help";
  }
  int voters = 0, present = 0;
  for (const Json& controller : field(group, "controllers")) {
    if (field(controller, "voter") != true) continue;
    ++voters;
    if (text(controller, "role") != "missing") ++present;
  }
  if (voters < 2)
    return "warning: one controller has no standby; add two more, or end the group with clusterctl "
           "controller disable";
  if (voters < kSafeControllers)
    return "warning: two controllers are not yet safe, since losing either stops both; add a third";
  return present - 1 > voters / 2 ? "" : "warning: losing one more controller stops all of them";
}

}  // namespace clusterctl::cli
