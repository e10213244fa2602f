#include "plan/maintenance/no_drain.h"

#include <format>

namespace clusterctl::plan {
namespace {

std::string service_against_drain(const Context& context, const Node& node) {
  for (const std::string& name : context.services_of(node)) {
    const catalog::Service* service = context.catalog().service(name);
    if (service && service->no_drain) return name;
  }
  return "";
}

}  // namespace

std::optional<Problem> stays_undrained(const Context& context, const Node& node) {
  const std::string service = service_against_drain(context, node);
  if (service.empty()) return std::nullopt;
  return Problem{"not_drained",
                 std::format("{} is not drained, because {} does not start on a drained node; its "
                             "tasks stop during the restart",
                             node.name, service),
                 "", node.name};
}

std::optional<Problem> needs_start_by_update(const Context& context, const Node& node) {
  const std::string service = service_against_drain(context, node);
  if (service.empty()) return std::nullopt;
  return Problem{
      "stays_down",
      std::format("{} does not start by itself if {} or its engine restarts while it is not active",
                  service, node.name),
      std::format("after such a restart, run `clusterctl node update {}`", node.name), node.name};
}

}  // namespace clusterctl::plan
