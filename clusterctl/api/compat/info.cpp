// contiv's routes for reading nodes, variables, jobs and logs.
#include <algorithm>
#include <format>
#include <fstream>

#include "api/compat/phrases.h"
#include "api/compat/routes.h"
#include "api/compat/views.h"
#include "api/job_log.h"
#include "base/strings.h"
#include "controller/state/core.h"
#include "fleet/input_checks.h"
#include "job/timeline.h"

namespace clusterctl::api::compat {
namespace {

using controller::Controller;
using JobPtr = std::shared_ptr<const job::Job>;

constexpr size_t kMaxLogBytes = 1 << 20;  // limits "logs"; GET /info/logs has no limit

// "active" is the newest running job, or else the newest waiting one, because these clients expect
// a single job. "last" is the job that ended last.
Result<JobPtr> find_job(const Controller& c, const std::string& label) {
  if (label != "active" && label != "last")
    return fail(Code::kInvalid, "bad_label",
                std::format("Invalid or empty job label specified: {}", fleet::shown(label)),
                "use active or last");
  const auto goes_before = [&label](const job::Job& job, const job::Job& other) {
    if (label == "last") return job.ended.value_or(Time{}) >= other.ended.value_or(Time{});
    return job.state == job::State::kRunning || other.state != job::State::kRunning;
  };
  const auto now = c.core().state();
  JobPtr found;
  for (const auto& [id, job] : now->jobs) {
    const bool fits = job::is_final(job->state) == (label == "last");
    if (fits && (!found || goes_before(*job, *found))) found = job;
  }
  if (found) return found;
  return fail(Code::kNotFound, "no_such_job",
              std::format("info for \"{}\" job doesn't exist", label));
}

// Returns at most the last `bytes` of a file, starting with a whole line, or "" if it is missing.
std::string end_of(const fs::path& file, size_t bytes) {
  std::ifstream in(file, std::ios::binary | std::ios::ate);
  if (!in) return "";
  const std::streamoff size = in.tellg();
  const std::streamoff from =
      std::max<std::streamoff>(0, size - static_cast<std::streamoff>(bytes));
  std::string out(static_cast<size_t>(size - from), '\0');
  in.seekg(from);
  in.read(out.data(), size - from);
  out.resize(static_cast<size_t>(in.gcount()));
  if (const size_t line = out.find('\n'); from > 0)
    out.erase(0, line == std::string::npos ? line : line + 1);  // drop the partial first line
  return out;
}

// Returns the last lines that the job's runs printed.
std::vector<std::string> log_lines(const Controller& c, const job::Job& job) {
  std::string text;
  for (auto stage = job.stages.rbegin(); stage != job.stages.rend(); ++stage) {
    if (stage->run.empty() || text.size() >= kMaxLogBytes) continue;
    text = end_of(c.core().run_dir(stage->run) / "output.log", kMaxLogBytes - text.size()) + text;
  }
  std::vector<std::string> lines = split(text, '\n');
  if (!lines.empty() && lines.back().empty()) lines.pop_back();
  return lines;
}

// Returns the running stage and its task, such as "site: install the engine".
std::string task_of(const job::Job& job, const Json& timeline) {
  std::string stage;
  for (const job::StageStatus& s : job.stages) {
    if (!s.run.empty()) stage = s.def.name;
  }
  const Json current = timeline.value("current", Json());
  const std::string task =
      current.is_object() ? get_string(current, "task").value_or("") : std::string();
  return task.empty() ? stage : stage + ": " + task;
}

Result<Response> show_node(const Controller& c, const Request& r) {
  const auto now = c.core().state();
  const auto node = now->fleet->find(r.param("name"));
  if (!node && node.error().code == Code::kNotFound) return fail(unknown_node(r.param("name")));
  if (!node) return fail(node.error());
  return Response::json(node_view(**node, busy_nodes(now->jobs)));
}

Result<Response> show_nodes(const Controller& c) {
  Json out = Json::object();
  const auto now = c.core().state();
  const Busy busy = busy_nodes(now->jobs);
  for (const auto& [id, node] : now->fleet->nodes) out[node.name] = node_view(node, busy);
  return Response::json(out);
}

std::string last_line(const job::Job& job) {
  return one_line(std::format("job {}: {}{}{}", job.id, job_status(job.state),
                              job.error.empty() ? "" : ": ", job_error(job))) +
         "\n";
}

}  // namespace

void add_info_routes(Router& router, Controller& c) {
  router.get("/info/nodes", Right::kRead, [&c](const Request&) { return show_nodes(c); });
  router.get("/info/node/{name}", Right::kRead, [&c](const Request& r) { return show_node(c, r); });
  router.get("/info/globals", Right::kReadVariables, [&c](const Request&) -> Result<Response> {
    return Response::json({{"extra_vars", c.core().fleet()->globals}});
  });
  const auto timelines = std::make_shared<job::Timelines>(
      [&c](const std::string& run) { return c.core().run_dir(run); }, c.core().clock());
  router.get(
      "/info/job/{label}", Right::kReadLogs, [&c, timelines](const Request& r) -> Result<Response> {
        const auto job = find_job(c, r.param("label"));
        if (!job) return fail(job.error());
        if (auto ok = check_log_in_scope(c, r, **job); !ok) return fail(ok.error());
        const Json timeline = job::is_final((*job)->state) ? Json::object() : timelines->of(**job);
        return Response::json(job_view(**job, task_of(**job, timeline), log_lines(c, **job)));
      });
  const auto tails = std::make_shared<JobTails>(c.core());
  router.get("/info/logs/{label}", Right::kReadLogs,
             [&c, tails](const Request& r) -> Result<Response> {
               const auto job = find_job(c, r.param("label"));
               if (!job) return fail(job.error());
               if (auto ok = check_log_in_scope(c, r, **job); !ok) return fail(ok.error());
               if (auto gone = log_expired(c, (*job)->id)) return std::move(*gone);
               return follow_text(tails, (*job)->id, last_line);
             });
}

}  // namespace clusterctl::api::compat
