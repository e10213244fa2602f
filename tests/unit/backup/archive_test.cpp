#include "backup/archive.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "backup/cluster_archive.h"
#include "backup/contents.h"
#include "fakes/temp_dir.h"

namespace clusterctl::backup {
namespace {

// Packs empty members with these names behind a manifest, and unpacks them again.
Result<Json> unpack_names(const std::vector<std::string>& names) {
  const TempDir dir;
  auto out = ArchiveWriter::create(dir.path() / "archive", Time{}).value();
  EXPECT_TRUE(out.add(kClusterManifest, "{}"));
  for (const std::string& name : names) EXPECT_TRUE(out.add(name, ""));
  EXPECT_TRUE(out.finish());
  fs::create_directory(dir.path() / "out");
  return unpack_cluster_archive(dir.path() / "archive", {}, dir.path() / "out");
}

TEST(Archive, MembersThatClashAreDamage) {
  using Names = std::vector<std::string>;
  for (const Names& names : {Names{kClusterManifest}, Names{"a/b", "a/b"}, Names{"a", "a/b/c"},
                             Names{"a/b/c", "a/b-", "a/b"}}) {
    const auto unpacked = unpack_names(names);
    ASSERT_FALSE(unpacked) << names[0];
    EXPECT_EQ(unpacked.error().reason, "damaged");
    EXPECT_THAT(unpacked.error().message, testing::HasSubstr("clashes"));
  }
  EXPECT_TRUE(unpack_names({"a/b", "a/bc", "a/b.pub", "ab/c"}));
}

TEST(Archive, ANameNeedNotBeUtf8ButHasNoControlCharacter) {
  EXPECT_TRUE(unpack_names({"etcd/z\xfcrich"}));
  EXPECT_TRUE(is_member_name("state/pki/z\xfcrich"));
  EXPECT_FALSE(unpack_names({"etcd/a\nb"}));
  EXPECT_FALSE(is_member_name("state/pki/a\xc2\x9b"));
}

}  // namespace
}  // namespace clusterctl::backup
