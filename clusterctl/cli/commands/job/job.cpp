#include <format>

#include "base/strings.h"
#include "cli/cells.h"
#include "cli/command.h"
#include "cli/commands/filters.h"
#include "cli/commands/job/attach.h"
#include "cli/commands/job/control.h"
#include "cli/commands/job/kinds.h"
#include "cli/commands/job/output.h"
#include "cli/commands/watch.h"
#include "cli/session.h"
#include "cli/text.h"
#include "cli/views/job_view.h"
#include "client/sse_reader.h"

namespace clusterctl::cli {
namespace {

std::string path_of(const std::string& id) {
  return "/v1/jobs/" + client::escape(id);
}

TableCell nodes_cell_of_job(const Json& job) {
  constexpr int kRoom = 20;
  std::vector<std::string> names;
  for (const Json& node : field(job, "nodes")) names.push_back(text(node, "name"));
  const std::string brief = ranges_or_node_count(names, kRoom);
  if (names.size() <= 4) return {join(names, ","), brief};
  return {join({names.begin(), names.begin() + 3}, ",") + std::format(" +{}", names.size() - 3),
          brief};
}

// Returns the job's error, or what it is waiting for.
std::string error_or_wait_reason(const Json& job) {
  const std::string error = text(job, "error");
  return error.empty() ? waiting_line(job) : error;
}

const std::vector<std::string> kJobStates{"queued", "running",   "paused",     "succeeded",
                                          "failed", "cancelled", "interrupted"};
constexpr int64_t kDefaultJobLimit = 100;
constexpr int64_t kMostJobs = 1000000;  // more than any daemon keeps

const std::vector<Filter>& job_filters() {
  static const std::vector<Filter> all{{"state", "state", kJobStates},
                                       {"kind", "kind", job_kind_names()},
                                       {"node", "node", {}},
                                       {"by", "", {}, {"initiator"}}};
  return all;
}

class JobLs final : public Command {
 public:
  JobLs() : Command("ls", "List jobs, newest first") {
    aliases = {"list"};
    details =
        "You can filter by state, kind, node and by (the initiator, as job inspect shows it). A\n"
        "job must match all filters. Other commands accept a job's id, a prefix of at least 4\n"
        "characters such as the one that a terminal shows, \"last\" or \"active\".\n\n"
        "Columns:\n"
        "  STATE  queued, running, paused, succeeded, failed, cancelled or interrupted\n"
        "  TOOK   how long the job ran\n"
        "  ERROR  why the job failed, or what it is waiting for; below its row if it is long\n\n"
        "Example:\n"
        "  clusterctl job ls --filter state=failed --filter node=n4";
  }
  void options(Options& o) override {
    o.list("--filter", "KEY=VALUE", filters_, "show only matching jobs; can be repeated")
        .suggestions = filter_words(job_filters());
    o.value("--state", "STATE", state_, "same as --filter state=STATE").choices = kJobStates;
    o.value("--kind", "KIND", kind_, "same as --filter kind=KIND").choices = job_kind_names();
    o.value("--node", "NODE", node_, "same as --filter node=NODE");
    o.value("--since", "WHEN", since_, "show only jobs since an age such as 12h, a day or a time");
    o.number("--limit", "N", limit_, "show at most this many jobs; default: 100");
    o.flag("-w,--watch", watch_, "refresh the list when it changes, until Ctrl-C");
  }
  Result<int> run(Session& session) override {
    std::vector<std::string> given = filters_;
    for (const auto& [key, value] :
         {std::pair{"state=", state_}, {"kind=", kind_}, {"node=", node_}}) {
      if (!value.empty()) given.push_back(key + value);
    }
    const auto filters = Filters::parse(job_filters(), given);
    if (!filters) return fail(filters.error());
    const auto render = [&] { return shown(session, *filters); };
    if (watch_) return watch(session, render);
    auto out = render();
    if (!out) return fail(out.error());
    session.terminal.out(*out);
    filters->note_misses(session, "job");
    return kExitOk;
  }

