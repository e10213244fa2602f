#include "lead/member.h"

#include <gtest/gtest.h>

#include "fakes/temp_dir.h"

namespace clusterctl::lead {
namespace {

TEST(Member, FoundingAndLeavingAGroupKeepTheOperatorsCopiesOfItsFolder) {
  const TempDir state;
  for (const char* copy : {"group.old", "group.new"}) ASSERT_TRUE(make_dirs(state.path() / copy));
  ASSERT_TRUE(found_group(state.path(), {"", "c1", "127.0.0.1"}, SystemClock().now()));
  EXPECT_EQ(read_member(state.path()).value().value().contact.name, "c1");
  ASSERT_TRUE(remove_member(state.path()));
  EXPECT_FALSE(read_member(state.path()).value());
  EXPECT_TRUE(fs::exists(state.path() / "group.old"));
  EXPECT_TRUE(fs::exists(state.path() / "group.new"));
}

}  // namespace
}  // namespace clusterctl::lead
