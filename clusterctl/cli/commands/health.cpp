// The verdict on the cluster: `health`, and `health explain`, `mute`, `unmute` and `dismiss`.
#include <algorithm>
#include <array>
#include <format>
#include <set>

#include "base/strings.h"
#include "cli/command.h"
#include "cli/session.h"
#include "cli/table.h"
#include "cli/text.h"
#include "cli/views/health_view.h"
#include "cli/views/warning_list.h"
#include "cli/wrap.h"

namespace clusterctl::cli {
namespace {

// The position of a verdict is the exit code that monitoring systems expect for it.
constexpr std::array<std::string_view, 4> kVerdicts{"ok", "warning", "critical", "unknown"};
constexpr int kExitUnknownVerdict = 3;

class HealthShow final : public Command {
 public:
  HealthShow() : Command("health", "") {
    details =
        "Without a command, prints the cluster's health and then each failing check with its\n"
        "fixes, the worst first. It can serve as a monitoring plugin.\n\n"
        "Exit codes: 0 ok, 1 warning, 2 critical, 3 unknown. It is also unknown when the daemon\n"
        "cannot be asked. The subcommands have the usual exit codes.";
  }

  Result<int> run(Session& session) override {
    const auto health = session.get("/v1/health");
    if (!health) {
      Error error = health.error();
      if (error.reason == "no_route") error.message = "the daemon is too old to report health";
      return fail(std::move(error));
    }
    const auto verdict = std::ranges::find(kVerdicts, text(*health, "verdict"));
    if (verdict == kVerdicts.end())
      return fail(
          client::foreign_answer(session.rest.server(), "it reports no known state of health"));
    if (session.structured()) {
      session.data(*health);
    } else if (session.names_only()) {
      print_codes(session, field(*health, "checks"));
    } else {
      const int width = session.format == Format::kWide ? 0 : session.terminal.table_width();
      session.terminal.out(
          wrap_message(health_text(*health, width, session.color), session.view_width()));
    }
    return static_cast<int>(verdict - kVerdicts.begin());
  }

  std::optional<FailureOutput> failure_output(const Error& error, bool color) const override {
    const Json health{{"verdict", "unknown"},
                      {"summary", shown_error_text(error.message)},
                      {"checks", Json::array()},
                      {"error", {{"code", error.reason}, {"hint", shown_error_text(error.hint)}}}};
    const std::string hint =
        error.hint.empty() ? "" : "hint: " + shown_error_text(error.hint) + "\n";
    return FailureOutput{health_text(health, 0, color) + hint, health, kExitUnknownVerdict};
  }

 private:
  static void print_codes(Session& session, const Json& rows) {
    std::set<std::string> printed;
    for (const Json& row : rows) {
      if (printed.insert(text(row, "code")).second) session.line(text(row, "code"));
    }
  }
};

class HealthExplain final : public Command {
 public:
  HealthExplain() : Command("explain", "Explain a check, or all of them") {
    details = "The checks are listed by urgency. A code may be written in any case.";
  }
  void options(Options& o) override { o.argument("CODE", code_, "code of a check", false); }

  Result<int> run(Session& session) override {
    const auto answer = code_.empty() ? session.get_all("/v1/health/checks", {}, "checks")
                                      : session.get("/v1/health/checks/" + client::escape(code_));
    if (!answer) return fail(answer.error());
    if (session.structured()) {
      session.data(*answer);
      return kExitOk;
    }
    const int width = session.format == Format::kWide ? 0 : session.terminal.table_width();
    Lines blocks;
    for (const Json& check : code_.empty() ? *answer : Json::array({*answer}))
      blocks.push_back(session.names_only() ? text(check, "code") + "\n" : explained(check, width));
    session.terminal.out(join(blocks, session.names_only() ? "" : "\n"));
    return kExitOk;
  }

 private:
  static std::string explained(const Json& check, int width) {
    Lines out{std::format("{} ({})", text(check, "code"), text(check, "severity"))};
    append_lines(out, wrap_text("  ", text(check, "meaning"), {width, 2}));
    append_lines(out, wrap_text("  advice: ", text(check, "advice"), {width, 4}));
    return lines_text(out);
  }