 private:
  Result<std::string> shown(Session& session, const Filters& filters) {
    Query query = filters.query();
    if (!since_.empty()) query.emplace_back("since", since_);
    // Local filters must search all stored jobs.
    auto answer =
        session.get_some("/v1/jobs", query, "jobs", filters.has_local() ? kMostJobs : limit_);
    if (!answer) return fail(answer.error());
    Json jobs = filters.apply(field(*answer, "jobs"));
    const auto most = static_cast<size_t>(limit_.value_or(kDefaultJobLimit));
    if (filters.has_local() && jobs.size() > most)
      jobs.erase(jobs.begin() + static_cast<std::ptrdiff_t>(most), jobs.end());
    if (session.structured()) return session.document(jobs);
    std::string ids;
    Table table({"ID", "KIND", "STATE", "NODES", "STARTED", "TOOK", "ERROR"},
                {.give_way = {"ERROR", "TOOK", "NODES", "STARTED", "KIND"},
                 .free_text = "ERROR",
                 .free_text_lines = 3});
    const Time now = session.today();
    for (const Json& job : jobs) {
      ids += text(job, "id") + "\n";
      table.add_cells({job_id_cell(text(job, "id")), text(job, "kind"), text(job, "state"),
                       nodes_cell_of_job(job), time_cell(field(job, "started"), now),
                       duration(field(job, "started"), field(job, "ended")),
                       error_or_wait_reason(job)});
    }
    return session.names_only() ? ids : session.rendered(table);
  }

  std::vector<std::string> filters_;
  std::string state_, kind_, node_, since_;
  std::optional<int64_t> limit_;
  bool watch_ = false;
};

class JobInspect final : public Command {
 public:
  JobInspect() : Command("inspect", "Show a job's details by stage and by node") {
    aliases = {"get", "show"};
    details =
        "\"last\" is the newest job and \"active\" is the running one. For a running job, the\n"
        "output includes the current task, how long it has run, and how long Ansible has been\n"
        "silent.\n\n"
        "BUSY is the total time of a node's tasks. A cause of failure that several nodes share\n"
        "is shown once. --verbose lists every stage and node.";
  }
  void options(Options& o) override { o.argument("JOB", id_, "job id, id prefix, last or active"); }
  Result<int> run(Session& session) override {
    auto job = session.get(path_of(id_));
    if (!job) return fail(job.error());
    if (session.names_only()) {
      session.line(text(*job, "id"));
      return kExitOk;
    }
    auto timeline = timeline_of(session, text(*job, "id"));
    if (!timeline) return fail(timeline.error());
    if (session.structured()) {
      (*job)["timeline"] = std::move(*timeline);
      session.data(*job);
    } else {
      session.terminal.out(job_details(*job, *timeline, viewport_of(session)));
    }
    return kExitOk;
  }

 private:
  // The daemon builds a long timeline over several requests, to keep each one short.
  static Result<Json> timeline_of(Session& session, const std::string& id) {
    for (int i = 0; i < 100; ++i) {
      auto timeline = session.get(path_of(id) + "/timeline");
      if (!timeline && timeline.error().code == Code::kNotFound)
        return Json();  // its log is no longer kept
      if (!timeline || field(*timeline, "complete") != false) return timeline;
    }
    return Json();
  }

  std::string id_;
};

class JobLogs final : public Command {
 public:
  JobLogs() : Command("logs", "Print a job's Ansible output") {
    aliases = {"log"};
    details =
        "With -f, the exit code tells whether the job succeeded. Ctrl-C stops the output but\n"
        "not the job.";
  }
  void options(Options& o) override {
    o.argument("JOB", id_, "job id, id prefix, last (default) or active", false);
    o.flag("-f,--follow", follow_, "keep printing until the job ends");
    o.number("--tail", "N", tail_, "begin with the last N lines");
  }
  Result<int> run(Session& session) override {
    if (id_.empty()) id_ = "last";
    return follow_ ? follow(session) : print(session);
  }

 private:
  // Node output may contain escape sequences. They are removed for a terminal and kept for a file.
  static void write(Session& session, std::string_view piece) {
    session.terminal.out(session.terminal.can_redraw() ? clean_lines(piece) : std::string(piece));
  }

  Query query() const {
    Query out;
    if (tail_) out.emplace_back("tail", std::to_string(*tail_));
    return out;
  }

  Result<int> print(Session& session) {
    std::string line;
    const client::Request request{"GET", path_of(id_) + "/log", query(), std::nullopt, {}};
    auto done = session.rest.stream(
        request,
        [&](std::string_view piece) {
          line += piece;
          if (const size_t end = line.rfind('\n');
              end != std::string::npos || line.size() > (1 << 20)) {
            const size_t whole = end == std::string::npos ? line.size() : end + 1;
            write(session, std::string_view(line).substr(0, whole));
            line.erase(0, whole);
          }
          return true;
        },
        [] { return true; });
    if (!done) return fail(done.error());
    write(session, line);
    return kExitOk;
  }

