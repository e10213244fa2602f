#include "controller/nodes/discovery_records.h"

#include <algorithm>
#include <format>
#include <map>
#include <set>

#include "base/host_name.h"
#include "base/log.h"
#include "base/ssh_key.h"
#include "base/strings.h"
#include "controller/nodes/node_records.h"
#include "controller/state/core.h"
#include "controller/state/edit.h"
#include "discover/targets.h"
#include "fleet/spec_fields.h"
#include "fleet/vars.h"
#include "plan/capabilities.h"

namespace clusterctl::controller {
namespace {

constexpr int64_t kRegistryMemoryMb = 7500;  // A machine that is sold with 8 GB has this much.

// One machine is suggested to found the registry, if the cluster is to have one.
bool suits_new_registry(const Sight& sight, const catalog::Catalog& catalog,
                        const fleet::Snapshot& fleet) {
  const catalog::Service* registry = catalog.registry_for(fleet.globals);
  if (!registry || !catalog.unmet(*registry, fleet.globals).empty()) return false;
  const fleet::Hardware& hardware = sight.machine.hardware;
  const std::string storage = fleet::var_text(fleet.globals, "dtr_storage");
  const bool is_local = storage.empty() || storage == "local" || storage == "filesystem";
  if ((registry->quorum_members && hardware.memory_mb < kRegistryMemoryMb) ||
      (is_local && hardware.series == "b-series"))
    return false;
  for (const auto& [id, node] : fleet.nodes) {
    const auto& requested = node.status.requested;
    if (catalog.registry().carried(node.spec.capabilities) ||
        (requested && catalog.registry().carried(requested->capabilities)))
      return false;
  }
  return true;
}

// Suggests the capabilities of its host group, or else of a worker, and what its hardware suits.
fleet::Requested suggestion_for(const Sight& sight, const catalog::Catalog& catalog,
                                const fleet::Snapshot& fleet, Time now) {
  fleet::Requested out;
  out.since = now;
  out.os = trim(sight.machine.hardware.os + " " + sight.machine.hardware.os_version);
  out.host_group = sight.machine.spec.host_group;
  const fleet::Node* known = fleet.by_addr(sight.machine.spec.addr);
  if (out.host_group.empty() && known) out.host_group = known->spec.host_group;
  if (out.host_group.empty()) out.host_group = plan::placed_group(catalog, sight.machine.spec);
  if (out.host_group.empty() && known) out.host_group = plan::placed_group(catalog, known->spec);
  for (const std::string& name : catalog.host_group_names()) {
    if (out.host_group.empty() && !catalog.host_group(name)->manager) out.host_group = name;
  }
  const catalog::HostGroup* group = catalog.host_group(out.host_group);
  if (!group) return out;
  out.capabilities = plan::without_idle_ucp(
      group->capabilities, catalog.services_for(group->name, group->capabilities, fleet.globals));
  if (sight.has_spare_disk && catalog.capabilities().contains("storage") &&
      !contains(out.capabilities, "storage"))
    out.capabilities.emplace_back("storage");
  if (!group->manager && suits_new_registry(sight, catalog, fleet))
    out.capabilities.push_back(catalog.registry().controller);
  std::ranges::sort(out.capabilities);
  return out;
}

// If several machines have one host name, none of them gets it for its node. A machine that answers
// at several addresses counts once.
void mark_unusable_names(std::vector<Sight>& sights, const catalog::Catalog& catalog) {
  std::map<std::string, std::set<std::vector<std::string>>> owners;
  for (const Sight& sight : sights) {
    const fleet::Hardware& hardware = sight.machine.hardware;
    owners[normal_host_name(hardware.host_name)].insert({hardware.serial, hardware.uuid,
                                                         join(hardware.macs, " "),
                                                         sight.machine.spec.ssh.host_key});
  }
  for (Sight& sight : sights) {
    const std::string name = normal_host_name(sight.machine.hardware.host_name);
    sight.machine.own_name_is_usable = owners[name].size() == 1 && !catalog.host_group(name);
  }
}

void mark_failed(Json& row, const Error& error) {
  row.update({{"finding", "failed"},
              {"code", error.reason},
              {"message", error.message},
              {"hint", error.hint}});
}

class SightRecorder {
 public:
  SightRecorder(Core& core, const Caller& caller)
      : core_(core), edit_(core, caller), fleet_(*edit_.fleet()) {}

