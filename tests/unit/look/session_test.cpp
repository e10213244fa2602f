#include "look/session.h"

#include <gmock/gmock.h>

#include <thread>

#include "base/json.h"
#include "base/strings.h"
#include "fakes/fleet_builder.h"
#include "fakes/temp_dir.h"
#include "look/login.h"
#include "look/program.h"

namespace clusterctl::look {
namespace {

using testing::Contains;

// A shell takes the place of ssh.
Result<std::string> ask_shell(const std::string& script, const std::string& opening = "",
                              std::chrono::milliseconds limit = std::chrono::seconds(60)) {
  ProcessSpec spec;
  spec.argv = {"sh", "-c", script};
  return (*Session::open(spec, opening))->ask("request", limit, {});
}

TEST(LookSession, TheAnswerIsFoundAmongOtherLinesAfterALongOpening) {
  EXPECT_EQ(ask_shell("echo welcome; echo noise >&2; echo clusterctl-look $(head -n 2 | wc -c)",
                      std::string(1 << 20, 'x') + "\n"),
            std::to_string((1 << 20) + 9));
}

TEST(LookSession, ARingBetweenTwoRequestsIsHeardOnce) {
  ProcessSpec spec;
  spec.argv = {"sh", "-c", "read r; echo clusterctl-look 1; echo clusterctl-ring; read r"};
  const auto session = Session::open(spec, "");
  ASSERT_EQ((*session)->ask("request", std::chrono::seconds(60), {}), "1");
  for (int tries = 0; !(*session)->has_rung(); ++tries) {
    ASSERT_LT(tries, 6000);
    std::this_thread::sleep_for(std::chrono::milliseconds(10));
  }
  EXPECT_FALSE((*session)->has_rung());
}

TEST(LookSession, ARefusalIsToldFromSilence) {
  const Error refused =
      ask_shell("echo banner >&2; echo 'sudo: a password is required' >&2").error();
  EXPECT_EQ(refused.message, "sudo: a password is required");
  EXPECT_NE(refused.reason, kNoConnection);
  EXPECT_EQ(ask_shell("echo 'ssh: connect to host x port 22: No route to host' >&2").error().reason,
            kNoConnection);
  EXPECT_EQ(ask_shell("sleep 600", "", std::chrono::milliseconds(10)).error().reason,
            kNoConnection);
}

TEST(LookSession, AnEndlessAnswerIsCutOff) {
  EXPECT_EQ(ask_shell("cat /dev/zero").error().code, Code::kTooLarge);
}

TEST(LookLogin, TheCommandUsesThePinnedKeyAndSudo) {
  const TempDir dir;
  Settings settings;
  settings.known_hosts = dir.path() / "known";
  fleet::Node node = fleet::make_node("w1", 7);
  node.spec.ssh.host_key =
      "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIOMqqnkVzrm0SdG6UOoqKLsabgH5C9okWi0dh2l9GKJl";
  const auto command = ssh_command(node, {"admin", "/key", "/opt/my python"}, settings);
  ASSERT_TRUE(command) << command.error().line();
  EXPECT_THAT(command->argv, Contains("StrictHostKeyChecking=yes"));
  EXPECT_THAT(command->argv.back(), testing::StartsWith("sudo -H -n '/opt/my python' -I"));
  EXPECT_EQ(read_file(settings.known_hosts / node.id),
            node.id + " " + node.spec.ssh.host_key + "\n");
  node.spec.addr = "-oProxyCommand=x";
  EXPECT_FALSE(ssh_command(node, {"admin", "", ""}, settings));
}

TEST(LookProgram, ANodeGetsTheFilesOfItsServicesWithTheirImports) {
  const auto program = Program::read(SOURCE_DIR "/playbooks");
  ASSERT_TRUE(program) << program.error().line();
  const auto lines = split(program->opening({"base", "docker", "an-operators-own"}), '\n', true);
  ASSERT_EQ(lines.size(), 2U);
  const Json files = Json::parse(lines[1]);
  EXPECT_TRUE(files.contains("docker_look") && files.contains("clusterctl_engine"));
  EXPECT_FALSE(files.contains("etcd_look"));
  EXPECT_FALSE(Program::read(SOURCE_DIR "/docs"));
}

}  // namespace
}  // namespace clusterctl::look