  Result<int> follow(Session& session) {
    auto job = session.get(path_of(id_));  // "last" must not become another job after a reconnect
    if (!job) return fail(job.error());
    for (;; tail_.reset()) {
      const auto code = follow_one(session, *job);
      if (!code) return fail(code.error());
      if (*code) return **code;
      if (!was_resumed(*job)) break;
      job = go_on_to_continuation(session, *job);
      if (!job) return fail(job.error());
      continues_ = true;
    }
    const std::string id = text(*job, "id"), state = text(*job, "state"),
                      error = text(*job, "error");
    if (state == "succeeded") return kExitOk;
    return fail(Code::kJobFailed, "job_failed",
                std::format("job {} {}{}{}", id, state, error.empty() ? "" : ": ", error),
                "clusterctl job inspect " + id);
  }

  static void write_message(Session& session, const Json& data) {
    const Json& piece = field(data, "text");
    if (!piece.is_string()) return;
    std::string lines = piece.get<std::string>();
    const bool partial = field(data, "partial") == true;  // part of a long line
    if (!lines.empty() && lines.back() != '\n' && !partial) lines += '\n';
    write(session, lines);
  }

  // Returns the exit code, or nullopt after it has put the job's end into `job`.
  Result<std::optional<int>> follow_one(Session& session, Json& job) {
    const std::string id = text(job, "id");
    const bool was_running = !is_final_state(text(job, "state"));
    client::Follow what;
    what.request.path = path_of(id) + "/log";
    what.request.query = query();
    what.request.query.emplace_back("follow", "true");
    what.on_message = [&](const client::SseMessage& m) {
      const auto data = parse_json_object(m.data, "log");
      if (!data) return true;
      if (m.event == "log") write_message(session, *data);
      if (m.event != "end") return true;
      for (const char* key : {"state", "error"}) job[key] = text(*data, key);
      return false;
    };
    session.terminal.watch_interrupts(true);
    what.keep_going = [&] {
      return !session.terminal.interrupted() && !session.terminal.output_lost();
    };
    what.on_lost = [&] { session.note("connection lost, reconnecting"); };
    const auto ended = client::follow(session.rest, session.timer, std::move(what));
    session.terminal.watch_interrupts(false);
    // A new leader may not have copied the log.
    const bool lacks_log = !ended && ended.error().reason == "log_expired" &&
                           (was_running || continues_ || was_resumed(job));
    if (lacks_log) session.note(ended.error().message);
    if (!ended && !lacks_log) return fail(ended.error());
    if (ended && !*ended) {
      if (session.terminal.output_lost()) return kExitOk;
      session.note(std::format("\ndetached; clusterctl job logs -f {} follows it again", id));
      return kExitDetached;
    }
    if (!lacks_log && text(job, "state") != "interrupted") return std::nullopt;
    auto final_job = session.get(path_of(id));
    if (!final_job) return fail(final_job.error());
    job = std::move(*final_job);
    return std::nullopt;
  }

  std::string id_;
  std::optional<int64_t> tail_;
  bool follow_ = false;
  bool continues_ = false;  // the followed job is the continuation of the one that was asked for
};

class JobWait final : public Command {
 public:
  JobWait() : Command("wait", "Show a job's progress until it ends") {
    details =
        "The exit code tells whether the job succeeded. Ctrl-C stops watching but not the job.\n"
        "--verbose lists every stage and node.";
  }
  void options(Options& o) override {
    o.argument("JOB", id_, "job id, id prefix, last (default) or active", false);
    o.flag("--until-paused", until_paused_, "also stop waiting when the job pauses");
  }
  Result<int> run(Session& session) override {
    return attach(session, id_.empty() ? "last" : id_, false, until_paused_, false);
  }

 private:
  std::string id_;
  bool until_paused_ = false;
};

}  // namespace

Noun job_noun() {
  Noun noun{"job", "List, inspect and control jobs", {"jobs"}, {}, nullptr};
  noun.commands.push_back(std::make_unique<JobLs>());
  noun.commands.push_back(std::make_unique<JobInspect>());
  noun.commands.push_back(std::make_unique<JobLogs>());
  noun.commands.push_back(std::make_unique<JobWait>());
  for (CommandPtr& command : make_job_controls()) noun.commands.push_back(std::move(command));
  return noun;
}

}  // namespace clusterctl::cli
