// This file has the JSON names of the request fields that only some kinds accept.
#include <algorithm>

#include "plan/kinds.h"

namespace clusterctl::plan {
namespace {

constexpr std::string_view kFieldNames[] = {
    "capabilities",
    "with",
    "take_vars",
    "availability",
    "host_group",
    "level",
    "powered_off",
    "controller_host",
    "keep_existing",
    "wipe",
    "max_unavailable",
    "max_failures",
    "drain",
    "services",
    "deadline",
    "accept_downtime",
    "vars",
    "owner",
    "until",
    "for",
    "keep_on_failure",
    "version",
    "always",
    "adoption",
    "trust_notes",
    "swarm_id",
    "skip_backup",
    "from",
    "from_backup",
    "canary",
    "no_reboot",
    "unasked",
    "cut_power",
    "off",
    "bmcs",
    "abrupt",
    "change_services",
    "all",
    "skip_dead",
    "with_services",
    "workloads",
    "force",
    "allow_outage",
};
static_assert(std::size(kFieldNames) == static_cast<size_t>(Field::kAllowOutage) + 1);

}  // namespace

std::string_view field_name(Field field) {
  return kFieldNames[static_cast<size_t>(field)];
}

std::optional<Field> field_named(std::string_view name) {
  const auto it = std::find(std::begin(kFieldNames), std::end(kFieldNames), name);
  if (it == std::end(kFieldNames)) return std::nullopt;
  return static_cast<Field>(it - std::begin(kFieldNames));
}

Error limit_overrides(Error refusal, Fields offered) {
  const auto is_offered = [&](const std::string& name) {
    const auto field = field_named(name);
    return field && offered.has(*field);
  };
  for (Problem& problem : refusal.problems) {
    if (!std::ranges::all_of(problem.lifted_by, is_offered)) problem.lifted_by.clear();
  }
  return refusal;
}

}  // namespace clusterctl::plan
