// These tests go beyond the contract: they cover the fence, lost answers, a full etcd and copies.
#include "store/etcd_store.h"

#include <gtest/gtest.h>

#include "fakes/etcd_relay.h"
#include "fakes/memory_store.h"
#include "store/copy.h"
#include "store/etcd_fence.h"
#include "store/operations.h"

namespace clusterctl::store {
namespace {

using fakes::RealEtcd;
using Contents = std::map<std::string, std::string>;

Contents contents(const Result<std::vector<Record>>& records) {
  Contents out;
  for (const Record& record : records.value()) out[record.key] = record.value;
  return out;
}

template <typename T>
std::string reason_of(const Result<T>& result) {
  return result ? "no error" : result.error().reason;
}

class EtcdStoreTest : public ::testing::Test {
 protected:
  Contents stored() { return contents(read_etcd_records(*direct_)); }

  RealEtcd& etcd_ = RealEtcd::shared();
  fakes::EtcdRelay relay_{etcd_};
  std::shared_ptr<EtcdClient> direct_ = etcd_.client();
  std::function<bool()> holds_ = [] { return true; };
  Fence fence_{take_the_lead(*direct_).epoch, [this] { return holds_(); }};
  std::unique_ptr<Store> store_ =
      open_etcd_store(RealEtcd::client_of({relay_.url()}), fence_).value();
};

TEST_F(EtcdStoreTest, AnOldLeaderCannotCommitThoughItBelievesThatItLeads) {
  ASSERT_TRUE(store_->commit({put("a", "1")}));
  take_the_lead(*direct_);
  EXPECT_EQ(reason_of(store_->commit({put("a", "2")})), "not_leader");
  EXPECT_EQ(reason_of(store_->load("")), "not_leader");
  EXPECT_EQ(reason_of(open_etcd_store(direct_, fence_)), "not_leader");
  EXPECT_EQ(stored(), (Contents{{"a", "1"}}));
}

TEST_F(EtcdStoreTest, NobodyCommitsWhileNoneLeads) {
  ASSERT_TRUE(direct_->remove(kLeaderKey));
  EXPECT_EQ(reason_of(store_->commit({put("a", "1")})), "not_leader");
  EXPECT_EQ(reason_of(open_etcd_store(direct_, {0, [] { return true; }})), "not_leader");
  EXPECT_EQ(stored(), Contents{});
}

TEST_F(EtcdStoreTest, ARestartedDaemonShutsOutTheCommitsOfThePreviousOne) {
  const auto next = open_etcd_store(direct_, fence_).value();
  EXPECT_EQ(reason_of(store_->commit({put("old", "1")})), "not_leader");
  EXPECT_TRUE(next->commit({put("new", "1")}));
  EXPECT_EQ(stored(), (Contents{{"new", "1"}}));
}

TEST_F(EtcdStoreTest, APassedDeadlineEndsTheStoreForGood) {
  holds_ = [] { return false; };
  EXPECT_EQ(reason_of(store_->commit({put("a", "1")})), "not_leader");
  holds_ = [] { return true; };
  EXPECT_EQ(reason_of(store_->commit({put("a", "1")})), "not_leader");
  EXPECT_EQ(stored(), Contents{});
}

TEST_F(EtcdStoreTest, ACommitWhoseAnswersAreLostIsAppliedOnce) {
  const uint64_t before = store_->commit({put("a", "1")}).value();
  relay_.answers_to_lose = 3;
  const uint64_t revision = store_->commit({put("a", "2", before), put("b", "1", 0)}).value();
  EXPECT_EQ(relay_.answers_to_lose, 0);
  EXPECT_EQ(revision, before + 1);
  relay_.answers_to_lose = 3;
  EXPECT_EQ(store_->commit({put("a", "3")}).value(), revision + 1);
  relay_.answers_to_lose = 3;
  EXPECT_EQ(reason_of(store_->commit({put("a", "4", before)})), "revision");
  EXPECT_EQ(stored(), (Contents{{"a", "3"}, {"b", "1"}}));
}

TEST_F(EtcdStoreTest, AfterAnUnknownOutcomeEverythingIsRefusedWithoutAskingEtcd) {
  relay_.answers_to_lose = 1000;
  holds_ = [this] { return relay_.answers_to_lose > 997; };
  EXPECT_EQ(reason_of(store_->commit({put("a", "1")})), "not_leader");
  holds_ = [] { return true; };
  EXPECT_EQ(reason_of(store_->commit({put("b", "1")})), "not_leader");
  EXPECT_EQ(reason_of(store_->load("")), "not_leader");
  EXPECT_EQ(stored(), (Contents{{"a", "1"}}));
}

TEST_F(EtcdStoreTest, ANewerSchemaIsRefusedAndLeftAlone) {
  EXPECT_EQ(direct_->get("schema").value()->value, std::to_string(kSchema));
  ASSERT_TRUE(direct_->put("schema", std::to_string(kSchema + 1)));
  EXPECT_EQ(reason_of(open_etcd_store(direct_, fence_)), "newer_schema");
  EXPECT_EQ(reason_of(read_etcd_records(*direct_)), "newer_schema");
  EXPECT_EQ(direct_->get("schema").value()->value, std::to_string(kSchema + 1));
}

TEST_F(EtcdStoreTest, RecordsGoToEtcdAndComeBack) {
  std::vector<Record> records = {{"large", std::string(kMaxValueBytes, 'x'), 7}};
  for (int i = 0; i < 1100; ++i) records.push_back({std::format("nodes/{}", i), "1", 7});
  ASSERT_TRUE(direct_->put("group/a", "1"));
  ASSERT_TRUE(store_->commit({put("extra", "1"), put("nodes/1", "other"), put("nodes/2", "1")}));
  ASSERT_TRUE(replace_records(*store_, records));
  const auto memory = make_memory_store();
  ASSERT_TRUE(replace_records(*memory, read_etcd_records(*direct_).value()));
  EXPECT_TRUE(contents(memory->load("")) == contents(records));
  EXPECT_TRUE(direct_->get("group/a").value());
}

TEST(ReplaceRecords, NoticesAStoreThatLosesRecords) {
  struct Forgetful final : Store {
    Result<std::vector<Record>> load(std::string_view) override { return {}; }
    Result<uint64_t> commit(const std::vector<Operation>&) override { return 1; }
  } store;
  EXPECT_EQ(reason_of(replace_records(store, {{"a", "1", 1}})), "copy_differs");
}

TEST(FullEtcd, RefusesChangesKeepsWhatItAcknowledgedAndWorksAgainWithRoom) {
  const auto etcd = RealEtcd::alone({"--quota-backend-bytes=1000000"});
  const auto client = etcd->client();
  const auto store = open_etcd_store(client, take_the_lead(*client)).value();
  EXPECT_TRUE(client->make_room());
  std::string acknowledged;
  Result<uint64_t> done = 0;
  for (int i = 0; done && i < 2000; ++i) {
    const std::string value = std::to_string(i) + std::string(50'000, '.');
    if ((done = store->commit({put("a", value)}))) acknowledged = value;
  }
  ASSERT_EQ(reason_of(done), "no_space");
  EXPECT_EQ(done.error().code, Code::kUnavailable);
  EXPECT_TRUE(contents(store->load("")) == (Contents{{"a", acknowledged}}));
  EXPECT_EQ(reason_of(client->grant(std::chrono::seconds(5))), "no_space");
  ASSERT_TRUE(client->make_room());
  EXPECT_TRUE(store->commit({put("a", "1")}));
}

}  // namespace
}  // namespace clusterctl::store
