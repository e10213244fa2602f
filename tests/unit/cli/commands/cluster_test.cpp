#include <stdlib.h>

#include "base/files.h"
#include "cli/cli_fixture.h"

namespace clusterctl::cli {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

TEST_F(CliTest, GlobalGet) {
  rest.on("GET /v1/globals", Json::parse(R"({"vars":{"b":"x","a":{"k":[1]}},"revision":3})"));
  EXPECT_EQ(run({"global", "get"}), 0);
  EXPECT_EQ(out(), "NAME  VALUE\na     {\"k\":[1]}\nb     \"x\"\n");
  EXPECT_EQ(run({"global", "get", "-o", "yaml"}), 0);
  EXPECT_EQ(out(), "a:\n  k:\n    - 1\nb: x\n");
  EXPECT_EQ(run({"global", "get", "missing"}), 65);
}

TEST_F(CliTest, GlobalSet) {
  EXPECT_EQ(run({"global", "set"}), 64);
  EXPECT_EQ(run({"global", "set", "-e", "{}"}), 64);
  EXPECT_EQ(run({"global", "set", "-e", "[]"}), 64);
  EXPECT_EQ(run({"global", "set", "a=1", "--merge", "--replace"}), 64);
  EXPECT_EQ(run({"global", "set", "a=1", "--clear"}), 64);
  EXPECT_THAT(rest.requests, IsEmpty());
  rest.on("PATCH /v1/globals",
          Json::parse(R"({"vars":{"a":1},"warnings":[{"code":"unknown_variable",
      "message":"no role knows the variable \"a\"","hint":"did you mean \"b\"?"}]})"));
  rest.on("PUT /v1/globals", Json::parse(R"({"vars":{}})"));
  EXPECT_EQ(run({"global", "set", "a=1", "old-", "--extra-vars", R"({"o":{"y":{"n":2}}})"}), 0);
  EXPECT_EQ(rest.body("PATCH", "/v1/globals"),
            Json::parse(R"({"vars":{"a":1,"old":null,"o":{"y":{"n":2}}}})"));
  EXPECT_EQ(err(), "warning: no role knows the variable \"a\"; did you mean \"b\"?\n");
  EXPECT_EQ(run({"global", "set", "a=1", "--replace"}), 0);
  EXPECT_EQ(rest.body("PUT", "/v1/globals"), Json::parse(R"({"vars":{"a":1}})"));
  EXPECT_EQ(run({"global", "set", "--clear"}), 0);
  EXPECT_EQ(rest.body("PUT", "/v1/globals"), Json::parse(R"({"vars":{}})"));
}

TEST_F(CliTest, VersionOfBothSides) {
  rest.on("GET /v1/version",
          Json::parse(R"({"version":"0.1.0","api":1,"ansible":"2.14.3","playbooks":"abc"})"));
  EXPECT_EQ(run({"version"}), 0);
  EXPECT_EQ(
      out(),
      "client:    0.1.0\ndaemon:    0.1.0\napi:       1\nansible:   2.14.3\nplaybooks: abc\n");
  EXPECT_EQ(err(), "");
  rest.answers.clear();
  rest.on("GET /v1/version", Json::parse(R"({"version":"0.2.0","api":2})"));
  EXPECT_EQ(run({"version"}), 0);
  EXPECT_EQ(err(), "warning: this program speaks API 1, the daemon 2\n");
  rest.answers.clear();
  rest.on_lost("GET /v1/version", "unreachable");
  EXPECT_EQ(run({"version"}), 69);
  EXPECT_EQ(out(), "client:    0.1.0\n");
}

