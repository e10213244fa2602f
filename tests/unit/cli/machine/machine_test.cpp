// What the command line knows of the machine that it runs on.
#include "cli/cli_fixture.h"
#include "cli/controller_url.h"
#include "cli/machine/membership.h"
#include "fakes/temp_dir.h"

namespace clusterctl::cli {
namespace {

using testing::AllOf;
using testing::HasSubstr;
using testing::Not;

class MachineTest : public CliTest {
 protected:
  void SetUp() override { root = dir.path(); }
  std::string hint_without_daemon(std::vector<std::string> args) {
    rest.on_lost("GET /v1/nodes", "unreachable");
    EXPECT_EQ(run(std::move(args)), 69);
    return err();
  }
  std::string url(const std::string& server, const std::string& listen) const {
    return url_for_machines(server, dir.write("c.yml", "listen:\n  unix: /run/c.sock\n" + listen));
  }

  TempDir dir;
};

TEST_F(MachineTest, ANodeWithoutADaemonNamesItsController) {
  EXPECT_THAT(hint_without_daemon({"node", "ls"}), Not(HasSubstr("this machine is node")));
  const Membership m{"https://c1:9007", "",           "c", "lab", "n2", "id",
                     "secret",          "clusterctl", "",  {},    ""};
  ASSERT_TRUE(write_membership(dir.path(), m));
  EXPECT_THAT(hint_without_daemon({"node", "ls"}),
              HasSubstr("hint: this machine is node n2 of the controller at https://c1:9007: run "
                        "the command there, or add --server https://c1:9007"));
  EXPECT_THAT(hint_without_daemon({"--server", "https://c2:9007", "node", "ls"}),
              Not(HasSubstr("this machine is node")));
}

TEST_F(MachineTest, ANewJoinTokenComesWithTheWholeLine) {
  const Json made{{"token", "CCTJ-1-x"}, {"uses", 1}, {"expires", "2026-12-01T00:00:00Z"}};
  rest.name = "https://c1:9007";
  rest.on("POST /v1/join-tokens", made, 201);
  EXPECT_EQ(run({"cluster", "token", "create", "--join"}), 0);
  EXPECT_EQ(out(),
            "CCTJ-1-x\nnext: on the new machine: clusterctl cluster join https://c1:9007 --token "
            "CCTJ-1-x\n");
}

TEST_F(MachineTest, OtherMachinesReachAControllerByItsListener) {
  EXPECT_EQ(url("https://c1:9007", ""), "https://c1:9007");
  EXPECT_EQ(url("unix:/run/c.sock", "  tcp: 10.0.0.1:9007\n"), "https://10.0.0.1:9007");
  EXPECT_THAT(url("unix:/run/c.sock", "  tcp: 0.0.0.0:9007\n"), Not(HasSubstr("0.0.0.0")));
  EXPECT_THAT(url("https://127.0.0.1:9007", "  tcp: 0.0.0.0:9007\n"),
              AllOf(HasSubstr(":9007"), Not(HasSubstr("127.0.0.1"))));
  EXPECT_EQ(url("https://127.0.0.1:9008", "  tcp: 0.0.0.0:9007\n"), "");
  // Nobody else reaches these, or another daemon is asked.
  EXPECT_EQ(url("unix:/run/c.sock", "  tcp: 127.0.0.1:9007\n"), "");
  EXPECT_EQ(url("unix:/run/c.sock", ""), "");
  EXPECT_EQ(url("unix:/run/other.sock", "  tcp: 10.0.0.1:9007\n"), "");
  EXPECT_EQ(url("https://127.0.0.1:9007", "  tcp: 10.0.0.1:9007\n"), "");
  EXPECT_EQ(url_for_machines("unix:/run/c.sock", dir.path() / "none.yml"), "");
}

}  // namespace
}  // namespace clusterctl::cli
