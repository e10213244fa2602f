// The client finds the leader of a group, waits for one, and never makes a change twice.
#include "client/leader_client.h"

#include <gmock/gmock.h>

#include "base/group_mark.h"
#include "fakes/fake_rest.h"
#include "fakes/temp_dir.h"

namespace clusterctl::client {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;
using testing::ElementsAre;

const std::string kUrlA = "https://a:1", kUrlB = "https://b:1";
const std::string kGroupPin(64, 'f');

// Controllers a and b and the socket of a third one, behind clients that act like the real one.
struct FakeGroup {
  // Returns the URL that leads now, or "".
  std::string leader() const { return timer.at < takeover ? first : second; }

  fakes::FakeTimer timer;
  std::string first = kUrlA, second = kUrlB;
  milliseconds takeover = std::chrono::hours(1);
  std::string frozen;        // this server takes requests and never answers
  std::string dies_at_work;  // this server dies after it has taken a request
  bool says_so = false;      // it only loses the lead during the commit, and answers that
  std::string socket_says = "not_leader";  // or "no_majority", "stale" or "unreachable"
  std::string announced = kUrlA + ", " + kUrlB;
  int passes = 0, oldest_good_pass = 1;
  std::vector<std::string> taken;  // "server token key" of each request that reached a leader
};

class FakeConnection final : public RestClient {
 public:
  FakeConnection(FakeGroup& group, Settings settings) : g_(group), to_(std::move(settings)) {}

  Result<Response> send(const Request& request) override {
    for (size_t i = 0; i < to_.endpoints.size(); ++i, at_ = (at_ + 1) % to_.endpoints.size()) {
      auto answer = to_.endpoints[at_].socket.empty() ? ask_port(request) : ask_socket();
      if (answer || answer.error().reason != "unreachable") return answer;
    }
    return lost("unreachable");
  }
  Status stream(const Request& original, const Receive& receive, const KeepGoing& go) override {
    Request request = original;
    request.keep_going = go;
    const auto answer = send(request);
    if (answer) receive("data: " + server() + "\n\n");
    return answer || answer.error().reason == "interrupted" ? Status() : fail(answer.error());
  }
  std::string server() const override { return to_.endpoints[at_].name; }

 private:
  static std::unexpected<Error> lost(const char* why) { return fail(Code::kUnavailable, why, why); }

  Result<Response> answer(AnswerHead head) {
    if (to_.on_answer) to_.on_answer(head);
    if (head.status == 200) return Response{200, "", server(), {}};
    return fail(error_from_answer(head.status, head.problem));
  }
  Result<Response> refuse(int status, const Json& problem) {
    return answer({to_.endpoints[at_], status, "", false, dump_json(problem)});
  }

  Result<Response> ask_socket() {
    if (g_.socket_says == "unreachable") return lost("unreachable");
    if (g_.socket_says == "stale") return answer({to_.endpoints[at_], 200, "", true});
    Json problem{{"code", g_.socket_says}};
    if (!g_.leader().empty() && g_.socket_says == "not_leader") {
      problem["leader"] = {
          {"url", g_.leader()}, {"fingerprint", kGroupPin}, {"pass", std::to_string(++g_.passes)}};
    }
    return refuse(503, problem);
  }

  Result<Response> ask_port(const Request& request) {
    const bool probe = request.path == "/healthz";
    EXPECT_EQ(to_.token.empty(), probe);
    EXPECT_EQ(to_.ca_pin, kGroupPin);
    if (server() != g_.leader() && server() != g_.frozen) return lost("unreachable");
    if (probe && server() == g_.frozen) return lost("unreachable");
    if (probe) return answer({to_.endpoints[at_], 200});
    if (to_.token != "token" && std::stoi(to_.token) < g_.oldest_good_pass)
      return refuse(401, {{"code", "pass_expired"}});
    const auto key = request.headers.find("Idempotency-Key");
    g_.taken.push_back(server() + " " + to_.token +
                       (key == request.headers.end() ? "" : " " + key->second));
    if (server() == g_.dies_at_work) {
      g_.first = "";
      if (!g_.says_so) return lost("connection_lost");
      return answer({to_.endpoints[at_], 503, g_.announced, false, R"({"code": "not_leader"})"});
    }
    const bool silent = server() == g_.frozen || request.path == "/slow";
    for (int tenths = 0; silent && tenths < 500; ++tenths, g_.timer.at += milliseconds(100)) {
      if (!request.keep_going()) return lost("interrupted");
    }
    if (server() == g_.frozen) return lost("connection_lost");
    return answer({to_.endpoints[at_], 200, g_.announced});
  }

