// Each kind of caller reaches exactly the routes that its rights allow.
#include <gmock/gmock.h>

#include <format>
#include <map>
#include <set>

#include "api/compat/compat.h"
#include "api/hidden_variables.h"
#include "api/resources.h"
#include "api/service.h"
#include "base/digest.h"
#include "base/strings.h"
#include "controller/fixture.h"
#include "controller/state/audit_words.h"

namespace clusterctl::api {
namespace {

using testing::UnorderedElementsAre;

// The router has all routes of the daemon, with handlers that do nothing.
class RightsTest : public controller::ControllerTest {
 protected:
  RightsTest() {
    Router real;
    add_routes(real, c(), {});
    compat::add_routes(real, c(), {});
    const auto nothing = [](const Request&) -> Result<Response> { return Response::text("done"); };
    for (const http::Route& route : real.routes())
      router_.add(route.method, route.pattern, route.right, nothing, {"dry_run"});
    options_.token = own_;
    options_.clock = &clock_;
    options_.sessions = &sessions_;
    options_.find_token = [this](const std::string& id) { return std::optional(tokens_.at(id)); };
  }

  std::string named_token(const std::string& id, bool read_only) {
    std::string text = access::api_token_text(id, std::string(40, 'a'));
    access::ApiToken& token = tokens_[id];
    token.id = id;
    token.name = "ann";
    token.digest = sha256_hex(text);
    token.read_only = read_only;
    return text;
  }

  Response ask(const std::string& token, const std::string& method, const std::string& target,
               const std::string& body = "") {
    Request request;
    request.method = method;
    request.target = target;
    request.body = body;
    request.peer.transport = http::Transport::kTcp;
    request.headers.add("Host", "localhost");
    request.headers.add("Content-Type", "application/json");
    if (!token.empty()) request.headers.add("Authorization", "Bearer " + token);
    const Auth auth(options_);
    return Service(router_, auth, &times_).handle(request);
  }

  static std::string code_of(const Response& response) {
    return response.status == 200 ? "ok" : Json::parse(response.body).value("code", "");
  }

  // Asks every route and returns the routes by the code of their answer.
  std::map<std::string, std::set<std::string>> ask_all(const std::string& token,
                                                       const std::string& query = "",
                                                       const std::string& body = "") {
    std::map<std::string, std::set<std::string>> out;
    for (const http::Route& route : router_.routes()) {
      out[code_of(ask(token, route.method, route.pattern + query, body))].insert(
          route.method + " " + route.pattern);
    }
    return out;
  }

