// `workload restore` brings back a backup of a service's volumes.
#include <fmt/format.h>

#include "cli/commands/backup/commands.h"
#include "cli/commands/job/command.h"
#include "cli/session.h"
#include "cli/text.h"

namespace clusterctl::cli {
namespace {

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

CommandPtr make_workload_restore(const JobKind& kind) {
  return std::make_unique<WorkloadRestore>(kind);
}

std::string after_workload_restore(Session&, const Json& job, const std::vector<std::string>&) {
  const Json& request = field(job, "request");
  if (field(request, "drill") != true) return "clusterctl workload ps shows where the tasks run";
  return fmt::format("docker volume ls on {} shows the restored volumes", text(request, "to"));
}

}  // namespace clusterctl::cli
