#include "plan/drift/updated_services.h"

#include <algorithm>

#include "base/strings.h"
#include "plan/drift/added_services.h"

namespace clusterctl::plan {

bool UpdatedServices::covers(const std::string& service) const {
  return named_.empty() || contains(named_, service);
}

bool UpdatedServices::concerns(const Node& node) const {
  const auto covered = [&](const std::string& service) { return covers(service); };
  const auto& before = node.status.applied->services;
  const auto later = after(node);
  return std::any_of(before.begin(), before.end(), covered) ||
         std::any_of(later.begin(), later.end(), covered);
}

bool UpdatedServices::disrupts(const Node& node, std::string_view what) const {
  return std::ranges::any_of(after(node), [&](const std::string& name) {
    return covers(name) && context_.catalog().service(name)->disrupts == what;
  });
}

Json UpdatedServices::vars(const Node& node) const {
  return effective_vars(context_.snapshot(), context_.catalog(), node,
                        node.status.applied->host_group, context_.request().vars);
}

std::vector<std::string> UpdatedServices::desired(const Node& node) const {
  return desired_services(context_.catalog(), node, vars(node));
}

std::vector<std::string> UpdatedServices::after(const Node& node) const {
  auto all = desired(node);
  if (named_.empty()) return all;
  std::vector<std::string> out;
  for (const catalog::Service& s : context_.catalog().services()) {
    if (contains(covers(s.name) ? all : node.status.applied->services, s.name))
      out.push_back(s.name);
  }
  return out;
}

}  // namespace clusterctl::plan
