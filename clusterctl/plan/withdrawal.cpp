#include "plan/withdrawal.h"

#include <algorithm>

#include "base/strings.h"

namespace clusterctl::plan {
namespace {

std::vector<std::string> withdrawing_services(const catalog::Catalog& catalog) {
  std::vector<std::string> out;
  for (const catalog::Service& service : catalog.services()) {
    if (service.withdraws) out.push_back(service.name);
  }
  return out;
}

std::optional<Stage> turn_of_balancers(const Context& context, const NodeList& nodes,
                                       bool in_service) {
  const NodeList concerned = withdrawing(context, nodes);
  if (concerned.empty()) return std::nullopt;
  Stage out = handover_stage(context.snapshot(), context.catalog(),
                             in_service ? "takeback" : "withdraw", ids_of(concerned), in_service);
  out.vars.only_services = withdrawing_services(context.catalog());
  out.restores = in_service;
  return out;
}

}  // namespace

NodeList withdrawing(const Context& context, const NodeList& nodes) {
  const auto services = withdrawing_services(context.catalog());
  NodeList out = nodes;
  std::erase_if(out, [&](const Node* node) {
    return !serves(*node) || node->status.presence == fleet::Presence::kDisappeared ||
           std::ranges::none_of(services, [&](const std::string& name) {
             return contains(node->status.applied->services, name);
           });
  });
  return out;
}

std::optional<Stage> withdraw_stage(const Context& context, const NodeList& nodes) {
  return turn_of_balancers(context, nodes, false);
}

std::optional<Stage> reenter_stage(const Context& context, const NodeList& nodes) {
  return turn_of_balancers(context, nodes, true);
}

}  // namespace clusterctl::plan
