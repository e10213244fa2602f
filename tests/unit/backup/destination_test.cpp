#include "backup/destination.h"

#include <fcntl.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/stat.h>

#include <thread>

#include "backup/s3_destination.h"
#include "fakes/temp_dir.h"

namespace clusterctl::backup {
namespace {

TEST(Destination, BadSettingsAreRefusedWithoutTheirText) {
  for (const char* url : {"backups", "s3://bucket", "https://host", "https://id:hunter2@host/b",
                          "https://host/b?hunter2", "https://host/b/../c", "/mnt/a\nb", "/mnt"}) {
    const auto opened = open_destination({url, "", "id", "hunter2"});
    ASSERT_FALSE(opened) << url;
    EXPECT_EQ(opened.error().reason, "bad_destination");
    EXPECT_THAT(opened.error().line(), testing::Not(testing::HasSubstr("hunter2")));
  }
  EXPECT_TRUE(open_destination({"https://[::1]:9000/b/c.d/", "", "id", "a/b+c="}));
}

// A pipe without a writer blocks as a share does whose server is gone.
TEST(Destination, AFolderThatHangsIsGivenUpAndWorksAgainAfterwards) {
  const TempDir dir;
  ASSERT_EQ(::mkfifo((dir.path() / "stuck").c_str(), 0600), 0);
  DestinationSettings settings{dir.path().string()};
  settings.patience = std::chrono::milliseconds(300);
  const auto there = open_destination(settings).value();
  const Status got = there->get("stuck", dir.path() / "copy");
  ASSERT_FALSE(got);
  EXPECT_THAT(got.error().message, testing::HasSubstr("has not answered"));
  EXPECT_FALSE(there->list("")) << "no second call begins while the first one hangs";
  EXPECT_TRUE(Fd(::open((dir.path() / "stuck").c_str(), O_WRONLY)).valid());
  while (!there->list("")) std::this_thread::yield();
}

TEST(Destination, AListingOfS3KeepsOnlyPlainNamesBelowItsPrefix) {
  Listing listing;
  const auto next = read_s3_listing(
      "<ListBucketResult><Prefix>a/</Prefix><IsTruncated>true</IsTruncated>"
      "<NextContinuationToken>x=</NextContinuationToken>"
      "<Contents><Key>a/one</Key><Size>7</Size></Contents>"
      "<Contents><Key>a/../two</Key><Size>1</Size></Contents>"
      "<Contents><Key>b/three</Key><Size>1</Size></Contents>"
      "<CommonPrefixes><Prefix>a/four/</Prefix></CommonPrefixes></ListBucketResult>",
      "a/", listing);
  EXPECT_EQ(next.value_or(""), "x=");
  EXPECT_THAT(listing.files, testing::ElementsAre(testing::Pair("one", 7U)));
  EXPECT_THAT(listing.folders, testing::ElementsAre("four"));
  EXPECT_FALSE(read_s3_listing("<html>Sign in</html>", "", listing));
}

}  // namespace
}  // namespace clusterctl::backup
