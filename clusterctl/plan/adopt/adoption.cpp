#include "plan/adopt/adoption.h"

#include <algorithm>
#include <format>

#include "base/host_name.h"
#include "base/strings.h"
#include "fleet/identity/found.h"
#include "fleet/identity/recognize.h"
#include "fleet/input_checks.h"
#include "fleet/operation.h"
#include "fleet/words.h"
#include "plan/capabilities.h"
#include "plan/rules/adopted.h"

namespace clusterctl::plan {
namespace {

constexpr const char* kAdoptAgain = "then run the same command again";

Problem left_out_for(const Error& error) {
  return {error.reason, error.message, error.hint, ""};
}

// Explains a member for which another one, or no member, has answered.
Problem answers_as_other(const SwarmMember& member, const AskedMachine& machine) {
  const MachineReport& report = *machine.report;
  if (report.member_id.empty() && report.state != "inactive" && !report.problems.empty())
    return report.problems[0];
  const std::string now =
      report.member_id.empty() ? "is in no swarm" : "answers as the member " + report.member_id;
  if (member.state == "down") {
    return {"stale_member",
            std::format("the entry is down, and the machine at {} {}", machine.addr, now),
            std::format("`docker node rm {}` on a manager removes the entry", member.id), ""};
  }
  return {
      "other_member", std::format("the machine at {} {}", machine.addr, now),
      std::format("add the right machine with `clusterctl discover USER@ADDRESS`, {}", kAdoptAgain),
      ""};
}

std::vector<std::string> usable_capabilities(std::vector<std::string> names) {
  std::erase_if(names, [](const std::string& name) { return !is_word(name); });
  std::ranges::sort(names);
  names.erase(std::unique(names.begin(), names.end()), names.end());
  names.resize(std::min(names.size(), fleet::kMaxListItems));
  return names;
}

class AdoptionProposal {
 public:
  AdoptionProposal(const fleet::Snapshot& fleet, const catalog::Catalog& catalog,
                   const SwarmFindings& findings, const AdoptionRules& rules)
      : before_(fleet), catalog_(catalog), findings_(findings), rules_(rules) {
    out_.after = fleet;
    if (!is_at_virtual_address(findings.manager)) index(findings.manager);
    for (const AskedMachine& machine : findings.others) index(machine);
    for (const SwarmMember& member : findings.manager.report->members) {
      if (answers_.contains(member.id)) ++name_counts_[normal_host_name(member.host_name)];
    }
  }

  Result<Adoption> make() {
    const auto recorded = nodes_by_member_id(before_);
    bool first = true;
    for (const SwarmMember& member : findings_.manager.report->members) {
      MemberOutcome& outcome = out_.members.emplace_back();
      outcome.member = &member;
      const auto known = recorded.find(member.id);
      if (known != recorded.end() && fleet::is_commissioned(*known->second)) {
        outcome.node = known->second->id;
        first = false;
      } else {
        outcome.left_out = take(outcome);
      }
    }
    if (auto ok = check_has_manager(); !ok) return fail(ok.error());
    if (first) take_cluster_name();
    place_found_variables(catalog_, rules_, first, out_);
    advise_on_adoption(before_, catalog_, findings_, out_);
    return std::move(out_);
  }

 private:
  // If a machine has answered at two addresses, the one that the fleet knows is taken.
  void index(const AskedMachine& machine) {
    for (const std::string& id : machine.members) {
      if (!tried_.contains(id) || !machine.node.empty()) tried_[id] = &machine;
    }
    if (!machine.report) return;
    const AskedMachine*& answer = answers_[machine.report->member_id];
    if (!answer || (answer->node.empty() && !machine.node.empty())) answer = &machine;
  }

  Problem why_silent(const SwarmMember& member) const {
    if (const auto tried = tried_.find(member.id); tried != tried_.end()) {
      const AskedMachine& machine = *tried->second;
      return machine.report ? answers_as_other(member, machine) : machine.failure;
    }
    if (address_of_member(member, findings_.manager).empty()) {
      return {"no_address", "the swarm knows no address at which it can be reached",
              std::format("add it with `clusterctl discover USER@ADDRESS`, {}", kAdoptAgain), ""};
    }
    return {"not_asked", "the controller has no login there",
            std::format("make sure that you can log in there, {}", kAdoptAgain), ""};
  }

