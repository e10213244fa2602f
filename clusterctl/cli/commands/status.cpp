#include <algorithm>
#include <format>

#include "base/ids.h"
#include "cli/command.h"
#include "cli/commands/watch.h"
#include "cli/session.h"
#include "cli/text.h"
#include "cli/version_check.h"
#include "cli/views/plain_words.h"
#include "cli/views/status_view.h"

namespace clusterctl::cli {
namespace {

// The daemon builds only what is asked for, and the problems of each node take it the longest.
constexpr const char* kStatusFields =
    "health,nodes,services,vip,backup,warnings,running_jobs.id,running_jobs.state,"
    "running_jobs.title,failed_jobs.id,failed_jobs.state,failed_jobs.title,failed_jobs.error";

Json for_terminal(Json status) {
  Json counts = Json::object();
  for (const auto& [word, n] : field(status, "nodes").items()) counts[plain_lifecycle(word)] = n;
  status["nodes"] = std::move(counts);
  for (const char* list : {"running_jobs", "failed_jobs"}) {
    if (!field(status, list).is_array()) continue;
    for (Json& job : status[list]) {
      if (!job.is_object()) continue;
      job["id"] = short_ulid(text(job, "id"));
      job["title"] = plain_sentence(text(job, "title"));
    }
  }
  return status;
}

class StatusCommand final : public Command {
 public:
  StatusCommand()
      : Command("status", "Show health, problems and their fixes, the quorum and jobs") {
    details =
        "The first line is the health. Each problem has one row with a command that fixes or\n"
        "examines it, the worst first. What does not fit the screen is shortened, unless you\n"
        "give -o wide. The exit code is 0 whatever the health; see clusterctl health.\n\n"
        "The table lists each service that needs a quorum, as last observed. TOLERATES is how\n"
        "many more members may fail before the service stops.";
  }
  void options(Options& o) override {
    o.flag("-w,--watch", watch_, "refresh the overview as it changes and ages, until Ctrl-C");
  }
  Result<int> run(Session& session) override {
    const auto render = [&] { return shown(session); };
    // Ages change without an event. Output that is not redrawn would repeat itself too often.
    const bool redrawn = session.terminal.can_redraw() && !session.structured();
    if (watch_) return watch(session, render, std::chrono::seconds(redrawn ? 5 : 60));
    auto out = render();
    if (!out) return fail(out.error());
    session.terminal.out(*out);
    return kExitOk;
  }

 private:
  Result<std::string> shown(Session& session) const {
    const auto status = session.get(
        "/v1/status", session.structured() ? Query() : Query{{"fields", kStatusFields}});
    if (!status) return fail(status.error());
    if (session.structured()) return session.document(*status);
    return status_text(session.view_width() > 0 ? for_terminal(*status) : *status, screen(session),
                       session.color);
  }

  // One line is left for the shell's prompt.
  Screen screen(const Session& session) const {
    const Terminal& terminal = session.terminal;
    if (session.format == Format::kWide) return {};
    if (!terminal.can_redraw())
      return {terminal.table_width() > 0 ? terminal.table_width() : 80, 23};
    if (watch_) return watched_screen(terminal);
    return {terminal.width(), std::max(1, terminal.height() - 1)};
  }

  bool watch_ = false;
};

class VersionCommand final : public Command {
 public:
  VersionCommand() : Command("version", "Show the client and daemon versions") {}
  Result<int> run(Session& session) override {
    auto answer = session.get("/v1/version");
    const Json daemon = answer ? *answer : Json();
    if (session.structured()) {
      session.data({{"client", client_version(session)}, {"daemon", daemon}});
    } else {
      session.line("client:    " + version_with_build(client_version(session)));
      if (answer) {
        session.line("daemon:    " + version_with_build(daemon));
        session.line("api:       " + text(daemon, "api"));
        session.line("ansible:   " + text(daemon, "ansible"));
        session.line("playbooks: " + text(daemon, "playbooks"));
      }
      // Only a daemon uses the library.
      const std::string httplib = answer ? text(daemon, "httplib") : session.build.httplib;
      if (!httplib.empty()) session.line("httplib:   " + httplib);
    }
    if (!answer) return fail(answer.error());
    if (number(field(daemon, "api")) != kApi) {
      session.terminal.err(std::format("warning: this program speaks API {}, the daemon {}\n", kApi,
                                       text(daemon, "api")));
    } else if (text(daemon, "version") != session.version) {
      session.terminal.err(std::format("warning: this program is {}, the daemon {}\n",
                                       session.version, text(daemon, "version")));
    }
    return kExitOk;
  }
};

}  // namespace

CommandPtr make_status() {
  return std::make_unique<StatusCommand>();
}
CommandPtr make_version() {
  return std::make_unique<VersionCommand>();
}

}  // namespace clusterctl::cli
