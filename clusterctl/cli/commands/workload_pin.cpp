// The commands `workload pin` and `workload start-empty`, which say where a service belongs.
#include <fmt/format.h>

#include "cli/commands/job/command.h"
#include "cli/commands/job/factories.h"

namespace clusterctl::cli {
namespace {

class PlacingCommand : public JobCommand {
 protected:
  PlacingCommand(const JobKind& kind, std::string line, std::string help_of_node)
      : JobCommand(kind, std::move(line)), help_of_node_(std::move(help_of_node)) {}
  const std::string& service() const { return service_; }

 private:
  void options(Options& o) override {
    o.argument("SERVICE", service_, "the name of the swarm's service");
    value(o, "to", "--to", "NODE", help_of_node_);
    own_options(o);
    limits(o);
    reason(o);
    run_modes(o);
  }
  virtual void own_options(Options&) {}
  bool asks() const override { return true; }
  Status complete(Json& body) const override {
    body["workloads"] = Json::array({service_});
    return {};
  }

  std::string service_, help_of_node_;
};

class WorkloadPin final : public PlacingCommand {
 public:
  explicit WorkloadPin(const JobKind& kind)
      : PlacingCommand(
            kind, "Pin a service to the node that has its data",
            "the node whose copy counts, even if it is down; default: the one with the data") {
    details = job_help(
        "Adds a lasting constraint, which restarts the service. It then runs only on that node,\n"
        "and is down whenever the node is away. This is also the way back after a service has\n"
        "started empty. No copy is deleted: another one is kept under a new name.\n"
        "Asks for confirmation unless you pass --yes.\n\n"
        "Example:\n"
        "  clusterctl workload pin shop_db --to worker3");
  }

 private:
  void own_options(Options& o) override {
    flag(o, "name_volumes", "--name-volumes",
         "first give its anonymous volumes names, with their files; it restarts the service");
  }
  std::string question(const std::vector<std::string>&) const override {
    return fmt::format("Pin {} to {}?", service(), given("to") ? given_value("to") : "its data");
  }
};

class WorkloadStartEmpty final : public PlacingCommand {
 public:
  explicit WorkloadStartEmpty(const JobKind& kind)
      : PlacingCommand(kind, "Start a service without the data that it waits for",
                       "start it on this node and pin it there; default: swarm chooses") {
    details = job_help(
        "Starts the service on an empty volume, if its node is away or its volume is gone.\n"
        "No copy is deleted: if the old one comes back, clusterctl workload pin returns to it.\n"
        "Asks for confirmation unless you pass --yes.\n\n"
        "Example:\n"
        "  clusterctl workload start-empty shop_db");
  }

 private:
  std::string question(const std::vector<std::string>&) const override {
    return fmt::format("Start {} without its data{}?", service(),
                       given("to") ? " on " + given_value("to") : "");
  }
};

}  // namespace

CommandPtr make_workload_pin(const JobKind& kind) {
  return std::make_unique<WorkloadPin>(kind);
}

CommandPtr make_workload_start_empty(const JobKind& kind) {
  return std::make_unique<WorkloadStartEmpty>(kind);
}

}  // namespace clusterctl::cli
