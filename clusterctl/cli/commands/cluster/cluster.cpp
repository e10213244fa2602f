// The cluster as its own members see it: `manager ls`, `cluster info`.
#include <algorithm>
#include <format>
#include <map>

#include "base/strings.h"
#include "cli/cells.h"
#include "cli/command.h"
#include "cli/commands/backup/commands.h"
#include "cli/commands/cluster/commands.h"
#include "cli/commands/health_requests.h"
#include "cli/commands/job/attach.h"
#include "cli/commands/job/kinds.h"
#include "cli/commands/job/request.h"
#include "cli/session.h"
#include "cli/text.h"
#include "cli/views/job_view.h"
#include "cli/views/plain_words.h"
#include "cli/wrap.h"

namespace clusterctl::cli {
namespace {

// Returns the newest observe job, or an empty object.
Result<Json> running_observation(Session& session, const std::string& kind) {
  auto answer = session.get("/v1/jobs", {{"kind", kind}, {"limit", "1"}});
  if (!answer) return answer;
  const Json& jobs = field(*answer, "jobs");
  return jobs.is_array() && !jobs.empty() ? jobs[0] : Json::object();
}

// Starts an observe job on all managers and waits for it.
Status observe(Session& session) {
  const std::string kind(job_kind_of_command("manager", "ls")->name);
  auto job = session.call("POST", "/v1/jobs", {{"kind", kind}});
  if (!job && job.error().reason == "duplicate") job = running_observation(session, kind);
  if (job) job = await_quietly(session, std::move(*job));
  if (!job) return fail(job.error());
  const std::string id = text(*job, "id");
  if (id.empty() || text(*job, "state") == "succeeded") return {};
  return fail(Code::kJobFailed, "observe_failed",
              std::format("the managers could not be asked: {}", text(*job, "error")),
              std::format("clusterctl job inspect {}", id));
}

// A member without current facts is not called reachable, and none leads without a majority.
std::string member_status(const std::string& word, bool unseen, bool majority_lost) {
  if (word != "Leader" && word != "Reachable") return word;
  return unseen ? "Unknown" : majority_lost ? "Reachable" : word;
}

Result<Table> manager_table(Session& session, const Json& answer) {
  const auto health = read_fleet_health(session);
  if (!health) return fail(health.error());
  const Json& managers = field(answer, "managers");
  std::map<std::string, std::string> seen;  // of the managers without current facts
  if (std::any_of(managers.begin(), managers.end(),
                  [&](const Json& m) { return health->is_unseen(text(m, "name")); })) {
    const auto nodes = read_node_reports(session);
    if (!nodes) return fail(nodes.error());
    for (const Json& node : *nodes) {
      if (health->is_unseen(text(node, "name"))) seen[text(node, "name")] = newest_report(node);
    }
  }
  Table table({"NAME", "STATUS", "AVAILABILITY", "ETCD", "VIP", "NODE"},
              {.give_way = {"NODE", "AVAILABILITY", "VIP", "ETCD"},
               .sorted_by = "NAME",
               .short_headers = {{"AVAILABILITY", "AVAIL"}}});
  for (const Json& m : managers) {
    const std::string name = text(m, "name");
    const bool unseen = health->is_unseen(name);
    TableCell shown = member_status(text(m, "status"), unseen,
                                    health->has_lost_majority(text(answer, "scheduler")));
    if (shown.exact == "Unknown" && !seen[name].empty()) {
      shown.exact += " (" + ago(seen[name], session.today()) + ")";
      shown.brief += " (" + relative_time(seen[name], session.today()) + ")";
    }
    table.add_cells({name, shown, state_cell(text(m, "availability")),
                     state_cell(member_status(text(field(m, "services"), "etcd"), unseen,
                                              health->has_lost_majority("etcd"))),
                     field(m, "holds_vip") == true ? "holder" : "",
                     lifecycle_cell(text(m, "lifecycle"))});
  }
  return table;
}

std::string seen_line(const Session& session, const Json& answer) {
  const TableCell observed = time_cell(field(answer, "observed"), session.today());
  if (field(answer, "managers").empty()) return "no manager is commissioned";
  if (observed.exact.empty())
    return "no manager has been able to list the members; clusterctl status tells why";
  return std::format("as seen by {} {}", text(answer, "scheduler"),
                     session.view_width() > 0 ? observed.brief : observed.exact);
}

class ManagerLs final : public Command {
 public:
  ManagerLs() : Command("ls", "List the managers as the scheduler sees them") {
    aliases = {"list"};
    details =
        "Shows the last observation, whose time is printed below the table. With --refresh, an\n"
        "observe job queries the managers first.\n\n"
        "Columns:\n"
        "  STATUS  Leader, Reachable, Unreachable, or Unknown if the scheduler does not list it\n"
        "          or its facts are old\n"
        "  ETCD    the same for etcd\n"
        "  VIP     marks the manager that held the virtual IP address";
  }
  void options(Options& o) override { o.flag("--refresh", refresh_, "query the managers now"); }
  Result<int> run(Session& session) override {
    if (refresh_) {
      if (auto done = observe(session); !done) return fail(done.error());
    }
    auto answer = session.get("/v1/managers");
    if (!answer) return fail(answer.error());
    const Json& managers = field(*answer, "managers");
    if (session.structured()) {
      session.data(*answer);
    } else if (session.names_only()) {
      for (const Json& m : managers) session.line(text(m, "name"));
    } else {
      const auto table = manager_table(session, *answer);
      if (!table) return fail(table.error());
      session.terminal.out(session.rendered(*table));
      session.note(seen_line(session, *answer));
    }
    return kExitOk;
  }

