#include "controller/views/load_view.h"

#include <algorithm>

#include "base/time.h"
#include "controller/health/look_requests.h"
#include "plan/context.h"

namespace clusterctl::controller {
namespace {

bool still_answers(const fleet::Node& node, const fleet::Looked& looked) {
  const auto sight = looked.sights.find(node.id);
  return node.status.presence != fleet::Presence::kDisappeared &&
         (sight == looked.sights.end() || sight->second.failure.empty());
}

Json load_figures(const look::Load& load) {
  Json out = Json::object();
  if (load.cpu) {
    out["cpu"] = {{"percent", load.cpu->percent},
                  {"count", load.counters.cpus},
                  {"seconds", load.cpu->span.count()}};
  }
  if (load.memory_mb > 0) {
    out["memory"] = {{"percent", load.memory_percent()},
                     {"used_mb", load.memory_used_mb},
                     {"size_mb", load.memory_mb}};
  }
  Json& disks = out["disks"] = Json::array();
  for (const look::DiskUse& disk : load.disks) {
    disks.push_back({{"mount", disk.mount},
                     {"percent", disk.percent()},
                     {"used_mb", disk.used_mb},
                     {"free_mb", disk.free_mb}});
  }
  return out;
}

}  // namespace

Json load_view(std::vector<const fleet::Node*> nodes, const look::Loads& loads,
               const fleet::Looked& looked, const catalog::Catalog& catalog, Time now) {
  std::ranges::sort(nodes, {}, &fleet::Node::name);
  Json list = Json::array();
  for (const fleet::Node* node : nodes) {
    const auto load = loads.find(node->id);
    if (load == loads.end() || !plan::serves(*node)) continue;
    const Time observed = load->second.observed;
    Json one = load_figures(load->second);
    one["name"] = node->name;
    one["observed"] = format_time(observed);
    one["current"] = still_answers(*node, looked) &&
                     std::chrono::abs(now - observed) <= allowed_age(*node, catalog, looked);
    list.push_back(std::move(one));
  }
  return {{"load", std::move(list)}};
}

}  // namespace clusterctl::controller
