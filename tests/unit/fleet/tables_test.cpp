// Tests the tables of conditions and spec fields, and compares them with their documentation.
#include <gtest/gtest.h>

#include <set>

#include "base/files.h"
#include "base/strings.h"
#include "fleet/conditions.h"
#include "fleet/spec_fields.h"

namespace clusterctl::fleet {
namespace {

// Returns the released conditions that a milestone clears, so that a new one needs no change here.
std::string released_cleared_by(Milestone milestone) {
  const std::set<std::string_view> released{"Dirty",
                                            "Drifted",
                                            "Failed",
                                            "HardwareReplaced",
                                            "IdentityConflict",
                                            "Interrupted",
                                            "LeaveRequested",
                                            "MaintenanceOverdue",
                                            "NeedsVerification",
                                            "NotCleaned",
                                            "Pending",
                                            "Replaced"};
  std::vector<std::string> words;
  for (const std::string_view word : conditions_cleared_by(milestone)) {
    if (released.contains(word)) words.emplace_back(word);
  }
  return join(words, " ");
}

TEST(ConditionTable, EachMilestoneClearsItsConditions) {
  using enum Milestone;
  EXPECT_EQ(released_cleared_by(kWorkStarted), "Failed");
  EXPECT_EQ(released_cleared_by(kWorkSucceeded),
            "Dirty Failed Interrupted NeedsVerification NotCleaned Pending");
  EXPECT_EQ(released_cleared_by(kApplied),
            "Dirty Drifted Failed Interrupted NeedsVerification NotCleaned Replaced");
  EXPECT_EQ(released_cleared_by(kCleanedUp), "Dirty Interrupted");
  EXPECT_EQ(released_cleared_by(kVerified), "NeedsVerification");
  EXPECT_EQ(released_cleared_by(kProvenInService), "Failed Interrupted NeedsVerification");
  EXPECT_EQ(released_cleared_by(kMaintenanceEntered), "Failed Interrupted");
  EXPECT_EQ(released_cleared_by(kMaintenanceEnded), "MaintenanceOverdue");
}

TEST(ConditionTable, AWordOfANewerVersionIsAProblemToInspect) {
  EXPECT_EQ(condition_type("OfTheFuture").severity, Severity::kProblem);
  EXPECT_EQ(condition_type("OfTheFuture").hint, "inspect");
  EXPECT_EQ(condition_type("Drifted").hint, "update");
}

TEST(ConditionTable, TheManualListsEveryCondition) {
  const std::string page = read_file(SOURCE_DIR "/docs/states.md").value();
  const std::string with_checks = page + read_file(SOURCE_DIR "/docs/checks.md").value();
  for (const ConditionType& type : condition_types()) {
    const std::string row = "| `" + std::string(type.word) + "` | ";
    EXPECT_NE(page.find(row), std::string::npos) << "docs/states.md lacks: " << row;
    EXPECT_NE(with_checks.find(type.meaning), std::string::npos) << "no page explains " << row;
  }
}

TEST(SpecFieldTable, MatchesTheInterfaceDescription) {
  const Json api = Json::parse(read_file(SOURCE_DIR "/clusterctl/api/openapi.json").value());
  std::set<std::string> described;
  for (const auto& field : api["components"]["schemas"]["NodeSpec"]["properties"].items())
    described.insert(field.key());
  EXPECT_EQ(described, std::set(spec_field_names().begin(), spec_field_names().end()));
}

TEST(SpecFieldTable, AJobIsDisturbedOnlyByWhereItGoesAndWhatItInstalls) {
  const auto disturbs = [](auto change) {
    NodeSpec after;
    change(after);
    return disturbs_job({}, after);
  };
  EXPECT_TRUE(disturbs([](NodeSpec& s) { s.addr = "10.0.0.1"; }));
  EXPECT_TRUE(disturbs([](NodeSpec& s) { s.ssh.port = 23; }));
  EXPECT_TRUE(disturbs([](NodeSpec& s) { s.host_group = "g"; }));
  EXPECT_TRUE(disturbs([](NodeSpec& s) { s.capabilities = {"c"}; }));
  EXPECT_TRUE(disturbs([](NodeSpec& s) { s.versions["docker"] = "1"; }));
  EXPECT_FALSE(disturbs([](NodeSpec& s) { s.labels["rack"] = "a"; }));
  EXPECT_FALSE(disturbs([](NodeSpec& s) { s.vars["x"] = 1; }));
  EXPECT_FALSE(disturbs([](NodeSpec& s) { s.allocation = Allocation::kSpare; }));
}

}  // namespace
}  // namespace clusterctl::fleet
