// A standby hands out passes, and the leader gives their holders the rights of their kind.
#include "access/pass.h"

#include <gmock/gmock.h>

#include "api/service.h"
#include "api/standby.h"
#include "base/group_mark.h"
#include "base/mask.h"
#include "fakes/fake_clock.h"
#include "fakes/temp_dir.h"

namespace clusterctl::api {
namespace {

using access::Pass;

class PassTest : public testing::Test {
 protected:
  PassTest() {
    leader_.token = std::string(32, 'o');
    leader_.clock = &clock_;
    leader_.group_secret = facts_.secret;
    const auto name = [](const Request& r) -> Result<Response> {
      return Response::text(r.identity.name + bearer_of(r).value_or("").substr(0, 4));
    };
    router_.get("/read", Right::kRead, name);
    router_.get("/manage", Right::kManageControllers, name);
    router_.get("/copy", Right::kCopyState, name);
    router_.get("/public", Right::kPublic, name);
    router_.get("/healthz", Right::kPublic, name);
  }

  static Request remote(const std::string& bearer, const std::string& target) {
    Request request;
    request.method = "GET";
    request.target = target;
    request.peer.transport = http::Transport::kTcp;
    request.headers.add("Host", "localhost");
    request.headers.add("Authorization", "Bearer " + bearer);
    return request;
  }
  Response leader_answers(Request request) {
    const Auth auth(leader_);
    const auto urls = [] { return std::vector<std::string>{"https://a:1", "https://b:1"}; };
    return Service(router_, auth, nullptr, urls).handle(request);
  }
  // Returns the caller's name with the start of its bearer text, or the code of the refusal.
  std::string ask(const std::string& bearer, const std::string& target = "/read") {
    const Response answer = leader_answers(remote(bearer, target));
    return answer.status == 200 ? answer.body : Json::parse(answer.body).value("code", "");
  }
  Json standby_answers(uid_t uid) {
    Request request;
    request.peer = {http::Transport::kUnix, "unix:1", uid, 5000, 1, {}};
    return Json::parse(answer_as_standby(request, Auth(leader_), facts_).body);
  }
  std::string pass(Pass::Kind kind, const std::string& who) {
    return access::sign_pass({kind, who, "b", clock_.now() + access::kPassLifetime}, facts_.secret);
  }

