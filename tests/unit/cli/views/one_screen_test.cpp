// Checks that plans, progress and results of 1,000 nodes fit a screen of 80 × 24.
#include <format>

#include "base/name_lists.h"
#include "base/strings.h"
#include "cli/cli_fixture.h"
#include "cli/text.h"
#include "cli/views/difference_view.h"
#include "cli/views/plan_view.h"
#include "cli/views/progress.h"

namespace clusterctl::cli {
namespace {

using testing::HasSubstr;
using testing::Not;

class OneScreen : public CliTest {
 protected:
  OneScreen() { terminal.redraw = true; }

  static Lines workers(int first, int last, int step = 1) {
    Lines out;
    for (int i = first; i <= last; i += step) out.push_back(std::format("worker{}", i));
    return out;
  }
  static Json stage_on(const std::string& name, const Lines& nodes, int batch = 0) {
    Json stage{{"name", name}, {"nodes", nodes}, {"batch", batch}};
    for (const std::string& node : nodes) stage["services"][node] = Lines{"base", "docker"};
    return stage;
  }
  // As in the daemon, only the first 100 batches are planned.
  static Json rolling_plan() {
    const Lines managers{"m1", "m2", "m3"};
    Lines all = managers;
    append_lines(all, workers(1, 1000));
    Json plan{{"title", "update 1003 nodes"}, {"later", 515}};
    plan["stages"] = {stage_on("check", all), stage_on("observe", managers)};
    for (int b = 1; b <= 100; ++b) {
      if (b == 2 || b == 3) plan["stages"].push_back(stage_on("observe", managers, b));
      const Lines nodes = b <= 3 ? Lines{std::format("m{}", b)} : workers(b * 5 - 19, b * 5 - 15);
      for (const char* name : {"drain", "site", "verify", "restore"})
        plan["stages"].push_back(stage_on(name, nodes, b));
    }
    return plan;
  }
  static Json ended_job(const std::string& state, int nodes = 1000) {
    Json out{{"id", "01mar0w52zc2qed8zk0btr7j8w"}, {"kind", "commission"}, {"state", state}};
    for (const std::string& name : workers(1, nodes))
      out["nodes"].push_back({{"name", name}, {"state", "succeeded"}});
    return out;
  }
  static void fail_in(Json& job, size_t index, const std::string& message) {
    job["nodes"][index].update({{"state", "failed"},
                                {"stage", "site"},
                                {"service", "docker"},
                                {"task", "Install the engine"},
                                {"message", message},
                                {"hint", "free some space"},
                                {"cleanup", "cleaned"}});
    if (job.contains("error")) return;
    job["error"] = std::format("worker{}: docker: Install the engine: {}", index + 1, message);
    job["hint"] = "free some space";
  }
  std::string result_of(const Json& job, const Lines& command = {"job", "wait", "last"}) {
    rest.answers.clear();
    rest.on("GET /v1/jobs/last", job);
    rest.on_problem("GET /v1/jobs/" + text(job, "id") + "/timeline", 404, "log_expired", "gone");
    Lines words = command;
    words.emplace_back("--no-color");
    run(words);
    return out() + err();
  }
  static size_t times(const std::string& all, const std::string& part) {
    size_t n = 0;
    for (size_t at = 0; (at = all.find(part, at)) != std::string::npos; ++at) ++n;
    return n;
  }
  static std::string unwrapped(std::string all) {
    std::ranges::replace(all, '\n', ' ');
    return join(split(all, ' ', true), " ");
  }
  static void expect_fit(const std::string& all) {
    EXPECT_LE(times(all, "\n"), 22U) << all;
    for (const std::string& line : split(all, '\n')) {
      if (line.starts_with("error: ") || line.starts_with("hint: ")) continue;  // Session wraps.
      EXPECT_LE(display_width(line), 80) << line;
    }
  }

