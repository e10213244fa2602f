#include <stdlib.h>

#include "base/files.h"
#include "cli/cli_fixture.h"
#include "cli/commands/controller/group.h"
#include "cli/machine/standby_files.h"

namespace clusterctl::cli {
namespace {

using testing::Each;
using testing::HasSubstr;
using testing::StartsWith;

// The controllers c1, c2… have these roles, and c1 answers.
Json group_with(const std::vector<std::string>& roles, int term = 1) {
  Json out{{"group", true}, {"self", "c1"}, {"leader", ""}, {"term", term}, {"majority", true}};
  for (size_t i = 0; i < roles.size(); ++i) {
    const std::string number = std::to_string(i + 1);
    if (roles[i] == "leader") out["leader"] = "c" + number;
    out["controllers"].push_back({{"name", "c" + number},
                                  {"address", "10.0.0." + number},
                                  {"role", roles[i]},
                                  {"voter", roles[i] != "joining"}});
  }
  return out;
}

const Json kSingleController{{"group", false}, {"self", "c1"}, {"controllers", Json::array()}};

TEST(GroupWarning, SaysWhenNoControllerMayBeLost) {
  EXPECT_THAT(group_warning(group_with({"leader", "joining"})), HasSubstr("no standby"));
  EXPECT_THAT(group_warning(group_with({"leader", "standby"})), HasSubstr("not yet safe"));
  EXPECT_THAT(group_warning(group_with({"leader", "standby", "missing"})), HasSubstr("one more"));
  EXPECT_EQ(group_warning(group_with({"leader", "standby", "standby"})), "");
  EXPECT_EQ(group_warning(group_with({"leader", "standby", "standby", "standby", "missing"})), "");
  EXPECT_EQ(group_warning(kSingleController), "");
}

TEST_F(CliTest, EnableWaitsWhileTheDaemonReopensItsSocket) {
  rest.on("GET /v1/controllers", kSingleController);
  rest.on_lost("GET /v1/controllers", "unreachable");
  rest.on("GET /v1/controllers", group_with({"standby"}));
  rest.on("GET /v1/controllers", group_with({"leader"}));
  rest.on("POST /v1/controllers/enable", Json::object(), 202);
  rest.on("POST /v1/controllers/tokens",
          {{"token", "word"}, {"url", "https://10.0.0.1:9007"}, {"fingerprint", "ab12"}}, 201);
  EXPECT_EQ(run({"controller", "enable", "--peer-port", "7", "-q"}), 0);
  EXPECT_EQ(rest.body("POST", "/v1/controllers/enable"), Json({{"peer_port", 7}}));
  EXPECT_EQ(out(),
            "clusterctl controller join https://10.0.0.1:9007 --token word --fingerprint ab12\n");
  EXPECT_EQ(timer.sleeps.size(), 2U);
}

TEST_F(CliTest, EnableReportsWhyTheDaemonGaveUp) {
  Json failed = kSingleController;
  failed["failure"] = "port 9009 is in use";
  rest.on("GET /v1/controllers", kSingleController);
  rest.on("GET /v1/controllers", failed);
  rest.on("POST /v1/controllers/enable", Json::object(), 202);
  EXPECT_EQ(run({"controller", "enable"}), 65);
  EXPECT_THAT(err(), StartsWith("error: port 9009 is in use\n"));
}

TEST_F(CliTest, StepDownOutlastsALongStageAndNamesTheNewLeader) {
  Json waiting = group_with({"leader", "standby"});
  waiting["stepping_down"] = true;
  for (int i = 0; i < 2000; ++i) rest.on("GET /v1/controllers", waiting);
  rest.on_lost("GET /v1/controllers", "unreachable");
  rest.on("GET /v1/controllers", group_with({"standby", "standby"}));
  rest.on("GET /v1/controllers", group_with({"standby", "leader"}, 2));
  rest.on("POST /v1/controllers/step-down", Json::object(), 202);
  EXPECT_EQ(run({"controller", "step-down"}), 0);
  EXPECT_EQ(out(), "c1 hands over as soon as no stage of a job is running\nc2 leads now\n");
}

TEST_F(CliTest, StepDownFailsWhenTheLeaderGivesUpOnIt) {
  rest.on("GET /v1/controllers", group_with({"leader", "standby"}));
  rest.on("POST /v1/controllers/step-down", Json::object(), 202);
  EXPECT_EQ(run({"controller", "step-down"}), 65);
  EXPECT_THAT(err(), HasSubstr("c1 still leads"));
}

TEST_F(CliTest, OnlyTheRemovalOfAWorkingStandbyNeedsAConfirmation) {
  rest.on("GET /v1/controllers", group_with({"leader", "standby", "missing"}));
  EXPECT_EQ(run({"controller", "rm", "c2"}), 64);
  terminal.ask = true;
  EXPECT_EQ(run({"controller", "rm", "c2"}), 65);
  EXPECT_THAT(rest.seen(), Each("GET /v1/controllers"));
  rest.on("DELETE /v1/controllers/c3", Json::object());
  EXPECT_EQ(run({"controller", "rm", "c3"}), 0);
  EXPECT_EQ(terminal.questions.size(), 1U);
}

TEST_F(CliTest, AForcedDisableTakesNoPlainYes) {
  Json alone = group_with({"standby", "missing", "missing"});
  alone["majority"] = false;
  for (int i = 0; i < 3; ++i) rest.on("GET /v1/controllers", alone);
  rest.on("GET /v1/controllers", kSingleController);
  rest.on("POST /v1/controllers/disable", Json::object(), 202);
  EXPECT_EQ(run({"controller", "disable", "--force"}), 64);
  terminal.ask = terminal.answer = true;
  EXPECT_EQ(run({"controller", "disable", "--force"}), 65);
  EXPECT_THAT(err(), HasSubstr("(c2, c3) must be off"));
  EXPECT_THAT(rest.seen(), Each("GET /v1/controllers"));
  EXPECT_EQ(run({"controller", "disable", "--force", "--others-are-off"}), 0);
  EXPECT_EQ(rest.body("POST", "/v1/controllers/disable"), Json({{"force", true}}));
}

TEST(StandbyConfig, KeepsWhatIsSharedAndAdaptsWhatBelongsToOneMachine) {
  const Json leader = Json::parse(R"({
    "listen": {"unix": "/run/c.sock", "tcp": "10.0.0.1:9007"}, "state_dir": "/srv/state",
    "tls": {"certificate": "/etc/c1.crt", "key": "/etc/c1.key"}, "jobs": {"keep": 50},
    "ssh": {"private_key": "/root/.ssh/key"},
    "auth": {"token_file": "/srv/state/token", "hosts": ["lb.example.com"]},
    "notifications": [{"secret_file": "/opt/key"}]})");
  ControllerSetup setup;
  setup.config = "/etc/c/clusterctl.yml";
  setup.state_dir = "/var/lib/c";
  EXPECT_EQ(standby_config(leader, setup, "fd00::2", false), Json::parse(R"({
    "listen": {"unix": "/run/c.sock", "tcp": "[fd00::2]:9007"}, "state_dir": "/var/lib/c",
    "jobs": {"keep": 50}, "ssh": {"private_key": "/etc/c/key"},
    "auth": {"token_file": "/var/lib/c/token", "hosts": ["fd00::2", "lb.example.com"]},
    "notifications": [{"secret_file": "/etc/c/notifications.0.secret_file"}]})"));
  const Json on_all{{"listen", {{"tcp", "0.0.0.0:9007"}}}};
  EXPECT_EQ(standby_config(on_all, setup, "10.0.0.2", false)["listen"], on_all["listen"]);
}

class ControllerJoinTest : public CliTest {
 protected:
  void SetUp() override {
    std::string name = (fs::temp_directory_path() / "join.XXXXXX").string();
    ASSERT_NE(::mkdtemp(name.data()), nullptr);
    folder = name;
  }
  void TearDown() override { fs::remove_all(folder); }
  int join() {
    return run({"controller", "join", "http://127.0.0.1:9007", "--token", "word", "--name", "c2",
                "--address", "127.0.0.2", "--config", folder / "etc/clusterctl.yml", "--state-dir",
                folder / "state", "--socket", folder / "c.sock", "--no-start"});
  }