TEST_F(CliTest, DynamicInventory) {
  rest.on("GET /v1/inventory", Json::parse(R"({"_meta":{"hostvars":{"n1":{"a":1}}}})"));
  EXPECT_EQ(run({"inventory", "--list"}), 0);
  EXPECT_EQ(Json::parse(out())["_meta"]["hostvars"]["n1"]["a"], 1);
  EXPECT_EQ(run({"inventory", "--host", "n1"}), 0);
  EXPECT_EQ(Json::parse(out()), (Json{{"a", 1}}));
  EXPECT_EQ(run({"inventory", "--host", "nx"}), 65);
  EXPECT_EQ(run({"inventory"}), 64);
  EXPECT_EQ(run({"inventory", "--list", "--host", "n1"}), 64);
}

TEST_F(CliTest, Completion) {
  for (const char* shell : {"bash", "zsh", "fish"}) {
    EXPECT_EQ(run({"completion", shell}), 0);
    EXPECT_THAT(out(), HasSubstr("__complete"));
  }
  EXPECT_EQ(run({"completion", "tcsh"}), 64);
}

class ImportTest : public CliTest {
 protected:
  ImportTest() {
    char path[] = "/tmp/clusterctl_import_XXXXXX";
    dir = mkdtemp(path);
    write(
        "all: {vars: {service_vip: 10.0.0.9}, children: {service-master: {hosts: {n1: "
        "{ansible_host: 10.0.0.1, x: {a: 1}}, "
        "n2: {ansible_host: 10.0.0.2}}}}}");
    rest.on("GET /v1/cluster",
            Json::parse(R"({"name":"c","host_groups":["service-master","service-worker"]})"));
  }
  ~ImportTest() override { fs::remove_all(dir); }
  void write(const std::string& yaml) { EXPECT_TRUE(write_file_atomic(dir + "/hosts.yml", yaml)); }
  void answer() {
    rest.on(route,
            Json::parse(R"({"nodes":[{"name":"n1","result":"updated","fields":["addr","vars"]},
        {"name":"n2","result":"created","fields":[]}],"globals":["service_vip"],"dry_run":false})"));
  }
  const std::string route = "POST /v1/inventory/import";
  std::string dir;
};

TEST_F(ImportTest, OneRequestCarriesNodesAndGlobals) {
  answer();
  EXPECT_EQ(run({"inventory", "import", dir + "/hosts.yml"}), 0);
  EXPECT_EQ(out(),
            "n1: updated (addr, vars)\nn2: created\nglobals: service_vip\n1 created, 1 updated, 0 "
            "unchanged\n"
            "next: clusterctl discover " +
                dir +
                "/hosts.yml --user USER gives the controller its login, and node commission "
                "installs the services\n");
  EXPECT_EQ(rest.seen().back(), route);
  const Json body = rest.body("POST", "/v1/inventory/import");
  EXPECT_EQ(
      body["nodes"][1],
      Json::parse(R"({"name":"n2","spec":{"addr":"10.0.0.2","host_group":"service-master"}})"));
  EXPECT_EQ(body["globals"], Json::parse(R"({"service_vip":"10.0.0.9"})"));
}

TEST_F(ImportTest, AFileWithMistakesIsNotSent) {
  write("service-master: {hosts: {\"a\\nb\": , n1: {ansible_port: x}}}");
  EXPECT_EQ(run({"inventory", "import", dir}), 65);
  EXPECT_THAT(err(), HasSubstr("a b: \"a b\" is not a valid node name"));
  EXPECT_THAT(rest.seen(), testing::Not(testing::Contains(route)));
}

TEST_F(ImportTest, HostGroupsComeFromTheDaemon) {
  write("storage: {hosts: {s1: }}");
  rest.answers["GET /v1/cluster"].clear();
  rest.on("GET /v1/cluster", Json::parse(R"({"host_groups":["storage"]})"));
  answer();
  EXPECT_EQ(run({"inventory", "import", dir}), 0);
  EXPECT_EQ(rest.body("POST", "/v1/inventory/import")["nodes"][0]["spec"]["host_group"], "storage");
}

}  // namespace
}  // namespace clusterctl::cli
