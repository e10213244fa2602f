#include "cli/commands/health_requests.h"

namespace clusterctl::cli {

Result<FleetHealth> read_fleet_health(Session& session) {
  constexpr const char* kFields =
      "services,leaders,health.time,health.looks,health.checks.code,health.checks.title,"
      "health.checks.detail,health.checks.nodes,health.checks.folded";
  const auto status = session.get("/v1/status", {{"fields", kFields}});
  if (!status) return fail(status.error());
  return FleetHealth(*status);
}

Result<Json> read_node_reports(Session& session) {
  constexpr const char* kFields =
      "name,status.lifecycle,status.applied.services,status.services.*.healthy,"
      "status.services.*.observed";
  return session.get_all("/v1/nodes", {{"fields", kFields}}, "nodes");
}

Result<Json> read_workloads(Session& session, const std::string& path, const Query& query,
                            const std::string& key) {
  constexpr int64_t kAll = 1'000'000;
  constexpr int kAttempts = 3;
  auto answer = session.get_some(path, query, key, kAll);
  // The task at the end of a page may be gone when the next page is asked for.
  for (int i = 1; i < kAttempts && !answer && answer.error().reason == "bad_cursor"; ++i)
    answer = session.get_some(path, query, key, kAll);
  return answer;
}

}  // namespace clusterctl::cli
