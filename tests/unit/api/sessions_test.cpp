#include "api/sessions.h"

#include <gtest/gtest.h>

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
