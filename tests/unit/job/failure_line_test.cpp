// A failure begins with its cause, and names another machine only if the fault may be there.
#include <gtest/gtest.h>

#include "ansible/hints.h"
#include "fakes/fleet_builder.h"
#include "job/causes.h"
#include "job/evaluate.h"

namespace clusterctl::job {
namespace {

Failure failure_of_w1(const std::string& message, const std::string& delegate = "",
                      const std::string& status = "failed") {
  static const ansible::Hints kHints = ansible::Hints::built_in().value();
  fleet::FleetBuilder fleet;
  StageStatus stage;
  stage.nodes = {fleet.add("w1").id};
  ansible::RunResult result;
  result.feed_line(dump_json({{"v", 1},
                              {"event", "result"},
                              {"host", "w1"},
                              {"task", "Begin"},
                              {"status", status},
                              {"delegate", delegate},
                              {"msg", message}}));
  return evaluate({stage, fleet.snapshot(), result, {}, "", {}, &kHints}).failures.at(0);
}

TEST(FailureLine, AnsiblesPreamblesAreDropped) {
  const std::string reason = "ssh: connect to host 10.0.0.1 port 22: No route to host";
  for (const std::string preamble : {"Failed to connect to the host via ssh: ",
                                     "Task failed: Failed to connect to the host via ssh: ",
                                     "Data could not be sent to remote host \"fd00::1\". Make sure "
                                     "this host can be reached over ssh: "}) {
    const Failure failure = failure_of_w1(preamble + reason, "", "unreachable");
    EXPECT_EQ(failure.message, reason);
    EXPECT_EQ(failure.code, "no_route");
    EXPECT_EQ(failure.task, "Begin");
  }
  EXPECT_EQ(failure_of_w1("Task failed to start: x").message, "Task failed to start: x");
}

TEST(FailureLine, TheManagerThatWasAskedIsNamedOnlyForItsOwnFaults) {
  EXPECT_EQ(failure_of_w1("not drained after 5 s: web.1 is pending", "m1").message,
            "not drained after 5 s: web.1 is pending");
  EXPECT_EQ(failure_of_w1("the engine does not answer", "m1").message,
            "the engine does not answer (on m1)");
  EXPECT_EQ(
      failure_of_w1("Failed to connect to the host via ssh: No route to host", "m1", "unreachable")
          .message,
      "m1 cannot be reached: No route to host");
}

TEST(FailureLine, TheControllerIsNeverCalledLocalhost) {
  const Failure full = failure_of_w1("No space left on device", "localhost");
  EXPECT_EQ(full.message, "No space left on device (on the controller)");
  const Failure foreign =
      failure_of_w1("it holds data of a cluster with another certificate authority", "localhost");
  EXPECT_TRUE(foreign.hint.starts_with("w1 holds data of another etcd cluster")) << foreign.hint;
  EXPECT_EQ((full.hint + foreign.message).find("localhost"), std::string::npos);
}

TEST(FailureLine, NodeAndServiceAreNamedOnce) {
  NodeOutcome node;
  node.name = "w1";
  node.service = "docker";
  node.task = "Report unhealthy services";
  node.message = "docker: it is stopped";
  EXPECT_EQ(cause_line(node), "w1: docker: it is stopped");
  node.message = "w1 has too little memory";
  EXPECT_EQ(cause_line(node), node.message);
}

}  // namespace
}  // namespace clusterctl::job
