#include "job/record_parts.h"

#include "base/strings.h"
#include "job/job_json.h"
#include "plan/kinds.h"
#include "plan/stage_record.h"

namespace clusterctl::job {
namespace {

// Writing must not give the job a copy of its own.
template <typename T>
T& shared_content(JsonFields& f, SharedValue<T>& value) {
  return f.reading() ? value.edit() : const_cast<T&>(value.get());
}

void problem_row(JsonFields& f, Problem& p) {
  f.row(p.code, p.message, p.hint, p.node);
}

void check_kind_word(JsonFields place, const std::string& kind) {
  if (place.in()) place.must_be(contains(plan::kind_names(), kind), "a kind of job");
}

template <typename T>
void shared_entries(JsonFields place, SharedList<T>& list) {
  place.each(list, [](JsonFields& f, T& entry) { convert(f, entry); });
}

}  // namespace

static void convert(JsonFields& f, Pause& pause) {
  f.required("requested", pause.requested);
  f.required("since", pause.since);
  f.required("sum", pause.sum);
}

static void convert(JsonFields& f, Overrun& overrun) {
  f.required("reason", overrun.reason);
  f.required("error", overrun.error);
  f.required("at", overrun.at);
}

static void convert(JsonFields& f, Continuation& c) {
  f.required("continues", c.continues);
  f.required("continued_by", c.continued_by);
  f.required("passed", c.passed);
  f.required("keeps_secrets", c.keeps_secrets);
  f.required("secrets_gone", c.secrets_gone);
  f.required("taken", c.taken);
  f.required("order", c.order);
  f.field("resumed_at", c.resumed_at);
}

static void convert(JsonFields& f, Chain& chain) {
  f.required("plan", chain.plan);
  f.required("after", chain.after);
  f.required("removes", chain.removes);
}

static void convert(JsonFields& f, Comparison& c) {
  f.required("differences", c.differences);
  f.required("disrupts", c.disrupts);
  f.field("inactive", c.inactive);
  f.field("variables", c.variables);
  f.unless_empty("reloaded", c.reloaded);
}

static void convert(JsonFields& f, Downtime& downtime) {
  f.use_numbers_for_times();
  f.required("service", downtime.service);
  f.required("node", downtime.node);
  f.required("from", downtime.from);
  f.required("until", downtime.until);
  f.unless_empty("container", downtime.container);
  f.unless_empty("at_most", downtime.at_most);
}

static void convert(JsonFields& f, PackageChange& change) {
  f.row(change.name, change.from, change.to);
}

static void convert(JsonFields& f, PackageRange& range) {
  f.row(range.first, range.count);
}

static void convert(JsonFields& f, PatchOutcome& patch) {
  f.unless_empty("packages", patch.packages);
  f.unless_empty("unlisted", patch.unlisted);
  f.unless_empty("reboot_reason", patch.reboot_reason);
  f.unless_empty("restarted", patch.restarted);
  f.unless_empty("failed_packages", patch.failed_packages);
  f.member("warnings").must_exist().each(patch.warnings, problem_row);
}

void convert(JsonFields& f, StageStatus& stage) {
  f.use_numbers_for_times();
  f.required("def", stage.def);
  f.required("run", stage.run);
  f.required("nodes", stage.nodes);
  f.required("state", stage.state);
  f.required("closing", stage.added_to_undo);
  f.required("started", stage.started);
  f.required("ended", stage.ended);
  f.required("fences", stage.fences);
  f.unless_empty("orphaned", stage.orphaned);
  f.unless_empty("own_boot", stage.own_boot);
  f.unless_empty("reports", stage.reports);
}

void convert(JsonFields& f, NodeOutcome& node) {
  f.required("node", node.node);
  f.required("name", node.name);
  f.required("state", node.state);
  f.required("touched", node.touched);
  f.required("stage", node.stage);
  f.required("service", node.service);
  f.required("task", node.task);
  f.required("message", node.message);
  f.required("hint", node.hint);
  f.required("cleanup", node.cleanup);
  f.required("begun", node.begun);
  f.required("was_out", node.was_out);
  f.required("generation", node.generation);
  f.required("code", node.code);
  f.unless_empty("settled", node.settled);
  f.unless_empty("watched", node.watched);
  f.unless_empty("comparison", node.comparison);
  f.unless_empty("tolerated", node.tolerated);
  f.unless_empty("patch", node.patch);
}

void convert(JsonFields& f, UndoEntry& entry) {
  f.row(entry.node, entry.what, entry.from, entry.to, entry.state);
  if (!f.reading()) return;
  f.item(1).one_of({"availability", "handover"});
  for (const size_t value : {2U, 3U}) {
    if (entry.what == "handover") f.item(value).one_of({"in service", "aside"});
    if (entry.what == "availability") f.item(value).one_of({"active", "pause", "drain"});
  }
}

void head_fields(JsonFields& f, Job& job) {
  f.use_numbers_for_times();
  f.required("id", job.id).not_empty();
  check_kind_word(f.required("kind", job.kind), job.kind);
  f.required("title", job.title);
  f.required("initiator", job.initiator);
  f.required("state", job.state);
  f.required("cancel", job.cancel_requested);
  f.required("cancel_now", job.cancel_now);
  f.required("reason", job.reason);
  f.required("error", job.error);
  f.required("hint", job.hint);
  f.required("created", job.created);
  f.required("started", job.started);
  f.required("ended", job.ended);
  f.required("resource_version", job.resource_version);
  f.required("rendered", job.rendered);
  f.field_if(!job.chain.plan.empty(), "chain", job.chain);
  f.field_if(job.held_batch != 0, "held_batch", job.held_batch);
  JsonFields control = f.member("control").must_exist();
  control.required("pause", job.pause);
  control.required("overrun", job.overrun);
  control.required("continuation", job.continuation);
}

void request_fields(JsonFields& f, Job& job) {
  JsonFields place = f.member("request").must_exist();
  if (place.out()) *place.out() = plan::to_json(job.request);
  if (!place.in()) return;
  place.is_object();
  auto request = plan::request_from_record(*place.in());
  if (!request) return place.note("cannot be read: " + request.error().message);
  job.request = std::move(*request);
  check_kind_word(place.member("kind"), job.request.kind);
}

void work_fields(JsonFields& f, Job& job) {
  f.required("changes", shared_content(f, job.work.changes));
  f.required("undo", shared_content(f, job.undo_specs));
  f.required("cleanup", job.work.undo_cleanup);
  f.unless_empty("parts", job.work.parts);
  for (const auto& [id, kind] : job.work.parts) {
    if (f.reading()) check_kind_word(f.member("parts").member(id), kind);
  }
  auto put_back = job.work.undo_stages;
  std::erase_if(put_back, [](const auto& entry) { return entry.second.empty(); });
  f.unless_empty("put_back", put_back);
  std::vector<std::string> managers;
  for (const auto& [id, role] : job.work.roles) {
    if (role == fleet::Role::kManager) managers.push_back(id);
  }
  f.required("managers", managers);
  if (!f.reading()) return;
  job.work.undo_stages = std::move(put_back);
  for (const std::string& id : managers) job.work.roles[id] = fleet::Role::kManager;
}

void later_fields(JsonFields& f, Job& job) {
  f.unless_empty("later", shared_content(f, job.work.later));
}

void basis_fields(JsonFields& f, Job& job) {
  f.unless_empty("basis", shared_content(f, job.work.basis));
}

void finding_fields(JsonFields& f, Job& job) {
  f.member("problems").must_exist().each(job.problems, problem_row);
  f.member("warnings").must_exist().each(job.warnings, problem_row);
  f.member_if(!job.freed.empty(), "freed").each(job.freed, problem_row);
  f.unless_empty("troubles", job.troubles_before);
  f.unless_empty("downtimes", shared_content(f, job.downtimes));
  f.unless_empty("moved", job.moved);
  f.unless_empty("worked", shared_content(f, job.worked));
  f.member_if(!job.not_back.empty(), "not_back").each(job.not_back, problem_row);
}

void package_fields(JsonFields& f, Job& job) {
  f.unless_empty("packages", shared_content(f, job.packages));
  f.unless_empty("failed_packages", job.failed_packages);
}

void add_worker_roles(Job& job) {
  for (const NodeOutcome& n : job.nodes)
    job.work.roles.edit().emplace(n.node, fleet::Role::kWorker);
}

static void convert(JsonFields& f, Job& job) {
  for (const auto part : {head_fields, request_fields, work_fields, later_fields, basis_fields,
                          finding_fields, package_fields})
    part(f, job);
  shared_entries(f.member("stages").must_exist(), job.stages);
  shared_entries(f.member("nodes").must_exist(), job.nodes);
  shared_entries(f.member("ledger").must_exist(), job.undo_steps);
  if (f.reading()) add_worker_roles(job);
}

Json to_record(const Job& job) {
  return encode_record(job);
}

Result<Job> from_record(const Json& record) {
  return decode_record<Job>(record);
}

}  // namespace clusterctl::job