  const Viewport screen{.width = 80, .rows = 22, .terminal = true};
};

TEST_F(OneScreen, NamesBecomeRangesWithinAWidth) {
  EXPECT_EQ(brief_names({"w10", "w2", "w2"}), "w2, w10");
  EXPECT_EQ(brief_names_with_count(workers(1, 200), 0), "worker[1-200] (200 nodes)");
  EXPECT_EQ(brief_names_with_count(workers(1, 999, 2), 30), "worker[1,3,5,7,9] and 495 more");
  EXPECT_EQ(brief_names({"a1.dc", "a3.dc", "a5.dc", "a7.dc", "bolt", "crane"}, 17),
            "a[1,3].dc and 4 more");
  EXPECT_EQ(brief_names({"ash", "birch", "cedar", "douglas", "elm"}, 22), "ash, birch and 3 more");
  EXPECT_EQ(names_for_shell(workers(1, 200)), "'worker[1-200]'");
  EXPECT_EQ(names_for_shell(workers(1, 999, 2)), "NAME…");
}

TEST_F(OneScreen, BatchesThatRepeatAreOneEntry) {
  EXPECT_EQ(plan_text(rolling_plan(), screen), R"(plan: update 1003 nodes
  1. m[1-3], worker[1-1000] (1003 nodes): check
  2. m1, m2, m3 in 3 batches of 1: check quorum, drain, set up, verify, end
      drain
  3. worker[1-1000] in 200 batches of 5: drain, set up, verify, end drain
software on m[1-3], worker[1-1000]: base docker
order: each batch is verified before the next begins; those for the last 515
    nodes are planned while the job runs
first change: stage drain; nothing is changed before it
)");
  EXPECT_THAT(plan_text(rolling_plan(), {.verbose = true}),
              HasSubstr("404. restore (5 nodes), batch 100\n     worker[481-485]: base docker\n"));
}

TEST_F(OneScreen, APlanSaysWhereAStageDiffersFromItsBatch) {
  Json plan{{"title", "update 2 nodes"}};
  plan["stages"] = {stage_on("drain", {"a"}, 1), stage_on("cleanup", {"b"}, 1),
                    stage_on("site", {"a", "b"}, 1)};
  plan["stages"][1]["services"]["b"] = Lines{"etcd"};
  EXPECT_THAT(plan_text(plan, screen),
              HasSubstr("1. a, b: drain (only a), cleanup of etcd (only b), set up\n"));
  plan["stages"] = {stage_on("site", {"a"})};
  EXPECT_THAT(plan_text(plan, screen), Not(HasSubstr("order:"))) << "one node has no order";
}

TEST_F(OneScreen, TheQuestionCountsTheNodesOfLaterBatches) {
  Json plan{{"title", "reboot 1000 nodes"}, {"later", 998}};
  plan["stages"] = {stage_on("reboot", {"a"}, 1), stage_on("reboot", {"b"}, 2)};
  rest.on("POST /v1/jobs", {{"plan", plan}});
  terminal.ask = true;
  EXPECT_EQ(run({"node", "reboot", "-g", "service-worker"}), 65);
  EXPECT_THAT(err(), HasSubstr("1000 nodes in 1000 batches of 1: reboot\n"));
  EXPECT_EQ(terminal.questions, Lines{"Reboot 1000 nodes?"});
}

TEST_F(OneScreen, LossesSurviveAFloodOfWarnings) {
  const Lines scattered = workers(1, 999, 2);
  Json plan{{"title", "decommission 500 nodes"}, {"kind", "decommission"}};
  plan["stages"] = {stage_on("drain", scattered), stage_on("cleanup", scattered)};
  plan["cleanup"]["level"] = "state";
  plan["cleanup"]["wipe"] = true;
  for (const std::string& node : scattered) {
    plan["cleanup"]["nodes"].push_back({{"name", node}, {"known", node != "worker7"}});
    if (node == "worker7") continue;
    plan["cleanup"]["nodes"].back().update(
        {{"volumes", Lines{"pgdata"}}, {"volume_count", 1}, {"container_count", 0}});
  }
  for (int i = 0; i < 50; ++i) {
    plan["warnings"].push_back(
        {{"code", "other"},
         {"message", std::format("note {} {}", i, join(Lines(80, "word"), " "))}});
    plan["warnings"].push_back({{"code", "data_loss"},
                                {"node", scattered[i]},
                                {"message", std::format("volume {} goes", i)}});
  }
  for (const char* node : {"worker1", "worker3"})
    plan["warnings"].push_back({{"code", "cannot_move"},
                                {"node", node},
                                {"message", std::format("db on {} stops", node)}});
  for (const bool asks : {false, true}) {
    const std::string said = plan_text(plan, screen, asks);
    expect_fit(said);
    EXPECT_THAT(unwrapped(said),
                HasSubstr("deletes 499 volumes (pgdata) and no containers on worker[1,3,5,9,"));
    EXPECT_THAT(unwrapped(said), HasSubstr("on worker7 whose names are not known"));
    EXPECT_THAT(said, HasSubstr("warning: worker1 (same on worker3): db on worker1 stops\n"));
    EXPECT_THAT(unwrapped(said),
                testing::ContainsRegex("not shown: .*[0-9]+ warnings; --verbose shows all"));
  }
  for (Json& warning : plan["warnings"]) warning["code"] = "wiped";
  EXPECT_EQ(times(plan_text(plan, screen, true), "warning: "), 101U) << "nothing else names these";
}

TEST_F(OneScreen, NodesThatChangeAlikeAreOneEntry) {
  Json plan{{"missing", workers(2001, 2999, 2)}};
  for (int i = 1; i <= 1000; ++i) {
    Json fields =
        Json::array({{{"field", "vars.mtu"}, {"from", 1500}, {"to", i == 17 ? 1400 : 9000}}});
    if (i > 900)
      fields = Json::array({{{"field", "addr"}, {"to", std::format("10.0.0.{}", i - 900)}}});
    plan["nodes"].push_back({{"name", std::format("worker{}", i)},
                             {"what", i > 900 ? "add" : "change"},
                             {"fields", fields}});
  }
  plan["nodes"].push_back({{"name", "zulu"}, {"what", "remove"}});
  plan["steps"] = Json::array({rolling_plan()});
  const std::string said = difference_text(plan, screen);
  expect_fit(said);
  EXPECT_THAT(said, testing::StartsWith(R"(nodes:
  - zulu
  ~ worker[1-900] (900 nodes)
      vars.mtu: 1500 → 9000 (worker[1-16,18-900]), 1500 → 1400 (worker17)
  + worker[901-1000] (100 nodes)
      addr: 10.0.0.1 (worker901) and 99 other values
)"));
  EXPECT_THAT(said, HasSubstr("--verbose shows all"));
  plan.erase("steps");
  EXPECT_THAT(difference_text(plan, {.verbose = true}),
              HasSubstr("  + worker1000\n      addr: 10.0.0.100\n"));
}

TEST_F(OneScreen, AFailureIsToldOnceAndWithoutItsTask) {
  Json failed = ended_job("failed", 200);
  fail_in(failed, 16, "no space left on device");
  failed["nodes"][199].update({{"state", "untouched"}, {"message", failed["error"]}});
  failed["error"] = text(failed, "error") + "; nothing was changed (198 done)";
  EXPECT_EQ(result_of(failed), R"(198 succeeded: worker[1-16,18-199]
1 untouched: worker200
1 failed: worker17
  worker17: no space left on device (service docker, stage set up, cleaned)
    hint: free some space
error: job 01mar0w52zc2qed8zk0btr7j8w failed; nothing was changed
hint: clusterctl job logs 01mar0w52zc2qed8zk0btr7j8w shows the full output
)");
  for (const bool redraw : {true, false}) {
    terminal.redraw = redraw;
    for (const char* verb : {"wait", "inspect"}) {
      const std::string said = result_of(failed, {"job", verb, "last"});
      EXPECT_EQ(times(said, "no space left"), 1U) << said;
      EXPECT_EQ(times(said, "free some space"), 1U) << said;
      EXPECT_THAT(said, Not(HasSubstr("Install the engine")));
      EXPECT_EQ(times(said, "\nworker"), redraw ? 0U : 200U) << "a script gets a row for each node";
      if (redraw) expect_fit(said);
    }
  }
  terminal.redraw = true;
  EXPECT_EQ(times(result_of(failed, {"job", "wait", "last", "--verbose"}), "\nworker"), 200U);
  EXPECT_EQ(times(unwrapped(result_of(failed, {"job", "wait", "last", "-q"})), "no space left"),
            1U);
}

TEST_F(OneScreen, AnErrorOfTheWholeJobIsNotRepeatedForItsNodes) {
  Json stopped = ended_job("failed", 20);
  stopped.update({{"error", "the job ran longer than 2h"}, {"hint", "resume it"}});
  for (Json& node : stopped["nodes"])
    node.update({{"state", "cancelled"}, {"message", stopped["error"]}});
  for (const bool redraw : {true, false}) {
    terminal.redraw = redraw;
    EXPECT_EQ(times(result_of(stopped), "longer than 2h"), 1U);
    EXPECT_THAT(err(), testing::EndsWith("failed: the job ran longer than 2h\nhint: resume it\n"));
  }
}

TEST_F(OneScreen, FiftyCausesFitWithTheCommonestFirst) {
  Json failed = ended_job("failed");
  for (size_t i = 0; i < 50; ++i)
    fail_in(failed, i * 2, std::format("cause {} {}", i, join(Lines(60, "word"), " ")));
  for (size_t i = 500; i < 600; ++i) fail_in(failed, i, std::format("worker{} is full", i + 1));
  for (size_t i = 600; i < 1000; ++i) {
    fail_in(failed, i, "not attempted: first manager m1 failed");
    failed["nodes"][i]["code"] = "not_attempted";
  }
  const std::string said = result_of(failed);
  expect_fit(said);
  EXPECT_LT(said.find("worker501 (same on worker[502-600]): worker501 is full"),
            said.find("cause 0"));
  EXPECT_THAT(said, HasSubstr("cause 0"));
  EXPECT_THAT(
      unwrapped(said),
      testing::ContainsRegex(
          "not shown: [0-9]+ causes; clusterctl job inspect [0-9a-z]+ --verbose shows all"));
  expect_fit(result_of(failed, {"job", "inspect", "last"}));
}

TEST_F(OneScreen, ProgressIsBoundedForManyNodesAndBatches) {
  for (const auto style : {Progress::Style::kLive, Progress::Style::kLog}) {
    Progress progress(workers(1, 1000), style);
    Lines lines;
    const auto send = [&](const std::string& type, const Json& data) {
      client::SseMessage message;
      message.event = type;
      message.data = dump_json(data);
      append_lines(lines, progress.feed(message, {}));
    };
    send("stage", {{"name", "check"}, {"run", "r"}, {"nodes", workers(1, 1000)}});
    for (int i = 1; i <= 300; ++i) {
      send("task", {{"event", "result"},
                    {"t", "2026-11-30T10:00:00.000Z"},
                    {"host", std::format("worker{}", i)},
                    {"service", "base"},
                    {"status", i <= 50 ? "failed" : "ok"},
                    {"msg", std::format("cause {}", i)}});
    }
    const Lines block = progress.block(79, 12, {});
    EXPECT_EQ(block.size(), 12U);
    EXPECT_THAT(block,
                testing::IsSupersetOf({"  worker[51-300] (250 nodes): base",
                                       "  worker1: failed: cause 1", "  … and 42 more nodes"}));
    for (int b = 1; b <= 40; ++b) {
      for (const char* name : {"drain", "site"})
        send("stage", {{"name", name},
                       {"run", std::format("{}{}", name, b)},
                       {"batch", b},
                       {"nodes", workers(b * 5 + 46, b * 5 + 50)}});
    }
    EXPECT_EQ(progress.block(79, 12, {})[0], "195 of 1000 nodes done, 50 failed");
    send("end", Json::object());
    EXPECT_EQ(lines.size(), style == Progress::Style::kLive ? 7U : 48U) << lines_text(lines);
    EXPECT_THAT(lines_text(lines), Not(HasSubstr("cause")));
  }
}

TEST_F(OneScreen, ALateWatcherSeesTheTimeOfTheStage) {
  Progress progress({"a"}, Progress::Style::kLive);
  client::SseMessage message;
  message.event = "stage";
  message.data =
      R"({"name":"site","nodes":["a"],"started":"2026-11-30T10:00:00.000Z","t":"2026-11-30T10:05:00.000Z"})";
  progress.feed(message, std::chrono::seconds(70));
  message.event = "task";
  message.data = R"({"event":"task","task":"Install","t":"2026-11-30T10:00:01.000Z"})";
  progress.feed(message, std::chrono::seconds(70));
  EXPECT_EQ(progress.block(79, 9, std::chrono::seconds(73))[0], "set up  5m03s  Install");
}

}  // namespace
}  // namespace clusterctl::cli
