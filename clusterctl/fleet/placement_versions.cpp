#include "fleet/placement_versions.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/strings.h"
#include "base/versions.h"
#include "fleet/input_checks.h"
#include "fleet/vars.h"

namespace clusterctl::fleet {
namespace {

// Returns the service's chosen version, or else the observed one, or "" if neither is known.
std::string version_of(const Candidate& c, const std::string& service) {
  for (const VersionUse& use : c.version_variables) {
    if (use.service != service) continue;
    if (std::string chosen = var_text(c.vars, use.variable); !chosen.empty()) return chosen;
  }
  const auto seen = c.node->status.services.find(service);
  return seen == c.node->status.services.end() ? "" : seen->second.version;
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

}  // namespace

void check_versions(const Placement& p, Findings& out) {
  for (const Candidate& c : p.candidates) {
    for (const VersionUse& use : c.version_variables) {
      const auto it = c.vars.find(use.variable);
      if (it == c.vars.end() || !it->is_number_float()) continue;  // integers lose no digits
      out.refuse("number_as_version", c,
                 fmt::format("{}: {} is the number {}, and numbers lose digits", c.node->name,
                             use.variable, dump_json(*it)),
                 "quote it, e.g. \"20.10\"");
    }
    for (const std::string& service : c.unknown_services) {
      out.refuse("unknown_service", c,
                 fmt::format("{}: spec.versions names {}, which has no selectable version",
                             c.node->name, shown(service)),
                 "remove it from spec.versions");
    }
  }
}

void check_version_compatibility(const Placement& p, Findings& out) {
  for (const Candidate& c : p.candidates) {
    for (const VersionUse& use : c.version_variables) {
      if (!use.required || !var_text(c.vars, use.variable).empty()) continue;
      out.refuse("version_missing", c,
                 fmt::format("{} would carry {}, but {} is not set", c.node->name, use.service,
                             use.variable),
                 fmt::format("`clusterctl global set {}=VERSION`", use.variable));
    }
    for (const MinVersion& least : c.least) {
      const std::string mine = version_of(c, least.service), there = version_of(c, least.other);
      const std::string wanted = min_version_of(least, mine);
      if (wanted.empty() || !is_older(there, wanted)) continue;
      out.refuse("version_too_old", c,
                 fmt::format("{}: {} {} needs {} {} or newer, not {}", c.node->name, least.service,
                             shown(mine), least.other, wanted, shown(there)),
                 fmt::format("choose a newer {}, or an older {}", least.other, least.service));
    }
  }
}

void check_providers(const Placement& p, Findings& out) {
  for (const Candidate& c : p.candidates) {
    for (const auto& [variable, words] : p.choices) {
      const std::string word = var_text(c.vars, variable);
      if (word.empty() || contains(words, word)) continue;
      const std::string near = nearest(word, words);
      out.refuse("unknown_provider", c,
                 fmt::format("{}: {} {} is not known", c.node->name, variable, shown(word)),
                 (near.empty() ? "" : fmt::format("did you mean \"{}\"? ", near)) +
                     "one of: " + join(words, ", "));
    }
  }
}

}  // namespace clusterctl::fleet
