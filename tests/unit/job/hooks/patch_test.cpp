#include "job/hooks/patch.h"

#include <gtest/gtest.h>

#include <format>

#include "job/job_json.h"
#include "job/record_pieces.h"
#include "job/summary.h"

namespace clusterctl::job {
namespace {

Job patch_of_nodes(int count) {
  Job job;
  job.id = "j1";
  job.kind = job.request.kind = "patch";
  for (int i = 0; i < count; ++i) {
    NodeOutcome node;
    node.node = node.name = std::format("w{}", i);
    job.nodes.push_back(node);
  }
  job.index_nodes();
  return job;
}

void take_report_of_patch(Job& job, const std::string& node, const Json& report) {
  ansible::RunResult result;
  result.feed_line(dump_json({{"v", 1},
                              {"n", 1},
                              {"t", "2026-01-01T00:00:00.000Z"},
                              {"event", "fact"},
                              {"host", node},
                              {"name", "clusterctl_report"},
                              {"value", report}}));
  StageStatus stage;
  stage.def.name = "patch";
  stage.nodes = {node};
  record_patch(job, stage, result);
  job.close_lists();
}

TEST(PatchReports, AThousandNodesWithTheSamePackagesMakeASmallRecordAndSmallSteps) {
  Json packages = Json::array();
  for (int i = 0; i < 300; ++i)
    packages.push_back({std::format("libexample{}", i), "1.2.3-4+deb12u5", "1.2.3-4+deb12u6"});
  const Json report{{"packages", packages}};
  Job job = patch_of_nodes(1000);
  take_report_of_patch(job, "w0", report);
  const auto first = job.nodes.at(0).patch;
  for (size_t i = 1; i < 999; ++i) job.nodes.edit(i).patch = first;
  job.close_lists();
  const Job before = job;
  take_report_of_patch(job, "w999", report);
  EXPECT_EQ(to_pieces(job, &before).changed.size(), 1U);
  EXPECT_LT(dump_json(to_record(job)).size(), 400U << 10U);
  const Json changes = summary_details(from_record(to_record(job)).value()).at("changes");
  ASSERT_EQ(changes.size(), 1U);
  EXPECT_EQ(changes[0].at("nodes").size(), 1000U);
  EXPECT_EQ(changes[0].at("packages").size(), 300U);
}

TEST(PatchReports, MalformedEntriesAreLeftOutAndTheRestIsKept) {
  Job job = patch_of_nodes(1);
  take_report_of_patch(job, "w0", Json::parse(R"({"reboot_reason": 7, "restarted": "cron",
      "packages": [7, ["short"], [null, "1", "2"], ["curl", "1", "2"]],
      "warnings": [7, {"code": "source_refused"}]})"));
  EXPECT_EQ(count_changed_packages(job.nodes.at(0)), 1U);
  EXPECT_TRUE(all_warnings(job).empty());
}

}  // namespace
}  // namespace clusterctl::job
