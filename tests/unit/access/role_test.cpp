// A role or a scope never turns into more, however it is stored or passed on.
#include <gtest/gtest.h>

#include "access/api_token.h"
#include "access/pass.h"
#include "access/rights.h"

namespace clusterctl::access {
namespace {

ApiToken scoped_operator() {
  ApiToken token;
  token.id = "abcdefgh2345";
  token.digest = "00";
  token.grant = {{Role::kOperator}, {"rack=a", "service-worker"}};
  return token;
}

TEST(RoleTest, AProgramWithoutRolesReadsSuchATokenAsReadOnly) {
  const Json record = to_record(scoped_operator());
  EXPECT_EQ(record["read_only"], true);
  const auto read = api_token_from_record(record);
  EXPECT_EQ(read->grant, scoped_operator().grant);
  EXPECT_FALSE(read->read_only);
}

TEST(RoleTest, ARecordWithAScopeButNoRoleIsDamaged) {
  Json record = to_record(scoped_operator());
  record.erase("role");
  const auto read = api_token_from_record(record);
  ASSERT_FALSE(read);
  EXPECT_NE(read.error().message.find("role"), std::string::npos) << read.error().line();
}

TEST(RoleTest, AnUnknownRoleAndADamagedScopeAreErrors) {
  Json record = to_record(scoped_operator());
  record["role"] = "emperor";
  EXPECT_FALSE(api_token_from_record(record));
  record = to_record(scoped_operator());
  record["scope"] = "rack=a";
  EXPECT_FALSE(api_token_from_record(record));
}

TEST(RoleTest, APassCarriesRolesUnderAKindThatOlderLeadersRefuse) {
  Pass pass{Pass::Kind::kSocket, "uid:7", "c2", Time{std::chrono::days(20000)}};
  pass.roles = {Role::kViewer, Role::kEnroller};
  pass.login = "ann";
  const std::string text = sign_pass(pass, "secret");
  EXPECT_EQ(read_pass(text, "secret", pass.expires)->roles, pass.roles);
  EXPECT_EQ(read_pass(text, "secret", pass.expires)->login, "ann");
  EXPECT_EQ(text.find("22736f636b657422"), std::string::npos) << "it has the kind \"socket\"";
}

TEST(RoleTest, ARefusalNamesTheRightAndWhoHasIt) {
  const Grant grant = scoped_operator().grant;
  EXPECT_TRUE(check_right("token:ann", grant, Right::kRunJobs));
  EXPECT_EQ(check_right("token:ann", grant, Right::kRemoveNodes).error().line(),
            "token:ann (operator) lacks the right remove-nodes, to remove nodes (only the role "
            "admin has it)");
  EXPECT_EQ(check_right("token:ann", grant, Right::kMuteChecks).error().line(),
            "token:ann (operator of service-worker with rack=a) lacks the right mute-checks, to "
            "mute health checks (the roles operator and admin have it, without a scope)");
}

}  // namespace
}  // namespace clusterctl::access