  // Returns why the member cannot be adopted, or else records it.
  std::optional<Problem> take(MemberOutcome& outcome) {
    const SwarmMember& member = *outcome.member;
    const auto answer = answers_.find(member.id);
    if (answer == answers_.end()) return why_silent(member);
    const AskedMachine& machine = *answer->second;
    const MachineReport& report = *machine.report;
    if (!report.problems.empty()) return report.problems[0];
    if (report.manager != (member.role == fleet::Role::kManager)) {
      return Problem{"role_changes", "it is being promoted or demoted",
                     std::format("wait until that has ended, {}", kAdoptAgain), ""};
    }
    for (const Json* vars : {&report.vars, &report.cluster_vars}) {
      if (auto ok = rules_.check_vars(*vars); !ok) return left_out_for(ok.error());
    }
    const auto id = record(member, machine);
    if (!id) return left_out_for(id.error());
    outcome.machine = &machine;
    outcome.node = *id;
    take_name(*id, report);
    fill(out_.after.nodes.edit(*id), member, machine);
    return std::nullopt;
  }

  // Finds the machine's node by the identity rules of a discovery, or adds one.
  Result<std::string> record(const SwarmMember& member, const AskedMachine& machine) {
    fleet::FoundMachine found;
    found.spec.addr = machine.addr;
    found.spec.ssh = machine.ssh;
    found.hardware = machine.hardware;
    if (found.hardware.host_name.empty()) found.hardware.host_name = member.host_name;
    found.confirmed = true;
    found.may_rename = true;  // fill() keeps the host name once the node's name is final.
    const std::string name = normal_host_name(found.hardware.host_name);
    found.own_name_is_usable = name_counts_[name] <= 1 && !catalog_.host_group(name);
    fleet::Snapshot after = out_.after;
    std::set<std::string> changed;
    const auto admission = fleet::record_found(after, found, rules_.new_id, rules_.now, changed);
    if (!admission) return fail(admission.error());
    const fleet::Node& node = after.nodes.at(admission->node);
    if (fleet::is_commissioned(node) || !taken_.insert(node.id).second) {
      return fail(Code::kConflict, "commissioned",
                  std::format("its machine is node {}, which is another member", node.name),
                  std::format("`clusterctl node verify {}` says what is wrong", node.name));
    }
    if (const auto doubt = fleet::identity_block(node, false))
      return fail(Code::kConflict, doubt->code, doubt->message, doubt->hint);
    out_.after = std::move(after);
    out_.changed.merge(changed);
    return admission->node;
  }

  // A member of clusterctl's etcd is named after its node, so the node needs that name again.
  void take_name(const std::string& id, const MachineReport& report) {
    std::string name = reported_text(report.etcd, "name");
    if (name.empty() && rules_.trust_notes) name = reported_text(report.note, "name");
    const std::string now = out_.after.nodes.at(id).name;
    if (name.empty() || name == now || catalog_.host_group(name)) return;
    if (auto ok = fleet::rename_node(out_.after, id, name, out_.changed); !ok) {
      out_.warnings.push_back({"other_name",
                               std::format("it cannot get its former name: {}", ok.error().message),
                               ok.error().hint, now});
    }
  }

  // The group and the capabilities must give the role that the member has, or else an update would
  // promote or demote it.
  void choose_group(fleet::NodeSpec& spec, fleet::Role role, const MachineReport& report) const {
    const auto fits = [&](const std::string& group, const std::vector<std::string>& given) {
      return catalog_.host_group(group) &&
             catalog_.role(group, catalog_.capabilities_for(group, given)) == role;
    };
    spec.host_group = placed_group(catalog_, spec);
    const std::string claimed = reported_text(report.note, "host_group");
    const auto claims = usable_capabilities(reported_texts(report.note, "capabilities"));
    if (rules_.trust_notes && fits(claimed, claims)) {
      spec.host_group = claimed;
      spec.capabilities = claims;
    }
    for (const std::string& group : catalog_.host_group_names()) {
      if (fits(spec.host_group, spec.capabilities)) break;
      spec.host_group = group;
      spec.capabilities.clear();
    }
    std::vector<std::string> all = catalog_.capabilities_for(spec.host_group, spec.capabilities);
    if (catalog_.registry().carried(all)) return;
    if (catalog_.registry().carried(report.capabilities)) all = spec.capabilities;
    all.insert(all.end(), report.capabilities.begin(), report.capabilities.end());
    all = usable_capabilities(all);
    if (all == usable_capabilities(catalog_.capabilities_for(spec.host_group, {}))) all.clear();
    if (fits(spec.host_group, all)) spec.capabilities = all;
  }

