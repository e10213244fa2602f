#include "fleet/placement/versions.h"

#include <algorithm>
#include <format>

#include "base/strings.h"
#include "base/versions.h"
#include "fleet/input_checks.h"
#include "fleet/vars.h"
#include "fleet/words.h"

namespace clusterctl::fleet {
namespace {

std::string observed_version(const Node& node, const std::string& service) {
  const auto seen = node.status.services.find(service);
  return seen == node.status.services.end() ? "" : seen->second.version;
}

bool has_been_set_up(const Node& node) {
  return is_commissioned(node) && node.status.applied;
}

// Returns the service's chosen version, or else the observed one, or "" if neither is known.
std::string version_of(const Candidate& c, const std::string& service) {
  std::string seen = observed_version(*c.node, service);
  if (!seen.empty() && contains(c.untouched, service)) return seen;
  for (const VersionUse& use : c.version_variables) {
    if (use.service != service) continue;
    if (std::string chosen = var_text(c.vars, use.variable); !chosen.empty()) return chosen;
  }
  return seen;
}

// Returns the minimum version of the other service that `version` needs, or "" if any will do.
std::string min_version_of(const MinVersion& least, const std::string& version) {
  std::string from, wanted;
  if (version_numbers(version).empty()) return wanted;
  for (const auto& [since, other] : least.since) {
    if (is_older(version, since) || (!from.empty() && !is_older(from, since))) continue;
    from = since;
    wanted = other;
  }
  return wanted;
}

// Reports versions that do not go together. That is only a warning if `breaks` holds for what runs
// already: on the node itself, or else on the cluster that it joins. So no rule blocks a repair.
template <typename Breaks>
void report_versions(const Placement& p, const Candidate& c, const Breaks& breaks, Problem problem,
                     Findings& out) {
  const bool runs_so =
      has_been_set_up(*c.node)
          ? breaks(*c.node)
          : std::ranges::any_of(p.existing, [&](const ExistingNode& e) { return breaks(*e.node); });
  if (runs_so) {
    out.warn(std::move(problem.code), c.node->name, std::move(problem.message),
             std::move(problem.hint));
  } else {
    out.refuse(std::move(problem.code), c, std::move(problem.message), std::move(problem.hint));
  }
}

void check_upgrade_start(const Candidate& c, const MinVersion& least, Findings& out) {
  const std::string to = version_of(c, least.service), wanted = min_version_of(least, to);
  const std::string from = observed_version(*c.node, least.service);
  if (!has_been_set_up(*c.node) || !is_older(from, wanted)) return;
  out.refuse(
      "version_too_old", c,
      std::format("{}: {} {} can only be reached from {} or newer, not from {}", c.node->name,
                  least.service, shown(to), wanted, shown(from)),
      std::format("`clusterctl service upgrade {} --version {}` first", least.service, wanted));
}

void check_least(const Placement& p, const Candidate& c, const MinVersion& least, Findings& out) {
  if (least.service == least.other) return check_upgrade_start(c, least, out);
  const std::string mine = version_of(c, least.service), there = version_of(c, least.other);
  const std::string wanted = min_version_of(least, mine);
  if (!is_older(there, wanted)) return;
  const auto breaks = [&](const Node& node) {
    return is_older(observed_version(node, least.other),
                    min_version_of(least, observed_version(node, least.service)));
  };
  report_versions(
      p, c, breaks,
      {"version_too_old",
       std::format("{}: {} {} needs {} {} or newer, not {}", c.node->name, least.service,
                   shown(mine), least.other, wanted, shown(there)),
       std::format("choose a newer {}, or an older {}", least.other, least.service), ""},
      out);
}

bool is_beyond(const VersionLimit& limit, const std::string& version) {
  // "3" may turn out to be 3.5, so it is not yet beyond a limit of 3.6.
  const bool comparable = !limit.below.empty() &&
                          version_numbers(version).size() >= version_numbers(limit.below).size();
  return is_older(version, limit.from) || (comparable && !is_older(version, limit.below));
}

void check_limit(const Placement& p, const Candidate& c, const VersionLimit& limit, Findings& out) {
  const std::string version = version_of(c, limit.other);
  if (!contains(c.services, limit.other) || !is_beyond(limit, version)) return;
  // The role's check judges a version that an unfinished commission has only observed.
  if (!has_been_set_up(*c.node) && version == observed_version(*c.node, limit.other)) return;
  const auto breaks = [&](const Node& node) {
    return node.status.services.contains(limit.service) &&
           is_beyond(limit, observed_version(node, limit.other));
  };
  const std::string with = limit.other == limit.service ? "" : " with " + limit.service;
  report_versions(p, c, breaks,
                  {"version_unsupported",
                   std::format("{}: {} {} is not supported{}, because {}", c.node->name,
                               limit.other, shown(version), with, limit.because),
                   is_older(version, limit.from)
                       ? std::format("choose {} {} or newer", limit.other, limit.from)
                       : std::format("choose a version of {} before {}", limit.other, limit.below),
                   ""},
                  out);
}

}  // namespace

void check_versions(const Placement& p, Findings& out) {
  for (const Candidate& c : p.candidates) {
    for (const VersionUse& use : c.version_variables) {
      const auto it = c.vars.find(use.variable);
      if (it == c.vars.end() || !it->is_number_float()) continue;  // integers lose no digits
      out.refuse("number_as_version", c,
                 std::format("{}: {} is the number {}, and numbers lose digits", c.node->name,
                             use.variable, dump_json(*it)),
                 "quote it, e.g. \"20.10\"");
    }
    for (const std::string& service : c.unknown_services) {
      out.refuse("unknown_service", c,
                 std::format("{}: spec.versions names {}, which has no selectable version",
                             c.node->name, shown(service)),
                 "remove it from spec.versions");
    }
  }
}

void check_version_compatibility(const Placement& p, Findings& out) {
  for (const Candidate& c : p.candidates) {
    for (const VersionUse& use : c.version_variables) {
      const std::string chosen = var_text(c.vars, use.variable);
      if (use.whole && !chosen.empty() && version_numbers(chosen).size() < 3 &&
          !contains(c.untouched, use.service)) {
        out.refuse("version_incomplete", c,
                   std::format("{}: {} {} is not a whole version", c.node->name, use.variable,
                               shown(chosen)),
                   "give all three numbers, as in X.Y.Z");
      }
      if (!use.required || !chosen.empty()) continue;
      out.refuse("version_missing", c,
                 std::format("{} would carry {}, but {} is not set", c.node->name, use.service,
                             use.variable),
                 std::format("`clusterctl global set {}=VERSION`", use.variable));
    }
    // The minimums are skipped for a version that is refused anyway.
    const size_t known = out.problems.list().size();
    for (const VersionLimit& limit : c.limits) check_limit(p, c, limit, out);
    if (out.problems.list().size() > known) continue;
    for (const MinVersion& least : c.least) check_least(p, c, least, out);
  }
}

void check_providers(const Placement& p, Findings& out) {
  for (const Candidate& c : p.candidates) {
    for (const auto& [variable, words] : p.choices) {
      const std::string word = var_text(c.vars, variable);
      if (word.empty() || contains(words, word)) continue;
      const std::string near = nearest(word, words);
      out.refuse("unknown_provider", c,
                 std::format("{}: {} {} is not known", c.node->name, variable, shown(word)),
                 (near.empty() ? "" : std::format("did you mean \"{}\"? ", near)) +
                     "one of: " + join(words, ", "));
    }
  }
}

}  // namespace clusterctl::fleet
