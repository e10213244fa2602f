#include "plan/rules/tested_engines.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>

#include "base/strings.h"
#include "base/versions.h"
#include "plan/kinds.h"

namespace clusterctl::plan {
namespace {

// docs/cluster-backup.md has the same list.
constexpr std::array kTestedEngines{"20.10", "26", "28"};

// Returns true if it has added a warning.
bool warn_of_engine(const std::string& subject, const std::string& version, const std::string& node,
                    Plan& plan) {
  const std::vector<int> numbers = version_numbers(version);
  const auto has_major = [&](const char* tested) {
    return version_numbers(tested)[0] == numbers[0];
  };
  if (numbers.empty() || std::ranges::any_of(kTestedEngines, has_major)) return false;
  plan.warnings.push_back(
      {"untested_engine",
       fmt::format("{} Docker {}, but saving and restoring a swarm is tested only on {}", subject,
                   one_line(version), fmt::join(kTestedEngines, ", ")),
       "try a restore on spare machines before you rely on it", node});
  return true;
}

}  // namespace

void warn_of_untested_engine(const Node& manager, Plan& plan) {
  const auto engine = manager.status.services.find("docker");
  if (engine != manager.status.services.end())
    warn_of_engine(manager.name + " runs", engine->second.version, manager.name, plan);
}

// moby/moby issue 51798 has the cause.
void warn_of_encrypted_overlays(const Context& context, const std::string& engine, Plan& plan) {
  const auto is_odd = [](const std::string& version) {
    std::vector<int> numbers = version_numbers(version);
    numbers.resize(3, 99);  // A short version means the newest that begins so.
    return numbers >= std::vector{29, 0, 0} && numbers < std::vector{29, 2, 1};
  };
  const std::string& wanted = context.request().version;
  for (const Node* node : context.commissioned({})) {
    const auto seen = node->status.services.find(engine);
    if (seen == node->status.services.end() || seen->second.version.empty() ||
        is_odd(seen->second.version) == is_odd(wanted))
      continue;
    plan.warnings.push_back(
        {"encrypted_overlays",
         fmt::format("encrypted overlay networks carry nothing between Docker {} and {}",
                     one_line(seen->second.version), wanted),
         is_odd(wanted) ? "if you have such networks, upgrade to 29.2.1 or later instead"
                        : "if you have such networks, they are split until all nodes are upgraded",
         ""});
    return;
  }
}

void warn_of_untested_restore(const Context& context, const fleet::Backup& backup, Plan& plan) {
  if (const auto saved = backup.services.find("swarm"); saved != backup.services.end())
    warn_of_engine("the backup comes from", saved->second.version, "", plan);
  for (const std::string& id : plan.targets) {
    if (!kind_of(plan.work.parts.at(id)).joins) continue;
    const Node& node = context.snapshot().nodes.at(id);
    const auto change = plan.work.changes.find(id);
    const std::string& group =
        change == plan.work.changes.end() ? node.spec.host_group : change->second.host_group;
    const Json vars =
        effective_vars(context.snapshot(), context.catalog(), node, group, context.request().vars);
    const std::string version = plain_text(vars.value("docker_version", Json("")));
    if (warn_of_engine(node.name + " will run", version, node.name, plan)) return;
  }
}

}  // namespace clusterctl::plan
