#include "cli/commands/job/attach.h"

#include <algorithm>
#include <format>
#include <optional>

#include "base/name_lists.h"
#include "base/strings.h"
#include "cli/commands/job/kinds.h"
#include "cli/commands/job/output.h"
#include "cli/text.h"
#include "cli/views/job_failures.h"
#include "cli/views/job_summary.h"
#include "cli/views/job_view.h"
#include "cli/views/plain_words.h"
#include "cli/views/progress.h"
#include "cli/views/result_view.h"

namespace clusterctl::cli {
namespace {

using std::chrono::milliseconds;
constexpr milliseconds kRedrawEvery{250};
constexpr milliseconds kReconnectTimeout{60000};

// With -o json or yaml, standard output belongs to the document at the end.
bool progress_goes_to_err(const Session& session) {
  return session.structured() || session.names_only();
}

bool redraws_progress(const Session& session) {
  return !progress_goes_to_err(session) && session.terminal.can_redraw();
}

Progress::Style progress_style(const Session& session) {
  if (is_verbose(session)) return Progress::Style::kVerbose;
  return redraws_progress(session) ? Progress::Style::kLive : Progress::Style::kLog;
}

// Puts progress on the terminal: appended lines, and a block that is redrawn under them. The cursor
// rests at the top of the block. So one sequence erases it, also after the terminal has echoed ^C
// or has rewrapped its lines for a new width.
class View {
 public:
  View(Session& session, Progress& progress)
      : session_(session), progress_(progress), redraw_(redraws_progress(session)) {}
  ~View() { erase(); }

  void message(const client::SseMessage& m) {
    const Lines lines = progress_.feed(m, session_.timer.now());
    append(lines);
    draw(!lines.empty());
  }

  void append(const Lines& lines) {
    if (session_.quiet || lines.empty()) return;
    erase();
    appended_ += static_cast<int>(lines.size());
    if (progress_goes_to_err(session_)) {
      session_.terminal.err(lines_text(lines));
    } else {
      session_.terminal.out(lines_text(lines));
    }
  }

  void say(const std::string& sentence) { append(viewport_of(session_).paragraph("", sentence)); }

  void draw(bool at_once) {
    constexpr int kLeastRows = 8, kMostRows = 40;
    const auto now = session_.timer.now();
    if (!redraw_ || (!at_once && now - drawn_at_ < kRedrawEvery)) return;
    const int height = session_.terminal.height() - 2;
    const int rows = std::min({height, kMostRows, std::max(kLeastRows, height - appended_)});
    const Lines block = progress_.block(session_.terminal.width() - 1, rows, now);
    if (block.empty()) return erase();
    drawn_at_ = now;
    if (block == drawn_) return;
    const std::string up = block.size() > 1 ? std::format("\x1b[{}A", block.size() - 1) : "";
    session_.terminal.out(std::format("{}{}\r{}", kErase, join(block, "\n"), up));
    drawn_ = block;
  }

  void erase() {
    if (!drawn_.empty()) session_.terminal.out(kErase);
    drawn_.clear();
  }

  // Leaves the cursor at the beginning of an empty line, whatever the terminal has echoed.
  void clear_echo() {
    drawn_.clear();
    redraw_ ? session_.terminal.out(kErase) : session_.terminal.err("\n");
  }

 private:
  static constexpr std::string_view kErase = "\r\x1b[J";

  Session& session_;
  Progress& progress_;
  const bool redraw_;
  int appended_ = 0;
  Lines drawn_;
  milliseconds drawn_at_{-1000};
};

// Catches Ctrl-C for the lifetime of the object.
class Watch {
 public:
  explicit Watch(Terminal& t) : terminal_(t) { terminal_.watch_interrupts(true); }
  ~Watch() { terminal_.watch_interrupts(false); }
  Watch(const Watch&) = delete;
  Watch& operator=(const Watch&) = delete;

