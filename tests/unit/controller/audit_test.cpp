// The audit is written with each change, expires by age alone, and counts refusals within limits.
#include "controller/audit.h"

#include <gmock/gmock.h>

#include <format>

#include "controller/fixture.h"
#include "controller/state/refusals.h"
#include "fakes/failing_store.h"

namespace clusterctl::controller {
namespace {

class AuditTest : public ControllerTest {
 protected:
  std::vector<Json> records(AuditQuery query = {}) {
    query.limit = 100000;
    query.oldest_first = true;
    return c().audit().find(query)->records;
  }
  bool is_intact() { return c().core().audit_log().verify(std::nullopt)->problems.empty(); }
  void let_pass(std::chrono::hours time) {
    clock_.advance(time);
    Edit edit(c().core(), Caller::daemon("test"));
    c().audit().keep(edit);
  }
};

TEST_F(AuditTest, AChangeAndItsRecordAreStoredTogetherOrNotAtAll) {
  controller_.reset();
  // After a refusal the controller probes its store, so each way of failing gets a new one.
  for (const auto way : {fakes::Way::kRefusedOnce, fakes::Way::kDiesAfterWriting}) {
    fakes::FailingStore failing(*store_);
    Controller own({failing, runs_, *catalog_, clock_, ids_, {}, settings_});
    ASSERT_TRUE(own.start());
    EXPECT_EQ(own.core().audit_log().ends().last, 0u);
    failing.arm(way, 1);
    EXPECT_FALSE(own.nodes().add({{"name", "n1"}, {"spec", {{"addr", "10.0.0.1"}}}}, kTester));
    EXPECT_EQ(own.core().audit_log().ends().last, 0u);
  }
  start();
  ASSERT_EQ(records().size(), 1u);
  EXPECT_EQ(records()[0]["node_ids"], Json::array({node("n1").id}));
  EXPECT_TRUE(is_intact());
}

TEST_F(AuditTest, TheEndOfAJobNamesItsTokenAlsoAfterARestart) {
  add_four();
  c().hold_stages(true);
  const Caller ann = Caller::person("token:ann", "", {.token = "abc", .from = "10.9.9.9"});
  const std::string id = c().jobs().create(kCommissionAll, ann, "")->job->id;
  restart();
  wait(id);
  AuditQuery query;
  query.job = id;
  const auto found = records(query);
  ASSERT_EQ(found.size(), 2u);
  EXPECT_EQ(found[1]["outcome"], "succeeded");
  EXPECT_EQ(found[1]["token"], "abc");
  EXPECT_EQ(found[1]["from"], "10.9.9.9");
}

TEST_F(AuditTest, RecordsStayFor400DaysAndTheRestStillVerifies) {
  let_pass(std::chrono::hours(0));
  add("old", "10.0.0.1", "");
  let_pass(std::chrono::days(10));
  add("new", "10.0.0.2", "");
  let_pass(std::chrono::days(390));
  EXPECT_EQ(records().size(), 2u);
  let_pass(std::chrono::hours(2));
  restart();
  ASSERT_EQ(records().size(), 1u);
  EXPECT_EQ(records()[0]["nodes"], Json::array({"new"}));
  EXPECT_EQ(store_->load("audit/0")->size(), 1u);
  EXPECT_TRUE(is_intact());
}

TEST_F(AuditTest, AClockThatJumpsAheadCostsOneDayInEachHour) {
  let_pass(std::chrono::hours(0));
  for (int i = 1; i <= 5; ++i) {
    add(std::format("n{}", i), std::format("10.0.0.{}", i), "");
    let_pass(std::chrono::days(2));
  }
  let_pass(std::chrono::days(5000));
  let_pass(std::chrono::hours(0));
  EXPECT_EQ(records().size(), 4u);
}

TEST_F(AuditTest, AnActOnVeryManyNodesIsSplitAndListsCrossPages) {
  Edit edit(c().core(), Caller::daemon("test"));
  edit.change.audit.resize(1500);
  for (int i = 0; i < 3000; ++i)
    edit.change.audit.back().nodes.emplace_back(std::format("{:0>200}", i), std::to_string(i));
  ASSERT_TRUE(edit.commit());
  EXPECT_TRUE(store_->load("parts/")->empty());
  EXPECT_TRUE(is_intact());
  AuditQuery query;
  query.node = "2999";
  EXPECT_EQ(records(query).size(), 1u);
  query = {};
  query.after = 1002;
  query.limit = 3;
  const auto page = c().audit().find(query);
  EXPECT_TRUE(page->more);
  EXPECT_EQ(page->records.front()["number"], 1001);
  EXPECT_EQ(page->records.back()["number"], 999);
}

AuditEntry refusal_from(const std::string& address, const std::string& who = "") {
  return {.who = who, .trace = {.from = address}};
}

TEST(RefusalsTest, TheFirstIsToldAtOnceAndTheRestOfTheMinuteTogether) {
  Refusals refusals;
  const Time start{std::chrono::days(20000)};
  refusals.count(refusal_from("a"), start);
  EXPECT_EQ(refusals.take_due(start).size(), 1u);
  for (int i = 0; i < 500; ++i) refusals.count(refusal_from("a"), start);
  EXPECT_TRUE(refusals.take_due(start + std::chrono::seconds(59)).empty());
  const auto rest = refusals.take_due(start + std::chrono::minutes(1));
  ASSERT_EQ(rest.size(), 1u);
  EXPECT_EQ(rest[0].count, 500u);
}

TEST(RefusalsTest, AFloodMakesFewRecordsLosesNoCountAndHidesNoKnownCaller) {
  Refusals refusals;
  Time now{std::chrono::days(20000)};
  uint64_t sent = 0, told = 0, entries = 0;
  const auto take = [&](bool all) {
    for (const AuditEntry& entry : refusals.take_due(now, all)) {
      told += entry.count;
      ++entries;
    }
  };
  for (int minute = 0; minute < 300; ++minute, now += std::chrono::minutes(1)) {
    for (int i = 0; i < 20; ++i) refusals.count(refusal_from(std::to_string(sent++)), now);
    take(false);
  }
  EXPECT_LE(entries, uint64_t{Refusals::kBurst} + 30);
  refusals.count(refusal_from("a", "token:ann"), now);
  ++sent;
  const auto next = refusals.take_due(now);
  EXPECT_EQ(next.at(0).who, "token:ann");
  for (const AuditEntry& entry : next) told += entry.count;
  take(true);
  EXPECT_EQ(told, sent);
}

}  // namespace
}  // namespace clusterctl::controller
