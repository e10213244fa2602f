// Routes that stream a job's log and task events, from the start or a cursor until the job ends.
// The data comes from the files in the run directories, so a slow follower misses nothing.
#include <charconv>
#include <format>

#include "api/job_log.h"
#include "api/last_lines.h"
#include "api/resources.h"
#include "base/strings.h"
#include "base/time.h"
#include "base/time_json.h"
#include "controller/jobs/jobs.h"
#include "controller/state/core.h"
#include "controller/state/permission.h"
#include "job/job_json.h"

namespace clusterctl::api {
namespace {

using controller::Controller;

constexpr size_t kLongestText = 64 << 10;   // longer log lines are split across messages
constexpr size_t kLongestEvent = 16 << 20;  // an event can only be parsed whole
constexpr std::string_view kEndId = "end";  // id of a job's final message
constexpr int64_t kMaxTail = 1'000'000;
constexpr const char* kEventsFile = "events.jsonl";

// A position written as "<run>:<number>", where the number counts bytes or lines. "" is the
// beginning, and "end" means that the client has received everything.
struct Cursor {
  std::string run;
  uint64_t position = 0;
  bool at_end = false;
  std::optional<Chunk> exact;  // replaces `position` if the place in the file is known

  static Result<Cursor> parse(const std::string& text) {
    Cursor c;
    c.at_end = text == kEndId;
    if (text.empty() || c.at_end) return c;
    const size_t colon = text.find(':');
    const char* end = text.data() + text.size();
    const char* begin = colon == std::string::npos ? end : text.data() + colon + 1;
    const auto [p, ec] = std::from_chars(begin, end, c.position);
    if (colon == 0 || begin == end || ec != std::errc() || p != end) {
      return fail(Code::kInvalid, "bad_cursor",
                  std::format("\"{}\" is not a valid position", one_line(text)),
                  "use the form <run>:<number>");
    }
    c.run = text.substr(0, colon);
    return c;
  }
};

// Names the file to send and the position to start from.
struct StreamRequest {
  std::shared_ptr<JobTails> tails;
  std::string job, file;
  Cursor from;
  bool follow = false;
};

// Walks over the runs of a job in order. Subclasses render the content.
class RunWalker : public http::StreamSource {
 public:
  explicit RunWalker(StreamRequest request) : r_(std::move(request)) {}

  http::StreamStep next() override {
    if (!tail_) tail_ = r_.tails->get(r_.job, r_.file);
    for (;;) {
      const auto job = tail_->job();
      if (!job) return http::StreamStep::end();
      const job::StageStatus* stage = find_stage(*job);
      if (!stage) {
        if (!r_.follow) return http::StreamStep::end();
        if (std::string text = between_stages(*job); !text.empty())
          return http::StreamStep::data(std::move(text));
        if (!job::is_final(job->state)) return http::StreamStep::idle(tail_);
        return http::StreamStep::end(end_text(*job));
      }
      if (run_ != stage->run) enter(*stage);
      if (!announced_) {
        announced_ = true;
        if (std::string text = announce(*stage, *job); !text.empty())
          return http::StreamStep::data(std::move(text));
      }
      const bool finished = job::is_final(stage->state);
      if (const auto chunk = next_chunk(*stage, finished)) {
        at_ = *chunk;
        if (chunk->text) return http::StreamStep::data(chunk->text);
        continue;  // all of it lies before the cursor
      }
      if (!finished && r_.follow) return http::StreamStep::idle(tail_);
      done_ = true;
    }
  }

 protected:
  virtual std::string announce(const job::StageStatus&, const job::Job&) { return ""; }
  // Returns the text to send while the job is between two stages.
  virtual std::string between_stages(const job::Job&) { return ""; }
  // Renders lines that begin after line `before` and end at byte `end`. All followers share the
  // result, unless skips_lines() is true.
  virtual Chunk render(const job::StageStatus& stage, const std::string& lines, uint64_t before,
                       uint64_t end) = 0;
  virtual bool skips_lines() const { return false; }
  virtual size_t longest() const { return kLongestText; }
  // Applies a cursor position and returns the byte offset at which to start reading.
  virtual uint64_t skip_to(uint64_t position) = 0;
  virtual std::string end_text(const job::Job&) { return ""; }

