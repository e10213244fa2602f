#include "api/sessions.h"

#include <gtest/gtest.h>

#include "access/pass.h"

namespace clusterctl::api {
namespace {

TEST(Sessions, ACodeLastsThirtySeconds) {
  Sessions sessions;
  const auto works_after = [&](int seconds) {
    const auto code = sessions.make_code({"uid:0"}, Time{});
    return sessions.take_code(code->text, Time{std::chrono::seconds(seconds)}).has_value();
  };
  EXPECT_TRUE(works_after(29));
  EXPECT_FALSE(works_after(30));
}

TEST(Sessions, ASessionLastsTwelveHours) {
  Sessions sessions;
  const std::string id = Sessions::id_of(sessions.open({"uid:0"}, Time{})->text);
  EXPECT_TRUE(sessions.find(id, Time{std::chrono::hours(11)}));
  EXPECT_FALSE(sessions.find(id, Time{std::chrono::hours(12)}));
}

class SessionPassTest : public testing::Test {
 protected:
  SessionPassTest() {
    former_.use_group("secret", "own");
    next_.use_group("secret", "own");
  }
  static Time minute(int n) { return Time{std::chrono::minutes(n)}; }
  Sessions former_, next_;
};

TEST_F(SessionPassTest, CarriesTheRightsAndTheEndOnceToAnotherLeader) {
  const std::string pass = former_.make_pass({"token:ann", true, "id", true, minute(60)}, Time{});
  EXPECT_FALSE(former_.take_code(pass, Time{}));
  const auto caller = next_.take_code(pass, minute(4));
  ASSERT_TRUE(caller);
  EXPECT_EQ(caller->name, "token:ann");
  EXPECT_EQ(caller->token, "id");
  EXPECT_TRUE(caller->named_token && caller->read_only);
  EXPECT_EQ(next_.open(*caller, minute(4))->expires, minute(60));
  EXPECT_FALSE(next_.take_code(pass, minute(4)));
}

TEST_F(SessionPassTest, EndsByTimeWithItsSessionAndWithTheDaemonsToken) {
  EXPECT_FALSE(next_.take_code(former_.make_pass({"uid:0"}, Time{}), minute(5)));
  EXPECT_FALSE(next_.take_code(former_.make_pass({"uid:0", false, "", false, minute(1)}, Time{}),
                               minute(1)));
  const auto caller = next_.take_code(former_.make_pass({"token"}, Time{}), Time{});
  EXPECT_TRUE(caller && !caller->named_token);
  next_.use_group("secret", "changed");
  EXPECT_FALSE(next_.take_code(former_.make_pass({"token"}, minute(1)), minute(1)));
}

TEST_F(SessionPassTest, NeedsAGroupAndItsOwnKind) {
  Sessions single;
  EXPECT_EQ(single.make_pass({"uid:0"}, Time{}), "");
  EXPECT_FALSE(single.take_code(former_.make_pass({"uid:0"}, Time{}), Time{}));
  const access::Pass standby{access::Pass::Kind::kController, "b", "b", minute(1)};
  EXPECT_FALSE(next_.take_code(access::sign_pass(standby, "secret"), Time{}));
}

TEST(Sessions, ACallerDisplacesOnlyItsOwnOldest) {
  Sessions sessions;
  Time now{};
  const auto open = [&](const char* name) {
    now += std::chrono::seconds(1);
    return Sessions::id_of(sessions.open({name}, now)->text);
  };
  const std::string other = open("token:ann"), first = open("token:bob"),
                    second = open("token:bob");
  for (size_t i = 1; i < Sessions::kMaxPerCaller; ++i) open("token:bob");
  EXPECT_TRUE(sessions.find(other, now));
  EXPECT_FALSE(sessions.find(first, now));
  EXPECT_TRUE(sessions.find(second, now));
}

}  // namespace
}  // namespace clusterctl::api
