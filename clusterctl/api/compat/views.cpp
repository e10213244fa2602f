#include "api/compat/views.h"

#include "base/strings.h"
#include "fleet/conditions.h"
#include "fleet/identity/recognize.h"
#include "fleet/names.h"
#include "fleet/words.h"
#include "plan/kinds.h"

namespace clusterctl::api::compat {
namespace {

using fleet::Lifecycle;
using fleet::Presence;

std::string serial_of(const fleet::Node& node) {
  if (node.status.identity && !node.status.identity->serial.empty())
    return node.status.identity->serial;
  return node.status.hardware ? node.status.hardware->serial : "";
}

// Nodes that a monitor reported are named "label-serial".
std::string label_of(const fleet::Node& node, const std::string& serial) {
  const std::string tail = node_name("", serial);
  if (serial.empty() || node.name.size() <= tail.size() || !node.name.ends_with(tail))
    return node.name;
  return node.name.substr(0, node.name.size() - tail.size());
}

// A node without a report gets the values that its record suggests.
fleet::MonitorName last_report(const fleet::Node& node) {
  if (node.status.monitor_name) return *node.status.monitor_name;
  const std::string serial = serial_of(node);
  return {label_of(node, serial), serial};
}

bool is_in_service(const fleet::Node& node) {
  const Lifecycle now = node.status.lifecycle;
  return (now == Lifecycle::kMaintenance || now == Lifecycle::kAllocated) &&
         !node.status.maintenance;
}

// An update that has changed nothing marks no node, and a client must still see its failure.
void note_failed_updates(const job::Job& job, Busy& out) {
  for (const job::NodeOutcome& n : job.nodes) {
    if (n.state == job::OutcomeState::kSucceeded) out.erase(n.node);
    if (n.state == job::OutcomeState::kFailed && job.kind == plan::kind_name::kUpdate)
      out[n.node] = fleet::word(Lifecycle::kUnallocated);
  }
}

// contiv also shows the previous status, which is "Incomplete" if there was none.
std::string_view previous_status(const fleet::Node& node, std::string_view now) {
  const std::string_view stored = fleet::word(node.status.lifecycle);
  if (is_in_service(node) && now == fleet::word(Lifecycle::kUnallocated))
    return fleet::word(Lifecycle::kMaintenance);
  if (stored != now) return stored;
  return node.status.previous ? fleet::word(*node.status.previous) : "Incomplete";
}

// Returns a node's status during a job of this kind, or "" if the job does not change it.
std::string_view busy_word(std::string_view kind) {
  const plan::Kind& row = plan::kind_of(kind);
  const auto busy = plan::busy_state(row);
  // A node on its way back into service is shown as it is.
  return busy && row.maintenance != plan::MaintenanceAction::kExit ? fleet::word(*busy) : "";
}

std::string as_text(const Json& value) {
  return value.is_string() ? value.get<std::string>() : dump_json(value);
}

}  // namespace

bool is_broken(const fleet::Node& node, const Busy& busy) {
  const auto it = busy.find(node.id);
  return is_in_service(node) &&
         (fleet::has_condition(node.status, fleet::condition::kFailed) ||
          (it != busy.end() && it->second == fleet::word(Lifecycle::kUnallocated)));
}

Busy busy_nodes(const std::map<std::string, std::shared_ptr<const job::Job>>& jobs) {
  Busy out;
  for (const auto& [id, job] : jobs) {  // The oldest comes first.
    if (job::is_final(job->state)) note_failed_updates(*job, out);
  }
  for (const auto& [id, job] : jobs) {
    if (job::is_final(job->state)) continue;
    for (const job::NodeOutcome& n : job->nodes) {
      const bool open =
          n.state == job::OutcomeState::kPending || n.state == job::OutcomeState::kRunning;
      const std::string_view word = busy_word(job->part_of(n.node));
      if (open && !word.empty()) out[n.node] = word;
    }
  }
  return out;
}

std::string_view status_word(const fleet::Node& node, const Busy& busy) {
  const auto it = busy.find(node.id);
  if (it != busy.end() && it->second != fleet::word(Lifecycle::kUnallocated)) return it->second;
  return fleet::word(is_broken(node, busy) ? Lifecycle::kUnallocated : node.status.lifecycle);
}

Json node_view(const fleet::Node& node, const Busy& busy) {
  const fleet::MonitorName report = last_report(node);
  const std::string_view status = status_word(node, busy);
  Json vars{{"node_name", node.name}, {"node_addr", node.spec.addr}};
  for (const auto& [name, value] : node.spec.vars.items()) vars[name] = as_text(value);
  const Presence before =
      node.status.presence == Presence::kDisappeared ? Presence::kDiscovered : Presence::kUnknown;
  return {{"monitoring_state",
           {{"label", report.label},
            {"serial_number", report.serial},
            {"management_address", node.spec.addr}}},
          {"inventory_state",
           {{"name", node.name},
            {"status", status},
            {"prev_status", previous_status(node, status)},
            {"state", fleet::word(node.status.presence)},
            {"prev_state", fleet::word(before)}}},
          {"configuration_state",
           {{"inventory_name", node.name},
            {"host_group",
             node.status.applied ? node.status.applied->host_group : node.spec.host_group},
            {"ssh_address", node.spec.addr},
            {"inventory_vars", std::move(vars)}}}};
}

std::string_view job_status(job::State state) {
  switch (state) {
    case job::State::kQueued:
      return "Queued";
    case job::State::kRunning:
    case job::State::kPaused:
      return "Running";
    case job::State::kSucceeded:
      return "Complete";
    case job::State::kFailed:
    case job::State::kCancelled:
    case job::State::kInterrupted:
      break;
  }
  return "Errored";
}

std::string job_error(const job::Job& job) {
  return job.state == job::State::kCancelled ? "job was cancelled: " + job.error : job.error;
}

Json job_view(const job::Job& job, std::string task, const std::vector<std::string>& logs) {
  return {{"desc", job.title},
          {"task", std::move(task)},
          {"status", job_status(job.state)},
          {"error", job_error(job)},
          {"logs", logs}};
}

std::string node_name(std::string_view label, std::string_view serial) {
  return fleet::label_with_serial(fleet::normal_label(label), serial);
}

}  // namespace clusterctl::api::compat
