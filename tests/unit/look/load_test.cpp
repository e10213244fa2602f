#include "look/load.h"

#include <gtest/gtest.h>

#include "look/answer.h"

namespace clusterctl::look {
namespace {

constexpr std::chrono::seconds kLongestSpan{60};

CpuCounters first_counters() {
  return {"a", 2, 100'000, 5000, 15000};
}

Load decoded_load(const std::string& load) {
  const auto answer =
      decode_answer(R"({"v":1,"time":0,"services":{},"load":)" + load + "}", Time{}, Time{});
  return answer ? answer->load.value_or(Load{}) : Load{};
}

TEST(LoadTest, TheProcessorsUseIsTheAverageBetweenTwoLooks) {
  const CpuUse use =
      cpu_use(first_counters(), {"a", 2, 110'200, 6530, 15510}, kLongestSpan).value_or(CpuUse{});
  EXPECT_EQ(use.percent, 75);
  EXPECT_EQ(use.span.count(), 10);
}

TEST(LoadTest, CountersThatCannotBeComparedGiveNoFigure) {
  const std::map<std::string, CpuCounters> cases{
      {"another boot", {"b", 2, 110'000, 6000, 16000}},
      {"another number of processors", {"a", 4, 110'000, 6000, 16000}},
      {"too soon", {"a", 2, 100'500, 5050, 15050}},
      {"too late", {"a", 2, 161'000, 6000, 26000}},
      {"counters that went back", {"a", 2, 110'000, 10, 16000}},
      {"counters that stand still", {"a", 2, 110'000, 5000, 15000}},
      {"no counters", {}}};
  for (const auto& [name, after] : cases)
    EXPECT_FALSE(cpu_use(first_counters(), after, kLongestSpan)) << name;
}

TEST(LoadTest, ADiskIsRoundedUpAndMemoryToTheNearestPercent) {
  const Load load = decoded_load(R"({"memory_mb":1000,"memory_used_mb":331,"disks":[
      {"mount":"/","used_mb":331,"free_mb":669},{"mount":"/data","used_mb":5,"free_mb":0}]})");
  EXPECT_EQ(load.memory_percent(), 33);
  ASSERT_EQ(load.disks.size(), 2U);
  EXPECT_EQ(load.disks[0].percent(), 34);
  EXPECT_EQ(load.disks[1].percent(), 100);
}

TEST(LoadTest, AbsurdFiguresStayWithinAHundredPercent) {
  const Load load = decoded_load(R"({"memory_mb":10,"memory_used_mb":9000000000000000000,"disks":[
      7,{"mount":"/empty"},{"mount":"/","used_mb":9000000000000000000,"free_mb":-4}]})");
  EXPECT_EQ(load.memory_percent(), 100);
  ASSERT_EQ(load.disks.size(), 1U);
  EXPECT_EQ(load.disks[0].percent(), 100);
}

}  // namespace
}  // namespace clusterctl::look
