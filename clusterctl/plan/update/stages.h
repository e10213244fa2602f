// Builds the stages of a rolling update or service upgrade.
// After [labels], check, [fetch] and observe, each batch runs the way out of service → site or
// upgrade → verify → the way back. Internal to this room; used only during the planning call.
#pragma once

#include <string>

#include "plan/context.h"
#include "plan/drift/updated_services.h"
#include "plan/maintenance/out_of_service.h"

namespace clusterctl::plan {

class UpdateStages {
 public:
  // Stages and warnings go to `plan`.
  UpdateStages(const Context& context, const UpdatedServices& services, Plan& plan)
      : context_(context), request_(context.request()), services_(services), plan_(plan) {}

  // Adds a stage that only verifies the nodes which have the version of an upgrade already.
  void confirm_version(const NodeList& nodes);
  void begin(const NodeList& targets);
  // With `observe_first`, the batch starts with an observe stage of its own.
  void add_batch(const NodeList& batch, bool observe_first);
  // Adds a batch that the service's own tool upgrades with one command on the first node.
  void add_batch_of_tool(const NodeList& batch);

 private:
  Stage stage(const std::string& name, const NodeList& nodes) const;
  Stage convergence(const NodeList& nodes) const;
  void add(Stage stage, int batch);
  void end_activation(const NodeList& batch, int number);
  int next_batch() const { return plan_.stages.empty() ? 1 : plan_.stages.back().batch + 1; }
  const Compared* comparison_of(const Node& node) const;
  std::vector<std::string> due_services(const NodeList& batch) const;
  bool stops_tasks(const Node& node) const;
  bool should_drain(const Node& node) const;
  bool only_reloads(const Node& node) const;
  bool restarts_a_service(const Node& node) const;
  bool keeps_address(const Node& node) const;
  NodeList to_drain(const NodeList& batch);
  WayOut way_out(const NodeList& batch);

  const Context& context_;
  const Request& request_;
  const UpdatedServices& services_;
  Plan& plan_;
};

}  // namespace clusterctl::plan