  void warn_of_other_role(const fleet::Node& node, fleet::Role role) {
    const auto asked = role_asked_by(catalog_, node.spec.capabilities);
    if (!asked || *asked == role) return;
    out_.warnings.push_back(
        {"capability_overruled",
         std::format("its capabilities ask for a {}, but it stays a {}, as in the swarm",
                     fleet::word(*asked), fleet::word(role)),
         "promote or demote it after the adoption", node.name});
  }

  void add_labels(fleet::NodeSpec& spec, const std::map<std::string, std::string>& labels,
                  const std::string& node) {
    for (const auto& [key, value] : labels) {
      if (fleet::check_label(key, value) && spec.labels.size() < fleet::kMaxListItems) {
        spec.labels[key] = value;
        continue;
      }
      out_.warnings.push_back(
          {"label_skipped",
           std::format("the label {} cannot be a label of the node", fleet::shown(key)),
           "it stays in the swarm", node});
    }
  }

  void fill(fleet::Node& node, const SwarmMember& member, const AskedMachine& machine) {
    const MachineReport& report = *machine.report;
    fleet::NodeSpec spec = node.spec;
    spec.allocation = fleet::Allocation::kInService;
    spec.availability = member.availability;
    choose_group(spec, member.role, report);
    warn_of_other_role(node, member.role);
    if (rules_.trust_notes) add_labels(spec, reported_map(report.note, "labels"), node.name);
    add_labels(spec, member.labels, node.name);
    if (node.name != node.status.hardware->host_name) spec.vars["base_set_host_name"] = false;
    // The swarm's labels become the record's, so a later update changes or removes them there too.
    fleet::SentLabels& sent =
        node.status.labels.emplace(fleet::SentLabels{spec.labels, member.labels});
    std::erase_if(sent.given,
                  [&](const auto& label) { return !spec.labels.contains(label.first); });
    fleet::set_spec(node, std::move(spec));
    // The job confirms this id on the machine, also when a restarted daemon plans it again.
    fleet::ServiceStatus membership;
    membership.member_id = member.id;
    membership.version = member.engine_version;
    membership.message = "its adoption has not verified it yet";
    membership.observed = rules_.now;
    fleet::record_service(node, scheduler_name(catalog_), std::move(membership));
    if (!machine.interpreter.empty()) fleet::set_interpreter(node, machine.interpreter);
    if (node.status.requested && node.status.requested->token.empty())
      node.status.requested.reset();
    // The mark comes before the job, so that no cleanup can meet the node without it.
    node.status.adopted.reset();
    if (!report.made_by_clusterctl) node.status.adopted = rules_.now;
  }

  Status check_has_manager() const {
    const Problem* why = nullptr;
    for (const MemberOutcome& outcome : out_.members) {
      if (outcome.member->role != fleet::Role::kManager) continue;
      if (!outcome.left_out) return {};
      if (!why || outcome.member->id == findings_.manager.report->member_id)
        why = &*outcome.left_out;
    }
    return fail(Code::kConflict, "nothing_to_adopt",
                "no manager can be adopted" + (why ? ": " + why->message : std::string()),
                why ? why->hint : "");
  }

  // The roles derive the group and the secret of the virtual address from the cluster's name.
  void take_cluster_name() {
    for (const MemberOutcome* outcome : out_.newcomers()) {
      const std::string& name = outcome->machine->report->cluster_name;
      if (outcome->member->role != fleet::Role::kManager || !is_word(name)) continue;
      out_.after.cluster.name = name;
      return;
    }
  }

  const fleet::Snapshot& before_;
  const catalog::Catalog& catalog_;
  const SwarmFindings& findings_;
  const AdoptionRules& rules_;
  std::map<std::string, const AskedMachine*> answers_, tried_;  // by member id
  std::map<std::string, int> name_counts_;
  std::set<std::string> taken_;  // node ids
  Adoption out_;
};

}  // namespace

std::vector<const MemberOutcome*> Adoption::newcomers() const {
  std::vector<const MemberOutcome*> out;
  for (const MemberOutcome& outcome : members) {
    if (outcome.machine) out.push_back(&outcome);
  }
  return out;
}

Result<Adoption> propose_adoption(const fleet::Snapshot& fleet, const catalog::Catalog& catalog,
                                  const SwarmFindings& findings, const AdoptionRules& rules) {
  if (auto ok = check_asked_manager(findings.manager); !ok) return fail(ok.error());
  if (auto ok = check_same_swarm(fleet, findings.manager); !ok) return fail(ok.error());
  return AdoptionProposal(fleet, catalog, findings, rules).make();
}

}  // namespace clusterctl::plan