  fs::path folder;
};

TEST_F(ControllerJoinTest, ItWaitsForItsTurnAndLeavesNothingAfterAFailure) {
  rest.on_problem("POST /v1/controllers/join", 409, "learner_pending", "c3 is joining");
  rest.on("POST /v1/controllers/join", {{"group", Json::object()},
                                        {"config", "ssh: {private_key: /etc/key}"},
                                        {"files", {{"ssh.private_key", "secret"}}}});
  EXPECT_NE(join(), 0);
  EXPECT_THAT(out(), HasSubstr("waiting, because c3 is joining"));
  EXPECT_EQ(rest.requests.size(), 2U);
  EXPECT_EQ(rest.requests.back().headers.at("Authorization"), "Bearer word");
  EXPECT_TRUE(fs::is_empty(folder));
}

TEST_F(ControllerJoinTest, AFormerControllerIsRefusedBeforeTheLeaderIsAsked) {
  ASSERT_TRUE(make_dirs(folder / "state"));
  ASSERT_TRUE(create_file(folder / "state/clusterctl.db", "", 0600));
  EXPECT_EQ(join(), 65);
  EXPECT_THAT(err(), HasSubstr("mv " + (folder / "state").string()));
  EXPECT_TRUE(rest.requests.empty());
}

}  // namespace
}  // namespace clusterctl::cli
