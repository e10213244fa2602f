#include "lead/lease.h"

#include <gtest/gtest.h>

#include "base/strings.h"
#include "fakes/etcd_relay.h"

namespace clusterctl::lead {
namespace {

using fakes::comes_true;
using fakes::RealEtcd;
using namespace std::chrono_literals;

constexpr std::chrono::seconds kLongTtl{600}, kShortTtl{3};

// A controller that reaches etcd through a relay.
struct Candidate {
  Candidate(const RealEtcd& etcd, std::string its_name, std::chrono::seconds its_ttl)
      : relay(etcd), name(std::move(its_name)), ttl(its_ttl) {
    restart();
  }
  void restart() {
    lease.emplace(RealEtcd::client_of({relay.url()}), name, dir.path(), ttl, [this] { ++losses; });
  }
  bool comes_to_lead() {
    return comes_true([&] {
      if (lease->acquire().value_or(false)) return true;
      lease->wait_for_vacancy(1s, {});
      return false;
    });
  }
  std::vector<std::string> file() const { return split(trim(dir.read("lease")), ' '); }
  int64_t deadline() const { return std::stoll(file().at(1)); }

  TempDir dir;
  fakes::EtcdRelay relay;
  std::string name;
  std::chrono::seconds ttl;
  std::atomic<int> losses = 0;
  std::optional<Lease> lease;
};

int64_t boot_ms() {
  timespec now{};
  ::clock_gettime(CLOCK_BOOTTIME, &now);
  return now.tv_sec * 1000 + now.tv_nsec / 1'000'000;
}

class LeaseTest : public ::testing::Test {
 protected:
  RealEtcd& etcd_ = RealEtcd::shared();
  std::shared_ptr<store::EtcdClient> client_ = etcd_.client();
};

TEST_F(LeaseTest, OneLeadsUntilItReleases) {
  Candidate a(etcd_, "a", kLongTtl), b(etcd_, "b", kLongTtl);
  EXPECT_EQ(current_leader(*client_).value(), "");
  EXPECT_FALSE(a.lease->resume());
  const int64_t before = boot_ms();
  ASSERT_TRUE(a.lease->acquire().value());
  EXPECT_FALSE(b.lease->acquire().value());
  EXPECT_EQ(current_leader(*client_).value(), "a");
  const store::Fence fence = a.lease->fence();
  EXPECT_EQ(a.dir.read("lease"), std::format("{} {} {}\n", boot_id(), a.deadline(), fence.epoch));
  EXPECT_GE(a.deadline(), before + 400'000);
  EXPECT_LE(a.deadline(), boot_ms() + 400'000);
  EXPECT_TRUE(store::open_etcd_store(client_, fence));
  a.lease->release();
  EXPECT_EQ(a.deadline(), 0);
  ASSERT_TRUE(b.lease->acquire().value());
  b.lease->release();
  ASSERT_TRUE(a.lease->acquire().value());
  EXPECT_FALSE(fence.holds());
  EXPECT_GT(a.lease->fence().epoch, fence.epoch);
  EXPECT_EQ(a.losses, 0);
}

TEST_F(LeaseTest, ARestartedDaemonAsksAgainIfEtcdDoesNotAnswer) {
  Candidate a(etcd_, "a", kLongTtl);
  ASSERT_TRUE(a.lease->acquire().value());
  a.ttl = 30s;
  a.restart();
  a.relay.answers_to_lose = 1;
  EXPECT_TRUE(a.lease->resume());
  EXPECT_EQ(a.relay.answers_to_lose, 0);
}

TEST_F(LeaseTest, ARestartedDaemonResumesOnlyALivingLeaseBeforeItsDeadline) {
  Candidate a(etcd_, "a", kLongTtl);
  ASSERT_TRUE(a.lease->acquire().value());
  const int64_t epoch = a.lease->fence().epoch;
  a.restart();
  ASSERT_TRUE(a.lease->resume());
  EXPECT_EQ(a.lease->fence().epoch, epoch);
  for (const std::string& line : {std::format("{} {} {}\n", boot_id(), boot_ms(), epoch),
                                  std::format("other-boot {} {}\n", a.deadline(), epoch),
                                  std::format("{} {} 1\n", boot_id(), a.deadline()),
                                  {}}) {
    a.restart();
    a.dir.write("lease", line);
    EXPECT_FALSE(a.lease->resume()) << line;
  }
  ASSERT_TRUE(a.lease->acquire().value()) << "it need not wait for its own lease to end";
  EXPECT_GT(a.lease->fence().epoch, epoch);
  a.restart();
  ASSERT_TRUE(client_->revoke(client_->get("leader").value()->lease));
  EXPECT_FALSE(a.lease->resume());
  EXPECT_EQ(a.deadline(), 0);
}

TEST_F(LeaseTest, ALeaderThatIsCutOffStopsBeforeAnotherLeads) {
  Candidate a(etcd_, "a", kShortTtl), b(etcd_, "b", kShortTtl);
  ASSERT_TRUE(a.comes_to_lead());
  const int64_t first = a.deadline();
  ASSERT_TRUE(comes_true([&] { return a.comes_to_lead() && a.deadline() > first; }));
  a.relay.cut = true;
  ASSERT_TRUE(b.comes_to_lead());
  EXPECT_FALSE(a.lease->holds());
  EXPECT_TRUE(comes_true([&] { return a.losses > 0; }));
  EXPECT_EQ(a.deadline(), 0);
  a.relay.cut = false;
  b.lease->release();
  EXPECT_TRUE(a.comes_to_lead());
}

TEST_F(LeaseTest, NobodyElseLeadsBeforeTheDeadlineOfALeaseThatEtcdEndedEarly) {
  Candidate a(etcd_, "a", kLongTtl), b(etcd_, "b", kShortTtl);
  ASSERT_TRUE(a.lease->acquire().value());
  EXPECT_FALSE(b.lease->acquire().value_or(false));
  ASSERT_TRUE(client_->revoke(client_->get("leader").value()->lease));
  b.lease->wait_for_vacancy(200ms, {});
  EXPECT_FALSE(b.lease->acquire().value_or(false));
  a.lease->release();
  EXPECT_TRUE(b.comes_to_lead());
}

TEST_F(LeaseTest, ADeadlineThatCannotBeWrittenIsNotExtended) {
  Candidate a(etcd_, "a", kShortTtl);
  ASSERT_TRUE(a.comes_to_lead());
  std::error_code busy;
  ASSERT_TRUE(comes_true([&] {
    fs::create_symlink("/dev/full", a.dir.path() / ".lease.new", busy);
    return !busy;
  }));
  const int64_t written = a.deadline();
  ASSERT_TRUE(comes_true([&] { return boot_ms() >= written; }));
  EXPECT_FALSE(a.lease->holds());
  ASSERT_TRUE(comes_true([&] { return a.losses > 0; }));
  EXPECT_TRUE(comes_true([&] {
    const auto refused = a.lease->acquire();
    return !refused && refused.error().reason == "no_space";
  }));
}

TEST_F(LeaseTest, AStopEndsTheWaitForAVacancy) {
  Candidate a(etcd_, "a", kLongTtl), b(etcd_, "b", kLongTtl);
  ASSERT_TRUE(a.lease->acquire().value());
  std::jthread([&](const std::stop_token& stop) { b.lease->wait_for_vacancy(24h, stop); });
  EXPECT_FALSE(b.lease->holds());
}

TEST(LeaseOnAFullEtcd, MakesRoom) {
  const auto etcd = RealEtcd::alone({"--quota-backend-bytes=1000000"});
  const auto client = etcd->client();
  ASSERT_TRUE(comes_true([&] { return !client->put("a", std::string(50'000, '.')); }));
  Candidate a(*etcd, "a", kLongTtl);
  EXPECT_TRUE(a.lease->acquire().value());
}

}  // namespace
}  // namespace clusterctl::lead