  const Chunk& at() const { return at_; }

 private:
  std::optional<Chunk> next_chunk(const job::StageStatus& stage, bool finished) {
    const bool shared = r_.follow && !skips_lines();
    if (const Chunk* known = shared ? tail_->find(run_, at_.offset) : nullptr) return *known;
    const std::string lines = tail_->read(run_, at_.offset, finished, longest());
    if (lines.empty()) return std::nullopt;
    Chunk chunk = render(stage, lines, at_.line, at_.offset + lines.size());
    chunk.offset = at_.offset + lines.size();
    if (shared) tail_->keep(run_, at_.offset, chunk);
    return chunk;
  }

  // Returns the stage being read, or the next one that has a run.
  const job::StageStatus* find_stage(const job::Job& job) {
    const std::string& wanted = run_.empty() ? r_.from.run : run_;
    // A stage stays where it is, unless an observation is inserted before it.
    if (place_ >= job.stages.size() || job.stages[place_].run != wanted) place_ = 0;
    bool after = wanted.empty();
    for (size_t i = after ? 0 : place_; i < job.stages.size(); ++i) {
      const job::StageStatus& stage = job.stages[i];
      if (stage.run.empty()) continue;
      if (after || (stage.run == wanted && !done_)) {
        place_ = i;
        return &stage;
      }
      after = stage.run == wanted;
    }
    return nullptr;
  }

  void enter(const job::StageStatus& stage) {
    run_ = stage.run;
    done_ = announced_ = false;
    at_ = Chunk{nullptr, skip_to(run_ == r_.from.run ? r_.from.position : 0), 0};
    if (run_ == r_.from.run && r_.from.exact) at_ = *r_.from.exact;
  }

  const StreamRequest r_;
  std::shared_ptr<JobTail> tail_;
  std::string run_;
  size_t place_ = 0;  // the index of its stage when that was last found
  Chunk at_;          // the current read position
  bool done_ = false, announced_ = false;
};

http::SharedText shared(std::string text) {
  return text.empty() ? nullptr : std::make_shared<const std::string>(std::move(text));
}

// A browser's EventSource always reconnects. This id lets us recognize it and tell it to stop.
std::string end_message(const job::Job& job) {
  return http::sse_event(kEndId, "end",
                         dump_json({{"state", to_word(job.state)}, {"error", job.error}}));
}

// The text as it was printed, for `GET …/log` without follow.
class PlainLog final : public RunWalker {
 public:
  using RunWalker::RunWalker;

 protected:
  Chunk render(const job::StageStatus&, const std::string& lines, uint64_t, uint64_t) override {
    return {shared(lines), 0, 0};
  }
  uint64_t skip_to(uint64_t position) override { return position; }
};

// Follows the plain log and ends with a line of text.
class FollowedText final : public RunWalker {
 public:
  FollowedText(StreamRequest request, std::string (*last_line)(const job::Job&))
      : RunWalker(std::move(request)), last_line_(last_line) {}

 protected:
  Chunk render(const job::StageStatus&, const std::string& lines, uint64_t, uint64_t) override {
    return {shared(lines), 0, 0};
  }
  uint64_t skip_to(uint64_t position) override { return position; }
  std::string end_text(const job::Job& job) override { return last_line_(job); }

 private:
  std::string (*const last_line_)(const job::Job&);
};

class FollowedLog final : public RunWalker {
 public:
  using RunWalker::RunWalker;

