// The verdict on the command line: status on one screen, health, and lists with old facts.
#include <format>

#include "base/name_ranges.h"
#include "base/strings.h"
#include "cli/cli_fixture.h"
#include "cli/text.h"
#include "cli/views/health_view.h"
#include "cli/views/node_row.h"
#include "cli/views/status_view.h"

namespace clusterctl::cli {
namespace {

using testing::HasSubstr;
using testing::Not;
using testing::StartsWith;

Json health_row(const std::string& code, const std::string& title, const Lines& nodes) {
  const Lines ranges = name_ranges(nodes);
  const Json remedy{{"command", "clusterctl node update '" + join(ranges, "' '") + "'"},
                    {"request", {{"kind", "update"}}}};
  return {{"code", code},
          {"severity", "warning"},
          {"title", title},
          {"nodes", nodes},
          {"range", join(ranges, ", ")},
          {"since", "2026-11-30T11:58:00.000Z"},
          {"advice", "an update starts it"},
          {"remedies", Json::array({remedy})}};
}

Json status_with(const std::vector<Json>& rows) {
  Json status = Json::parse(R"({"nodes":{"total":4,"Allocated":4},
      "vip":{"address":"10.0.0.100","holders":["m1"]},
      "services":{"etcd":{"members":3,"reachable":3,"tolerates":1,"leader":"m1","list":[
          {"name":"m1","reachable":true},{"name":"m2","reachable":true},{"name":"m3","reachable":true}]}},
      "health":{"verdict":"warning","summary":"something","time":"2026-11-30T12:00:00.000Z",
          "looks":{"enabled":true,"round_seconds":240,"managers_seen":"2026-11-30T11:59:55.000Z"}}})");
  status["health"]["checks"] = rows;
  return status;
}

Lines scattered_workers(int how_many, int step) {
  Lines names;
  for (int i = 1; i <= how_many; ++i) names.push_back(std::format("worker{}", i * step));
  return names;
}

// Reads the first cure as a shell would, and returns the nodes that it names.
Lines nodes_of_first_cure(const std::string& shown) {
  const std::string start = "fix: clusterctl node update";
  std::string command;
  for (const std::string& line : split(shown.substr(shown.find(start) + start.size()), '\n')) {
    command += line;
    if (!line.ends_with(" \\")) break;
    command.pop_back();
  }
  Lines names;
  for (const std::string& word : split(command, ' ', true))
    append_lines(names, names_in_range(word.substr(1, word.size() - 2)).value());
  return names;
}

Json status_of_a_bad_day(int rows) {
  const std::string long_text = join(Lines(60, "unbreakable"), " ");
  std::vector<Json> checks;
  for (int i = 0; i < rows; ++i) {
    Json row = health_row(std::format("Check{}", i), "it is down", scattered_workers(50, 19));
    row["detail"] = long_text;
    row["folded"] = std::vector(4, health_row("Unhealthy", long_text, scattered_workers(9, 7)));
    checks.push_back(row);
  }
  Json status = status_with(checks);
  const Json job{{"id", std::string(26, '1')},
                 {"state", "failed"},
                 {"title", long_text},
                 {"error", long_text}};
  status["running_jobs"] = std::vector(30, job);
  status["failed_jobs"] = std::vector(5, job);
  const Json warning{
      {"code", "mtu"}, {"message", long_text}, {"hint", std::string(200, 'x')}, {"nodes", {"m1"}}};
  status["warnings"] = std::vector(100, warning);
  return status;
}

TEST(StatusView, ALostMajorityIsTheFirstLineAndHasNoLeader) {
  Json row = health_row("MajorityLost", "the majority is lost", {"m2", "m3"});
  row["detail"] = "etcd has 1 of 3 members";
  row["folded"] = {health_row("EngineDown", "the engine is down", {"m2", "m3"}),
                   health_row("Unhealthy", "etcd is unhealthy", {"m3"})};
  Json status = status_with({row});
  status["health"].update({{"verdict", "critical"}, {"summary", "m[2-3]: the majority is lost"}});
  status["services"]["etcd"].update({{"reachable", 1}, {"tolerates", 0}});
  EXPECT_EQ(status_text(status, {80, 23}, false), R"(CRITICAL: m[2-3]: the majority is lost

MajorityLost  m[2-3]: the majority is lost, for 2m00s
  etcd has 1 of 3 members
  also: the engine is down; etcd is unhealthy (m3)
  fix: clusterctl node update 'm[2-3]'

Nodes:    4 (4 Allocated)
VIP:      10.0.0.100 held by m1
Observed: managers 5s ago

SERVICE  MEMBERS  REACHABLE  TOLERATES      LEADER
etcd     3        1          majority lost  -
)");
  EXPECT_THAT(status_text(status, {80, 23}, true), StartsWith("\x1b[31mCRITICAL\x1b[0m: m[2-3]"));
}

TEST(StatusView, FitsTheScreenWithWholeWordsAndAWholeCure) {
  for (const int rows : {1, 2, 5, 30}) {
    for (const Screen screen : {Screen{80, 23}, Screen{79, 22}, Screen{132, 40}}) {
      const std::string shown = status_text(status_of_a_bad_day(rows), screen, true);
      EXPECT_LE(std::ranges::count(shown, '\n'), screen.height) << shown;
      for (const std::string& line : split(shown, '\n')) {
        EXPECT_LE(display_width(line), screen.width) << line;
        for (const std::string& word : split(line, ' '))
          EXPECT_TRUE(!word.starts_with("u") || word.starts_with("unbreakable") || word == "update")
              << line;
      }
      ASSERT_THAT(shown, HasSubstr("fix: clusterctl node update"));
      EXPECT_EQ(nodes_of_first_cure(shown), scattered_workers(50, 19)) << shown;
      EXPECT_THAT(shown, HasSubstr("run clusterctl health"));
    }
  }
  const std::string whole = status_text(status_of_a_bad_day(30), {}, false);
  EXPECT_THAT(whole, HasSubstr("Check29"));
  EXPECT_THAT(whole, Not(HasSubstr("…")));
}

TEST(StatusView, AFullScreenKeepsTheHintOfEachCommandThatOnlyShows) {
  Json status = status_of_a_bad_day(5);
  for (Json& row : status["health"]["checks"]) row["remedies"][0]["only_shows"] = true;
  for (const int height : {12, 23, 40}) {
    const Lines lines = split(status_text(status, {80, height}, false), '\n');
    const auto starting = [&](std::string_view lead) {
      return std::ranges::count_if(lines, [&](const auto& one) { return one.starts_with(lead); });
    };
    EXPECT_GT(starting("  check: "), 0) << height;
    EXPECT_EQ(starting("  hint: "), starting("  check: ")) << height;
  }
}

TEST(HealthView, TheRemovalOfASilentNodeIsASecondChoiceAndNotTheFix) {
  Json row = health_row("Disappeared", "no answer", {"w1"});
  row["remedies"] = Json::parse(R"([
      {"command":"clusterctl node verify w1","request":{"kind":"verify"},"only_shows":true},
      {"command":"clusterctl node decommission w1 --force --i-have-powered-it-off",
       "request":{"kind":"decommission","force":true,"powered_off":true}}])");
  const std::string shown = health_text(status_with({row})["health"], 0, false);
  EXPECT_THAT(shown, HasSubstr("or:     clusterctl node decommission w1"));
  EXPECT_THAT(shown, Not(HasSubstr("fix:")));
}

