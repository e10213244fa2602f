// A terminal gets tables that fit, messages that break at words, short refusals, and help.
#include <format>

#include "base/strings.h"
#include "cli/cells.h"
#include "cli/cli_fixture.h"
#include "cli/help.h"
#include "cli/session.h"
#include "cli/text.h"
#include "cli/wrap.h"

namespace clusterctl::cli {
namespace {

using testing::HasSubstr;
using testing::Not;

Table table_of_two_nodes() {
  Table table(
      {"ID", "NAME", "STATE", "GROUP", "WHY"},
      {.give_way = {"ID", "GROUP", "WHY", "STATE"}, .free_text = "WHY", .sorted_by = "NAME"});
  table.add({"abcdefghijkl", "w10", "failed", "service-worker", "no space is left on the device"});
  table.add_cells(
      {"mnopqrstuvwx", "w2", "succeeded", "service-worker", TableCell("exactly this", "this")});
  return table;
}

TEST(TerminalTable, APipeGetsExactValuesInTheGivenOrder) {
  EXPECT_EQ(table_of_two_nodes().render(),
            R"(ID            NAME  STATE      GROUP           WHY
abcdefghijkl  w10   failed     service-worker  no space is left on the device
mnopqrstuvwx  w2    succeeded  service-worker  exactly this
)");
}

TEST(TerminalTable, WholeColumnsGoAndFreeTextBreaksAtWords) {
  const TerminalTable shown = table_of_two_nodes().for_terminal(40, false);
  EXPECT_EQ(shown.text, R"(NAME  STATE      WHY
w2    succeeded  this
w10   failed     no space is left on the
                 device
)");
  EXPECT_EQ(shown.hidden, (Lines{"ID", "GROUP"}));
  EXPECT_FALSE(shown.shortened);
  EXPECT_EQ(table_of_two_nodes().render(24), R"(NAME  STATE
w2    succeeded
  this
w10   failed
  no space is left on
  the device
)");
}

TEST(TerminalTable, ColourTakesNoRoom) {
  EXPECT_THAT(table_of_two_nodes().for_terminal(40, true).text,
              HasSubstr("w10   \x1b[31mfailed\x1b[0m     no space"));
  EXPECT_EQ(fit("\x1b[31mfailed\x1b[0m", 4), "\x1b[31mfai…\x1b[0m");
  EXPECT_EQ(display_width("a\x1b[Kbm"), 3);
}

TEST(TerminalTable, ALongNameTakesALineAndLeavesTheOtherRowsAlone) {
  Table table({"NAME", "IP"}, {.give_way = {"IP"}});
  table.add({"a-name-that-is-longer-than-others", "10.0.0.1"});
  table.add({"w1", "10.0.0.2"});
  EXPECT_EQ(table.render(36), R"(NAME  IP
a-name-that-is-longer-than-others
      10.0.0.1
w1    10.0.0.2
)");
  EXPECT_EQ(table.render(43), table.render());
}

TEST(TerminalTable, WithoutALayoutNothingIsLost) {
  Table table({"NODE", "RESULT", "CAUSE"});
  table.add({"w1", "failed", "no space is left"});
  table.add({"w2", "succeeded", ""});
  EXPECT_EQ(table.render(26),
            "NODE  RESULT\nw1    failed\n  cause: no space is left\nw2    succeeded\n");
}

TEST(Cells, TimesAreRoundedAndNodesAreRangesOrCounts) {
  const Time now = *parse_time("2026-11-30T12:00:00Z");
  for (const auto& [time, shown] : {std::pair{"2026-11-30T11:58:30Z", "90s ago"},
                                    {"2026-11-30T11:55:10Z", "5m ago"},
                                    {"2026-11-30T12:00:02Z", "0s ago"},
                                    {"2026-12-01T11:59:58Z", "in 24h"},
                                    {"2026-11-18T12:00:00Z", "12d ago"},
                                    {"", ""}})
    EXPECT_EQ(relative_time(time, now), shown);
  EXPECT_EQ(ranges_or_node_count({"w2", "w1", "m1"}, 9), "m1,w[1-2]");
  EXPECT_EQ(ranges_or_node_count({"w2", "w1", "m1"}, 8), "3 nodes");
  EXPECT_EQ(ranges_up_to({"w1", "w3", "w5", "w7"}, 6), "w[1,3,…");
}

TEST(Messages, BreakAtWordsBehindTheirLabel) {
  EXPECT_EQ(wrap_message("error: one two three four\nshort  line\n", 20),
            "error: one two three\n       four\nshort  line\n");
  EXPECT_EQ(wrap_message("Remove these three nodes? [y/N] ", 20),
            "Remove these three\n  nodes? [y/N] ");
  EXPECT_EQ(wrap_message("on w[1,3,5,7,9,11,13]", 12), "on w[1,3,5,\n  7,9,11,13]");
  for (const std::string& same : {std::string(90, 'x'), std::string("\rone two three four five"),
                                  std::string("one two three four five\x1b[K")})
    EXPECT_EQ(wrap_message(same, 20), same);
}

TEST(Messages, KeepCommandsPastable) {
  EXPECT_EQ(wrap_message("hint: bring it back, then `clusterctl node verify w1`.", 40),
            "hint: bring it back, then\n      `clusterctl node verify w1`.");
  EXPECT_EQ(wrap_message("hint: or else, clusterctl job cancel 01job ends it at once", 40),
            "hint: or else,\n      clusterctl job cancel 01job ends\n      it at once");
  EXPECT_EQ(wrap_message("next: clusterctl node drain w1 --reason \"a new disk\" --yes", 40),
            "next: clusterctl node drain w1 \\\n        --reason \"a new disk\" --yes");
  const std::string join_command =
      "clusterctl cluster join https://c:9007 --token " + std::string(100, 'T');
  EXPECT_EQ(wrap_message("next: on the new machine: " + join_command, 80),
            "next: on the new machine:\n  " + join_command);
  const std::string install = "  curl -o /f 'https://c/i' && T=" + std::string(100, 'T') + " sh /f";
  EXPECT_EQ(wrap_message(install, 80), install);
}

std::string refusal_of_workers(const Problem& model, int nodes, bool in_terminal) {
  Error error{Code::kConflict, model.code, "", "", {}};
  for (int i = 1; i <= nodes; ++i) {
    const auto filled = [i](const std::string& form) {
      return std::vformat(form, std::make_format_args(i));
    };
    error.problems.push_back(
        {model.code, filled(model.message), filled(model.hint), filled(model.node)});
  }
  error.message = std::format("nothing is changed: {} problems, the first: {}", nodes,
                              error.problems[0].message);
  error.hint = error.problems[0].hint;
  fakes::FakeTerminal terminal;
  terminal.redraw = in_terminal;
  print_error(terminal, error, 0, false);
  return terminal.err_text;
}

TEST(Refusals, TellAProblemOfManyNodesOnce) {
  const Problem busy{"busy", "w{} is Allocated",
                     "`clusterctl node check w{0}`, or `clusterctl node decommission w{0}`", "w{}"};
  EXPECT_EQ(refusal_of_workers(busy, 1000, true), R"(error: nothing is changed: 1000 problems
  w[1-1000] (1000 nodes): each is Commissioned [busy]
      hint: `clusterctl node check 'w[1-1000]'`, or
            `clusterctl node decommission NAME`
1000 nodes refused
)");
  EXPECT_EQ(refusal_of_workers({"none", "there is no node \"w{}\"", "look", ""}, 1000, false),
            R"(error: nothing is changed: 1000 problems, the first: there is no node "w1"
  there is no node "w[1-1000]" [none]
      hint: look
)");
  EXPECT_EQ(refusal_of_workers({"vip", "no address", "set one", "m{}"}, 2, false),
            R"(error: nothing is changed: 2 problems, the first: no address
  m1: no address [vip]
      hint: set one
  m2: no address [vip]
2 nodes refused
)");
}

TEST(Refusals, KeepTheRestOfTheFirstLine) {
  const std::vector<Problem> problems{{"x", "w1 is away", "`clusterctl node verify w1`", "w1"},
                                      {"x", "w2 is away", "`clusterctl node verify w2`", "w2"}};
  for (const char* message : {"nothing is drained, the first: w1 is away; m1 is done",
                              "w1 is away (the same for w2); nothing is drained; m1 is done"}) {
    fakes::FakeTerminal terminal;
    terminal.redraw = true;
    print_error(terminal,
                {Code::kConflict, "x", message, "`clusterctl node verify w1 w2`", problems}, 0,
                false);
    EXPECT_EQ(terminal.err_text, R"(error: nothing is drained; m1 is done
  w[1-2]: each is away [x]
      hint: `clusterctl node verify 'w[1-2]'`
2 nodes refused
)");
  }
}

TEST(Refusals, ThatDifferFitTheScreenAndAreWholeInAPipe) {
  const Problem taken{"taken", "10.0.0.{} is taken", "choose another", "w{}"};
  const std::string shown = refusal_of_workers(taken, 250, true);
  EXPECT_EQ(std::ranges::count(shown, '\n'), 22) << shown;
  EXPECT_THAT(shown, HasSubstr("  w10: 10.0.0.10 is taken [taken]\n"));
  EXPECT_THAT(shown, HasSubstr("… and 232 more problems"));
  EXPECT_THAT(refusal_of_workers(taken, 250, false), HasSubstr("w250: 10.0.0.250 is taken"));
}

TEST(HelpPage, ReflowsProseAndKeepsColumnsAndExamples) {
  const Json table{{"summary", "Do it"},
                   {"details",
                    "One two\nthree four five six seven eight nine ten.\n\n"
                    "Columns:\n  ID  the first one two three four five\n      six\n\n"
                    "Example:\n  clusterctl node label -l rack=r3 zone=east  # labels a rack"},
                   {"options", Json::parse(R"([{"names":"NAMES","help":"nodes","many":true},
                       {"names":"-f,--for","value":"DUR","help":"how long","required":true}])")}};
  EXPECT_EQ(help_page(table, "clusterctl", 40), R"(Do it
Usage: clusterctl [OPTIONS] [NAMES...]

One two three four five six seven eight
nine ten.

Columns:
  ID  the first one two three four five
      six

Example:
  # labels a rack
  clusterctl node label -l rack=r3 \
      zone=east

Arguments:
  NAMES...  nodes

Global options:
  -f, --for DUR
      how long (required)
  -h, --help
      show this help
)");
}

TEST_F(CliTest, ManagersThatCannotListTheMembersAreNotCalledUnobserved) {
  rest.on("GET /v1/managers", Json::parse(R"({"managers":[{"name":"m1","status":"Unknown"}]})"));
  EXPECT_EQ(run({"manager", "ls"}), 0) << err();
  EXPECT_THAT(err(), HasSubstr("no manager has been able to list the members"));
  EXPECT_THAT(err(), Not(HasSubstr("never")));
}

}  // namespace
}  // namespace clusterctl::cli
