#include "lead/etcd_version.h"

#include <gtest/gtest.h>

namespace clusterctl::lead {
namespace {

TEST(EtcdVersion, AGroupTakesTheSameOrTheNextMinorVersion) {
  EXPECT_TRUE(check_etcd_version("3.4.10", "3.4.23"));
  EXPECT_TRUE(check_etcd_version("3.5.16", "3.4.23"));
  EXPECT_TRUE(check_etcd_version("", "3.5.16"));
  EXPECT_EQ(check_etcd_version("3.4.23", "3.5.16").error().hint,
            "install etcd 3.5 or 3.6 on this controller");
  EXPECT_FALSE(check_etcd_version("3.6.5", "3.4.23"));
}

TEST(EtcdVersion, ANewMinorVersionWaitsForTheReleaseThatPreparesIt) {
  EXPECT_EQ(check_etcd_version("3.6.5", "3.5.16").error().hint,
            "first run etcd 3.5.26 on all controllers");
  EXPECT_TRUE(check_etcd_version("3.6.5", "3.5.26"));
  EXPECT_TRUE(check_etcd_version("3.6.5", "3.6.1"));
  EXPECT_FALSE(check_etcd_version("3.7.0", "3.6.5"));
}

TEST(EtcdVersion, EachVersionGetsTheSettingForPeersUnderItsOwnName) {
  for (const char* version : {"", "3.4.23", "3.5.30"})
    EXPECT_EQ(any_source_variable(version),
              "ETCD_EXPERIMENTAL_PEER_SKIP_CLIENT_SAN_VERIFICATION=true");
  for (const char* version : {"3.6.0", "3.7.1"})
    EXPECT_EQ(any_source_variable(version), "ETCD_PEER_SKIP_CLIENT_SAN_VERIFICATION=true");
}

}  // namespace
}  // namespace clusterctl::lead
