#include "cli/spellings.h"

#include "base/strings.h"
#include "cli/cli_fixture.h"

namespace clusterctl::cli {
namespace {

TEST(Spellings, BecomeWhatTheCommandDeclares) {
  const Tree tree = make_tree();
  Options common;
  std::string server;
  common.value("--server", "ADDRESS", server, "");
  const std::pair<const char*, const char*> cases[] = {
      {"help", "--help"},
      {"--server help help node ls", "--server help node ls --help"},
      {"nodes help label", "nodes label --help"},
      {"node inspect help", "node inspect help"},
      {"node rename n1 n2 -y --dry-run", "node rename n1 n2 --plan"},
      {"-y node decommission --group=g", "node decommission --host-group g --yes"},
      {"node reject n1 --reason -y", "node reject n1 --reason -y"},
      {"node rm -- -y", "node rm -- -y"},
      {"node ls -gservice-worker --label a=b",
       "node ls --filter group=service-worker --selector a=b"},
      {"job ls -g x", "job ls -g x"},
      {"node add n1 -l a=b --port=22", "node add n1 --label a=b --ssh-port 22"},
      {"node commission -l a=b --label c=d", "node commission -l a=b --label c=d"},
      {"inventory import -f hosts.yml", "inventory import hosts.yml"},
      {"service upgrade docker --version 1", "service upgrade docker --version 1"}};
  for (const auto& [typed, meant] : cases) {
    const Respelled out = respell(tree, common, split(typed, ' '));
    EXPECT_EQ(join(out.args, " "), meant);
    EXPECT_FALSE(out.wants_version) << typed;
  }
}

TEST_F(CliTest, VersionNeedsNoDaemon) {
  EXPECT_EQ(run({"--version"}), 0);
  EXPECT_EQ(out(), "clusterctl 0.1.0\n");
  EXPECT_TRUE(rest.requests.empty());
}

TEST_F(CliTest, ManyNamesTakeFewRequests) {
  rest.on("GET /v1/nodes?find=" + client::escape("w[1-3000],m1"),
          {{"nodes", Json::array({node("w1"), node("m1")})}, {"unmatched", Json::array()}});
  EXPECT_EQ(run({"node", "inspect", "w[1:3000],m1", "-q"}), 0);
  EXPECT_EQ(out(), "w1\nm1\n");
  EXPECT_EQ(rest.requests.size(), 1u);
}

TEST_F(CliTest, TheRequestTimeoutIsADuration) {
  env["CLUSTERCTL_REQUEST_TIMEOUT"] = "2 minutes";
  run({"status"});
  EXPECT_EQ(settings.request_timeout, std::chrono::minutes(2));
  run({"status", "--request-timeout", "500ms"});
  EXPECT_EQ(settings.request_timeout, std::chrono::milliseconds(500));
}

}  // namespace
}  // namespace clusterctl::cli
