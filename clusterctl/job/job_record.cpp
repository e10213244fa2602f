// Decodes the stored record of a job. A record that does not decode is damaged.
#include <array>

#include "base/time.h"
#include "fleet/words.h"
#include "job/job_json.h"

namespace clusterctl::job {
namespace {

template <typename Enum>
Enum from_word(const std::string& word, Enum last) {
  for (int i = 0; i <= static_cast<int>(last); ++i) {
    if (to_word(static_cast<Enum>(i)) == word) return static_cast<Enum>(i);
  }
  throw std::invalid_argument("unknown word " + word);
}

fleet::Availability availability_from(const std::string& word) {
  if (const auto availability = fleet::from_word<fleet::Availability>(word)) return *availability;
  throw std::invalid_argument("unknown availability " + word);
}

std::optional<Time> time_from(const Json& j) {
  if (j.is_null()) return std::nullopt;
  return Time(std::chrono::milliseconds(j.get<int64_t>()));
}

std::vector<Problem> problems_from(const Json& j) {
  std::vector<Problem> out;
  for (const Json& p : j) out.push_back({p.at(0), p.at(1), p.at(2), p.at(3)});
  return out;
}

std::map<std::string, plan::SpecChange> changes_from(const Json& j) {
  std::map<std::string, plan::SpecChange> out;
  for (const auto& [id, c] : j.items()) {
    plan::SpecChange& change = out[id];
    change.host_group = c.at(0);
    change.capabilities = c.at(1).get<std::vector<std::string>>();
    change.availability = availability_from(c.at(2));
    if (c.size() < 5) continue;
    if (!c.at(3).is_null()) change.labels = c.at(3).get<std::map<std::string, std::string>>();
    if (!c.at(4).is_null()) change.vars = c.at(4);
    if (c.size() > 5) change.versions = c.at(5).get<std::map<std::string, std::string>>();
  }
  return out;
}

plan::RunVars vars_from(const Json& j) {
  plan::RunVars v;
  v.initiator = j.at("initiator");
  v.peer = j.at("peer");
  v.managers = j.at("managers");
  v.endpoint = j.at("endpoint");
  v.leaving = j.at("leaving");
  v.cleanup_level = j.at("level");
  v.only_services = j.at("only");
  v.due_services = j.value("due", std::vector<std::string>());
  v.compare = j.value("compare", false);
  v.own = j.value("own", Json::object());
  if (const Json deadline = j.value("drain_deadline", Json()); !deadline.is_null())
    v.drain_deadline = deadline.get<int>();
  for (const Json& l : j.at("lost")) v.lost.push_back({l.at("name"), l.at("addr"), l.at("ids")});
  return v;
}

plan::Stage def_from(const Json& j) {
  plan::Stage s;
  s.name = j.at("name");
  s.playbook = j.at("playbook");
  s.nodes = j.at("nodes");
  s.peers = j.at("peers");
  s.one_by_one = j.at("one_by_one");
  s.vars = vars_from(j.at("vars"));
  // Records of earlier versions have none of these.
  s.restores = j.value("restores", false);
  if (const Json side = j.value("in_service", Json()); !side.is_null())
    s.in_service = side.get<bool>();
  s.batch = j.value("batch", 0);
  s.only_if = j.value("only_if", "");
  s.optional = j.value("optional", false);
  s.as_before = j.value("as_before", false);
  s.about = j.value("about", std::vector<std::string>());
  const Json availability = j.value("availability", Json::object());
  for (const auto& [id, word] : availability.items()) s.availability[id] = availability_from(word);
  for (const Json& group : j.at("services")) {
    for (const std::string id : group.at(1))
      s.services[id] = group.at(0).get<std::vector<std::string>>();
  }
  return s;
}

StageStatus stage_from(const Json& j) {
  StageStatus s;
  s.def = def_from(j.at("def"));
  s.run = j.at("run");
  s.nodes = j.at("nodes").get<std::vector<std::string>>();
  s.state = from_word(j.at("state"), StageState::kSkipped);
  s.added_to_undo = j.at("closing");
  s.started = time_from(j.at("started"));
  s.ended = time_from(j.at("ended"));
  s.fences = j.value("fences", std::vector<std::string>());
  s.orphaned = j.value("orphaned", false);
  s.own_boot = j.value("own_boot", "");
  s.reports = j.value("reports", std::map<std::string, Json>());
  return s;
}

NodeOutcome outcome_from(const Json& j) {
  NodeOutcome n;
  n.node = j.at("node");
  n.name = j.at("name");
  n.state = from_word(j.at("state"), OutcomeState::kUntouched);
  n.touched = j.at("touched");
  n.begun = j.value("begun", false);
  n.settled = j.value("settled", false);
  n.was_out = j.value("was_out", false);
  n.generation = j.value("generation", uint64_t{0});
  n.stage = j.at("stage");
  n.service = j.at("service");
  n.task = j.at("task");
  n.message = j.at("message");
  n.hint = j.at("hint");
  n.cleanup = j.at("cleanup");
  n.code = j.value("code", "");  // absent in records of the first version
  if (const auto found = j.find("comparison"); found != j.end())
    n.comparison = Comparison{found->at("differences"), found->at("disrupts"),
                              found->value("inactive", std::set<std::string>()),
                              found->value("variables", "")};
  return n;
}

void control_from(const Json& j, Job& job) {
  const Json& pause = j.at("pause");
  job.pause.requested = pause.at("requested");
  job.pause.since = time_from(pause.at("since"));
  job.pause.sum = std::chrono::milliseconds(pause.at("sum").get<int64_t>());
  const Json& overrun = j.at("overrun");
  job.overrun = {overrun.at("reason"), overrun.at("error"), time_from(overrun.at("at"))};
  const Json& c = j.at("continuation");
  job.continuation = {c.at("continues"),
                      c.at("continued_by"),
                      c.value("taken", std::set<std::string>()),
                      c.at("passed"),
                      c.at("keeps_secrets"),
                      c.at("secrets_gone"),
                      c.value("order", ""),
                      c.value("resumed_at", std::set<std::string>())};
}

std::vector<UndoEntry> undo_steps_from(const Json& j) {
  std::vector<UndoEntry> out;
  for (const Json& e : j)
    out.push_back({e.at(0), e.at(1), e.at(2), e.at(3), from_word(e.at(4), UndoState::kFailed)});
  return out;
}

Job decode(const Json& j) {
  Job job;
  job.id = j.at("id");
  job.kind = j.at("kind");
  job.title = j.at("title");
  job.initiator = j.at("initiator");
  job.state = from_word(j.at("state"), State::kInterrupted);
  job.cancel_requested = j.at("cancel");
  job.cancel_now = j.at("cancel_now");
  if (j.contains("control")) control_from(j.at("control"), job);  // older records have none
  if (const auto chain = j.find("chain"); chain != j.end())
    job.chain = {chain->at("plan"), chain->at("after"), chain->at("removes")};
  job.reason = j.at("reason");
  job.error = j.at("error");
  job.hint = j.at("hint");
  auto request = plan::request_from_record(j.at("request"));
  if (!request) throw std::runtime_error(request.error().message);
  job.request = std::move(*request);
  for (const Json& s : j.at("stages")) job.stages.push_back(stage_from(s));
  for (const Json& n : j.at("nodes")) job.nodes.push_back(outcome_from(n));
  for (const std::string id : j.at("managers")) job.work.roles[id] = fleet::Role::kManager;
  for (const NodeOutcome& n : job.nodes)
    job.work.roles.edit().emplace(n.node, fleet::Role::kWorker);
  job.work.changes = changes_from(j.at("changes"));
  job.undo_specs = changes_from(j.at("undo"));
  job.undo_steps = undo_steps_from(j.value("ledger", Json::array()));
  job.rendered = j.value("rendered", std::map<std::string, std::string>());
  if (!j.at("cleanup").is_null()) job.work.undo_cleanup = def_from(j.at("cleanup"));
  const Json put_back = j.value("put_back", Json::object());
  for (const auto& [id, stages] : put_back.items()) {
    for (const Json& s : stages) job.work.undo_stages[id].push_back(def_from(s));
  }
  job.work.parts = j.value("parts", std::map<std::string, std::string>());
  job.work.later = j.value("later", std::vector<std::string>());
  job.work.basis = j.value("basis", std::map<std::string, std::string>());
  const Json held = j.value("held_batch", Json(0));
  job.held_batch = held.is_null() ? std::nullopt : std::optional(held.get<int>());
  job.moved = j.value("moved", std::set<std::string>());
  if (j.contains("troubles")) job.troubles_before = j.at("troubles").get<std::set<std::string>>();
  job.problems = problems_from(j.at("problems"));
  job.warnings = problems_from(j.at("warnings"));
  if (j.contains("freed")) job.freed = problems_from(j.at("freed"));
  job.created = time_from(j.at("created")).value_or(Time{});
  job.started = time_from(j.at("started"));
  job.ended = time_from(j.at("ended"));
  job.resource_version = j.at("resource_version");
  return job;
}

}  // namespace

Result<Job> from_record(const Json& record) {
  try {
    return decode(record);
  } catch (const std::exception& e) {
    return fail(Code::kInternal, "damaged", std::string("a job record cannot be read: ") + e.what(),
                "restore the state directory from a backup");
  }
}

}  // namespace clusterctl::job
