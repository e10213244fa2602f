// The engine leaves descriptors and tasks to the playbook runs.
#include "http/capacity.h"

#include <gtest/gtest.h>

#include "fakes/temp_dir.h"

namespace clusterctl::http {
namespace {

TEST(Capacity, TheLimitsOfTheUnitAllowAllConnections) {
  for (const size_t listeners : {2, 3}) {
    const EngineOptions options = options_for(listeners, descriptors_for(listeners), 16384);
    EXPECT_EQ(options.max_connections, 2000U);
    EXPECT_EQ(options.max_streams, 2000U);
  }
}

TEST(Capacity, FewDescriptorsOrTasksLowerTheLimits) {
  EXPECT_EQ(options_for(2, 1024, SIZE_MAX).max_connections, 128U);
  EXPECT_EQ(options_for(2, 65536, 4000).max_connections, 1000U);
  EXPECT_EQ(options_for(3, 65536, 4000).max_streams, 750U);
  EXPECT_EQ(options_for(2, 100, 10).max_connections, 16U);
}

TEST(Capacity, TheLowestLimitOnTasksCounts) {
  const TempDir root;
  const auto limit_after = [&](const std::string& file, const std::string& text) {
    fs::create_directories((root.path() / file).parent_path());
    root.write(file, text);
    return task_limit(root.path());
  };
  EXPECT_EQ(limit_after("proc/sys/kernel/threads-max", "900\n"), 900U);
  EXPECT_EQ(limit_after("proc/self/cgroup", "3:pids:/old\n2:cpu:/other\n0::/slice/unit\n"), 900U);
  EXPECT_EQ(limit_after("sys/fs/cgroup/slice/unit/pids.max", "max\n"), 900U);
  EXPECT_EQ(limit_after("sys/fs/cgroup/slice/pids.max", "800\n"), 800U);
  EXPECT_EQ(limit_after("sys/fs/cgroup/pids.max", "700\n"), 700U);
  EXPECT_EQ(limit_after("sys/fs/cgroup/pids/old/pids.max", "600\n"), 600U);
}

}  // namespace
}  // namespace clusterctl::http
