#include "base/histogram.h"

#include <gtest/gtest.h>

#include <chrono>
#include <ctime>

#include "base/this_process.h"

namespace clusterctl {
namespace {

TEST(Histogram, CountsWhatTookAtMostTheEndOfEachClass) {
  Histogram h;
  for (const double seconds : {0.0, 0.0005, 0.0006, 0.3, 10.0, 11.0}) h.add(seconds);
  EXPECT_EQ(h.count(), 6u);
  EXPECT_DOUBLE_EQ(h.sum(), 21.3011);
  EXPECT_EQ(h.at_most(0), 2u) << "the end of a class belongs to it";
  EXPECT_EQ(h.at_most(1), 3u);
  EXPECT_EQ(h.at_most(8), 3u);
  EXPECT_EQ(h.at_most(9), 4u);
  EXPECT_EQ(h.at_most(Histogram::kBounds.size() - 1), 5u) << "11 s is beyond every class";
}

TEST(ThisProcess, ReportsTheCpuTimeThatItHasUsed) {
  const auto used = [] { return static_cast<double>(std::clock()) / CLOCKS_PER_SEC; };
  double before = used();
  while (before < 0.1) before = used();
  const auto p = this_process();
  ASSERT_TRUE(p);
  constexpr double kRounding = 0.05;  // /proc counts in ticks of 10 ms
  EXPECT_GT(p->cpu_seconds, before - kRounding);
  EXPECT_LT(p->cpu_seconds, used() + kRounding);
}

TEST(ThisProcess, CountsItself) {
  const auto p = this_process();
  ASSERT_TRUE(p);
  EXPECT_GE(p->threads, 1);
  EXPECT_GT(p->resident, 1 << 20);
  EXPECT_GT(p->virtual_size, p->resident);
  EXPECT_GE(p->open_descriptors, 3);
  EXPECT_GE(p->max_descriptors, p->open_descriptors);
  const auto now =
      std::chrono::duration<double>(std::chrono::system_clock::now().time_since_epoch());
  EXPECT_NEAR(p->started, now.count(), 3600);
}

}  // namespace
}  // namespace clusterctl