  FakeGroup& g_;
  const Settings to_;
  size_t at_ = 0;
};

class LeaderClientTest : public testing::Test {
 protected:
  void connect(const std::string& servers) {
    Settings settings;
    settings.endpoints = *parse_endpoints(servers);
    settings.token = "token";
    if (settings.endpoints[0].socket.empty()) settings.ca_pin = kGroupPin;
    settings.controllers = known_;
    settings.on_controllers = [this](const auto& urls) { known_ = urls; };
    LeaderSearch search{
        [this](Settings to) { return std::make_unique<FakeConnection>(g_, std::move(to)); },
        g_.timer};
    search.on_wait = [this] { waited_ = true; };
    search.on_stale = [this] { stale_ = true; };
    rest_ = make_leader_client(settings, search);
  }
  // Returns who answered, or the reason of the error.
  std::string ask(const std::string& method = "GET", const std::string& path = "/v1/nodes") {
    const auto answer = rest_->send({method, path, {}, std::nullopt, {}});
    return answer ? answer->text : answer.error().reason;
  }
  void lose_leader_for(seconds gap) {
    g_.first = "";
    g_.takeover = g_.timer.at + gap;
  }

  const TempDir dir_;
  const std::string socket_ = (dir_.path() / "sock").string();
  FakeGroup g_;
  std::vector<std::string> known_;
  bool waited_ = false, stale_ = false;
  std::unique_ptr<RestClient> rest_;
};

TEST_F(LeaderClientTest, ASocketLeadsToTheLeaderWithOnePass) {
  connect(socket_);
  EXPECT_EQ(ask("POST"), kUrlA);
  EXPECT_EQ(ask(), kUrlA);
  EXPECT_THAT(g_.taken, ElementsAre(kUrlA + " 1", kUrlA + " 1"));
  EXPECT_EQ(rest_->server(), kUrlA);
  EXPECT_THAT(rest_->controllers(), ElementsAre(kUrlA, kUrlB));
  EXPECT_TRUE(g_.timer.sleeps.empty() && known_.empty());
}

TEST_F(LeaderClientTest, AnOldPassIsReplacedButANewOneIsNot) {
  connect(socket_);
  ask();
  g_.oldest_good_pass = 2;
  EXPECT_EQ(ask("POST"), kUrlA);
  g_.oldest_good_pass = 100;
  EXPECT_EQ(ask(), "pass_expired");
  EXPECT_EQ(g_.passes, 3);
}

TEST_F(LeaderClientTest, AChangeWaitsForTheTakeoverAndIsMadeOnce) {
  for (const std::string& server : {socket_, kUrlA}) {
    g_ = FakeGroup();
    connect(server);
    ask();
    g_.taken.clear();
    lose_leader_for(seconds(25));
    EXPECT_EQ(ask("POST"), kUrlB);
    EXPECT_EQ(g_.taken.size(), 1U);
    EXPECT_TRUE(std::exchange(waited_, false));
  }
}

TEST_F(LeaderClientTest, ACommandWaitsOnlyOnceAndNotForever) {
  connect(socket_);
  lose_leader_for(seconds(1000));
  EXPECT_EQ(ask(), "not_leader");
  EXPECT_EQ(ask(), "not_leader");
  EXPECT_EQ(g_.timer.at, seconds(40));
}

TEST_F(LeaderClientTest, ASingleControllerThatIsDownFailsAtOnce) {
  g_.announced = "";
  connect(kUrlA);
  ask();
  lose_leader_for(seconds(1));
  EXPECT_EQ(ask(), "unreachable");
  g_.socket_says = "unreachable";
  connect(socket_);
  EXPECT_EQ(ask(), "unreachable");
  EXPECT_TRUE(g_.timer.sleeps.empty() && known_.empty());
}

TEST_F(LeaderClientTest, AMarkedSocketAndAMajorityGetAShortWhileToReturn) {
  dir_.write(group_mark_of(socket_).filename(), "");
  for (const auto& [says, wait] : {std::pair{"unreachable", 12}, {"no_majority", 5}}) {
    g_ = FakeGroup();
    g_.socket_says = says;
    connect(socket_);
    EXPECT_EQ(ask(), says);
    EXPECT_EQ(g_.timer.at, seconds(wait));
  }
}

TEST_F(LeaderClientTest, AStaleAnswerIsReported) {
  g_.socket_says = "stale";
  connect(socket_);
  EXPECT_EQ(ask(), "unix:" + socket_);
  EXPECT_TRUE(stale_);
}

TEST_F(LeaderClientTest, ALaterCommandKnowsTheOtherControllers) {
  g_.announced += ", http://plain:1, unix:/elsewhere, ???";
  connect(kUrlA);
  ask();
  EXPECT_THAT(known_, ElementsAre(kUrlA, kUrlB));
  lose_leader_for(seconds(3));
  connect(kUrlA);
  EXPECT_EQ(ask(), kUrlB);
  EXPECT_THAT(known_, ElementsAre(kUrlB, kUrlA));

  g_.announced = "";  // b is a single controller again.
  ask();
  connect(kUrlA);
  EXPECT_EQ(ask(), kUrlB);
  EXPECT_THAT(known_, ElementsAre(kUrlB));
}

TEST_F(LeaderClientTest, OnlyAJobRequestIsRepeatedWhenItsFateIsUnknown) {
  for (const char* path : {"/v1/jobs", "/v1/jobs/j/resume", "/v1/jobs/j/retry", "/v1/nodes"}) {
    g_ = FakeGroup();
    known_ = {kUrlA, kUrlB};
    g_.dies_at_work = kUrlA;
    g_.takeover = seconds(20);
    connect(kUrlA);
    if (path == std::string("/v1/nodes")) break;
    EXPECT_EQ(ask("POST", path), kUrlB);
    ASSERT_EQ(g_.taken.size(), 2U);
    EXPECT_THAT(g_.taken[0], testing::MatchesRegex(kUrlA + " token [0-9a-f]+"));
    EXPECT_EQ(g_.taken[0].substr(kUrlA.size()), g_.taken[1].substr(kUrlB.size()));
  }
  EXPECT_EQ(ask("POST"), "connection_lost");
  EXPECT_THAT(g_.taken, ElementsAre(kUrlA + " token"));
}

TEST_F(LeaderClientTest, AChangeIsNotRepeatedAfterALeaderHasLostTheLeadDuringIt) {
  for (const auto& [path, outcome] :
       {std::pair{"/v1/jobs", kUrlB}, {"/v1/nodes", std::string("connection_lost")}}) {
    g_ = FakeGroup();
    connect(socket_);
    ask();
    g_.dies_at_work = kUrlA;
    g_.says_so = true;
    g_.takeover = seconds(20);
    EXPECT_EQ(ask("POST", path), outcome);
  }
}

TEST_F(LeaderClientTest, AFrozenLeaderIsLeftWhenAnotherLeads) {
  for (const std::string& server : {socket_, kUrlA}) {
    for (const auto& [method, outcome] :
         {std::pair{"GET", kUrlB}, {"PATCH", std::string("connection_lost")}}) {
      g_ = FakeGroup();
      connect(server);
      ask();
      g_.frozen = kUrlA;
      g_.takeover = seconds(18);
      EXPECT_EQ(ask(method), outcome);
      EXPECT_LE(g_.timer.at, seconds(21));
      EXPECT_EQ(ask(), kUrlB);
    }
  }
}

TEST_F(LeaderClientTest, ASlowLeaderIsNotLeft) {
  for (const std::string& server : {socket_, kUrlA}) {
    connect(server);
    ask();
    EXPECT_EQ(ask("POST", "/slow"), kUrlA);
  }
}

TEST_F(LeaderClientTest, AFollowerGoesOnAtTheSuccessorOfAFrozenLeader) {
  connect(socket_);
  Follow what;
  std::vector<std::string> heard;
  what.on_message = [&](const SseMessage& message) {
    heard.push_back(message.data);
    g_.frozen = kUrlA;
    g_.takeover = seconds(35);
    return heard.size() < 2;
  };
  EXPECT_EQ(follow(*rest_, g_.timer, what).value_or(false), true);
  EXPECT_THAT(heard, ElementsAre(kUrlA, kUrlB));
  EXPECT_FALSE(waited_) << "a follower has its own line";
}

}  // namespace
}  // namespace clusterctl::client
