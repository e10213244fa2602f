// An update works only on the nodes that its check found to differ.
#include <gmock/gmock.h>

#include "controller/mortal_test.h"
#include "controller/nodes/globals.h"

namespace clusterctl::controller {
namespace {

using testing::ElementsAre;

class ComparisonTest : public MortalTest {
 public:
  ComparisonTest() {
    add_four();
    add("w2", "10.0.0.12", "service-worker");
    EXPECT_EQ(run({{"kind", "commission"}, {"nodes", {"m1", "m2", "m3", "w1", "w2"}}}).state,
              job::State::kSucceeded);
    runs_.prepared.clear();
    check().differences = {{"w1", Json::array()}, {"w2", Json::array()}};
  }

  fakes::FakeRuns::Script& check() { return runs_.scripts["check"]; }
  void differs(const std::string& host, const std::string& service) {
    check().differences[host].push_back({{"service", service}, {"message", "wrote /etc/x"}});
  }
  static Json update(Json more = Json::object()) {
    more.update({{"kind", "update"}, {"host_group", "service-worker"}});
    return more;
  }
  // Runs an update that has to succeed, and returns the nodes that it converged.
  std::vector<std::string> converged(const Json& request = update()) {
    runs_.prepared.clear();
    const auto job = run(request);
    EXPECT_EQ(job.state, job::State::kSucceeded) << job.error;
    std::vector<std::string> out;
    for (const run::RunSpec& spec : runs_.prepared) {
      if (spec.stage == "site") out.push_back(fakes::FakeRuns::targets(spec).at(0));
    }
    return out;
  }

  static void restart_everywhere() {
    const auto prepare = [](ComparisonTest& w) {
      EXPECT_TRUE(w.c().globals().set({{"note", "new"}}, true, std::nullopt, kTester));
      w.differs("w2", "docker");
    };
    const auto look = [](ComparisonTest& w, const job::Job& ended, const std::string& where) {
      EXPECT_TRUE(job::is_up_to_date(ended.nodes.at(0))) << where;
      EXPECT_FALSE(ended.nodes.at(0).begun) << where;
      EXPECT_TRUE(ended.nodes.at(1).comparison.value().disrupts) << where;
      EXPECT_FALSE(w.has("w1", "Drifted") || w.has("w2", "Drifted")) << where;
    };
    die_at_every_point<ComparisonTest>(update(), false, prepare, look);
  }
};

TEST_F(ComparisonTest, RecordsWhatAConvergeWould) {
  ASSERT_TRUE(
      c().globals().set({{"docker_log_size", "1m"}, {"note", "new"}}, true, std::nullopt, kTester));
  differs("w2", "docker");
  for (const Json& request : {update({{"services", {"docker"}}}), update()}) {
    EXPECT_THAT(converged(request), ElementsAre("w2"));
    EXPECT_EQ(node("w1").status.applied, node("w2").status.applied);
    EXPECT_EQ(has("w1", "Drifted"), request.contains("services"));
  }
}

TEST_F(ComparisonTest, TrustsOnlyAnEmptyListWithHealthyServices) {
  for (const Json& fact : {Json(), Json("[]"), Json::object(), Json::array({7})}) {
    check().differences["w2"] = fact;
    EXPECT_THAT(converged(), ElementsAre("w2")) << fact;
  }
  check().differences.erase("w2");
  check().unhealthy["w1"] = "swarm";
  EXPECT_THAT(converged(), ElementsAre("w1", "w2"));
}

TEST_F(ComparisonTest, IsVoidIfVariablesChangeMeanwhile) {
  check().before = [&] {
    EXPECT_TRUE(c().globals().set({{"note", "new"}}, true, std::nullopt, kTester));
  };
  EXPECT_THAT(converged(), ElementsAre("w1", "w2"));
}

TEST_F(ComparisonTest, IsVoidIfItsRunIsInterrupted) {
  check().interrupted = true;
  const auto job = run(update());
  EXPECT_EQ(job.state, job::State::kInterrupted);
  EXPECT_FALSE(job.nodes.at(0).comparison);
}

TEST_F(ComparisonTest, StoresOneShortLinePerService) {
  for (int i = 0; i < 200; ++i) {
    differs("w1", "base");
    differs("w1", "unknown" + std::to_string(i));
  }
  const auto found = run(update()).nodes.at(0).comparison.value().differences;
  EXPECT_EQ(found.size(), 2U);
  EXPECT_LT(found.at("base").size(), 500U);
}

TEST(ComparisonRestart, ContinuesFromEveryCommit) {
  ComparisonTest::restart_everywhere();
}

}  // namespace
}  // namespace clusterctl::controller