 protected:
  Chunk render(const job::StageStatus& stage, const std::string& lines, uint64_t,
               uint64_t end) override {
    Json data{{"run", stage.run}, {"text", lines}};
    // A piece of a line that is longer than a message.
    if (lines.back() != '\n' && lines.size() + 3 >= kLongestText) data["partial"] = true;
    return {shared(http::sse_event(std::format("{}:{}", stage.run, end), "log", dump_json(data))),
            0, 0};
  }
  uint64_t skip_to(uint64_t position) override { return position; }
  std::string end_text(const job::Job& job) override { return end_message(job); }
};

std::string stage_message(const job::StageStatus& stage, const job::Job& job, Time now) {
  Json nodes = Json::array();
  for (const std::string& id : stage.nodes) {
    if (const job::NodeOutcome* n = job.outcome(id)) nodes.push_back(n->name);
  }
  return http::sse_event("", "stage",
                         dump_json({{"name", stage.def.name},
                                    {"run", stage.run},
                                    {"state", to_word(stage.state)},
                                    {"nodes", nodes},
                                    {"batch", stage.def.batch},
                                    {"started", time_or_null(stage.started)},
                                    {"ended", time_or_null(stage.ended)},
                                    {"t", format_time(now)}}));
}

std::string state_message(job::State state) {
  return http::sse_event("", "state", dump_json({{"state", to_word(state)}}));
}

// Task events with `run` and `stage` added: one JSON a line, or as SSE.
class TaskEvents final : public RunWalker {
 public:
  TaskEvents(StreamRequest request, const Clock& clock)
      : RunWalker(request), clock_(clock), sse_(request.follow) {}

 protected:
  std::string announce(const job::StageStatus& stage, const job::Job& job) override {
    if (!sse_) return "";
    // The next stage may start before this stream has seen the pause end.
    const std::string over = paused_ ? state_message(job::State::kRunning) : "";
    paused_ = false;
    return over + stage_message(stage, job, clock_.now());
  }

  // Sends the state once when a pause begins and once when it ends.
  std::string between_stages(const job::Job& job) override {
    const bool paused = job.state == job::State::kPaused;
    if (!sse_ || paused == paused_) return "";
    paused_ = paused;
    return state_message(job.state);
  }

  Chunk render(const job::StageStatus& stage, const std::string& lines, uint64_t before,
               uint64_t) override {
    std::string out;
    uint64_t number = before;
    for (const std::string& line : split(lines, '\n', true)) {
      if (++number <= skip_) continue;
      auto event = parse_json(line, "event");
      if (!event || !event->is_object()) continue;
      (*event)["run"] = stage.run;
      (*event)["stage"] = stage.def.name;
      out +=
          sse_ ? http::sse_event(std::format("{}:{}", stage.run, number), "task", dump_json(*event))
               : escape_controls(dump_json(*event)) + "\n";
    }
    return {shared(std::move(out)), 0, number};
  }

  bool skips_lines() const override { return at().line < skip_; }
  size_t longest() const override { return kLongestEvent; }
  uint64_t skip_to(uint64_t position) override {
    skip_ = position;
    return 0;
  }
  std::string end_text(const job::Job& job) override { return end_message(job); }

