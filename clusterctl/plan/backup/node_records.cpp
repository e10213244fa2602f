#include "plan/backup/node_records.h"

#include <format>

#include "fleet/words.h"
#include "plan/plan.h"

namespace clusterctl::plan {
namespace {

std::string scheduler_id_of(const fleet::Node& node, const catalog::Catalog& catalog) {
  for (const auto& [name, status] : node.status.services) {
    const catalog::Service* service = catalog.service(name);
    if (service && service->schedules) return status.member_id;
  }
  return "";
}

}  // namespace

Json records_variable(const fleet::Snapshot& snapshot, const catalog::Catalog& catalog) {
  Json nodes = Json::object();
  for (const auto& [id, node] : snapshot.nodes) {
    const bool member = node.status.applied.has_value();
    nodes[id] = {{"name", node.name},
                 {"addr", node.spec.addr},
                 {"member", member},
                 {"member_id", member ? scheduler_id_of(node, catalog) : ""},
                 {"labels", member ? node.status.labels.value_or(fleet::SentLabels{}).given
                                   : node.spec.labels},
                 {"availability", fleet::word(last_availability(node))}};
  }
  return {{"term", std::format("{}/{}", snapshot.cluster.id, snapshot.cluster.term)},
          {"nodes", std::move(nodes)}};
}

}  // namespace clusterctl::plan