TEST(HealthView, ARemedyForOtherNodesIsAFixToo) {
  Json row = health_row("Drifted", "it has drifted", {"m1", "w1"});
  row["remedies"] = Json::parse(R"([
      {"command":"clusterctl node update m1 --allow-outage","nodes":["m1"]},
      {"command":"clusterctl node update w1","nodes":["w1"]},
      {"command":"clusterctl node reboot w1","nodes":["w1"]}])");
  const std::string shown = health_text(status_with({row})["health"], 0, false);
  EXPECT_THAT(shown, HasSubstr("fix:    clusterctl node update w1"));
  EXPECT_THAT(shown, HasSubstr("or:     clusterctl node reboot w1"));
}

TEST(StatusView, ACommandThatIsTooLongIsLeftOutRatherThanCut) {
  const Json row = health_row("Drifted", "it has drifted", scattered_workers(500, 2));
  const std::string shown = status_text(status_with({row}), {80, 23}, false);
  EXPECT_THAT(shown, HasSubstr("Drifted  500 nodes: it has drifted"));
  EXPECT_THAT(shown, HasSubstr("fix: see clusterctl health"));
  EXPECT_THAT(shown, Not(HasSubstr("node update")));
}

TEST(StatusView, ACureThatDeletesDataSaysSo) {
  Json row = health_row("LeaveRequested", "asked to leave", {"w1"});
  row["remedies"][0]["request"]["kind"] = "decommission";
  EXPECT_THAT(status_text(status_with({row}), {80, 23}, false),
              HasSubstr("  cost: it deletes the node's containers\n"));
}

