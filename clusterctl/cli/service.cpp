// The services of the cluster: `service ls`, `service upgrade`.
#include <fmt/format.h>

#include <algorithm>

#include "base/strings.h"
#include "cli/command.h"
#include "cli/job_command.h"
#include "cli/job_factories.h"
#include "cli/job_kinds.h"
#include "cli/session.h"
#include "cli/text.h"

namespace clusterctl::cli {
namespace {

// "20.10.24", or "20.10.24 (3), 24.0.7 (1)" while nodes differ.
std::string versions_of(const Json& service) {
  const Json& versions = field(service, "versions");
  if (!versions.is_object()) return "";
  std::vector<std::string> out;
  for (const auto& [version, nodes] : versions.items()) {
    out.push_back(versions.size() == 1 ? clean(version)
                                       : fmt::format("{} ({})", clean(version), text(nodes)));
  }
  return join(out, ", ");
}

std::string margin_of(const Json& quorum) {
  if (!quorum.is_object()) return "";
  return fmt::format("{} of {}", text(quorum, "reachable"), text(quorum, "members"));
}

class ServiceLs final : public Command {
 public:
  ServiceLs() : Command("ls", "The services of the commissioned nodes: versions and health") {
    aliases = {"list"};
    details =
        "VERSION: as the nodes last reported it, with the number of nodes while they differ.\n"
        "MEMBERS: how many of those that form the majority are reachable.\n"
        "  with -o wide  TOLERATES (members that may still fail), LEADER, AT (where it is "
        "reached), "
        "OBSERVED";
  }
  Result<int> run(Session& session) override {
    auto services = session.get_all("/v1/services", {}, "services");
    if (!services) return fail(services.error());
    if (session.structured()) {
      session.data(*services);
    } else if (session.names_only()) {
      for (const Json& service : *services) session.line(text(service, "name"));
    } else {
      session.terminal.out(session.rendered(table(*services, session.format == Format::kWide)));
      for (const Json& service : *services) note_unhealthy(session, service);
      note_age(session, *services);
    }
    return kExitOk;
  }

 private:
  static Table table(const Json& services, bool wide) {
    std::vector<std::string> headers{"NAME", "VERSION", "NODES", "HEALTHY", "MEMBERS"};
    if (wide) headers.insert(headers.end(), {"TOLERATES", "LEADER", "AT", "OBSERVED"});
    Table out(headers);
    for (const Json& service : services) {
      const Json& quorum = field(service, "quorum");
      std::vector<std::string> row{text(service, "name"), versions_of(service),
                                   text(service, "nodes"), text(service, "healthy"),
                                   margin_of(quorum)};
      if (wide) {
        row.insert(row.end(), {text(quorum, "tolerates"), text(quorum, "leader"),
                               join(texts(field(service, "endpoints")), ","),
                               short_time(field(service, "observed"))});
      }
      out.add(std::move(row));
    }
    return out;
  }

  static void note_age(Session& session, const Json& services) {
    std::string newest;
    for (const Json& service : services) newest = std::max(newest, text(service, "observed"));
    if (!newest.empty()) session.note("the newest report came " + ago(newest, session.today()));
  }

  static void note_unhealthy(Session& session, const Json& service) {
    for (const Json& node : field(service, "unhealthy")) {
      session.note(fmt::format("{} on {}: {}", text(service, "name"), text(node, "name"),
                               text(node, "message")));
    }
  }
};

class ServiceUpgrade final : public RollingCommand {
 public:
  explicit ServiceUpgrade(const JobKind& kind)
      : RollingCommand(kind, "Give one service another version, on every node that has it") {
    details = attached(
        "Managers one by one, each after a look at the majorities; then workers, at most "
        "--max-unavailable at once. Each\n"
        "batch is verified before the next one begins. A service whose vendor has a tool for it is "
        "upgraded by that tool.\n"
        "Other services are neither restarted nor changed. Refused: an older version, and for some "
        "services one that\n"
        "leaves out a minor version. A node that fails is wanted to have the old version again; "
        "clusterctl job resume\n"
        "goes on. Afterwards the version is the cluster's: nodes that come later get it as well.\n"
        "Example: clusterctl service upgrade docker --version 24.0 --plan");
  }
  void options(Options& o) override {
    o.argument("NAME", name_, "name of the service: clusterctl service ls");
    value(o, "version", "--version", "VERSION",
          "the new version, or how it begins: 24.0 means any 24.0.x")
        .required = true;
    batches(o);
    draining(o);
    keep_on_failure(o, "leave a node that failed as it is, also its availability");
    deadline(o);
    allow_outage(o);
    common(o);
  }

 private:
  bool asks() const override { return true; }
  std::string question(const std::vector<std::string>& nodes) const override {
    return fmt::format("Upgrade {} on {} ({})?", clean(name_), count(nodes.size(), "node"),
                       join(nodes, ", "));
  }
  Status complete(Json& body) const override {
    body["services"] = Json::array({name_});
    return RollingCommand::complete(body);
  }

  std::string name_;
};

}  // namespace

CommandPtr make_service_upgrade(const JobKind& kind) {
  return std::make_unique<ServiceUpgrade>(kind);
}

Noun service_noun() {
  Noun noun{
      "service", "What runs on the nodes: versions, health, upgrades", {"services"}, {}, nullptr};
  noun.commands.push_back(std::make_unique<ServiceLs>());
  add_job_commands(noun);
  return noun;
}

}  // namespace clusterctl::cli
