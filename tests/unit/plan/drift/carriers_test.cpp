#include "plan/drift/carriers.h"

#include <gtest/gtest.h>

namespace clusterctl::plan {
namespace {

TEST(Carriers, ANewAddressChangesTheKnownNodesAndANewLabelDoesNot) {
  const fleet::Node before;
  fleet::Node after = before;
  after.spec.labels["rack"] = "r1";
  EXPECT_TRUE(is_known_alike(before, after));
  after.spec.addr = "192.0.2.1";
  EXPECT_FALSE(is_known_alike(before, after));
}

}  // namespace
}  // namespace clusterctl::plan
