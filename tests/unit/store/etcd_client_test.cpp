#include "store/etcd_client.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "fakes/etcd_relay.h"
#include "store/etcd_json.h"

namespace clusterctl::store {
namespace {

using fakes::comes_true;
using fakes::RealEtcd;
using ::testing::HasSubstr;
using namespace std::chrono_literals;

TEST(EtcdClient, ReadsWhatItWroteOverOneConnection) {
  fakes::EtcdRelay relay(RealEtcd::shared());
  const auto client = RealEtcd::client_of({relay.url()});
  ASSERT_TRUE(client->put("group/a", "1"));
  ASSERT_TRUE(client->put("group/a", "22"));
  ASSERT_TRUE(client->put("group0", "333"));
  const EtcdValue value = client->get("group/a").value().value();
  EXPECT_EQ(value.value, "22");
  EXPECT_EQ(value.modified, value.created + 1);
  EXPECT_EQ(client->range("group/")->size(), 1u);
  EXPECT_EQ(client->range("")->size(), 2u);
  ASSERT_TRUE(client->remove("group/a"));
  EXPECT_FALSE(client->get("group/a").value());
  EXPECT_EQ(relay.connections, 1);
}

TEST(EtcdClient, AKeyEndsWithItsLease) {
  const auto client = RealEtcd::shared().client();
  const int64_t lease = client->grant(600s).value();
  ASSERT_TRUE(client->put("a", "1", lease));
  EXPECT_EQ(client->get("a").value()->lease, lease);
  EXPECT_TRUE(client->keep_alive(lease).value());
  ASSERT_TRUE(client->revoke(lease));
  EXPECT_TRUE(client->revoke(lease));
  EXPECT_FALSE(client->keep_alive(lease).value());
  EXPECT_FALSE(client->get("a").value());
  const Status refused = client->put("a", "1", lease);
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().reason, "etcd_refused");
  EXPECT_THAT(refused.error().message, HasSubstr("lease not found"));
}

TEST(EtcdClient, GoesOnFromADeadAndAFrozenMemberAndStaysWithTheOneThatAnswers) {
  const fakes::HeldPort dead, frozen;
  ::listen(frozen.socket.get(), 16);
  fakes::EtcdRelay cut(RealEtcd::shared());
  cut.cut = true;
  const auto client = RealEtcd::client_of({dead.url(), frozen.url()});
  const auto none = client->get("a", 50ms);
  ASSERT_FALSE(none);
  EXPECT_EQ(none.error().reason, "no_majority");
  EXPECT_THAT(none.error().message, HasSubstr(dead.url()));
  client->set_endpoints({dead.url(), frozen.url(), cut.url(), RealEtcd::shared().url()});
  ASSERT_TRUE(comes_true([&] { return client->get("a", 200ms).has_value(); }));
  const int tried = cut.connections;
  EXPECT_TRUE(client->get("a", 60s));
  EXPECT_EQ(cut.connections, tried);
}

TEST(EtcdClient, GivesUpACallThatIsNoLongerWanted) {
  const fakes::HeldPort frozen;
  ::listen(frozen.socket.get(), 16);
  int asked = 0;
  EXPECT_FALSE(RealEtcd::client_of({frozen.url()})->get("a", 24h, [&] { return ++asked < 3; }));
}

TEST(EtcdClient, IgnoresAProxyInTheEnvironment) {
  const auto client = RealEtcd::shared().client();
  const fakes::HeldPort dead;
  const char* old = std::getenv("http_proxy");
  const std::optional<std::string> before = old ? std::optional<std::string>(old) : std::nullopt;
  ::setenv("http_proxy", dead.url().c_str(), 1);
  EXPECT_TRUE(client->get("a"));
  before ? ::setenv("http_proxy", before->c_str(), 1) : ::unsetenv("http_proxy");
}

TEST(EtcdClient, ALearnerBecomesAVoterWhoseLossEndsTheMajority) {
  const auto first = RealEtcd::alone({"--strict-reconfig-check=false"});
  RealEtcd second;
  const auto client = first->client();
  ASSERT_EQ(client->add_learner(second.peer_url()).value().size(), 2u);
  const auto members = client->add_learner(second.peer_url()).value();
  const auto learner = std::ranges::find(members, true, &EtcdMember::learner);
  ASSERT_NE(learner, members.end());
  EXPECT_THAT(learner->peer_urls, ::testing::ElementsAre(second.peer_url()));
  EXPECT_EQ(client->promote(learner->id).error().reason, "etcd_refused");
  second.start(first->entry() + "," + second.entry(), {"--initial-cluster-state=existing"});
  ASSERT_TRUE(comes_true([&] {
    const auto refused = second.client()->put("a", "1");
    return !refused && refused.error().message.find("learner") != std::string::npos;
  }));
  EXPECT_TRUE(RealEtcd::client_of({second.url(), first->url()})->put("a", "1"));
  ASSERT_TRUE(comes_true([&] { return client->promote(learner->id).has_value(); }));
  EXPECT_TRUE(comes_true([&] { return client->promote(learner->id).has_value(); }));
  EXPECT_TRUE(comes_true([&] { return second.client()->get("a").has_value(); }));
  second.kill();
  EXPECT_TRUE(comes_true([&] {
    const auto refused = client->get("a", 100ms);
    return !refused && refused.error().reason == "no_majority" &&
           refused.error().message.find("no leader") != std::string::npos;
  }));
}

TEST(EtcdClient, RemovesAMemberOnce) {
  const auto client = RealEtcd::shared().client();
  const fakes::HeldPort peer;
  const auto members = client->add_learner(peer.url()).value();
  const uint64_t id = std::ranges::find(members, true, &EtcdMember::learner)->id;
  // etcd may leave a change of its members unanswered if it closely follows another one.
  const auto removed = [&] { return client->remove_member(id).has_value(); };
  EXPECT_TRUE(comes_true(removed));
  EXPECT_TRUE(comes_true(removed));
  ASSERT_EQ(client->members()->size(), 1u);
  EXPECT_EQ(client->members()->front().name, RealEtcd::shared().name());
}

}  // namespace
}  // namespace clusterctl::store
