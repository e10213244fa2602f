// Nodes report their storage rarely, and each session with a manager gets a report once.
#include "look/storage_reports.h"

#include <gmock/gmock.h>

namespace clusterctl::look {
namespace {

class StorageReportsTest : public testing::Test {
 protected:
  StorageReportsTest() {
    for (int i = 10; i < 50; ++i) members_[std::to_string(i)] = {"n" + std::to_string(i), "", ""};
    reports_.set_members(members_);
  }

  static Steady second(int n) { return Steady(std::chrono::seconds(n)); }

  size_t hurried_by(const std::string& task, int when) {
    fleet::Workloads workloads;
    for (const auto& [id, member] : members_)
      workloads.tasks.push_back({task, "db", 1, id, "running", "running", "", ""});
    return reports_.follow_tasks(workloads, second(when)).size();
  }

  std::vector<std::string> next_request() {
    std::vector<std::string> out;
    for (const Json& one : reports_.for_request(sent_)) {
      if (one.contains("storage")) out.push_back(plain_text(one["storage"]));
    }
    return out;
  }

  Members members_;
  StorageReports reports_{Pace()};
  StorageReports::Sent sent_;
};

TEST_F(StorageReportsTest, AReportIsDueAfterAMinuteOrAJob) {
  EXPECT_TRUE(reports_.is_due("10", second(0)));
  reports_.take("10", "{}", second(0));
  EXPECT_FALSE(reports_.is_due("10", second(59)));
  EXPECT_TRUE(reports_.is_due("10", second(60)));
  reports_.outdate_all(second(5));
  EXPECT_TRUE(reports_.is_due("10", second(6)));
}

TEST_F(StorageReportsTest, ChangedTasksHurryEachNodeOnceAndAFewAtATime) {
  for (const auto& [id, member] : members_) reports_.take(id, "{}", second(0));
  EXPECT_EQ(hurried_by("old", 10), 0U);
  EXPECT_FALSE(reports_.is_due("10", second(11)));
  EXPECT_EQ(hurried_by("new", 20), 0U) << "they have just had a login";
  EXPECT_TRUE(reports_.is_due("10", second(21)));
  for (int when = 30; when < 110; when += 10) EXPECT_EQ(hurried_by("new", when), 5U);
  EXPECT_EQ(hurried_by("new", 110), 0U);
}

TEST_F(StorageReportsTest, OnlyChangesAreSentAndTooLargeAReportIsWithdrawn) {
  reports_.take("10", "{}", second(0));
  EXPECT_THAT(next_request(), testing::ElementsAre("{}"));
  reports_.take("10", "{}", second(60));
  EXPECT_TRUE(next_request().empty());
  reports_.take("10", std::string(StorageReports::kMaxReportBytes + 1, 'x'), second(120));
  EXPECT_THAT(next_request(), testing::ElementsAre(""));
}

TEST_F(StorageReportsTest, MemoryAndRequestsAreBounded) {
  for (const auto& [id, member] : members_)
    reports_.take(id, std::string(StorageReports::kMaxReportBytes, 'x'), second(0));
  for (int request = 0; request < 8; ++request) EXPECT_EQ(next_request().size(), 4U);
  EXPECT_TRUE(next_request().empty());
  members_.erase("10");
  reports_.set_members(members_);
  reports_.take("49", "{}", second(60));
  EXPECT_THAT(next_request(), testing::ElementsAre("{}"));
}

}  // namespace
}  // namespace clusterctl::look
