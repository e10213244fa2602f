#include "plan/request_fields.h"

#include <fmt/format.h>

#include "base/strings.h"
#include "plan/kinds.h"
#include "plan/plain_fields.h"

namespace clusterctl::plan {
namespace {

void refuse_field(fleet::Problems& problems, const Request& r, std::string_view name,
                  std::string_view hint) {
  problems.add(Code::kInvalid,
               Problem{"not_for_kind", fmt::format("\"{}\" does not apply to {}", name, r.kind),
                       std::string(hint), ""});
}

std::string kinds_that_take(Field field) {
  std::vector<std::string> names;
  for (const Kind& kind : kinds()) {
    if (kind.takes.has(field)) names.emplace_back(kind.name);
  }
  return join(names, ", ");
}

// Refuses a field that the kind would ignore, since the user expects it to have an effect.
void check_field(fleet::Problems& problems, const Request& r, bool given, Field field,
                 const std::string& hint = "") {
  if (!given || kind_of(r.kind).takes.has(field)) return;
  refuse_field(problems, r, field_name(field),
               hint.empty() ? "it belongs to " + kinds_that_take(field) : hint);
}

void check_maintenance_fields(fleet::Problems& problems, const Request& r) {
  check_field(problems, r, !r.owner.empty(), Field::kOwner, "it names the owner of a maintenance");
  check_field(problems, r, r.until || r.lasts, r.until ? Field::kUntil : Field::kFor,
              "it sets the expected end of a maintenance");
  check_field(problems, r, r.keep_on_failure, Field::kKeepOnFailure,
              "a node that fails is restored, or stays in maintenance");
  check_field(problems, r, !r.vars.empty(), Field::kVars,
              "this kind of job applies no configuration");
  if (r.until && r.lasts) {
    problems.add(Code::kInvalid,
                 Problem{"until_and_for", "\"until\" and \"for\" cannot be combined",
                         "give either an end time or a duration", ""});
  }
}

void check_rolling(fleet::Problems& problems, const Request& r) {
  const Kind& kind = kind_of(r.kind);
  check_field(problems, r, !r.max_unavailable.empty(), Field::kMaxUnavailable);
  check_field(problems, r, r.max_failures != 1, Field::kMaxFailures);
  check_field(problems, r, r.canary > 0, Field::kCanary);
  check_field(problems, r, r.always, Field::kAlways);
  check_field(problems, r, r.drain != "auto", Field::kDrain);
  check_field(problems, r, !r.services.empty(), Field::kServices,
              "it limits an update to some services");
  if (reassigns(r) && !r.services.empty()) {
    refuse_field(
        problems, r, "services",
        "a change of group or capabilities affects all services of a node; give one or the other");
  }
  check_field(problems, r, r.deadline.has_value(), Field::kDeadline,
              "it limits how long a drain may take");
  check_field(problems, r, r.accept_downtime, Field::kAcceptDowntime);
  if (kind.group_selects && !kind.regroups && !r.host_group.empty() && !r.nodes.empty()) {
    problems.add(Code::kInvalid,
                 Problem{"not_for_kind",
                         fmt::format("\"host_group\" does not apply to {} of named nodes", r.kind),
                         "give either names or the group; `clusterctl node update NAME "
                         "--host-group=GROUP` changes the group",
                         ""});
  }
}

void check_combinations(fleet::Problems& problems, const Request& r) {
  check_field(problems, r, !r.workloads.empty(), Field::kWorkloads);
  const auto exclude = [&](bool both, std::string_view one, std::string_view other,
                           std::string hint) {
    if (!both) return;
    problems.add(
        Code::kInvalid,
        Problem{"not_for_kind", fmt::format("\"{}\" and {} cannot be combined", one, other),
                std::move(hint), ""});
  };
  exclude(r.all && (!r.nodes.empty() || !r.selector.empty() || !r.host_group.empty()), "all",
          "a choice of nodes", "leave out one of the two");
  exclude(r.with_services && r.no_reboot, "with_services", "\"no_reboot\"",
          "the engine and etcd get their updates during a reboot");
}

void check_pair(fleet::Problems& problems, const Request& r) {
  if (kind_of(r.kind).targets != Targets::kPair ||
      (r.nodes.size() == 1 && !r.with.empty() && r.selector.empty()))
    return;
  problems.add(Code::kInvalid,
               Problem{"replace_form", "replace needs exactly one node and its replacement",
                       "`clusterctl node replace OLD --with NEW`", ""});
}

void check_in_use(fleet::Problems& problems, const Request& r) {
  check_field(problems, r, r.keep_existing, Field::kKeepExisting);
  check_field(problems, r, r.wipe, Field::kWipe);
  if (r.wipe && kind_of(r.kind).leaves && (r.level == "membership" || r.leaves_off())) {
    refuse_field(problems, r, "wipe",
                 r.leaves_off() ? "a machine that is powered off cannot be wiped"
                                : "the level membership deletes nothing; leave out one of the two");
  }
  if (!r.keep_existing || !r.wipe) return;
  problems.add(Code::kInvalid,
               Problem{"keep_and_wipe", "\"keep_existing\" and \"wipe\" cannot be combined",
                       "either keep what the machine holds, or delete it", ""});
}

void check_upgrade(fleet::Problems& problems, const Request& r) {
  check_field(problems, r, !r.version.empty(), Field::kVersion);
  if (!kind_of(r.kind).takes.has(Field::kVersion) || (r.services.size() == 1 && !r.version.empty()))
    return;
  problems.add(Code::kInvalid,
               Problem{"upgrade_form", "service-upgrade takes one service and its new version",
                       "`clusterctl service upgrade NAME --version VERSION`", ""});
}

void check_power(fleet::Problems& problems, const Request& r) {
  const Kind& kind = kind_of(r.kind);
  check_field(problems, r, !r.bmcs.empty(), Field::kBmcs);
  if (!r.cut_power || !kind.takes.has(Field::kCutPower) || kind.switches) return;
  if (r.powered_off) {
    problems.add(
        Code::kInvalid,
        Problem{"cut_and_powered_off", "\"cut_power\" and \"powered_off\" cannot be combined",
                "either let the BMC prove that the machine is off, or vouch for it", ""});
  } else if (!r.force && !kind.needs_no_force) {
    problems.add(Code::kInvalid, Problem{"needs_force",
                                         "\"cut_power\" needs \"force\" as well",
                                         "the machine leaves without a cleanup; add --force",
                                         "",
                                         {"force"}});
  }
}

void check_capabilities(fleet::Problems& problems, const Request& r) {
  if (r.capabilities.empty()) return;
  const Kind& kind = kind_of(r.kind);
  if (kind.regroups && r.nodes.empty())
    return refuse_field(problems, r, "capabilities", "name the nodes that get them");
  check_field(problems, r, true, Field::kCapabilities,
              "commission, update, promote and demote change them");
}

}  // namespace

void check_request_fields(fleet::Problems& problems, const Request& r) {
  const bool pair = kind_of(r.kind).targets == Targets::kPair;
  check_capabilities(problems, r);
  for (const PlainField& f : kPlainFields) check_field(problems, r, f.given(r), f.field);
  check_pair(problems, r);
  check_field(problems, r, r.availability.has_value(), Field::kAvailability);
  check_field(problems, r, !r.host_group.empty(), Field::kHostGroup,
              pair ? "the new node inherits the group of the old one"
                   : "name the nodes, or select them by label");
  check_field(problems, r, r.level != "state", Field::kLevel,
              "it sets how thoroughly decommission cleans");
  check_field(problems, r, r.powered_off, Field::kPoweredOff,
              "it belongs to decommission and replace with force");
  check_field(problems, r, r.controller_host, Field::kControllerHost,
              "only commission puts a machine into service");
  check_in_use(problems, r);
  check_power(problems, r);
  check_upgrade(problems, r);
  check_combinations(problems, r);
  check_rolling(problems, r);
  check_maintenance_fields(problems, r);
  if (r.powered_off && !r.force && !kind_of(r.kind).needs_no_force) {
    problems.add(Code::kInvalid,
                 Problem{"needs_force",
                         "\"powered_off\" needs \"force\" as well",
                         "`clusterctl node decommission NAME --force --i-have-powered-it-off`",
                         "",
                         {"force"}});
  }
  if (!r.nodes.empty() && !r.selector.empty()) {
    problems.add(
        Code::kInvalid,
        Problem{"nodes_and_selector", "\"nodes\" and \"selector\" cannot be combined",
                "name the nodes, or select them; `clusterctl node label` sets labels", ""});
  }
}

}  // namespace clusterctl::plan
