// Lists the backups of the services' volumes, and restores one with `workload restore`.
#include <fmt/format.h>

#include "base/byte_size.h"
#include "base/strings.h"
#include "cli/cells.h"
#include "cli/commands/backup/commands.h"
#include "cli/commands/job/command.h"
#include "cli/session.h"
#include "cli/text.h"

namespace clusterctl::cli {
namespace {

Table volume_backup_table(const Json& backups, Time now) {
  Table table({"ID", "MADE", "SERVICES", "NODE", "SIZE", "PAUSE", "STATE"},
              {.give_way = {"PAUSE", "SIZE"}});
  for (const Json& backup : backups) {
    const std::string state = text(backup, "state");
    const int64_t bytes = number(field(backup, "bytes")),
                  pause = number(field(backup, "paused_ms"));
    const StateTone tone = state == "verified"    ? StateTone::kGood
                           : state == "unchecked" ? StateTone::kWarning
                                                  : StateTone::kBad;
    table.add_cells({job_id_cell(text(backup, "id")), time_cell(field(backup, "time"), now),
                     join(texts(field(backup, "services")), ","), text(backup, "node"),
                     TableCell(std::to_string(bytes), format_bytes(bytes)),
                     fmt::format("{:.1f}s", static_cast<double>(pause) / 1000),
                     TableCell(state, state, tone)});
  }
  return table;
}

void note_volume_troubles(Session& session, const Json& services) {
  for (const Json& service : services) {
    const std::string lack = text(service, "lack"), problem = text(service, "problem");
    std::vector<std::string> parts{
        lack.empty() ? "the last try for " + text(service, "name") + " has failed" : lack, problem};
    if (lack.empty() && problem.empty()) continue;
    std::erase(parts, "");
    const std::string hint = text(service, "hint");
    session.note(join(parts, ": ") + (hint.empty() ? "" : "; " + hint));
  }
}

class WorkloadRestore final : public JobCommand {
 public:
  explicit WorkloadRestore(const JobKind& kind)
      : JobCommand(kind, "Bring back the volumes of a service from their backup") {
    details = job_help(
        "Restores the newest good backup on any node, restarts the service there and pins it.\n"
        "Its old node may be dead or removed. Nothing is overwritten: a present copy is kept\n"
        "under a new name. clusterctl cluster backups ls --volumes lists the backups.\n"
        "Asks for confirmation unless you pass --yes.\n\n"
        "Examples:\n"
        "  clusterctl workload restore shop_db --to worker3\n"
        "  clusterctl workload restore shop_db --to worker3 --drill");
  }

 private:
  void options(Options& o) override {
    o.argument("SERVICE", service_, "the name of the swarm's service");
    value(o, "to", "--to", "NODE", "the node that gets the data");
    value(o, "backup", "--backup", "ID", "the backup, or a prefix; default: the newest good one");
    value(o, "from", "--from", "NODE", "the node whose data it was, if the service had several");
    flag(o, "drill", "--drill", "restore into new volumes, and touch no service");
    leave_data(o);
    limits(o);
    reason(o);
    run_modes(o);
  }
  Status check() const override {
    if (given("to")) return {};
    return usage("name the node that gets the data with --to",
                 "clusterctl node ls lists the nodes");
  }
  bool asks() const override { return true; }
  std::string question(const std::vector<std::string>&) const override {
    return fmt::format("Restore {} on {}{}?", service_, given_value("to"),
                       has_flag("drill") ? " as a drill" : "");
  }
  Status complete(Json& body) const override {
    body["workloads"] = Json::array({service_});
    return {};
  }

  std::string service_;
};

}  // namespace

Result<int> list_volume_backups(Session& session, const std::string& service) {
  const std::string path = "/v1/backups/volumes";
  Query query;
  if (!service.empty()) query.emplace_back("service", service);
  const auto backups = session.get_all(path, query, "backups");
  if (!backups) return fail(backups.error());
  if (session.structured()) {
    session.data(*backups);
  } else if (session.names_only()) {
    for (const Json& backup : *backups) session.line(text(backup, "id"));
  } else {
    session.terminal.out(session.rendered(volume_backup_table(*backups, session.today())));
    query.emplace_back("limit", "1");
    const Json page = session.get(path, query).value_or(Json());
    note_volume_troubles(session, field(page, "services"));
    if (field(page, "summary").is_null())
      session.next("clusterctl cluster backup-policy --volumes turns these backups on");
  }
  return kExitOk;
}

CommandPtr make_workload_restore(const JobKind& kind) {
  return std::make_unique<WorkloadRestore>(kind);
}

std::string after_workload_restore(Session&, const Json& job, const std::vector<std::string>&) {
  const Json& request = field(job, "request");
  if (field(request, "drill") != true) return "clusterctl workload ps shows where the tasks run";
  return fmt::format("docker volume ls on {} shows the restored volumes", text(request, "to"));
}

}  // namespace clusterctl::cli
