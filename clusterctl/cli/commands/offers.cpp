#include "cli/commands/offers.h"

#include <algorithm>
#include <format>

#include "base/strings.h"
#include "cli/commands/job/kinds.h"
#include "cli/commands/job/request.h"
#include "cli/text.h"
#include "cli/views/plan_view.h"

namespace clusterctl::cli {

// A failed verify has still recorded what the nodes told, and the list shows what is unhealthy.
Result<int> refresh_offers(Session& session, Json choice, bool shows_progress) {
  choice["kind"] = job_kind_of_command("node", "verify")->name;
  choice["vars"] = {{"base_refresh_package_lists", true}};
  if (shows_progress && !session.structured() && !session.names_only()) {
    auto done = start_job(session, choice, false);
    return done || done.error().code != Code::kJobFailed ? done : Result<int>(kExitOk);
  }
  const auto job = run_quietly(session, choice);
  if (!job) return fail(job.error());
  if (text(*job, "state") != "succeeded")
    session.note(
        std::format("job {} {}: {}", text(*job, "id"), text(*job, "state"), text(*job, "error")));
  return kExitOk;
}

Result<Json> offers_of(Session& session, const std::string& name, Json choice) {
  constexpr size_t kMostNamed = 50;  // A URL is short, and so many nodes stand for the others.
  Query query;
  if (!choice.empty()) {
    choice["kind"] = job_kind_of_command("node", "verify")->name;
    const auto plan = fetch_plan(session, std::move(choice));
    if (!plan) return fail(plan.error());
    std::vector<std::string> names = plan_nodes(*plan);
    names.resize(std::min(names.size(), kMostNamed));
    query.emplace_back("nodes", join(names, ","));
  }
  const auto services = session.get_all("/v1/services", query, "services");
  if (!services) return fail(services.error());
  for (const Json& service : *services) {
    if (text(service, "name") != name) continue;
    if (field(service, "packaged") == false && field(service, "upgradable") == true) {
      return fail(Code::kInvalid, "usage",
                  std::format("no package list has the versions of {}", clean(name)),
                  "pass --version");
    }
    return service.contains("recommended") ? Json::array({service["recommended"]})
                                           : field(service, "offered");
  }
  return fail(
      Code::kNotFound, "unknown_service",
      std::format("no {}node has the service {}", query.empty() ? "" : "chosen ", clean(name)),
      "clusterctl service ls lists the services");
}

bool is_workload(Session& session, const std::string& name) {
  const auto all = session.get_all("/v1/workloads", {}, "workloads");
  return all && std::any_of(all->begin(), all->end(),
                            [&](const Json& one) { return text(one, "name") == name; });
}

}  // namespace clusterctl::cli
