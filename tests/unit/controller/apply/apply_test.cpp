// Plans that are applied: one commit, no secret left behind, revisions kept within their bounds.
#include <gmock/gmock.h>

#include "controller/apply/plans.h"
#include "controller/fixture.h"
#include "controller/nodes/globals.h"
#include "controller/nodes/nodes.h"
#include "controller/state/core.h"
#include "controller/state/stored_plan.h"
#include "fakes/sanitized.h"

namespace clusterctl::controller {
namespace {

const Caller kAnn = Caller::person("ann");

class ApplyTest : public ControllerTest {
 protected:
  static Json document(int nodes, const Json& vars = Json::object()) {
    Json list = Json::array();
    for (int i = 0; i < nodes; ++i) {
      list.push_back(
          {{"name", "n" + std::to_string(i)},
           {"spec",
            {{"addr", "10.1." + std::to_string(i / 200) + "." + std::to_string(i % 200 + 1)},
             {"vars", vars}}}});
    }
    return {{"document", {{"nodes", std::move(list)}}}, {"work", false}};
  }
  std::string planned(const Json& body) {
    const auto plan = c().plans().create(body, kAnn);
    EXPECT_TRUE(plan) << plan.error().line();
    return plan ? plan->value("id", "") : "";
  }
  std::set<std::string> keys(std::string_view prefix) {
    std::set<std::string> out;
    const auto records = store_->load(prefix);
    for (const store::Record& r : *records) out.insert(r.key);
    return out;
  }
};

TEST_F(ApplyTest, SecretsOfAPlanWaitAndMoveAndNothingOfThemStays) {
  const std::string id = planned(document(2, {{"x_password", "s3cr3t"}}));
  EXPECT_EQ(keys("secrets/plan.").size(), 2U);
  const auto plans = store_->load("plans/");
  ASSERT_FALSE(plans->empty());
  for (const store::Record& r : *plans) EXPECT_EQ(r.value.find("s3cr3t"), std::string::npos);
  restart();
  ASSERT_TRUE(c().plans().apply(id, kAnn));
  EXPECT_TRUE(keys("secrets/plan.").empty());
  EXPECT_EQ(keys("secrets/node.").size(), 2U);
  EXPECT_EQ(c().plans().create(document(2, {{"x_password", "s3cr3t"}}), kAnn)->at("nothing"), true);
  const std::string again = planned(document(2, {{"x_password", "another"}}));
  ASSERT_TRUE(c().plans().apply(again, kAnn));
  EXPECT_EQ(resolve_secrets(node("n0").spec.vars, c().core().state()->secrets)->vars["x_password"],
            "another");
}

TEST_F(ApplyTest, AnotherValueOfASecretIsAChangeLikeAnyOther) {
  add("n1", "10.0.0.1", "");
  const auto set = [&](const char* value) {
    return c().globals().set({{"registry_password", value}}, true, std::nullopt, kAnn);
  };
  const Json label{
      {"changes", {{"nodes", {{{"name", "n1"}, {"spec", {{"labels", {{"a", "b"}}}}}}}}}},
      {"work", false}};
  ASSERT_TRUE(set("first-value"));
  const uint64_t first = c().core().state()->revisions.rbegin()->first;
  const std::string plan = planned(label);
  ASSERT_TRUE(set("first-value"));
  EXPECT_EQ(c().core().state()->revisions.rbegin()->first, first) << "it was that already";
  ASSERT_TRUE(set("second-value"));
  EXPECT_EQ(c().core().state()->revisions.rbegin()->first, first + 1);
  EXPECT_EQ(c().plans().apply(plan, kAnn).error().reason, "plan_stale");
  ASSERT_TRUE(c().globals().set({{"registry_password", nullptr}}, true, std::nullopt, kTester));
  ASSERT_TRUE(set("third-value"));
  EXPECT_EQ(c().plans().create({{"to_revision", first}, {"work", false}}, kAnn).error().reason,
            "secrets_gone")
      << "the value of then is not the one of now";
}

TEST_F(ApplyTest, AnotherSecretValueOfANodeIsAnotherVersionOfIt) {
  add("n1", "10.0.0.1", "");
  const auto patch = [&](const char* value, uint64_t version) {
    return c().nodes().patch("n1", {{"spec", {{"vars", {{"my_password", value}}}}}},
                             std::vector{static_cast<int64_t>(version)}, kAnn);
  };
  const uint64_t version = patch("first-value", node("n1").resource_version)->resource_version;
  EXPECT_EQ(patch("first-value", version)->resource_version, version);
  const Json shown = node("n1").spec.vars;
  const std::string plan =
      planned({{"changes", {{"nodes", {{{"name", "n1"}, {"spec", {{"labels", {{"a", "b"}}}}}}}}}},
               {"work", false}});
  ASSERT_TRUE(patch("second-value", version));
  EXPECT_EQ(patch("third-value", version).error().reason, "stale") << "one change would be lost";
  EXPECT_EQ(c().plans().apply(plan, kAnn).error().reason, "plan_stale");
  EXPECT_EQ(c().core().state()->secrets.size(), 1U) << "older values are not kept";
  ASSERT_TRUE(c().nodes().patch("n1", {{"spec", {{"vars", shown}}}}, std::nullopt, kAnn))
      << "a reference that was shown means unchanged, also in a file written before";
  EXPECT_EQ(resolve_secrets(node("n1").spec.vars, c().core().state()->secrets)->vars["my_password"],
            "second-value");
}

TEST_F(ApplyTest, OldPlansGoWithTheirSecrets) {
  (void)planned(document(1, {{"x_password", "s3cr3t"}}));
  clock_.advance(kPlanKept);
  for (size_t i = 0; i < kKeptPlans + 5; ++i) (void)planned(document(1, {{"i", i}}));
  EXPECT_LE(c().core().state()->plans.size(), kKeptPlans);
  EXPECT_TRUE(keys("secrets/plan.").empty());
}

TEST_F(ApplyTest, ThousandNodesAreOneCommitAndOneRevision) {
  constexpr size_t kNodes = fakes::kSanitized ? 250 : 1000;
  const std::string id = planned(document(kNodes));
  restart();
  ASSERT_TRUE(c().plans().apply(id, kAnn));
  EXPECT_EQ(c().core().fleet()->nodes.size(), kNodes);
  ASSERT_EQ(c().core().state()->revisions.size(), 1U);
  EXPECT_EQ(c().core().state()->revisions.at(1)->added.size(), kNodes);
  EXPECT_EQ(c().core().state()->revisions.at(1)->by, "ann");
  restart();
  EXPECT_EQ(c().core().state()->revisions.at(1)->added.size(), kNodes);
  EXPECT_TRUE(c().plans().apply(id, kAnn)->repeated);
}

TEST_F(ApplyTest, RevisionsAreBounded) {
  add("n1", "10.0.0.1", "");
  for (size_t i = 0; i < kKeptRevisions + 20; ++i)
    ASSERT_TRUE(c().nodes().patch("n1", {{"spec", {{"labels", {{"i", std::to_string(i)}}}}}},
                                  std::nullopt, kAnn));
  EXPECT_EQ(c().core().state()->revisions.size(), kKeptRevisions);
  EXPECT_EQ(keys(kRevisionPrefix).size(), 2 * kKeptRevisions);
  const auto newest = c().core().state()->revisions.rbegin()->first;
  const auto plan = c().plans().create({{"to_revision", newest - 50}, {"work", false}}, kAnn);
  ASSERT_TRUE(plan) << plan.error().line();
  EXPECT_EQ((*plan)["nodes"][0]["fields"][0]["to"], std::to_string(kKeptRevisions + 20 - 51));
  EXPECT_EQ(c().plans().create({{"to_revision", 3}}, kAnn).error().reason, "no_such_revision");
}

TEST_F(ApplyTest, OnlyAChangeOfTheDesiredStateIsARevision) {
  add_four();
  const auto before = c().core().state()->revisions.size();
  EXPECT_EQ(run(kCommissionAll).state, job::State::kSucceeded);
  EXPECT_EQ(run({{"kind", "verify"}}).state, job::State::kSucceeded);
  EXPECT_EQ(c().core().state()->revisions.size(), before) << "groups were wanted before";
}

}  // namespace
}  // namespace clusterctl::controller