  FakeClock clock_;
  StandbyFacts facts_{"b", "a", "https://a:1", std::string(64, 'f'), true, "the group's secret"};
  AuthOptions leader_;
  Router router_;
};

TEST_F(PassTest, AStandbyGivesItsCallerThePassOfTheSocket) {
  const Json answer = standby_answers(0);
  EXPECT_EQ(answer["status"], 503);
  EXPECT_EQ(answer["code"], "not_leader");
  EXPECT_EQ(answer["detail"], "b stands by, and a leads");
  EXPECT_EQ(answer["leader"]["url"], facts_.leader_url);
  EXPECT_EQ(answer["leader"]["fingerprint"], facts_.fingerprint);
  const std::string text = answer["leader"]["pass"];
  EXPECT_EQ(ask(text), "uid:0CCTP");
  EXPECT_EQ(ask(text, "/manage"), "uid:0CCTP");
  EXPECT_EQ(ask(text, "/copy"), "only_by_standby");
  EXPECT_EQ(mask_tokens(text), "CCTP-…");
}

TEST_F(PassTest, AStandbyGivesNoPassToAStrangerOrWithoutALeader) {
  EXPECT_EQ(standby_answers(54321)["code"], "not_allowed");
  EXPECT_THAT(answer_as_standby(remote(leader_.token, "/read"), Auth(leader_), facts_).body,
              testing::Not(testing::HasSubstr("CCTP")));
  for (const char* leader : {"", "b"}) {
    facts_.leader = leader;
    EXPECT_EQ(standby_answers(0)["detail"], "b stands by, and no controller leads yet");
    EXPECT_FALSE(standby_answers(0).contains("leader"));
  }
  facts_.leader = "a";
  facts_.majority = false;
  EXPECT_EQ(standby_answers(0)["code"], "no_majority");
  EXPECT_FALSE(standby_answers(0).contains("leader"));
}

TEST_F(PassTest, OnlyAStandbyCopiesStateAndItDoesNothingElse) {
  const std::string text = pass(Pass::Kind::kController, "b");
  EXPECT_EQ(ask(text, "/copy"), "controller:bCCTP");
  EXPECT_EQ(ask(text), "not_by_standby");
  EXPECT_EQ(ask(text, "/manage"), "not_by_standby");
  EXPECT_EQ(ask(leader_.token, "/copy"), "only_by_standby");
  EXPECT_EQ(ask(pass(Pass::Kind::kSession, "uid:0")), "wrong_token");
}

TEST_F(PassTest, APublicRouteSeesItsBearerText) {
  EXPECT_EQ(ask("anything", "/public"), "anonymousanyt");
}

TEST_F(PassTest, APassEndsAfterItsLifetimeAndTheAllowedDifferenceOfClocks) {
  const std::string text = pass(Pass::Kind::kSocket, "uid:7");
  clock_.advance(access::kPassLifetime + access::kPassClockDifference - std::chrono::seconds(1));
  EXPECT_EQ(ask(text), "uid:7CCTP");
  clock_.advance(std::chrono::seconds(1));
  EXPECT_EQ(ask(text), "pass_expired");
}

TEST_F(PassTest, AChangedOrForeignPassIsRefused) {
  const std::string text = pass(Pass::Kind::kSocket, "uid:7");
  for (size_t i = access::kPassPrefix.size(); i < text.size(); ++i) {
    std::string changed = text;
    changed[i] = changed[i] == '0' ? '1' : '0';
    EXPECT_EQ(ask(changed), "wrong_pass") << i;
    EXPECT_EQ(ask(text.substr(0, i)), "wrong_pass") << i;
  }
  leader_.group_secret = "another";
  EXPECT_EQ(ask(text), "wrong_pass");
  leader_.group_secret = facts_.secret = "";
  EXPECT_EQ(ask(pass(Pass::Kind::kSocket, "uid:7")), "wrong_pass");
}

TEST_F(PassTest, TheLeaderNamesAllControllersUnlessItRefusesTheCaller) {
  const auto header = testing::Pair("Clusterctl-Controllers", "https://a:1, https://b:1");
  EXPECT_THAT(leader_answers(remote(leader_.token, "/read")).headers, testing::Contains(header));
  EXPECT_THAT(leader_answers(remote("wrong", "/read")).headers,
              testing::Not(testing::Contains(header)));
}

TEST_F(PassTest, ThePageOfAnotherControllerMayAskOnlyWhetherThisOneLeads) {
  const auto from_page = [&](const std::string& target) {
    Request request = remote(leader_.token, target);
    request.headers.add("Origin", "https://b:1");
    return leader_answers(request);
  };
  EXPECT_THAT(leader_answers(remote("", "/")).headers,
              testing::Contains(testing::Pair(
                  "Content-Security-Policy",
                  testing::HasSubstr("'self' https://a:1/healthz https://b:1/healthz;"))));
  EXPECT_EQ(from_page("/healthz").status, 200);
  EXPECT_EQ(from_page("/read").status, 403);
  EXPECT_EQ(from_page("/public").status, 403);
  leader_.group_secret.clear();
  EXPECT_EQ(from_page("/healthz").status, 403);
}

TEST_F(PassTest, TheSocketIsMarkedOnlyInAGroup) {
  const TempDir dir;
  const fs::path socket = dir.path() / "sock";
  ASSERT_TRUE(mark_socket(socket, true));
  EXPECT_TRUE(fs::exists(group_mark_of(socket)));
  ASSERT_TRUE(mark_socket(socket, false));
  EXPECT_FALSE(fs::exists(group_mark_of(socket)));
}

}  // namespace
}  // namespace clusterctl::api