  std::string code_;
};

class HealthMute final : public Command {
 public:
  HealthMute() : Command("mute", "Stop a failing check from counting for a while") {
    details =
        "The mute ends when its time is over, or earlier when the check gets worse or names\n"
        "another node. The check stays listed. Muting NotSeen does not make the health ok.\n\n"
        "Example:\n"
        "  clusterctl health mute DiskLow --for 2h --reason \"a new disk is on its way\"";
  }
  void options(Options& o) override {
    o.argument("CODE", code_, "code of a failing check");
    o.value("--for", "DUR", duration_, "how long the mute lasts, e.g. 90m, 2h, 1d").required = true;
    o.value("--reason", "TEXT", reason_, "why it is muted, visible to all users").required = true;
  }

  Result<int> run(Session& session) override {
    const auto mute = session.call("PUT", "/v1/health/mutes/" + client::escape(code_),
                                   {{"for", duration_}, {"reason", reason_}});
    if (!mute) return fail(mute.error());
    const std::string code = text(*mute, "code");
    if (session.structured()) {
      session.data(*mute);
    } else if (session.names_only()) {
      session.line(code);
    } else {
      session.line(std::format("{} is muted until {}, or until it gets worse", code,
                               short_time(field(*mute, "until"))));
    }
    return kExitOk;
  }

 private:
  std::string code_, duration_, reason_;
};

class HealthUnmute final : public Command {
 public:
  HealthUnmute() : Command("unmute", "Let a muted check count again") {}
  void options(Options& o) override { o.argument("CODE", code_, "code of a muted check"); }

  Result<int> run(Session& session) override {
    const auto done = session.call("DELETE", "/v1/health/mutes/" + client::escape(code_), nullptr);
    if (!done) return fail(done.error());
    if (!session.structured())
      session.line(clean(code_) + (session.names_only() ? "" : " counts again"));
    return kExitOk;
  }

 private:
  std::string code_;
};

class HealthDismiss final : public Command {
 public:
  HealthDismiss() : Command("dismiss", "Hide a warning that you have read") {
    details =
        "The warning leaves status, the overview and later jobs; node inspect still lists it. It\n"
        "returns if its text changes, or on another node. Without a code, this lists the\n"
        "warnings with their codes. A failing check can only be muted.\n\n"
        "Example:\n"
        "  clusterctl health dismiss address_pools";
  }
  void options(Options& o) override {
    o.argument("WARNING", code_, "code of a warning", false);
    o.flag("--undo", undo_, "show the warning again");
  }

  Result<int> run(Session& session) override {
    if (code_.empty()) return list(session);
    const auto done = session.call(undo_ ? "DELETE" : "PUT",
                                   "/v1/health/dismissals/" + client::escape(code_), nullptr);
    if (!done) return fail(done.error());
    if (session.structured()) {
      session.data(*done);
    } else if (session.names_only()) {
      session.line(text(*done, "code"));
    } else {
      session.line(std::format("{} is {} on {}", text(*done, "code"),
                               undo_ ? "shown again" : "dismissed",
                               some_nodes(texts(field(*done, "nodes")))));
    }
    return kExitOk;
  }

 private:
  static Result<int> list(Session& session) {
    const auto nodes = session.get_all("/v1/nodes", {}, "nodes");
    if (!nodes) return fail(nodes.error());
    Json all = Json::array();
    std::set<std::string> codes;
    Table table({"CODE", "NODE", "DISMISSED", "MESSAGE"}, {.free_text = "MESSAGE"});
    for (const Json& node : *nodes) {
      for (const Json& warning : field(field(node, "status"), "warnings")) {
        all.emplace_back(warning)["node"] = text(node, "name");
        codes.insert(text(warning, "code"));
        table.add({text(warning, "code"), text(node, "name"),
                   field(warning, "dismissed") == true ? "yes" : "no", text(warning, "message")});
      }
    }
    if (session.structured()) {
      session.data(all);
    } else if (session.names_only()) {
      for (const std::string& code : codes) session.line(code);
    } else {
      session.terminal.out(session.rendered(table));
    }
    return kExitOk;
  }

  std::string code_;
  bool undo_ = false;
};

}  // namespace

Noun health_noun() {
  Noun noun{"health",
            "Show the cluster's health, and explain or mute its checks",
            {},
            {},
            std::make_unique<HealthShow>()};
  noun.commands.push_back(std::make_unique<HealthExplain>());
  noun.commands.push_back(std::make_unique<HealthMute>());
  noun.commands.push_back(std::make_unique<HealthUnmute>());
  noun.commands.push_back(std::make_unique<HealthDismiss>());
  return noun;
}

}  // namespace clusterctl::cli