TEST(StatusView, WarningsDoNotRepeatARow) {
  Json fault = health_row("NodeFault", "verify found the fault port_closed", {"w1"});
  fault["detail"] = "swarm: 7946 is closed";
  Json status = status_with({fault, health_row("DiskLow", "little space", {"w1"})});
  status["warnings"] = Json::parse(R"([
      {"code":"port_closed","message":"swarm: 7946 is closed","nodes":["w1"]},
      {"code":"port_closed","message":"ucp: 443 is closed","nodes":["w1"]},
      {"code":"disk_space","message":"docker: 1 GB is free","nodes":["w1","w2"]}])");
  EXPECT_THAT(
      status_text(status, {}, false),
      testing::EndsWith("Warnings:\n  w1: ucp: 443 is closed\n  w2: docker: 1 GB is free\n"));
}

TEST(StatusView, OldFactsPromiseNoTolerance) {
  const Json status = status_with({health_row("NotSeen", "no current facts", {"m1", "m2", "m3"})});
  const std::string shown = status_text(status, {80, 23}, false);
  EXPECT_THAT(shown, HasSubstr("held by m1 (as last seen)\n"));
  EXPECT_THAT(shown, HasSubstr("etcd     3        3          unknown    -\n"));
}

TEST(Wrap, NeverBreaksInsideAWordOrQuotes) {
  EXPECT_EQ(wrap_text("a: ", "one two three four", {12, 2}), (Lines{"a: one two", "  three four"}));
  EXPECT_EQ(wrap_text("a: ", "one two three", {11, 2, 1}), Lines{"a: one …"});
  EXPECT_EQ(wrap_text("", "a 0123456789ab b", {10, 0, 2}), Lines{"a … b"});
  EXPECT_EQ(wrap_command("", "run --with 'a b c' x", {14, 2}),
            (Lines{"run --with \\", "  'a b c' x"}));
  EXPECT_EQ(wrap_command("", "run 0123456789abcdef", {14, 2}), Lines{});
}

Json manager_seen_at(const std::string& name, const std::string& time) {
  return {{"name", name},
          {"status",
           {{"services",
             {{"etcd", {{"healthy", true}, {"member_id", name}, {"observed", time}}},
              {"base", {{"healthy", true}, {"observed", "2026-01-01T00:00:00.000Z"}}}}}}}};
}

TEST(NodeHealth, IsUnknownWhenTheNewestReportIsOld) {
  const Time now = *parse_time("2026-11-30T12:00:00Z");
  Json lost = health_row("CONTROLLER_ISOLATED", "cut off", {});
  lost["folded"] = Json::array({health_row("NotSeen", "no current facts", {"m2"})});
  const FleetHealth health(
      status_with({lost, health_row("Unhealthy", "swarm is unhealthy", {"w2"})}));
  const auto shown = [&](const std::string& name, const std::string& time) {
    return shown_health(manager_seen_at(name, "2026-11-30T" + time + ".000Z"), now, health);
  };
  EXPECT_EQ(shown("m1", "11:59:55"), "healthy (5s ago)");
  EXPECT_EQ(shown("m2", "11:58:00"), "unknown (2m00s ago)");
  EXPECT_EQ(shown("w1", "11:54:00"), "healthy (6m00s ago)");
  EXPECT_EQ(shown("w1", "11:53:00"), "unknown (7m00s ago)")
      << "No row names a node in maintenance.";
  EXPECT_EQ(shown("w2", "11:59:55"), "swarm is unhealthy");
}

TEST(NodeHealth, OfAMemberDoesNotDependOnWhoseReportIsNewest) {
  const Time now = *parse_time("2026-11-30T12:00:00Z");
  const Json m2 = manager_seen_at("m2", "2026-11-30T11:59:55.000Z");
  Json status = status_with({});
  for (const char* peers : {"2026-11-30T11:59:50.000Z", "2026-11-30T11:59:58.000Z"}) {
    for (const bool reachable : {true, false}) {
      status["services"]["etcd"]["list"][1]["reachable"] = reachable;
      EXPECT_THAT(shown_health(m2, now, FleetHealth(status), {{"etcd m2", peers}}),
                  StartsWith(reachable ? "healthy" : "unhealthy: etcd"));
    }
  }
}

TEST_F(CliTest, HealthExitsLikeAMonitoringPlugin) {
  for (const auto& [verdict, code] :
       {std::pair{"ok", 0}, {"warning", 1}, {"critical", 2}, {"unknown", 3}, {"purple", 3}}) {
    rest.answers.clear();
    rest.on("GET /v1/health", {{"verdict", verdict}, {"summary", "a|b"}});
    EXPECT_EQ(run({"health", "-o", "json"}), code);
    EXPECT_EQ(run({"health"}), code);
    EXPECT_THAT(lower(out()),
                StartsWith(code == 3 ? "unknown: " : std::string(verdict) + ": a/b\n"));
  }
}