 private:
  const Clock& clock_;
  const bool sse_;
  bool paused_ = false;
  uint64_t skip_ = 0;
};

// Returns the position before the last `lines` lines of all runs.
Cursor tail_cursor(const Controller& c, const job::Job& job, const std::string& file,
                   uint64_t lines) {
  for (auto stage = job.stages.rbegin(); stage != job.stages.rend(); ++stage) {
    if (stage->run.empty()) continue;
    const fs::path path = c.core().run_dir(stage->run) / file;
    const LastLines found = find_last_lines(path, lines, job::is_final(stage->state));
    lines -= found.count;
    if (lines > 0) continue;
    // The ids of events are line numbers.
    const uint64_t line = file == kEventsFile ? count_lines_before(path, found.offset) : 0;
    return {.run = stage->run, .exact = Chunk{nullptr, found.offset, line}};
  }
  return {};
}

Result<StreamRequest> read_request(const Controller& c, const std::shared_ptr<JobTails>& tails,
                                   const char* file, const Request& r) {
  StreamRequest out;
  const auto job = c.jobs().find(r.param("id"));
  if (!job) return fail(job.error());
  if (auto ok = check_log_in_scope(c, r, **job); !ok) return fail(ok.error());
  out.tails = tails;
  out.job = (*job)->id;
  out.file = file;
  const auto follow = r.query_bool("follow");
  if (!follow) return fail(follow.error());
  out.follow = *follow;
  // A browser's EventSource reconnects with the original URL, so the header takes precedence.
  std::string since(r.headers.get("Last-Event-ID").value_or(""));
  if (since.empty()) since = r.query_string("since");
  auto cursor = Cursor::parse(since);
  if (!cursor) return fail(cursor.error());
  if (cursor->at_end && !job::is_final((*job)->state))
    return fail(Code::kInvalid, "bad_cursor", std::format("job {} has not ended", out.job),
                "give the id of the last message that was received");
  const auto& stages = (*job)->stages;
  const bool known = cursor->run.empty() ||
                     std::any_of(stages.begin(), stages.end(),
                                 [&](const job::StageStatus& s) { return s.run == cursor->run; });
  if (!known)
    return fail(Code::kInvalid, "bad_cursor",
                std::format("job {} has no run \"{}\"", out.job, one_line(cursor->run)));
  const auto tail = r.query_int("tail", -1, 0, kMaxTail);
  if (!tail) return fail(tail.error());
  out.from = since.empty() && *tail >= 0
                 ? tail_cursor(c, **job, out.file, static_cast<uint64_t>(*tail))
                 : std::move(*cursor);
  return out;
}

}  // namespace

Response follow_text(std::shared_ptr<JobTails> tails, std::string job,
                     std::string (*last_line)(const job::Job&)) {
  StreamRequest request{std::move(tails), std::move(job), "output.log", {}, true};
  return Response::streamed("text/plain; charset=utf-8",
                            std::make_unique<FollowedText>(std::move(request), last_line));
}

Status check_log_in_scope(const Controller& c, const Request& request, const job::Job& job) {
  if (request.identity.grant.scope.empty()) return {};
  const controller::Caller caller = caller_of(request);
  return controller::Permission(caller, *c.core().fleet(), c.core().catalog()).check_scope_of(job);
}

void add_job_stream_routes(Router& router, Controller& c) {
  const auto tails = std::make_shared<JobTails>(c.core());
  router.get("/v1/jobs/{id}/log", Right::kReadLogs,
             [&c, tails](const Request& r) -> Result<Response> {
               if (auto gone = log_expired(c, r.param("id"))) return std::move(*gone);
               auto q = read_request(c, tails, "output.log", r);
               if (!q) return fail(q.error());
               if (q->from.at_end) return Response::no_content();
               if (q->follow) return Response::sse(std::make_unique<FollowedLog>(std::move(*q)));
               return Response::streamed("text/plain; charset=utf-8",
                                         std::make_unique<PlainLog>(std::move(*q)));
             },
             {"follow", "since", "tail"});
  router.get("/v1/jobs/{id}/events", Right::kReadLogs,
             [&c, tails](const Request& r) -> Result<Response> {
               if (auto gone = log_expired(c, r.param("id"))) return std::move(*gone);
               auto q = read_request(c, tails, kEventsFile, r);
               if (!q) return fail(q.error());
               if (q->from.at_end) return Response::no_content();
               const bool follow = q->follow;
               auto source = std::make_unique<TaskEvents>(std::move(*q), c.core().clock());
               if (follow) return Response::sse(std::move(source));
               return Response::streamed("application/x-ndjson", std::move(source));
             },
             {"follow", "since", "tail"});
}

}  // namespace clusterctl::api
