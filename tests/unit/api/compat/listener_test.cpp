// These tests cover the address of contiv's listener, its routes, and the phrases of refusals.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "api/compat/compat.h"
#include "api/compat/listen_address.h"
#include "api/compat/phrases.h"
#include "api/compat/views.h"

namespace clusterctl::api {
namespace {

// Returns the address that is read, or the message of the refusal.
std::string listen_result(const Json& value, const compat::ListenAddress& tcp = {}) {
  const auto address = compat::read_listen_address(value, tcp);
  return address ? address->host + " " + std::to_string(address->port) : address.error().message;
}

TEST(CompatListen, TakesLoopbackInEachSpelling) {
  for (const Json& value : {Json("127.0.0.1:9008"), Json("LocalHost:9008"), Json("9008"),
                            Json(9008), Json("[::ffff:127.0.0.1]:9008")})
    EXPECT_EQ(listen_result(value), "127.0.0.1 9008") << value;
  EXPECT_EQ(listen_result("[0:0::1]:0"), "::1 0");
  EXPECT_EQ(listen_result(nullptr), " 0");
  EXPECT_EQ(listen_result(""), " 0");
}

TEST(CompatListen, RefusesEverythingElse) {
  for (const char* text : {"0.0.0.0:1", "[::]:1", "192.0.2.1:1", "127.example.com:1",
                           "a.localhost:1", "http://127.0.0.1:1"})
    EXPECT_THAT(listen_result(text), testing::HasSubstr("must be a loopback address")) << text;
  for (const Json& value : {Json("127.0.0.1"), Json(":9008"), Json("127.0.0.1:65536"), Json(-1),
                            Json(true), Json::array({9008})})
    EXPECT_THAT(listen_result(value), testing::HasSubstr("must be ADDRESS:PORT")) << value;
}

TEST(CompatListen, CollidesOnlyWithAListenerThatHoldsTheAddress) {
  for (const char* host : {"0.0.0.0", "127.0.0.1", "localhost"})
    EXPECT_THAT(listen_result(9007, {host, 9007}), testing::HasSubstr("both use port 9007"));
  EXPECT_THAT(listen_result("[::1]:9007", {"::", 9007}), testing::HasSubstr("both use port"));
  for (const char* host : {"192.0.2.1", "127.0.0.2", "::"})
    EXPECT_EQ(listen_result(9007, {host, 9007}), "127.0.0.1 9007") << host;
  EXPECT_EQ(listen_result(0, {"0.0.0.0", 0}), "127.0.0.1 0");
}

TEST(CompatFront, OwnsItsRoutesAlsoWithPercentEscapes) {
  EXPECT_TRUE(compat::owns("/%69nfo/nodes"));
  for (const char* other : {"/%761/nodes", "/%", "/info%2Fnodes"})
    EXPECT_FALSE(compat::owns(other)) << other;
}

TEST(CompatPhrases, FollowTheCodesOfThePlanner) {
  const auto message = [](const char* code) {
    const Error error{Code::kConflict, "x", "why", "", {{"x", "a", "", ""}, {code, "b", "", "n1"}}};
    return compat::with_phrase_of_code(error).problems.front().message;
  };
  EXPECT_THAT(message("busy"), testing::StartsWith("there is already an active job, "));
  EXPECT_THAT(message("unreachable"), testing::EndsWith("Non-discovered nodes: [n1] Reason: a"));
  EXPECT_EQ(message("transition"), "failed to update n1's state in inventory, Error: a");
  EXPECT_EQ(message("budget"), "a");
  const Error unrelated{Code::kInvalid, "bad_variable", "why", "", {}};
  EXPECT_EQ(compat::with_phrase_of_missing_manager(unrelated, "commission").message, "why");
}

TEST(CompatPhrases, BeginTheErrorOfACancelledJob) {
  job::Job ended;
  ended.error = "why";
  ended.state = job::State::kFailed;
  EXPECT_EQ(compat::job_error(ended), "why");
  ended.state = job::State::kCancelled;
  EXPECT_EQ(compat::job_error(ended), "job was cancelled: why");
}

}  // namespace
}  // namespace clusterctl::api
