#include "controller/cluster_settings.h"

#include <algorithm>
#include <format>
#include <vector>

#include "base/numbers.h"
#include "base/strings.h"
#include "controller/state/edit.h"
#include "fleet/input_checks.h"
#include "fleet/problems.h"
#include "fleet/words.h"
#include "plan/plan.h"

namespace clusterctl::controller {
namespace {

void read_word(fleet::Problems& problems, const Json& patch, const char* key,
               const std::vector<std::string>& words, std::string& out) {
  if (!patch.contains(key)) return;
  const std::string value = problems.take(get_string(patch, key));
  if (std::ranges::contains(words, value)) {
    out = value;
    return;
  }
  problems.add(
      Code::kInvalid,
      Problem{"unknown_word", std::format("{} is not a value of {}", fleet::shown(value), key),
              "one of: " + join(words, ", "), ""});
}

void read_budget(fleet::Problems& problems, const Json& patch, std::string& out) {
  const auto given = patch.find("max_unavailable");
  if (given == patch.end()) return;
  const auto number = whole_number_of(*given);
  const std::string value = number ? std::to_string(*number) : plain_text(*given);
  if (plan::budget(value, 100)) {
    out = value;
    return;
  }
  problems.add(
      Code::kInvalid,
      Problem{"bad_max_unavailable", std::format("\"max_unavailable\" is {}", fleet::shown(value)),
              "a number from 1, or \"10%\"", ""});
}

// Ids and secrets on the nodes are derived from the name, so commissioned nodes keep the old one.
void read_name(fleet::Problems& problems, const Json& patch, const fleet::Snapshot& fleet,
               fleet::Cluster& out) {
  if (!patch.contains("name")) return;
  const std::string value = problems.take(get_string(patch, "name"));
  if (auto ok = fleet::check_word(value, "name of a cluster"); !ok) return problems.add(ok.error());
  const bool in_use = std::any_of(fleet.nodes.begin(), fleet.nodes.end(), [](const auto& entry) {
    return fleet::is_commissioned(entry.second);
  });
  if (value == out.shown_name()) return;
  if (!in_use) out.name = value;
  out.renamed_to = value == out.name ? "" : value;
}

}  // namespace

Result<fleet::Cluster> ClusterSettings::patch(const Json& patch, const IfMatch& if_match,
                                              const Caller& caller, bool dry_run) {
  fleet::Problems problems;
  for (const auto& [key, value] : patch.items()) {
    problems.take(check_keys(Json{{key, value}},
                             {"name", "accept_policy", "max_unavailable", "drift_policy", "guards"},
                             "the cluster"));
  }
  Edit edit(core_, caller);
  const auto snapshot = edit.fleet();
  fleet::Cluster cluster = snapshot->cluster;
  if (auto ok = check_version("the cluster", cluster.version, if_match); !ok)
    return fail(ok.error());
  read_name(problems, patch, *snapshot, cluster);
  read_word(problems, patch, "accept_policy", {"always", "manual"}, cluster.accept_policy);
  read_word(problems, patch, "drift_policy", {"never", "ask", "auto"}, cluster.drift_policy);
  read_word(problems, patch, "guards", {"on", "off"}, cluster.guards);
  read_budget(problems, patch, cluster.max_unavailable);
  if (!problems.empty()) return problems.refuse("the cluster is not changed");
  if (cluster == snapshot->cluster || dry_run) return cluster;
  ++cluster.version;
  edit.change.cluster = cluster;
  edit.change.add_event("cluster.updated", "", "", cluster.shown_name());
  if (auto done = edit.commit(); !done) return fail(done.error());
  return cluster;
}

}  // namespace clusterctl::controller
