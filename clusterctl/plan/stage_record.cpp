#include "plan/stage_record.h"

#include "fleet/node_json.h"

namespace clusterctl::plan {
namespace {

void lost_member_fields(JsonFields& f, fleet::LostMember& lost) {
  f.required("name", lost.name);
  f.required("addr", lost.addr);
  f.required("ids", lost.ids);
}

void run_vars_fields(JsonFields& f, RunVars& v) {
  f.required("initiator", v.initiator);
  f.required("peer", v.peer);
  f.required("managers", v.managers);
  f.required("endpoint", v.endpoint);
  f.required("leaving", v.leaving);
  f.required("level", v.cleanup_level).one_of({"membership", "state", "packages", "images"});
  f.required("only", v.only_services);
  f.member("lost").must_exist().each(v.lost, lost_member_fields);
  f.required("drain_deadline", v.drain_deadline).at_least(0);
  f.unless_empty("due", v.due_services);
  f.unless_empty("compare", v.compare);
  f.unless_empty("own", v.own).is_object();
}

// Stores each distinct list of services once, with its nodes, so that large jobs stay small.
void grouped_services(JsonFields& f, std::map<std::string, std::vector<std::string>>& services) {
  using Texts = std::vector<std::string>;
  using Group = std::pair<Texts, Texts>;
  std::map<Texts, Texts> nodes_by_list;
  for (const auto& [id, list] : services) nodes_by_list[list].push_back(id);
  std::vector<Group> groups(nodes_by_list.begin(), nodes_by_list.end());
  f.each(groups, [](JsonFields& place, Group& group) { place.row(group.first, group.second); });
  if (!f.reading()) return;
  for (const auto& [list, ids] : groups) {
    for (const std::string& id : ids) services[id] = list;
  }
}

}  // namespace

void convert(JsonFields& f, Stage& stage) {
  f.required("name", stage.name);
  f.required("playbook", stage.playbook);
  f.required("nodes", stage.nodes);
  f.required("peers", stage.peers);
  f.required("one_by_one", stage.one_by_one);
  grouped_services(f.member("services").must_exist(), stage.services);
  run_vars_fields(f.member("vars").must_exist(), stage.vars);
  f.required("availability", stage.availability);
  f.required("in_service", stage.in_service);
  f.required("restores", stage.restores);
  f.required("batch", stage.batch).at_least(0);
  f.required("as_before", stage.as_before);
  f.required("about", stage.about);
  f.unless_empty("only_if", stage.only_if);
  f.unless_empty("optional", stage.optional);
}

void convert(JsonFields& f, SpecChange& change) {
  f.row(change.host_group, change.capabilities, change.availability);
  if (f.reading() || change.labels || change.vars || change.versions) {
    f.item(3).holds(change.labels);
    f.item(4).holds(change.vars).must_be(!change.vars || change.vars->is_object(), "an object");
  }
  if (f.reading() || change.versions) f.item(5).holds(change.versions);
}

}  // namespace clusterctl::plan