  Json row_of(Sight& sight) {
    const fleet::NodeSpec& spec = sight.machine.spec;
    Json row{{"addr", spec.addr},
             {"port", spec.ssh.port},
             {"fingerprint", ssh_fingerprint(spec.ssh.host_key)},
             {"finding", "known"},
             {"node", sight.node},
             {"message", ""}};
    if (sight.kind == Sight::Kind::kFailed) {
      mark_failed(row, sight.error);
    } else if (sight.kind == Sight::Kind::kDescribed) {
      if (auto done = record(sight, row); !done) mark_failed(row, done.error());
    } else if (sight.node.empty()) {
      row["message"] = "this is the virtual address of the cluster";
    }
    return row;
  }

  Status commit() {
    if (changed_.empty()) return {};
    edit_.change.what = changed_.size() == 1 ? "discover " + fleet_.nodes.at(*changed_.begin()).name
                                             : std::format("discover {} nodes", changed_.size());
    put_changed_nodes(edit_, fleet_, changed_);
    return edit_.commit();
  }

 private:
  // Returns the node that this discovery has just recorded for the same machine, or null.
  const fleet::Node* seen_before(const fleet::FoundMachine& machine) const {
    const fleet::Sighting sighting{normal_host_name(machine.hardware.host_name), machine.spec.addr,
                                   fleet::identity_of(machine.hardware, machine.spec.ssh.host_key)};
    const auto nodes = fleet::matching_nodes(fleet_, sighting, "");
    const bool same = nodes.size() == 1 && changed_.contains(nodes[0]->id) &&
                      nodes[0]->spec.ssh.host_key == machine.spec.ssh.host_key;
    return same ? nodes[0] : nullptr;
  }

  Status record(Sight& sight, Json& row) {
    if (const fleet::Node* node = seen_before(sight.machine)) {
      row.update({{"node", node->name},
                  {"message", std::format("it also answers at {}", sight.machine.spec.addr)}});
      return {};
    }
    sight.machine.suggested = suggestion_for(sight, core_.catalog(), fleet_, edit_.now());
    fleet::Snapshot after = fleet_;
    std::set<std::string> changed;
    const auto admission = fleet::record_found(
        after, sight.machine, [this] { return core_.ids().node_id(); }, edit_.now(), changed);
    if (!admission) return fail(admission.error());
    const fleet::Node& node = after.nodes.at(admission->node);
    if (const auto before = fleet_.nodes.find(node.id);
        before != fleet_.nodes.end() && fleet::disturbs_job(before->second.spec, node.spec)) {
      if (auto idle = check_not_worked_on(edit_, node, false); !idle) return idle;
    }
    std::vector<std::string> notes{admission->message};
    if (!sight.has_python) notes.emplace_back("jobs need python3, which is not installed there");
    std::erase(notes, "");
    row.update({{"finding", fleet::word(admission->finding)},
                {"node", node.name},
                {"message", join(notes, "; ")}});
    changed_.merge(changed);
    fleet_ = std::move(after);
    return {};
  }

  Core& core_;
  Edit edit_;
  fleet::Snapshot fleet_;
  std::set<std::string> changed_;
};

}  // namespace

Json record_sights(Core& core, std::vector<Sight> sights, const Caller& caller) {
  mark_unusable_names(sights, core.catalog());
  SightRecorder recorder(core, caller);
  Json machines = Json::array();
  std::vector<std::string> silent;
  for (Sight& sight : sights) {
    if (sight.kind == Sight::Kind::kSilent) {
      silent.push_back(
          discover::login_text("", sight.machine.spec.addr, sight.machine.spec.ssh.port));
    } else {
      machines.push_back(recorder.row_of(sight));
    }
  }
  const Status stored = recorder.commit();
  for (Json& row : machines) {
    if (!stored && row["finding"] != "failed") mark_failed(row, stored.error());
    if (row["finding"] == "failed")
      log::warn("discovery of {}: {}", plain_text(row["addr"]), plain_text(row["message"]));
  }
  return {{"machines", std::move(machines)}, {"silent", discover::address_ranges(silent)}};
}

}  // namespace clusterctl::controller
