// Requests that start a job: commission, decommission and update.
#include <algorithm>
#include <format>
#include <memory>

#include "api/compat/phrases.h"
#include "api/compat/request.h"
#include "api/compat/routes.h"
#include "api/compat/views.h"
#include "base/annotations.h"
#include "base/data_loss.h"
#include "base/plain_names.h"
#include "base/strings.h"
#include "controller/jobs/jobs.h"
#include "controller/state/core.h"
#include "controller/state/permission.h"
#include "fleet/input_checks.h"
#include "fleet/words.h"
#include "plan/capabilities.h"
#include "plan/plan.h"

namespace clusterctl::api::compat {
namespace {

using controller::Controller;
using fleet::Lifecycle;
using Nodes = std::vector<const fleet::Node*>;

// A row of contiv's table: the statuses in which a kind of job may start, and the status it sets.
struct Transition {
  std::string_view kind;
  std::vector<std::string> from;
  std::string_view to;
};
const std::vector<Transition>& transitions() {
  static const std::vector<Transition> kTransitions{
      {"commission", {"Unallocated", "Decommissioned", "Provisioning"}, "Provisioning"},
      {"update", {"Allocated", "Maintenance"}, "Maintenance"},
      {"decommission", {"Allocated", "Maintenance", "Cancelled", "Provisioning"}, "Cancelled"}};
  return kTransitions;
}

Result<Nodes> find_all(const fleet::Snapshot& fleet, std::string_view kind,
                       const std::vector<std::string>& refs) {
  if (refs.empty())
    return fail(Code::kInvalid, "no_nodes", "atleast one node should be specified",
                R"(send {"nodes": ["NAME"]})");
  Nodes out;
  for (const std::string& ref : refs) {
    const auto node = kind == "decommission" ? fleet.find_to_remove(ref) : fleet.find(ref);
    if (!node && node.error().code != Code::kNotFound) return fail(node.error());
    if (!node) return fail(unknown_node(ref));
    out.push_back(*node);
  }
  return out;
}

// Refuses nodes that have disappeared. Removing one needs a confirmation that this API lacks.
Status check_present(const Nodes& nodes) {
  std::vector<std::string> gone;
  for (const fleet::Node* n : nodes) {
    if (n->status.presence == fleet::Presence::kDisappeared) gone.push_back(n->name);
  }
  if (gone.empty()) return {};
  return fail(Code::kConflict, "disappeared", not_discovered_phrase(gone),
              with_forced_removal_loss("if a machine is gone for good: clusterctl node "
                                       "decommission NAME --force --i-have-powered-it-off"));
}

Status check_transitions(const Nodes& nodes, std::string_view kind, const Busy& busy) {
  const auto transition = std::find_if(transitions().begin(), transitions().end(),
                                       [&](const Transition& w) { return w.kind == kind; });
  for (const fleet::Node* n : nodes) {
    if (is_broken(*n, busy)) continue;  // it may be updated or decommissioned; see job_request()
    const std::string_view from = fleet::word(n->status.lifecycle);
    if (std::ranges::contains(transition->from, from)) continue;
    return fail(Code::kConflict, "transition",
                std::format("{}transition from \"{}\" to \"{}\" is not allowed",
                            transition_phrase(n->name), from, transition->to),
                std::format("to {} a node, its status must be one of: {}", kind,
                            join(transition->from, ", ")));
  }
  return {};
}

Status check_group(const catalog::Catalog& catalog, const std::string& group, bool required) {
  if (group.empty() ? !required : catalog.host_group(group) != nullptr) return {};
  return fail(Code::kInvalid, "unknown_group",
              std::format("invalid {}host-group specified: {}", required ? "or empty " : "",
                          fleet::shown(group)),
              "one of: " + join(catalog.host_group_names(), ", "));
}

// contiv requires a host group in each commission, but capabilities can stand in for it here.
bool are_placed(const catalog::Catalog& catalog, const Nodes& nodes) {
  return !nodes.empty() && std::ranges::all_of(nodes, [&](const fleet::Node* node) {
    return plan::role_asked_by(catalog, node->spec.capabilities).has_value();
  });
}

bool has_group(const fleet::Node& node, const std::string& group) {
  return node.status.applied && node.status.applied->host_group == group;
}

// Clears `group` if all nodes already have it. Fails if only some do, which would need two jobs.
Status settle_group(const Nodes& nodes, std::string& group) {
  if (group.empty()) return {};
  const auto has = std::count_if(nodes.begin(), nodes.end(),
                                 [&](const fleet::Node* n) { return has_group(*n, group); });
  if (has == 0) return {};
  if (has == static_cast<std::ptrdiff_t>(nodes.size())) {
    group.clear();
    return {};
  }
  return fail(Code::kInvalid, "mixed_groups",
              std::format("some of these nodes are {} already", group),
              "update the nodes that change their host group in a separate request");
}

// Returns true if the request would leave workers without a manager that is allocated and has not
// disappeared. contiv refuses that. Here the planner decides, and this only picks the phrase.
bool leaves_workers_alone(const Controller& c, std::string_view kind, const Body& body) {
  const auto fleet = c.core().fleet();
  const catalog::Catalog& catalog = c.core().catalog();
  const Nodes named = find_all(*fleet, kind, body.nodes).value_or(Nodes());
  bool workers_stay = false;
  for (const auto& [id, node] : fleet->nodes) {
    if (!fleet::is_commissioned(node) || std::ranges::count(named, &node) > 0) continue;
    const bool serves = node.status.lifecycle == Lifecycle::kAllocated &&
                        node.status.presence != fleet::Presence::kDisappeared;
    const bool manager = plan::role_of(catalog, node) == fleet::Role::kManager;
    if (manager && serves) return false;
    workers_stay = workers_stay || !manager;
  }
  if (kind == "decommission") return workers_stay;
  return catalog.host_group(body.host_group) != nullptr &&
         catalog.role(body.host_group, {}) == fleet::Role::kWorker;
}

// Returns the equivalent body for POST /v1/jobs.
Result<Json> job_request(const Controller& c, std::string kind, Body body) {
  body.host_group = host_group_among(body.host_group, c.core().catalog().host_group_names());
  const auto fleet = c.core().fleet();
  const auto nodes = find_all(*fleet, kind, body.nodes);
  if (!nodes) return fail(nodes.error());
  if (auto ok = check_present(*nodes); !ok) return fail(ok.error());
  if (kind != "decommission") {
    const bool required = kind == "commission" && !are_placed(c.core().catalog(), *nodes);
    if (auto ok = check_group(c.core().catalog(), body.host_group, required); !ok)
      return fail(ok.error());
  }
  const Busy busy = busy_nodes(c.core().state()->jobs);
  if (auto ok = check_transitions(*nodes, kind, busy); !ok) return fail(ok.error());
  const auto broken = std::count_if(nodes->begin(), nodes->end(),
                                    [&](const fleet::Node* n) { return is_broken(*n, busy); });
  if (kind == "commission" && broken > 0) {
    if (broken < static_cast<std::ptrdiff_t>(nodes->size()))
      return fail(Code::kConflict, "broken", "the last job on some of these nodes failed",
                  "commission those in a separate request, which updates them");
    kind = "update";
  }
  if (kind == "update") {
    if (auto ok = settle_group(*nodes, body.host_group); !ok) return fail(ok.error());
  }
  Json out{{"kind", kind}, {"nodes", body.nodes}, {"if_busy", "refuse"}};
  if (!body.host_group.empty() && kind != "decommission") out["host_group"] = body.host_group;
  if (!body.extra_vars.empty()) out["vars"] = std::move(body.extra_vars);
  // In contiv an update stops the nodes' services, no matter how many managers it affects.
  if (kind == "update") out["allow_outage"] = true;
  // Its clients could not accept the downtime of a task, so a drain might block them for good.
  if (kind == "decommission") out["drain"] = "never";
  return out;
}

// contiv runs one job at a time. A request holds this mutex from the check for an active job until
// its own job is created.
struct JobGate {
  Mutex mutex;
};

Status check_no_active_job(const Controller& c) {
  const auto now = c.core().state();
  for (const auto& [id, job] : now->jobs) {
    if (job::is_final(job->state)) continue;
    return fail(Code::kConflict, "active_job",
                std::format("{}{}, {}", active_job_phrase(), job->title, job_status(job->state)),
                "to wait for its end: clusterctl job wait " + id);
  }
  return {};
}

// This comes before contiv's own checks, whose phrases would hide the reason.
Status check_allowed(const Controller& c, const controller::Caller& caller, const std::string& kind,
                     const Body& body) {
  const auto fleet = c.core().fleet();
  std::vector<std::string> ids;
  for (const fleet::Node* node : find_all(*fleet, kind, body.nodes).value_or(Nodes()))
    ids.push_back(node->id);
  return controller::Permission(caller, *fleet, c.core().catalog()).check_nodes(ids);
}

Result<Response> work(Controller& c, JobGate& gate, const std::string& kind,
                      const Request& request) {
  auto body = read_body(request);
  if (!body) return fail(body.error());
  // A node in the URL overrides the nodes in the body.
  if (const auto it = request.params.find("name"); it != request.params.end())
    body->nodes = {it->second};
  const controller::Caller caller = caller_of(request);
  if (auto ok = check_allowed(c, caller, kind, *body); !ok) return fail(ok.error());
  MutexLock lock(gate.mutex);
  if (auto ok = check_no_active_job(c); !ok) return fail(ok.error());
  const auto refuse = [&](Error error) {
    if (error.code == Code::kForbidden || !leaves_workers_alone(c, kind, *body))
      return fail(std::move(error));
    return fail(with_phrase_of_missing_manager(std::move(error), kind));
  };
  const auto wanted = job_request(c, kind, *body);
  if (!wanted) return refuse(wanted.error());
  const auto accepted = c.jobs().create(*wanted, caller, "");
  if (!accepted) return refuse(with_phrase_of_code(accepted.error()));
  return done().with("Location", "/v1/jobs/" + accepted->job->id);
}

}  // namespace

void add_work_routes(Router& router, Controller& c) {
  const auto gate = std::make_shared<JobGate>();
  for (const Transition& transition : transitions()) {
    const std::string kind(transition.kind);
    const auto handler = [&c, gate, kind](const Request& r) { return work(c, *gate, kind, r); };
    const Right needed = controller::right_for(plan::kind_of(kind));
    const Right right = needed == Right::kRunJobs ? Right::kRunContivJobs : needed;
    router.post("/" + kind + "/nodes", right, handler);
    router.post("/" + kind + "/node/{name}", right, handler);
  }
}

}  // namespace clusterctl::api::compat