 private:
  bool refresh_ = false;
};

// "3 members, 3 reachable, 1 more may fail, leader node1"
std::string margin(const Json& service, bool old) {
  const std::string leader = text(service, "leader");
  const std::string state = is_majority_lost(service)
                                ? "the majority is lost"
                                : std::format("{} more may fail{}{}", text(service, "tolerates"),
                                              leader.empty() ? "" : ", leader ", leader);
  return std::format("{}, {} reachable, {}{}",
                     count(static_cast<size_t>(number(field(service, "members"))), "member"),
                     text(service, "reachable"), state, old ? " (as last seen)" : "");
}

class ClusterInfo final : public Command {
 public:
  ClusterInfo()
      : Command("info", "Show the cluster's name, nodes, leader, fault tolerance and endpoints") {}
  Result<int> run(Session& session) override {
    auto cluster = session.get("/v1/cluster");
    if (!cluster) return fail(cluster.error());
    auto status = session.get("/v1/status");
    if (!status) return fail(status.error());
    auto services = session.get("/v1/services");
    if (!services) return fail(services.error());
    auto version = session.get("/v1/version");
    if (!version) return fail(version.error());
    const std::string ca = text(*version, "ca_fingerprint");
    const Json& quorum = field(*status, "services");
    const Json& list = field(*services, "services");
    if (session.structured()) {
      session.data({{"cluster", *cluster},
                    {"nodes", field(*status, "nodes")},
                    {"quorum", quorum},
                    {"vip", field(*status, "vip")},
                    {"services", list},
                    {"ca_fingerprint", ca}});
      return kExitOk;
    }
    const auto line = [&](std::string_view key, const std::string& value) {
      return labelled_row(std::format("{:<14}", std::format("{}:", key)), value,
                          session.view_width());
    };
    std::string out = line("Cluster", text(*cluster, "name")) + line("Id", text(*cluster, "id")) +
                      line("Nodes", node_counts(field(*status, "nodes"), session.view_width() > 0));
    if (quorum.is_object()) {
      const FleetHealth health(*status);
      for (const auto& [name, s] : quorum.items())
        out += line(clean(name), margin(s, health.is_quorum_old(name)));
    }
    out += line("VIP", vip(field(*status, "vip")));
    for (const Json& s : list) {
      const auto endpoints = texts(field(s, "endpoints"));
      if (!endpoints.empty()) out += line("At", text(s, "name") + " " + join(endpoints, ", "));
    }
    out += line("Acceptance", text(*cluster, "accept_policy")) +
           line("Unavailable", "at most " + text(*cluster, "max_unavailable") + " of the workers");
    out += line("CA SHA-256", ca);
    out += line("Guards", text(*cluster, "guards"));
    session.terminal.out(out);
    return kExitOk;
  }

 private:
  static std::string node_counts(const Json& nodes, bool plain) {
    std::vector<std::string> parts;
    if (nodes.is_object()) {
      for (const auto& [word, n] : nodes.items()) {
        if (word != "total" && number(n) > 0)
          parts.push_back(
              std::format("{} {}", number(n), clean(plain ? plain_lifecycle(word) : word)));
      }
    }
    return text(nodes, "total") + (parts.empty() ? "" : " (" + join(parts, ", ") + ")");
  }

  static std::string vip(const Json& vip) {
    if (!vip.is_object()) return "";
    const auto holders = texts(field(vip, "holders"));
    if (holders.empty() && text(vip, "observed").empty()) return text(vip, "address");
    return text(vip, "address") +
           (holders.empty() ? ", held by nobody" : ", held by " + join(holders, ", "));
  }
};

}  // namespace

Noun manager_noun() {
  Noun noun{"manager", "Show the cluster's managers", {"managers"}, {}, nullptr};
  noun.commands.push_back(std::make_unique<ManagerLs>());
  return noun;
}

Noun cluster_noun() {
  Noun noun{"cluster", "Set up, join and configure the cluster", {}, {}, nullptr};
  noun.commands.push_back(std::make_unique<ClusterInfo>());
  noun.commands.push_back(make_cluster_update());
  noun.commands.push_back(make_cluster_token());
  noun.commands.push_back(make_cluster_init());
  noun.commands.push_back(make_cluster_join());
  noun.commands.push_back(make_cluster_leave());
  add_job_commands(noun);
  noun.commands.push_back(make_cluster_backups());
  noun.commands.push_back(make_cluster_backup_policy());
  noun.commands.push_back(make_cluster_patch_policy());
  return noun;
}

}  // namespace clusterctl::cli
