// The scheduler commits many times with one Edit, so no change may leak into the next commit.
#include "controller/state/edit.h"

#include "controller/fixture.h"
#include "controller/state/core.h"

namespace clusterctl::controller {
namespace {

class EditTest : public ControllerTest {};

TEST_F(EditTest, AChangeWithoutACommitIsDropped) {
  {
    Edit edit(c().core(), kTester);
    edit.change.globals = Json{{"a", 1}};
  }
  Edit edit(c().core(), kTester);
  ASSERT_TRUE(edit.commit());
  EXPECT_FALSE(edit.fleet()->globals.contains("a"));
}

TEST_F(EditTest, ACommitIsVisibleAndIsNotRepeated) {
  Edit edit(c().core(), kTester);
  edit.change.globals = Json{{"a", 1}};
  ASSERT_TRUE(edit.commit());
  const uint64_t revision = edit.state()->globals_revision;
  ASSERT_TRUE(edit.commit());
  EXPECT_TRUE(edit.fleet()->globals.contains("a"));
  EXPECT_EQ(edit.state()->globals_revision, revision);
}

TEST_F(EditTest, APersonIsTheAuthorOfEveryCommit) {
  add("n1", "10.0.0.1", "");
  Edit edit(c().core(), Caller::person("uid:7", "a repair"));
  for (const int value : {1, 2}) {
    edit.change.globals = Json{{"a", value}};
    edit.change.add_event("node.updated", "n1", "", std::to_string(value));
    ASSERT_TRUE(edit.commit());
    EXPECT_EQ(edit.state()->revisions.rbegin()->second->by, "uid:7");
    const HistoryEntry entry = edit.state()->history.at(node("n1").id).back();
    EXPECT_EQ(entry.message, std::to_string(value));
    EXPECT_EQ(entry.by, "uid:7");
    EXPECT_EQ(entry.reason, "a repair");
  }
}

TEST_F(EditTest, AHostKeyThatTheDaemonLearnsMakesNoRevision) {
  add("n1", "10.0.0.1", "");
  Edit edit(c().core(), Caller::daemon("prober"));
  const size_t revisions = edit.state()->revisions.size();
  fleet::Node seen = node("n1");
  seen.spec.ssh.host_key = "ssh-ed25519 AAAA";
  edit.change.nodes[seen.id] = seen;
  ASSERT_TRUE(edit.commit());
  EXPECT_EQ(edit.caller().name(), "prober");
  EXPECT_EQ(edit.state()->revisions.size(), revisions);
}

TEST_F(EditTest, ARefusedChangeIsDropped) {
  settings_.trial = true;
  restart();
  Edit edit(c().core(), kTester);
  edit.change.globals = Json{{"a", 1}};
  EXPECT_FALSE(edit.commit());
  EXPECT_FALSE(edit.change.globals);
}

}  // namespace
}  // namespace clusterctl::controller