TEST_F(CliTest, HealthIsUnknownWhenTheDaemonGivesNoVerdict) {
  const auto expect_unknown = [&](const std::string& why) {
    EXPECT_EQ(run({"health"}), 3);
    EXPECT_THAT(out(), StartsWith("UNKNOWN: "));
    EXPECT_THAT(out(), HasSubstr(why));
    EXPECT_EQ(run({"health", "--json"}), 3);
    EXPECT_EQ(Json::parse(out())["verdict"], "unknown");
    rest.answers.clear();
  };
  rest.on_lost("GET /v1/health", "unreachable");
  expect_unknown("no daemon answers");
  rest.on_problem("GET /v1/health", 401, "unauthenticated", "the token was revoked");
  expect_unknown("revoked");
  rest.on_problem("GET /v1/health", 404, "no_route", "there is no such route");
  expect_unknown("too old");
  env["CLUSTERCTL_TOKEN_FILE"] = "/nonexistent";
  expect_unknown("/nonexistent");
  EXPECT_EQ(run({"health", "explain"}), 77);
}

TEST_F(CliTest, StatusAsksOnlyForWhatItShows) {
  run({"status"});
  const std::string first = rest.seen().front();
  EXPECT_THAT(first, StartsWith("GET /v1/status?fields=health"));
  EXPECT_THAT(first, Not(HasSubstr("problems")));
}

TEST_F(CliTest, AWatchedStatusIsRefreshedWithoutAnEvent) {
  run({"status"});
  const std::string request = rest.seen().front();
  Json status = status_with({});
  rest.on(request, status);
  status["health"]["verdict"] = "unknown";
  rest.on(request, status);
  rest.on("GET /v1/events?since=9000000000000000000&limit=1",
          {{"events", Json::array()}, {"last", 5}});
  // Each try of the stream lets a second pass. The refresh after its loss comes first.
  rest.answers[request].push_front(rest.answers[request].front());
  rest.on_stream("GET /v1/events?follow=true&since=5", "");
  terminal.redraw = true;
  terminal.interrupt_after = 60;
  EXPECT_EQ(run({"status", "--watch"}), kExitDetached);
  EXPECT_THAT(out(), HasSubstr("UNKNOWN"));
}

TEST_F(CliTest, NodesCanBeNamedByRanges) {
  rest.on("POST /v1/jobs", job());
  EXPECT_EQ(
      run({"node", "update", "w[08-10,12]", "m2", "[101-102]", "--detach", "--reason", "[1,2]"}),
      0);
  EXPECT_EQ(rest.body("POST", "/v1/jobs"),
            Json::parse(R"({"kind":"update","look":true,"reason":"[1,2]",
      "nodes":["w08","w09","w10","w12","m2","101","102"]})"));
  rest.on("GET /v1/nodes/n1", node("n1"));
  rest.on("PATCH /v1/nodes/n1", node("n1"));
  EXPECT_EQ(run({"node", "label", "n[1]", "rack=r[1-2]"}), 0);
  EXPECT_EQ(rest.body("PATCH", "/v1/nodes/n1")["spec"]["labels"]["rack"], "r[1-2]");
  rest.requests.clear();
  EXPECT_EQ(run({"node", "rm", "w[3-1]"}), 64);
  EXPECT_EQ(run({"node", "disk", "w[1-2]"}), 64);
  EXPECT_THAT(err(), StartsWith("error: NAME takes one node, but the range w[1-2] has 2\n"));
  EXPECT_TRUE(rest.requests.empty());
}

TEST_F(CliTest, WorkloadPsFollowsThePagesAndSaysThatTheyAreOld) {
  const auto page = [](int slot, const Json& next) {
    const Json task{
        {"service", "db"}, {"slot", slot}, {"state", "pending"}, {"message", "no suitable node"}};
    return Json{{"observed", "2026-11-30T11:00:00.000Z"},
                {"note", "it is old"},
                {"tasks", Json::array({task})},
                {"next", next}};
  };
  rest.on("GET /v1/workloads/tasks?service=db&limit=1000", page(1, "a"));
  rest.on_problem("GET /v1/workloads/tasks?service=db&limit=1000&after=a", 400, "bad_cursor",
                  "gone");
  rest.on("GET /v1/workloads/tasks?service=db&limit=1000&after=a", page(2, nullptr));
  EXPECT_EQ(run({"workload", "ps", "db"}), 0);
  EXPECT_EQ(out(), R"(NAME  NODE  STATE    SINCE
db.1  -     pending  -
db.2  -     pending  -

2 tasks of db (pending): no suitable node
)");
  EXPECT_EQ(err(), "warning: it is old\n");
}

}  // namespace
}  // namespace clusterctl::cli
