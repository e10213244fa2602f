#include "lead/roster.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace clusterctl::lead {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

Roster three_controllers() {
  Roster out{"a", "a", true};
  for (const std::string name : {"a", "b", "c"}) {
    Report report;
    report.url = "https://" + name + ":9007";
    report.version = "1.0";
    report.settings = {{"ssh.user", "x"}};
    out.entries.push_back({{name, name, name}, 1, true, true, report, report.url});
  }
  return out;
}

std::vector<std::string> problem_lines(const Roster& roster) {
  std::vector<std::string> out;
  for (const Problem& p : problems_of(roster)) out.push_back(p.code + ": " + p.message);
  return out;
}

TEST(SiteStepsInRoster, OtherFilesAreReportedUnlessAnEarlierReleaseNamesNone) {
  Roster roster = three_controllers();
  for (Entry& entry : roster.entries) entry.report->site = "same";
  roster.entries.back().report->site = "";
  EXPECT_THAT(problem_lines(roster), ElementsAre());
  roster.entries.back().report->site = "other";
  EXPECT_THAT(problem_lines(roster),
              ElementsAre("controllers_differ: c has other site steps than the leader"));
}

TEST(Roster, ADamagedFieldOfAReportIsNamed) {
  const Json sound = to_json(*three_controllers().entries[0].report);
  EXPECT_EQ(to_json(stored_report(dump_json(sound)).value()), sound);
  for (const auto& [key, value] : sound.items()) {
    Json damaged = sound;
    damaged[key] = 7.5;
    const auto read = stored_report(dump_json(damaged));
    ASSERT_FALSE(read) << key;
    EXPECT_THAT(read.error().message, testing::HasSubstr(key));
  }
}

TEST(Roster, ThreeEqualControllersHaveNoProblem) {
  EXPECT_THAT(problem_lines(three_controllers()), IsEmpty());
  EXPECT_EQ(three_controllers().ready_standbys().size(), 2U);
}

TEST(Roster, AnotherMinorVersionOfEtcdIsNamed) {
  Roster roster = three_controllers();
  roster.entries[0].report->etcd_version = "3.5.16";
  roster.entries[1].report->etcd_version = "3.5.26";
  roster.entries[2].report->etcd_version = "3.4.23";
  EXPECT_THAT(problem_lines(roster),
              ElementsAre("controllers_differ: c has etcd 3.4.23, and the leader 3.5.16"));
  EXPECT_EQ(roster.oldest_etcd(), "3.4.23");
}

TEST(Roster, OnlyAStandbyWhoseEtcdAnswersIsASpareVote) {
  Roster roster = three_controllers();
  EXPECT_EQ(roster.spare_votes(), 1);
  roster.entries[2].report->etcd_answers = false;
  EXPECT_EQ(roster.spare_votes(), 0);
  EXPECT_THAT(roster.voting_standbys(), ElementsAre(&roster.entries[1]));
  roster.entries[2].voter = false;
  EXPECT_EQ(roster.spare_votes(), 0) << "two voters need each other";
}

TEST(Roster, EachWayInWhichAStandbyIsOfNoUseIsNamed) {
  const std::pair<void (*)(Entry&), std::string> cases[] = {
      {[](Entry& e) { e.report.reset(); }, "standby_missing: c does not answer"},
      {[](Entry& e) { e.voter = false; }, "standby_missing: c is still copying the state"},
      {[](Entry& e) { e.report->etcd_answers = false; },
       "standby_missing: c has an etcd that is not in touch with the others"},
      {[](Entry& e) { e.report->lead_trouble = "port 9007 is in use"; },
       "standby_missing: c could not take the lead: port 9007 is in use"},
      {[](Entry& e) { e.report->lacks = {"/a (x)"}; }, "standby_lacks_file: c lacks /a (x)"},
      {[](Entry& e) { e.report->version = "1.1"; },
       "controllers_differ: c has version 1.1, and the leader 1.0"},
      {[](Entry& e) { e.report->playbooks = "other"; },
       "controllers_differ: c has other playbooks than the leader"},
      {[](Entry& e) { e.report->settings["ssh.user"] = "y"; },
       "controllers_differ: c differs from the leader in ssh.user"}};
  for (const auto& [spoil, line] : cases) {
    Roster roster = three_controllers();
    spoil(roster.entries.back());
    EXPECT_THAT(problem_lines(roster), ElementsAre(line));
  }
}

TEST(Roster, TwoControllersAreNotSafe) {
  Roster roster = three_controllers();
  roster.entries.pop_back();
  EXPECT_THAT(
      problem_lines(roster),
      ElementsAre("standby_missing: the group has two of three controllers, so it can lose none"));
}

TEST(Roster, WithoutAMajorityNobodyElseIsShownAsPresent) {
  Roster roster = three_controllers();
  roster.majority = false;
  EXPECT_THAT(problem_lines(roster),
              ElementsAre("no_majority: a does not reach a majority of the controllers"));
  EXPECT_THAT(roster.ready_standbys(), IsEmpty());
  EXPECT_EQ(roster_view(roster)["controllers"][1]["role"], "missing");
}

TEST(Roster, ClientsLearnTheLeaderFirstAndAlsoAControllerThatIsAway) {
  Roster roster = three_controllers();
  roster.leader = "b";
  roster.entries.back().report.reset();
  EXPECT_THAT(roster.urls(), ElementsAre("https://b:9007", "https://a:9007", "https://c:9007"));
}

}  // namespace
}  // namespace clusterctl::lead
