// The table of checks is complete, and docs/checks.md is made from it.
#include "health/checks.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cstdlib>
#include <format>

#include "base/files.h"

namespace clusterctl::health {
namespace {

TEST(Checks, EveryConditionThatIsAProblemIsACheck) {
  for (const fleet::ConditionType& type : fleet::condition_types())
    EXPECT_EQ(find_check(type.word).has_value(), type.severity != fleet::Severity::kNote)
        << type.word;
}

TEST(Checks, EveryCheckHasACureAndFoldingHasNoCycle) {
  const auto depth = [](const auto& self, const Check& check, int so_far) -> int {
    int deepest = so_far;
    for (const std::string_view code : check.folds_under) {
      if (so_far < 8) deepest = std::max(deepest, self(self, **find_check(code), so_far + 1));
    }
    return deepest;
  };
  for (const Check& check : checks()) {
    EXPECT_FALSE(check.fallback.command.empty() || check.advice.empty()) << check.code;
    EXPECT_FALSE(check.title.empty()) << check.code;
    EXPECT_LT(depth(depth, check, 0), 8) << check.code;
  }
}

TEST(Checks, TheManualListsTheTable) {
  const fs::path file = SOURCE_DIR "/docs/checks.md";
  const std::string head = "| code | severity | meaning | fix |\n| --- | --- | --- | --- |\n";
  const std::string there = *read_file(file);
  std::string wanted = there.substr(0, there.find(head)) + head;
  for (const Check& check : checks())
    wanted += std::format("| `{}` | {} | {} | {} |\n", check.code, severity_word(check.level),
                          check.meaning, check.advice);
  if (std::getenv("CLUSTERCTL_GENERATE")) {
    ASSERT_TRUE(write_file_atomic(file, wanted));
  }
  EXPECT_EQ(*read_file(file), wanted) << "CLUSTERCTL_GENERATE=1 health_test writes the table";
}

}  // namespace
}  // namespace clusterctl::health
