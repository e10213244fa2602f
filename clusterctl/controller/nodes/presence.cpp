#include "controller/nodes/presence.h"

#include <algorithm>

#include "base/log.h"
#include "controller/nodes/node_records.h"
#include "controller/state/core.h"
#include "fleet/identity/identity.h"
#include "fleet/identity/recognize.h"
#include "fleet/node.h"

namespace clusterctl::controller {
namespace {

bool only_presence(fleet::Node before, const fleet::Node& after) {
  before.status.presence = after.status.presence;
  before.status.last_seen = after.status.last_seen;
  return before == after;
}

void keep_name(const fleet::MonitorName& name, const fleet::Recognized& found,
               fleet::Snapshot& fleet, std::set<std::string>& changed) {
  const auto node = fleet.nodes.find(found.node);
  if (found.finding == fleet::Finding::kConflict || found.finding == fleet::Finding::kIgnored ||
      node == fleet.nodes.end() || node->second.status.monitor_name == name)
    return;
  fleet.nodes.edit(found.node).status.monitor_name = name;
  changed.insert(found.node);
}

}  // namespace

Result<std::vector<Seen>> Presence::report(const Json& body, std::vector<fleet::MonitorName> names,
                                           const Caller& caller) {
  auto report = parse_report(body, core_.catalog());
  if (!report) return fail(report.error());
  if (report->discovered) report->names = std::move(names);
  report->audit = audit_entry_of(caller, "a monitor has added the nodes or changed their records");
  reports_.push(&*report);
  // The commit may hold the reports of several senders, so none of them is its author.
  Edit edit(core_, Caller::daemon("monitor"));
  if (!report->processed) {
    // The first thread to get the lock processes all waiting reports in one commit.
    const std::vector<Report*> all = reports_.take_all();
    edit.change.what = "reported by a monitor";
    fleet::Snapshot fleet = *edit.state()->fleet;
    for (Report* r : all) process(edit, *r, fleet);
    const Status done = edit.commit();
    for (Report* r : all) {
      r->result = done;
      r->processed = true;
    }
  }
  if (!report->result) return fail(report->result.error());
  return std::move(report->seen);
}

// Handles one machine at a time, so that its events keep their order. `fleet` is the stored fleet
// with the edit's change applied.
void Presence::process(Edit& edit, Report& report, fleet::Snapshot& fleet) {
  const Time now = edit.now();
  const auto new_id = [this] { return core_.ids().node_id(); };
  for (const fleet::Sighting& s : report.machines) {
    std::set<std::string> changed;
    const fleet::Recognized found = report.discovered
                                        ? fleet::discovered(fleet, s, new_id, now, changed)
                                        : fleet::disappeared(fleet, s, now, changed);
    Seen seen{s.name, "", found.node, found.finding, found.message};
    const bool delayed = !found.node.empty() && !admit(edit, found.node, fleet, changed);
    if (!report.names.empty()) keep_name(report.names[report.seen.size()], found, fleet, changed);
    if (delayed) seen.message += "; it is flapping: the change will be stored shortly";
    if (const auto it = fleet.nodes.find(found.node); it != fleet.nodes.end())
      seen.node = it->second.name;
    report.seen.push_back(std::move(seen));
    for (const std::string& id : changed) {
      const fleet::Node* old = latest_record(edit, id);
      const fleet::Node& node = fleet.nodes.at(id);
      if (!old || old->spec != node.spec) report.audit.nodes.emplace_back(node.name, id);
    }
    put_changed_nodes(edit, fleet, std::move(changed));
  }
  // Mere presence is no act, and a monitor reports it all day.
  if (!report.audit.nodes.empty()) edit.change.audit.push_back(report.audit);
}

// Returns false if only the node's presence has changed and the node is flapping. The change is
// then reverted in `fleet` and kept for commit_delayed().
bool Presence::admit(Edit& edit, const std::string& id, fleet::Snapshot& fleet,
                     std::set<std::string>& changed) {
  fleet::Node& node = fleet.nodes.edit(id);
  const fleet::Node* old = latest_record(edit, id);
  if (!old || !only_presence(*old, node)) return true;
  // While the node flaps, even a report of the stored presence counts: it replaces the delayed one.
  if (old->status.presence == node.status.presence && !flap_limit_.get(edit).flaps(id)) {
    changed.erase(id);  // only last_seen has changed
    node = *old;
    return true;
  }
  if (flap_limit_.get(edit).admit(id, node.status.presence, edit.now())) return true;
  node = *old;
  changed.erase(id);
  return false;
}

std::shared_ptr<const fleet::Snapshot> Presence::fleet() const {
  return core_.fleet();
}

Status Presence::record(const std::vector<monitor::Finding>& found) {
  // A store batch holds 100 operations. A node needs 3: its record, a new and an expired event.
  constexpr size_t kNodesPerCommit = 32;
  for (size_t at = 0; at < found.size(); at += kNodesPerCommit) {
    Edit edit(core_, Caller::daemon("prober"));
    edit.change.what = "seen by the monitor";
    fleet::Snapshot fleet = *edit.state()->fleet;
    for (size_t i = at; i < std::min(found.size(), at + kNodesPerCommit); ++i) {
      const monitor::Finding& f = found[i];
      std::set<std::string> changed;
      fleet::record_presence(fleet, f.node, f.presence, edit.now(), changed, f.answered);
      if (fleet.nodes.count(f.node)) admit(edit, f.node, fleet, changed);
      put_changed_nodes(edit, fleet, std::move(changed));
    }
    if (auto done = edit.commit(); !done) return done;
  }
  return {};
}

Status Presence::isolated(std::optional<Time> since, const std::string& message) {
  Edit edit(core_, Caller::daemon("prober"));
  edit.change.isolated_since = since;
  edit.change.add_event(since ? "monitor.isolated" : "monitor.connected", "", "", message);
  return edit.commit();
}

bool Presence::is_logged_in(const std::string& id) const {
  return !core_.runs().find_login(id, std::nullopt).empty();
}

void Presence::commit_delayed(Edit& edit) {
  const auto due = flap_limit_.get(edit).due(edit.now());
  if (due.empty()) return;
  fleet::Snapshot fleet = *edit.state()->fleet;
  for (const auto& [id, presence] : due) {
    std::set<std::string> changed;
    fleet::record_presence(fleet, id, presence, edit.now(), changed);
    put_changed_nodes(edit, fleet, std::move(changed));
  }
  if (auto done = edit.commit(); !done)
    log::warn("presence of nodes cannot be stored: {}", done.error().line());
}

}  // namespace clusterctl::controller
