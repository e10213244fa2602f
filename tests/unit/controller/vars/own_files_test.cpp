#include "controller/vars/own_files.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "base/yaml.h"
#include "controller/vars/secrets.h"
#include "fakes/temp_dir.h"

namespace clusterctl::controller {
namespace {

class OwnFiles : public testing::Test {
 protected:
  OwnFiles() {
    fs::create_directories(top() / "state" / "pki");
    fs::create_symlink(top() / "state", top() / "link");
    folder_.write("token", "secret");
    auto variables = read_role_variables(SOURCE_DIR "/roles");
    EXPECT_TRUE(variables) << variables.error().line();
    if (variables) types_ = std::move(variables->types);
    guard_own_files({top() / "state", top() / "token", ""}, types_);
  }
  const fs::path& top() const { return folder_.path(); }
  Status set(const std::string& name, const Json& value) const {
    return check_types({{name, value}}, types_, "globals");
  }

  TempDir folder_;
  VariableTypes types_;
};

TEST_F(OwnFiles, AreNotReachedByAnyPath) {
  const std::string here = top().string();
  const std::vector<std::string> paths{
      here + "/token",
      here + "/state",
      here + "/state/pki/etcd/ca.key",
      here + "/link/token",
      here + "/link/../token",
      here + "/none/../token",
      "/../" + here + "/token",
      here.substr(1) + "/token",
      "/proc/self/root" + here + "/token",
      "/dev/fd/../cwd/token",
      "../../../pki/etcd/ca.key",
      "/root/.ssh/id_ed25519",
      "~/token",
      "$HOME/token",
  };
  for (const std::string& path : paths) {
    const auto refused = set("registry_ca_file", path);
    ASSERT_FALSE(refused) << path;
    EXPECT_EQ(refused.error().reason, "bad_value");
    EXPECT_NE(refused.error().message.find("registry_ca_file"), std::string::npos);
    EXPECT_FALSE(refused.error().hint.empty());
  }
  EXPECT_FALSE(set("volplugin_archive", here + "/{version}")) << "the version may be \"token\"";
}

TEST_F(OwnFiles, LeaveAllOthersToTheOperator) {
  const std::string here = top().string();
  const std::vector<std::string> paths{"", "/etc/clusterctl/ca.crt", here + "/tokens",
                                       here + "/state.crt", here + "/ca/../ca.crt"};
  for (const std::string& path : paths) EXPECT_TRUE(set("registry_ca_file", path)) << path;
  EXPECT_TRUE(set("image_archives", Json::array({here, "/srv/images"})));
  EXPECT_TRUE(set("volplugin_archive", here + "/volplugin-{version}.tar.bz2"));
  EXPECT_TRUE(set("volplugin_archive", "https://example.com/{version}/$a.tar.bz2"));
  EXPECT_TRUE(set("etcd_data_dir", here + "/state")) << "a folder of the nodes";
}

TEST_F(OwnFiles, AreGuardedInAVariableThatOnlyTheCatalogMarks) {
  guard_own_files({top() / "state"}, types_, {"etcd_data_dir"});
  EXPECT_FALSE(set("etcd_data_dir", (top() / "state").string()));
}

// The roles' own descriptions say which variables these are.
TEST_F(OwnFiles, AreGuardedInEachVariableThatNamesAFileOfTheControlHost) {
  size_t found = 0;
  for (const auto& role : fs::directory_iterator(SOURCE_DIR "/roles")) {
    const auto document = read_yaml(role.path() / "meta" / "argument_specs.yml");
    ASSERT_TRUE(document) << document.error().line();
    for (const auto& [door, spec] : document->at("argument_specs").items()) {
      const Json options = spec.value("options", Json::object());
      for (const auto& [name, option] : options.items()) {
        const std::string about = dump_json(option.value("description", Json()));
        if (about.find(" on the controller") == std::string::npos) continue;
        const Json path = (top() / "token").string();
        const bool list = option.value("type", "str") == "list";
        EXPECT_FALSE(set(name, list ? Json::array({path}) : path)) << name;
        ++found;
      }
    }
  }
  EXPECT_GE(found, 9U);
}

}  // namespace
}  // namespace clusterctl::controller
