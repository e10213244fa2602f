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

TEST(Member, ADamagedFieldOfItsFileIsNamed) {
  const TempDir state;
  ASSERT_TRUE(found_group(state.path(), {"", "c1", "127.0.0.1"}, SystemClock().now()));
  const fs::path file = group_dir(state.path()) / "member.json";
  const Json sound = parse_json(read_file(file).value(), "it").value();
  for (const auto& [key, value] : sound.items()) {
    Json damaged = sound;
    damaged[key] = 7.5;
    ASSERT_TRUE(write_file_atomic(file, dump_json(damaged), 0600));
    const auto read = read_member(state.path());
    ASSERT_FALSE(read) << key;
    EXPECT_NE(read.error().message.find('"' + key + '"'), std::string::npos) << read.error().line();
  }
}

}  // namespace
}  // namespace clusterctl::lead
