// How a failure is matched with a table of causes, and how mistakes in that table are reported.
#include "ansible/hints.h"

#include <gtest/gtest.h>

#include "base/strings.h"

namespace clusterctl::ansible {
namespace {

TEST(Hints, AWarningOfAnsibleIsNeverTheCause) {
  const Evidence evidence = output_evidence(
      "[WARNING]: Failed to create the directory '/root/.ansible': [Errno 30] Read-\n"
      "only file system: b'/root/.ansible'\n"
      "TASK [Reboot] ****\n",
      0, 15);
  const auto why = Hints::built_in().value().explain(evidence, "node-1", "");
  for (const char* word : {"Errno", "file system", "disk"})
    EXPECT_EQ((why.line + why.hint).find(word), std::string::npos) << why.line << "; " << why.hint;
}

TEST(Hints, WhatIsUnknownKeepsItsOwnWords) {
  const Hints hints = Hints::built_in().value();
  Evidence e;
  e.message = {"the frobnicator is blue"};
  e.output = {"nothing of interest"};
  const auto why = hints.explain(e, "n1", "");
  EXPECT_EQ(why.line, "the frobnicator is blue");
  EXPECT_EQ(why.code, "");
  EXPECT_EQ(why.hint, "");
  EXPECT_EQ(hints.explain({}, "n1", "").line, "");
}

// Their reason is in the output.
TEST(Hints, MessagesWithoutAReasonGiveWayToTheOutput) {
  for (const char* message :
       {"non-zero return code", "Error executing command.",
        "The command exited with a non-zero return code.",
        "Module result deserialization failed: No start of json char found"}) {
    Evidence e;
    e.message = {message};
    e.output = {"first", "the disk is made of cheese"};
    e.rc = 3;
    EXPECT_EQ(plain_line(e), "the disk is made of cheese") << message;
    e.output.clear();
    EXPECT_EQ(plain_line(e), "ended with return code 3") << message;
  }
}

// A task's words that look like those of ssh are no trouble of the connection, and the other way
// round.
TEST(Hints, ConditionsMustHoldAsWell) {
  const Hints hints = Hints::built_in().value();
  Evidence e;
  e.message = {"cat: /root/x: Permission denied (something)"};
  EXPECT_NE(hints.explain(e, "n1", "").code, "ssh_auth_refused");
  e.unreachable = true;
  EXPECT_EQ(hints.explain(e, "n1", "").code, "ssh_auth_refused");
}

TEST(Hints, ThePatternLanguage) {
  const auto hints = Hints::parse(R"(
causes:
  - {code: both, text: ["one * two"], rc: [3, 4], hint: "look at {node} and {service}, {node}"}
  - {code: lone, text: one, hint: h}
)",
                                  "h.yml");
  ASSERT_TRUE(hints) << hints.error().line();
  Evidence e;
  e.message = {"x ONE and Two y"};
  e.rc = 4;
  const auto why = hints->explain(e, "n{node}", "");
  EXPECT_EQ(why.code, "both");
  EXPECT_EQ(why.hint, "look at n{node} and the service, n{node}");
  e.rc = 5;
  EXPECT_EQ(hints->explain(e, "n1", "").code, "lone");
  e.message = {"two", "and one"};
  e.rc = 4;
  EXPECT_EQ(hints->explain(e, "n1", "").code, "lone") << "not over lines, and in this order";
}

TEST(Hints, ASiteAdvisesButKeepsACodeThatDecides) {
  Hints hints = Hints::built_in().value();
  hints.set_site(
      Hints::parse("causes: [{code: ours, text: [a, e], hint: 'ask {node}'}]", "h").value());
  const std::pair<const char*, const char*> cases[] = {
      {"db would start without its data", "leaves_data"},
      {"/mnt is not mounted, so db would start on an empty folder", "mount_missing"},
      {"it serves another controller", "other_controller"},
      {"host key verification failed", "host_key_unknown"},
      {"timed out", "ours"},
      {"the frobnicator is blue", "ours"}};
  for (const auto& [message, code] : cases) {
    Evidence e;
    e.message = {message};
    const auto why = hints.explain(e, "n1", "");
    EXPECT_EQ(why.code, code);
    EXPECT_EQ(why.hint, "ask n1") << message;
    EXPECT_EQ(why.line, message);
  }
}

TEST(Hints, AKnownCodeOfTheModuleWinsOverItsWords) {
  const Hints hints = Hints::built_in().value();
  Evidence e;
  e.message = {"no space left on device"};
  e.code = "leaves_data";
  EXPECT_EQ(hints.explain(e, "n1", "").code, "leaves_data");
  EXPECT_TRUE(hints.explain(e, "n1", "").hint.ends_with("if it may start empty"));
  EXPECT_EQ(Hints().explain(e, "n1", "").code, "leaves_data") << "also if the table lacks it";
  e.code = "E42";
  EXPECT_EQ(hints.explain(e, "n1", "").code, "no_space");
}

TEST(Hints, MistakesInTheFileSayWhere) {
  const std::pair<const char*, const char*> cases[] = {
      {"causes: [{code: a, txt: b, hint: h}]", "txt"},
      {"causes: [{code: a, text: b}]", "hint"},
      {"causes: [{code: A b, text: b, hint: h}]", "code"},
      {"causes: [{code: a, hint: h}]", "text"},
      {"causes: [{code: a, text: '**', hint: h}]", "everything"},
      {"causes: [{code: a, text: b, rc: [x], hint: h}]", "rc"},
      {"causes: [{code: a, text: b, hint: h}, 3]", "cause 2"},
      {"causes: {}", "list"},
      {"[]", "causes"},
      {"other: []", "other"},
  };
  for (const auto& [text, word] : cases) {
    const auto hints = Hints::parse(text, "h.yml");
    ASSERT_FALSE(hints) << text;
    const std::string line = hints.error().line();
    EXPECT_NE(line.find(word), std::string::npos) << line;
    EXPECT_NE(line.find("h.yml"), std::string::npos) << line;
  }
}

// Hostile texts cost time in proportion to their length and cannot break the line.
TEST(Hints, HostileTexts) {
  const Hints hints = Hints::built_in().value();
  Evidence e;
  e.message =
      evidence_lines(std::string(100000, '@') + "\n\x1b[31mred\r\n\n\n" + std::string(5000, '*'));
  EXPECT_LE(e.message.size(), 100u);
  const auto why = hints.explain(e, "n1", "");
  EXPECT_EQ(why.line, one_line(why.line));
}

}  // namespace
}  // namespace clusterctl::ansible
