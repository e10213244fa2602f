#include "api/certificate_keeper.h"

#include <gtest/gtest.h>

#include "fakes/fake_clock.h"
#include "fakes/test_tls.h"

namespace clusterctl::api {
namespace {

TEST(CertificateKeeper, GivesWhatIsNewAndKeepsTheOldOneInTrouble) {
  FakeClock clock;
  const TestAuthority authority = TestAuthority::make();
  const auto identity = [&] {
    const TestIdentity made = authority.issue({"a"}, std::chrono::hours(-1), std::chrono::hours(1));
    return access::ServerIdentity{made.chain, made.key, "", {}, {}};
  };
  Result<access::ServerIdentity> next = identity();
  int asked = 0;
  CertificateKeeper keeper(
      [&](Time now) {
        EXPECT_EQ(now, clock.now());
        ++asked;
        return next;
      },
      clock);
  ASSERT_TRUE(keeper.open());
  const std::string first = keeper.current().chain;
  keeper.refresh();
  EXPECT_EQ(keeper.current().chain, first);
  next = fail(Code::kInvalid, "expired", "it has expired");
  keeper.refresh();
  EXPECT_EQ(keeper.current().chain, first);
  next = identity();
  next->key = test_identity().key;
  keeper.refresh();
  EXPECT_EQ(keeper.current().chain, first);
  EXPECT_EQ(keeper.trouble()->reason, "bad_certificate");
  next = identity();
  next->trouble = Error{Code::kInvalid, "expired", "it has expired", "", {}};
  keeper.refresh();
  EXPECT_EQ(keeper.current().chain, first) << "the old one is no worse";
  EXPECT_EQ(keeper.trouble()->reason, "expired");
  next = identity();
  keeper.refresh();
  EXPECT_EQ(keeper.current().chain, next->chain);
  EXPECT_FALSE(keeper.trouble());
  EXPECT_EQ(asked, 6);
  keeper.start();
  keeper.stop();
}

}  // namespace
}  // namespace clusterctl::api
