#include "job/record_parts.h"

#include "fleet/words.h"
#include "job/job_json.h"

namespace clusterctl::job {
namespace {

Json time_number(const std::optional<Time>& t) {
  return t ? Json(t->time_since_epoch().count()) : Json();
}

Json problem_rows(const std::vector<Problem>& problems) {
  Json out = Json::array();
  for (const Problem& p : problems) out.push_back({p.code, p.message, p.hint, p.node});
  return out;
}

Json changes_json(const std::map<std::string, plan::SpecChange>& changes) {
  Json out = Json::object();
  for (const auto& [id, c] : changes) {
    out[id] = {c.host_group, c.capabilities, fleet::word(c.availability)};
    if (!c.labels && !c.vars && !c.versions) continue;
    out[id].push_back(c.labels ? Json(*c.labels) : Json());
    out[id].push_back(c.vars ? *c.vars : Json());
    if (c.versions) out[id].push_back(*c.versions);
  }
  return out;
}

// Stores each distinct list of services once, so that large jobs stay small.
Json services_json(const std::map<std::string, std::vector<std::string>>& services) {
  std::map<std::vector<std::string>, std::vector<std::string>> groups;
  for (const auto& [id, list] : services) groups[list].push_back(id);
  Json out = Json::array();
  for (const auto& [list, ids] : groups) out.push_back({list, ids});
  return out;
}

Json vars_json(const plan::RunVars& v) {
  Json lost = Json::array();
  for (const fleet::LostMember& l : v.lost)
    lost.push_back({{"name", l.name}, {"addr", l.addr}, {"ids", l.ids}});
  Json out{{"initiator", v.initiator},
           {"peer", v.peer},
           {"managers", v.managers},
           {"endpoint", v.endpoint},
           {"lost", lost},
           {"leaving", v.leaving},
           {"level", v.cleanup_level},
           {"only", v.only_services},
           {"drain_deadline", v.drain_deadline ? Json(*v.drain_deadline) : Json()}};
  if (!v.due_services.empty()) out["due"] = v.due_services;
  if (v.compare) out["compare"] = true;
  if (!v.own.empty()) out["own"] = v.own;
  return out;
}

Json availability_json(const std::map<std::string, fleet::Availability>& wanted) {
  Json out = Json::object();
  for (const auto& [id, a] : wanted) out[id] = fleet::word(a);
  return out;
}

Json def_json(const plan::Stage& s) {
  Json out{{"name", s.name},
           {"playbook", s.playbook},
           {"nodes", s.nodes},
           {"peers", s.peers},
           {"one_by_one", s.one_by_one},
           {"availability", availability_json(s.availability)},
           {"in_service", s.in_service ? Json(*s.in_service) : Json()},
           {"restores", s.restores},
           {"batch", s.batch},
           {"as_before", s.as_before},
           {"about", s.about},
           {"services", services_json(s.services)},
           {"vars", vars_json(s.vars)}};
  if (!s.only_if.empty()) out["only_if"] = s.only_if;
  if (s.optional) out["optional"] = true;
  return out;
}

Json control_json(const Job& job) {
  const Continuation& c = job.continuation;
  return {{"pause",
           {{"requested", job.pause.requested},
            {"since", time_number(job.pause.since)},
            {"sum", job.pause.sum.count()}}},
          {"overrun",
           {{"reason", job.overrun.reason},
            {"error", job.overrun.error},
            {"at", time_number(job.overrun.at)}}},
          {"continuation",
           {{"continues", c.continues},
            {"continued_by", c.continued_by},
            {"taken", c.taken},
            {"order", c.order},
            {"resumed_at", c.resumed_at},
            {"passed", c.passed},
            {"keeps_secrets", c.keeps_secrets},
            {"secrets_gone", c.secrets_gone}}}};
}

template <typename T>
Json record_entries(const SharedList<T>& list) {
  Json out = Json::array();
  for (const T& entry : list) out.push_back(record_entry(entry));
  return out;
}

}  // namespace

Json record_entry(const StageStatus& s) {
  Json out{{"def", def_json(s.def)},
           {"run", s.run},
           {"nodes", s.nodes},
           {"state", to_word(s.state)},
           {"closing", s.added_to_undo},
           {"started", time_number(s.started)},
           {"ended", time_number(s.ended)},
           {"fences", s.fences}};
  if (s.orphaned) out["orphaned"] = true;
  if (!s.own_boot.empty()) out["own_boot"] = s.own_boot;
  if (!s.reports.empty()) out["reports"] = s.reports;
  return out;
}

Json record_entry(const NodeOutcome& n) {
  Json out{{"node", n.node},
           {"name", n.name},
           {"state", to_word(n.state)},
           {"touched", n.touched},
           {"begun", n.begun},
           {"was_out", n.was_out},
           {"generation", n.generation},
           {"stage", n.stage},
           {"service", n.service},
           {"task", n.task},
           {"message", n.message},
           {"hint", n.hint},
           {"code", n.code},
           {"cleanup", n.cleanup}};
  if (n.settled) out["settled"] = true;
  if (n.comparison)
    out["comparison"] = {{"differences", n.comparison->differences},
                         {"disrupts", n.comparison->disrupts},
                         {"inactive", n.comparison->inactive},
                         {"variables", n.comparison->variables}};
  return out;
}

Json record_entry(const UndoEntry& e) {
  return {e.node, e.what, e.from, e.to, to_word(e.state)};
}

Json head_fields(const Job& job) {
  Json j{{"v", 1},
         {"id", job.id},
         {"kind", job.kind},
         {"title", job.title},
         {"initiator", job.initiator},
         {"state", to_word(job.state)},
         {"cancel", job.cancel_requested},
         {"cancel_now", job.cancel_now},
         {"control", control_json(job)},
         {"reason", job.reason},
         {"error", job.error},
         {"hint", job.hint},
         {"rendered", job.rendered},
         {"created", time_number(job.created)},
         {"started", time_number(job.started)},
         {"ended", time_number(job.ended)},
         {"resource_version", job.resource_version}};
  if (!job.chain.plan.empty())
    j["chain"] = {
        {"plan", job.chain.plan}, {"after", job.chain.after}, {"removes", job.chain.removes}};
  if (job.held_batch != 0) j["held_batch"] = job.held_batch ? Json(*job.held_batch) : Json();
  return j;
}

Json request_fields(const Job& job) {
  return {{"request", plan::to_json(job.request)}};
}

Json work_fields(const Job& job) {
  Json j{{"changes", changes_json(job.work.changes)},
         {"undo", changes_json(job.undo_specs)},
         {"cleanup", job.work.undo_cleanup ? def_json(*job.work.undo_cleanup) : Json()},
         {"managers", Json::array()}};
  if (!job.work.parts.empty()) j["parts"] = job.work.parts;
  for (const auto& [id, stages] : job.work.undo_stages) {
    for (const plan::Stage& s : stages) j["put_back"][id].push_back(def_json(s));
  }
  for (const auto& [id, role] : job.work.roles) {
    if (role == fleet::Role::kManager) j["managers"].push_back(id);
  }
  return j;
}

Json later_fields(const Job& job) {
  return job.work.later.empty() ? Json::object() : Json{{"later", job.work.later.get()}};
}

Json basis_fields(const Job& job) {
  return job.work.basis.empty() ? Json::object() : Json{{"basis", job.work.basis.get()}};
}

Json finding_fields(const Job& job) {
  Json j{{"problems", problem_rows(job.problems)}, {"warnings", problem_rows(job.warnings)}};
  if (job.troubles_before) j["troubles"] = *job.troubles_before;
  if (!job.freed.empty()) j["freed"] = problem_rows(job.freed);
  if (!job.moved.empty()) j["moved"] = job.moved;
  return j;
}

Json to_record(const Job& job) {
  Json j = head_fields(job);
  for (const auto fields :
       {request_fields, work_fields, later_fields, basis_fields, finding_fields})
    j.update(fields(job));
  j["stages"] = record_entries(job.stages);
  j["nodes"] = record_entries(job.nodes);
  j["ledger"] = record_entries(job.undo_steps);
  return j;
}

}  // namespace clusterctl::job