  const std::string own_ = std::string(32, 'o');
  std::map<std::string, access::ApiToken> tokens_;
  Sessions sessions_;
  AuthOptions options_;
  RequestTimes times_;
  Router router_;
};

TEST_F(RightsTest, OnlyPublicRoutesNeedNoToken) {
  auto answers = ask_all("");
  EXPECT_THAT(answers["ok"],
              UnorderedElementsAre("GET /healthz", "GET /readyz", "POST /v1/sessions",
                                   "POST /v1/join", "POST /v1/join/leave", "GET /v1/join/install",
                                   "GET /v1/join/package", "POST /v1/controllers/join"));
  EXPECT_EQ(answers["ok"].size() + answers["no_token"].size(), router_.routes().size());
  options_.open_rights.push_back(Right::kReadMetrics);
  answers["ok"].insert("GET /metrics");
  EXPECT_EQ(ask_all("")["ok"], answers["ok"]);
  EXPECT_EQ(ask("", "POST", "/metrics").status, 405);
}

TEST_F(RightsTest, ACallerWithoutATokenLearnsNoRoutes) {
  const Response unknown = ask("", "GET", "/no/such/route");
  EXPECT_EQ(unknown.status, 401);
  for (const char* method : {"GET", "OPTIONS", "BREW"}) {
    for (const char* target :
         {"/v1/nodes", "/v1/nodes?odd", "/v1/nodes/%zz", "/v1/join/", "/healthz/%zz",
          "/healthz/\xff", "/healthz/../v1/nodes", "/%68ealthz"}) {
      const Response answer = ask("", method, target);
      EXPECT_EQ(answer.body, unknown.body) << method << " " << target;
      EXPECT_EQ(answer.headers, unknown.headers) << method << " " << target;
    }
  }
  for (const auto& [key, times] : times_.read())
    EXPECT_EQ(std::get<1>(key), "none") << "the metrics may be open";
  EXPECT_EQ(code_of(ask("", "GET", "/healthz?dry_run")), "ok");
  EXPECT_EQ(code_of(ask("", "GET", "/healthz?%zz")), "bad_escape");
}

TEST_F(RightsTest, APublicRouteDoesNotOpenOtherMethodsOfItsPath) {
  router_.del("/healthz", Right::kEditNodes,
              [](const Request&) -> Result<Response> { return Response::text("done"); });
  EXPECT_EQ(code_of(ask("", "GET", "/healthz")), "ok");
  EXPECT_EQ(code_of(ask("", "DELETE", "/healthz")), "no_token");
  EXPECT_EQ(code_of(ask("", "OPTIONS", "/healthz")), "no_token");
}

const std::set<std::string> kRoutesOfStandbys{"GET /v1/copies", "GET /v1/copies/file",
                                              "GET /v1/copies/sealing-keys"};

TEST_F(RightsTest, OnlyTheDaemonsOwnTokenManagesTokensAndControllers) {
  std::set<std::string> managing{"POST /v1/tokens",
                                 "DELETE /v1/tokens/{t}",
                                 "POST /v1/join-tokens",
                                 "POST /v1/tokens/{t}/confirm",
                                 "DELETE /v1/join-tokens/{id}",
                                 "POST /v1/controllers/enable",
                                 "POST /v1/controllers/tokens",
                                 "POST /v1/controllers/step-down",
                                 "POST /v1/controllers/disable",
                                 "DELETE /v1/controllers/{name}"};
  const size_t for_people = router_.routes().size() - kRoutesOfStandbys.size();
  EXPECT_EQ(ask_all(own_)["only_by_standby"], kRoutesOfStandbys);
  EXPECT_EQ(ask_all(own_)["ok"].size(), for_people);
  auto answers = ask_all(named_token("abcdefgh2345", false));
  EXPECT_EQ(answers["not_by_token"], managing);
  EXPECT_EQ(answers["ok"].size() + managing.size(), for_people);

  const auto session = sessions_.open({"uid:7"}, clock_.now());
  ASSERT_TRUE(session);
  answers = ask_all(session->text);
  managing.insert("POST /v1/sign-in-codes");
  EXPECT_EQ(answers["not_by_session"], managing);
  EXPECT_EQ(answers["ok"].size() + managing.size(), for_people);
}

TEST_F(RightsTest, AReadOnlyTokenGetsOnlyReadingSigningInAndDryRuns) {
  const std::string reader = named_token("abcdefgh2345", true);
  const std::set<std::string> always = ask_all(reader)["ok"];
  std::set<std::string> expected{
      "POST /v1/join",          "POST /v1/join/leave",         "POST /v1/sessions",
      "POST /v1/sign-in-codes", "DELETE /v1/sessions/current", "POST /v1/controllers/join"};
  for (const http::Route& route : router_.routes()) {
    if (route.method == "GET") expected.insert("GET " + route.pattern);
  }
  expected.erase("GET /v1/backups/{b}/archive");  // It holds the secrets of the cluster.
  expected.erase("GET /v1/backups/controller/archive");
  expected.erase("GET /v1/backups/old-copies");  // It logs in to every node.
  expected.erase("GET /v1/audit");  // Such a token keeps the rights that it was made with.
  expected.erase("GET /v1/audit/verify");
  for (const std::string& route : kRoutesOfStandbys) expected.erase(route);
  EXPECT_EQ(always, expected);
  const auto also = [&](const std::string& query, const std::string& body) {
    std::set<std::string> out = ask_all(reader, query, body)["ok"];
    std::erase_if(out, [&](const std::string& route) { return always.contains(route); });
    return out;
  };
  // The route for a test message then refuses the parameter (tests/api/test_mail_and_chat.py).
  EXPECT_THAT(
      also("?dry_run=true", ""),
      UnorderedElementsAre("PATCH /v1/cluster", "PATCH /v1/patch-policy",
                           "POST /v1/notifications/test", "POST /v1/nodes/{n}/rename",
                           "POST /v1/nodes/{n}/confirm-hardware", "POST /v1/sealing-key/rotate"));
  EXPECT_THAT(
      also("", R"({"dry_run": true})"),
      UnorderedElementsAre("POST /v1/jobs", "POST /v1/jobs/{id}/resume", "POST /v1/jobs/{id}/retry",
                           "POST /v1/plans", "POST /v1/inventory/import"));
  for (const char* values : {"document", "changes"}) {
    const std::string body = std::format(R"({{"dry_run": true, "{}": {{}}}})", values);
    EXPECT_EQ(code_of(ask(reader, "POST", "/v1/plans", body)), "read_only") << values;
  }
}

TEST_F(RightsTest, AReadOnlyTokenIsRefusedBeforeOtherMistakesAreReported) {
  const std::string reader = named_token("abcdefgh2345", true);
  EXPECT_EQ(code_of(ask(reader, "HEAD", "/v1/nodes")), "ok");
  EXPECT_EQ(code_of(ask(reader, "GET", "/no/such/route")), "no_route");
  for (const char* method : {"POST", "PUT", "PATCH", "DELETE", "OPTIONS", "get", ""}) {
    for (const char* target : {"/v1/nodes", "/no/such/route", "/v1/cluster?dry_run&%zz"})
      EXPECT_EQ(code_of(ask(reader, method, target)), "read_only") << method << " " << target;
  }
  const Json problem = Json::parse(ask(reader, "POST", "/v1/jobs").body);
  EXPECT_EQ(problem["detail"], "the token ann is for reading only");
  EXPECT_EQ(problem["hint"], "it may ask for a dry run");
}

TEST_F(RightsTest, EachRouteThatChangesSomethingHasAWordInTheAudit) {
  std::set<std::string> without;
  for (const http::Route& route : router_.routes()) {
    const std::string name = route.method + " " + route.pattern;
    if (controller::act_of_route(name) == "request") without.insert(name);
  }
  EXPECT_THAT(without,
              UnorderedElementsAre("POST /v1/sessions", "DELETE /v1/sessions/current",
                                   "POST /v1/sign-in-codes", "POST /v1/nodes/{n}/disk-usage"));
}

TEST_F(RightsTest, TheManualListsEachRight) {
  std::string table;
  for (const access::RightRule& rule : access::kRights) {
    if (rule.standbys) continue;
    const std::string roles = rule.roles == access::kEveryRole ? "all"
                              : rule.roles == access::kReaders ? "all but backup"
                                                               : join(rule.roles.words(), ", ");
    table += std::format("| `{}` | {} | {} | {} |\n", rule.name, rule.allows, roles,
                         rule.scoped == access::Scoped::kYes ? "yes" : "no");
  }
  const std::string manual = read_file(SOURCE_DIR "/docs/access.md", 1 << 20).value_or("");
  EXPECT_TRUE(manual.ends_with("| --- |\n" + table)) << "docs/access.md must end with:\n" << table;
}

TEST_F(RightsTest, AnAddressThatIsRefusedAgainAndAgainIsSlowedAndNobodyElse) {
  std::vector<std::string> counted;
  const Auth auth(options_);
  const Service service(router_, auth, nullptr, nullptr, [&](const controller::AuditEntry& entry) {
    counted.push_back(entry.trace.from);
  });
  const auto from = [&](const std::string& address, const std::string& token) {
    Request request;
    request.method = "GET";
    request.target = "/v1/nodes";
    request.peer = {.transport = http::Transport::kTcp, .address = address + ":4711", .groups = {}};
    request.headers.add("Host", "localhost");
    request.headers.add("Authorization", "Bearer " + token);
    return service.handle(request);
  };
  size_t delayed = 0, attempts = 1;
  for (Response answer; (answer = from("10.0.0.9", "wrong")).status != 429; ++attempts) {
    ASSERT_LT(attempts, 100000u);
    ASSERT_EQ(answer.status, 401);
    ASSERT_LE(answer.delay, RefusalGuard::kLongestDelay);
    ASSERT_TRUE(attempts > RefusalGuard::kBurst || answer.delay.count() == 0);
    delayed += answer.delay.count() > 0;
  }
  EXPECT_GE(delayed, 20u);
  EXPECT_EQ(counted, std::vector<std::string>(attempts, "10.0.0.9"));
  EXPECT_EQ(from("10.0.0.9", own_).status, 200);
  EXPECT_EQ(from("10.0.0.9", own_).delay.count(), 0);
  EXPECT_EQ(from("10.0.0.10", "wrong").delay.count(), 0);
}

TEST(HiddenVariables, ValuesGoAndEverythingElseStays) {
  const auto hidden = [](const Json& value) {
    return Json::parse(with_hidden_variables(dump_json(value)));
  };
  const Json vars{{"dsn", "a\"}{\\"}, {"deep", {{"vars", {{"x", 1}}}}}};
  const Json without{{"dsn", "(hidden)"}, {"deep", "(hidden)"}};
  EXPECT_EQ(hidden({{"a", {{{"vars", vars}}, {{"inventory_vars", vars}, {"z", 1}}}}}),
            Json({{"a", {{{"vars", without}}, {{"inventory_vars", without}, {"z", 1}}}}}));
  const Json harmless{
      {"text", R"("vars":{"a":1})"}, {"navars", {{"a", 1}}}, {"vars", Json::object()}};
  EXPECT_EQ(hidden(harmless), harmless);
  EXPECT_EQ(with_hidden_variables(R"({"vars":{"cut":"sec)"), R"({"vars":{})");
}

}  // namespace
}  // namespace clusterctl::api
