#include "controller/views/status_problems.h"

#include <algorithm>
#include <format>

#include "base/name_lists.h"
#include "base/time.h"
#include "controller/views/remedies.h"
#include "controller/views/remedy_marks.h"
#include "fleet/conditions.h"
#include "fleet/member_reports.h"
#include "fleet/service_causes.h"
#include "fleet/words.h"
#include "health/causes.h"
#include "health/finders.h"
#include "plan/context.h"
#include "plan/rules/shut_down.h"

namespace clusterctl::controller {
namespace {

// The node should be there: it is not in maintenance, and no other problem says that it is away.
bool is_expected(const fleet::Node& node) {
  return node.status.presence != fleet::Presence::kDisappeared &&
         node.status.lifecycle != fleet::Lifecycle::kMaintenance;
}

plan::NodeList waiting_for_acceptance(const fleet::Snapshot& fleet) {
  plan::NodeList out;
  for (const auto& [id, node] : fleet.nodes) {
    if (node.spec.acceptance == fleet::Acceptance::kPending) out.push_back(&node);
  }
  plan::sort_by_name(out);
  return out;
}

Json isolation_problem(Time since) {
  return {{"code", health::code::kIsolated},
          {"message", "most nodes stopped answering at once, at " + format_time(since) +
                          ": node presence may be out of date, and automatic work is suspended"},
          {"hint", health::check_with_code(health::code::kIsolated).advice},
          {"node", ""},
          {"since", format_time(since)},
          {"remedies", Json::array()}};
}

Json acceptance_problem(const plan::NodeList& waiting) {
  const fleet::Fallback& remedy = health::check_with_code(health::code::kWaiting).fallback;
  const Json accept{{"label", remedy.label}, {"action", remedy.action}};
  return {{"code", health::code::kWaiting},
          {"message", std::format("{} {} to be accepted", plan::some_names(waiting),
                                  waiting.size() == 1 ? "waits" : "wait")},
          {"hint", "clusterctl node accept " + name_arguments(plan::names_of(waiting))},
          {"node", ""},
          {"nodes", plan::names_of(waiting)},
          {"since", format_time(std::ranges::min(waiting, {}, &fleet::Node::created)->created)},
          {"remedies", Json::array({accept})}};
}

struct NodeProblem {
  std::string_view code;
  std::string message;
  std::string_view verb = "inspect";  // as in `clusterctl node VERB NAME`
  std::optional<Time> since = {};
  std::string job = {};
  std::string service = {}, cause = {};  // of an unhealthy service
};

std::vector<NodeProblem> problems_of_node(const fleet::Node& node, const fleet::Cluster& cluster,
                                          const fleet::MemberReports& members, Time now) {
  std::vector<NodeProblem> out;
  for (const fleet::Condition& c : node.status.conditions) {
    if (health::is_problem(c, node, cluster))
      out.push_back({c.type, c.reason, fleet::condition_type(c.type).hint, c.since, c.job});
  }
  if (plan::is_shut_down(node)) return out;
  if (node.status.presence == fleet::Presence::kDisappeared && fleet::is_commissioned(node)) {
    out.push_back({.code = health::code::kDisappeared,
                   .message = "does not answer",
                   .since = node.status.last_seen});
  }
  if (!node.status.applied) return out;
  for (const auto& [service, status] : node.status.services) {
    if (!status.healthy || (is_expected(node) && members.is_newly_unreachable(node, service))) {
      const std::string why = status.healthy ? "the other members do not reach it" : status.message;
      out.push_back(
          {.code = health::code::kUnhealthy,
           .message = service + ": " + why,
           .service = service,
           .cause = status.healthy ? std::string(fleet::cause::kNotReached) : status.cause});
    }
    if (const std::string why = health::certificate_trouble(status, now); !why.empty())
      out.push_back({health::code::kCertificateEnds, service + ": " + why, "update"});
  }
  return out;
}

// A condition that a newer version has stored has no check, and so no remedies.
std::vector<fleet::Remedy> remedies_of_check(std::string_view code) {
  const auto checks = health::checks();
  const auto check = std::ranges::find(checks, code, &health::Check::code);
  return check == checks.end() ? std::vector<fleet::Remedy>() : check->remedies;
}

// `known` has what the cause of the problem says about its remedies.
Json remedies_of_problem(const NodeProblem& problem, const health::Finding& known,
                         const Remedies& remedies, const FailedRemedies& failed, Time now) {
  Json out = remedies.offer(known.remedies.value_or(remedies_of_check(problem.code)), *known.node,
                            problem.job);
  if (known.request.is_object()) {
    out.push_back({{"label", "Unlock"}, {"request", known.request}});
    out.back()["request"]["nodes"] = Json::array({known.node->name});
  }
  for (Json& one : out) {
    if (only_shows(one)) {
      one["only_shows"] = true;
    } else if (known.by_hand) {
      one["after"] = known.advice;
    } else if (const job::Job* job = failed.job_of(one, known.node, problem.since.value_or(now))) {
      one["after"] = step_after_failure(*job, known.node);
    }
  }
  return out;
}

}  // namespace

Json status_problems(const State& state, const catalog::Catalog& catalog,
                     const std::vector<fleet::View>& views, Time now) {
  const fleet::Snapshot& fleet = *state.fleet;
  Json out = Json::array();
  if (fleet.isolated_since) out.push_back(isolation_problem(*fleet.isolated_since));
  if (const auto waiting = waiting_for_acceptance(fleet); !waiting.empty())
    out.push_back(acceptance_problem(waiting));
  const fleet::MemberReports members(fleet);
  const Remedies remedies(state, catalog, views);
  const FailedRemedies failed(state);
  for (const fleet::Node* node : fleet.sorted()) {
    for (const NodeProblem& p : problems_of_node(*node, fleet.cluster, members, now)) {
      health::Finding known{.code = p.code, .node = node, .message = "", .item = p.service};
      if (!p.service.empty()) health::explain_cause(fleet, catalog, views, p.cause, known);
      Json item{{"code", p.code},
                {"message", p.message},
                {"hint", std::format("clusterctl node {} {}", p.verb, node->name)},
                {"node", node->name},
                {"remedies", remedies_of_problem(p, known, remedies, failed, now)}};
      if (p.since) item["since"] = format_time(*p.since);
      if (!p.job.empty()) item["job"] = p.job;
      out.push_back(std::move(item));
    }
  }
  return out;
}

}  // namespace clusterctl::controller
