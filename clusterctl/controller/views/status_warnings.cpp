#include "controller/views/status_warnings.h"

#include <map>
#include <tuple>

#include "fleet/conditions.h"
#include "fleet/warnings.h"

namespace clusterctl::controller {

Json status_warnings(const fleet::Snapshot& fleet) {
  Json out = Json::array();
  std::map<std::tuple<std::string, std::string, std::string>, size_t> positions;
  for (const fleet::Node* node : fleet.sorted()) {
    for (const fleet::Warning& w : node->status.warnings) {
      if (w.dismissed) continue;
      // The condition already tells the operator to update the node.
      if (w.code == fleet::kDriftedWarning &&
          fleet::has_condition(node->status, fleet::condition::kDrifted))
        continue;
      const auto [position, is_new] =
          positions.try_emplace({w.service, w.message, w.hint}, out.size());
      if (is_new) {
        out.push_back(
            Json{{"code", w.code}, {"message", w.service + ": " + w.message}, {"hint", w.hint}});
      }
      out[position->second]["nodes"].push_back(node->name);
    }
  }
  return out;
}

}  // namespace clusterctl::controller