 private:
  Terminal& terminal_;
};

// Reads the job, retrying while the daemon restarts.
Result<Json> get_with_retry(Session& session, const std::string& path) {
  const auto begin = session.timer.now();
  for (;;) {
    auto job = session.get(path);
    if (job || job.error().code != Code::kUnavailable || session.terminal.interrupted() ||
        session.timer.now() - begin >= kReconnectTimeout) {
      return job;
    }
    session.timer.sleep(milliseconds{500});
  }
}

int detached(Session& session, const std::string& id) {
  session.terminal.err(std::format(
      "detached; the job keeps running\nhint: clusterctl job wait {0} watches it again\n"
      "hint: clusterctl job cancel {0} stops it\n",
      id));
  return kExitDetached;
}

std::string state_and_time(const Json& job) {
  const std::string took = duration(field(job, "started"), field(job, "ended"));
  return std::format("job {} {}{}", text(job, "id"), text(job, "state"),
                     took.empty() ? "" : " after " + took);
}

// Words the error of a job. If the result is shown, it leaves the causes on nodes to that.
std::string job_error_message(const Session& session, const Json& job, bool result_shown) {
  const bool table = shows_result_table(viewport_of(session));
  std::string out = result_shown && !table
                        ? state_and_time(job)
                        : std::format("job {} {}", text(job, "id"), text(job, "state"));
  std::string cause = result_shown ? own_error(job) : text(job, "error");
  if (text(job, "error").empty()) cause = text(job, "reason");
  if (!cause.empty()) return out + ": " + cause;
  if (!table || text(job, "error").empty()) return out + error_addition(job);
  if (const auto failed = failed_nodes_of(job); !failed.empty())
    out += " on " + brief_names(failed, kShortestForm.names);
  if (field(job, "nodes").size() > 1) out += " (" + result_counts(job) + ")";
  return out + error_addition(job) + "; the table names the cause";
}

// `used` is the number of rows that the job's last warnings have taken.
Result<int> show_outcome(Session& session, const Json& job, size_t used) {
  const std::string id = text(job, "id");
  const bool succeeded = text(job, "state") == "succeeded";
  const bool shown = !progress_goes_to_err(session);
  const Viewport viewport = viewport_of(session).for_nodes(field(job, "nodes").size());
  const std::string log = std::format("clusterctl job logs {} shows the full output", id);
  const std::string error = succeeded ? "" : job_error_message(session, job, shown);
  const std::string hint = succeeded ? "" : shown ? own_hint(job) : text(job, "hint");
  if (shown) {
    Lines end, after = viewport.paragraph("error: ", error);
    if (succeeded || shows_result_table(viewport)) end.push_back(state_and_time(job));
    const std::string next = succeeded ? next_step(session, job) : hint.empty() ? "" : log;
    append_lines(end, viewport.paragraph("next: ", next));
    if (!succeeded) append_lines(after, viewport.paragraph("hint: ", hint.empty() ? log : hint));
    FittedText out(viewport.without(used + after.size()));
    // Scripts expect the table first.
    if (viewport.terminal) add_job_summary(out, job);
    add_result(out, job);
    if (!viewport.terminal) add_job_summary(out, job);
    session.terminal.out(out.str(std::format("clusterctl job inspect {} --verbose", id), end));
  } else if (session.structured()) {
    session.data(job);
  } else {
    session.line(id);
  }
  if (succeeded) return kExitOk;
  return fail(Code::kJobFailed, text(job, "reason"), error, hint.empty() ? log : hint);
}

bool has_paused_after_canaries(const Json& job) {
  return std::ranges::any_of(field(job, "warnings"),
                             [](const Json& w) { return text(w, "code") == "canary"; });
}

int show_pause(Session& session, const Json& job) {
  if (session.structured()) session.data(job);
  if (session.names_only()) session.line(text(job, "id"));
  return has_paused_after_canaries(job) ? kExitOk : detached(session, text(job, "id"));
}

// A job that was resumed stays paused until its turn comes.
bool waits_for_resume(const Json& job) {
  return text(job, "state") == "paused" && field(job, "pause_requested") == true;
}

// The command ends where the job waits for its user. Whoever attaches later follows it to its end.
bool will_pause_after_canaries(const Json& job) {
  return field(job, "request").contains("canary") && !has_paused_after_canaries(job);
}

// Waits like follow_job() for a caller that may not read the job's output.
Result<std::optional<int>> wait_without_log(Session& session, Json& job, bool ends_at_pause) {
  const std::string id = text(job, "id");
  while (!is_final_state(text(job, "state"))) {
    if (ends_at_pause && waits_for_resume(job)) return show_pause(session, job);
    session.timer.sleep(milliseconds{500});
    if (session.terminal.interrupted()) return detached(session, id);
    auto now = get_with_retry(session, "/v1/jobs/" + client::escape(id));
    if (!now) return fail(now.error());
    job = std::move(*now);
  }
  return std::nullopt;
}

// Returns the exit code, or nullopt after it has replaced `job` with the job's final record.
Result<std::optional<int>> follow_job(Session& session, Json& job, bool resumed, bool ends_at_pause,
                                      size_t& used) {
  const std::string id = text(job, "id"), path = "/v1/jobs/" + client::escape(id);
  std::vector<std::string> names;
  for (const Json& node : field(job, "nodes")) names.push_back(text(node, "name"));
  Progress progress(names, progress_style(session), session.terminal.width());
  View view(session, progress);
  view.say(
      std::format("job {}: {}", id, plain_sentence(text(job, "title"), session.view_width() > 0)));
  const std::string state = text(job, "state");
  if (const std::string waits = waiting_line(job); !waits.empty() && state == "queued")
    view.say("queued: " + waits);
  if (state == "paused" && !resumed)
    view.say(std::format("paused; clusterctl job resume {} continues it", id));
  bool pause_is_over = state == "paused" && !waits_for_resume(job);
  Watch watch(session.terminal);
  client::Follow what;
  what.request.path = path + "/events";
  what.request.query = {{"follow", "true"}};
  what.give_up_after = kReconnectTimeout;
  what.on_message = [&](const client::SseMessage& m) {
    view.message(m);
    if (m.event == "state" && !progress.paused()) pause_is_over = false;
    return !progress.ended() && !(ends_at_pause && progress.paused() && !pause_is_over);
  };
  what.keep_going = [&] {
    view.draw(false);
    return !session.terminal.interrupted();
  };
  what.on_lost = [&] { view.say("connection lost, reconnecting"); };
  const auto ended = client::follow(session.rest, session.timer, std::move(what));
  view.erase();
  // Only a job that has ended can lack its log, which a new leader may not have copied.
  const bool lacks_log = !ended && ended.error().reason == "log_expired";
  if (!ended && ended.error().code == Code::kForbidden)
    return wait_without_log(session, job, ends_at_pause);
  if (!ended && !lacks_log) {
    Error error = ended.error();
    error.hint = std::format("the job keeps running; clusterctl job wait {} watches it again", id);
    return fail(std::move(error));
  }
  if (ended && !*ended) {
    view.clear_echo();
    return detached(session, id);
  }
  auto final_job = get_with_retry(session, path);
  if (!final_job) return fail(final_job.error());
  used = show_job_warnings(session, *final_job, field(job, "warnings"));
  if (ends_at_pause && !progress.ended() && !lacks_log) return show_pause(session, *final_job);
  job = std::move(*final_job);
  return std::nullopt;
}

}  // namespace

Result<int> attach(Session& session, const std::string& job_id, bool resumed, bool until_paused,
                   bool told) {
  auto job = session.get("/v1/jobs/" + client::escape(job_id));
  if (!job) return fail(job.error());
  for (;;) {
    size_t used = 0;
    if (!is_final_state(text(*job, "state"))) {
      const bool ends_at_pause = until_paused || (!resumed && will_pause_after_canaries(*job));
      const auto code = follow_job(session, *job, resumed, ends_at_pause, used);
      if (!code) return fail(code.error());
      if (*code) return **code;
    } else if (!told) {
      used = show_job_warnings(session, *job);
    }
    if (!was_resumed(*job)) return show_outcome(session, *job, used);
    job = go_on_to_continuation(session, *job);
    if (!job) return fail(job.error());
  }
}

bool was_resumed(const Json& job) {
  return !text(job, "resumed_by").empty();
}

Result<Json> go_on_to_continuation(Session& session, const Json& job) {
  const std::string next = text(job, "resumed_by");
  session.note(std::format("a new leader resumed the job as {}", next));
  return get_with_retry(session, "/v1/jobs/" + client::escape(next));
}

}  // namespace clusterctl::cli
