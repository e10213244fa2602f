// A step of a rolling job stores only what it has changed, and the store still holds the whole job.
#include <gmock/gmock.h>

#include <atomic>

#include "controller/fixture.h"
#include "controller/nodes/presence.h"
#include "controller/state/records.h"
#include "fakes/memory_store.h"
#include "job/fleet_cache.h"
#include "job/limits.h"
#include "plan/drift/carriers.h"

namespace clusterctl::controller {
namespace {

class MeteredStore final : public store::Store {
 public:
  Result<std::vector<store::Record>> load(std::string_view prefix) override {
    return inner_->load(prefix);
  }
  Result<uint64_t> commit(const std::vector<store::Operation>& batch) override {
    for (const store::Operation& op : batch) bytes += op.key.size() + op.value.value_or("").size();
    return inner_->commit(batch);
  }
  std::atomic<size_t> bytes = 0;

 private:
  std::unique_ptr<store::Store> inner_ = store::make_memory_store();
};

class StepCost : public ControllerTest {
 protected:
  StepCost() {
    controller_->stop();
    controller_.reset();
    auto store = std::make_unique<MeteredStore>();
    metered_ = store.get();
    store_ = std::move(store);
    start();
    EXPECT_TRUE(c().globals().set({{"service_vip", "10.0.0.100"}}, true, std::nullopt, kTester));
    add("m1", "10.0.0.1", "service-master");
    for (const std::string service : {"etcd", "swarm"}) set_members(service, {"m1"});
    EXPECT_EQ(run({{"kind", "commission"}, {"nodes", {"m1"}}}).state, job::State::kSucceeded);
    runs_.scripts["verify"].members.clear();  // Only managers list the members.
  }

  static std::string worker(int i) { return "w" + std::to_string(1000 + i); }
  void grow_to(int workers) {
    Json names = Json::array();
    for (; workers_ < workers; ++workers_) {
      add(worker(workers_), "10.1.0." + std::to_string(workers_ + 1), "service-worker");
      names.push_back(worker(workers_));
    }
    EXPECT_EQ(run({{"kind", "commission"}, {"nodes", names}}).state, job::State::kSucceeded);
  }
  static Json work_on_workers(const std::string& kind) {
    return {{"kind", kind}, {"host_group", "service-worker"}};
  }

  // Runs the job and returns the bytes for the store and for inventories so far, at each verify.
  std::vector<size_t> bytes_at_each_node(const Json& request) {
    std::vector<size_t> out;
    size_t inventories = 0;
    runs_.on_begin = [&](const run::RunSpec& spec) {
      inventories += spec.files.inventory.size();
      if (spec.stage == "verify") out.push_back(metered_->bytes + inventories);
    };
    const job::Job job = run(request);
    runs_.on_begin = nullptr;
    EXPECT_EQ(job.state, job::State::kSucceeded) << job.error;
    return out;
  }

  std::string paused_reboot() {
    runs_.on_begin = [this](const run::RunSpec& spec) {
      if (spec.stage != "reboot" || runs_.targets(spec).front() != worker(1)) return;
      EXPECT_TRUE(c().job_control().pause(spec.job, kTester));
    };
    std::string id = submit(work_on_workers("reboot")).value().id;
    while (c().core().job(id)->state != job::State::kPaused) fakes::pause();
    runs_.on_begin = nullptr;
    return id;
  }

  monitor::Finding gone(const std::string& name) {
    monitor::Finding out;
    out.node = node(name).id;
    out.presence = fleet::Presence::kDisappeared;
    return out;
  }

  Result<Stored> stored() { return read_records(store_->load("").value(), {}); }

  MeteredStore* metered_ = nullptr;
  int workers_ = 0;
};

// The large job is planned in two pieces, and its fleet has too many members for an inventory.
TEST_F(StepCost, ANodeOfALargeRebootWritesAboutAsMuchAsOneOfASmallOne) {
  const int many = fakes::kSanitized ? 30 : 130;
  grow_to(10);
  const auto small = bytes_at_each_node(work_on_workers("reboot"));
  grow_to(many);
  const auto large = bytes_at_each_node(work_on_workers("reboot"));
  ASSERT_EQ(std::ssize(large), many);
  for (const size_t first : {size_t{0}, large.size() / 2, large.size() - 9})
    EXPECT_LE(large[first + 8] - large[first], (small[8] - small[0]) * 3 / 2) << "from " << first;
  EXPECT_THAT(store_->load("jobs/").value(), testing::SizeIs(c().core().state()->jobs.size()))
      << "a job that has ended is one record";
}

TEST_F(StepCost, TheStoreHoldsTheWholeJobAtEachRun) {
  grow_to(10);
  int compared = 0;
  runs_.on_begin = [&](const run::RunSpec& spec) {
    if (spec.stage == "verify" && runs_.targets(spec).front() == worker(2)) {
      // The job drops the later batches and plans them again.
      EXPECT_TRUE(c().presence().record({gone(worker(4))}));
    }
    const Edit no_commits(c().core(), kTester);
    const auto all = stored();
    ASSERT_TRUE(all) << all.error().line();
    EXPECT_EQ(job::to_record(*all->state.jobs.at(spec.job)),
              job::to_record(*c().core().job(spec.job)));
    ++compared;
  };
  Json update = work_on_workers("update");
  update["drain"] = "always";
  const job::Job job = run(update);
  EXPECT_EQ(job.state, job::State::kSucceeded) << job.error;
  EXPECT_EQ(job.outcome(node(worker(4)).id)->state, job::OutcomeState::kUntouched);
  EXPECT_GE(compared, 9 * 4);
}

TEST_F(StepCost, AJobThatAnEarlierReleaseStoredWholeGoesOn) {
  grow_to(4);
  const std::string id = paused_reboot(), key = "jobs/" + id;
  c().stop();
  std::vector<store::Operation> whole{{key, dump_json(job::to_record(*c().core().job(id))), {}}};
  const auto pieces = store_->load(key + "/").value();
  for (const store::Record& piece : pieces) whole.push_back({piece.key, std::nullopt, {}});
  ASSERT_FALSE(pieces.empty());
  ASSERT_TRUE(store_->commit(whole));
  restart();
  runs_.hold = true;
  ASSERT_TRUE(resume(id));
  while (!job::running_stage(*c().core().job(id))) fakes::pause();
  restart();
  runs_.hold = false;
  EXPECT_EQ(wait(id).state, job::State::kSucceeded);
  EXPECT_EQ(std::ranges::count(runs_.stages(), "reboot"), 4);
}

TEST_F(StepCost, AMissingPieceIsReportedAsDamage) {
  grow_to(4);
  const std::string id = paused_reboot();
  c().stop();
  ASSERT_TRUE(store_->commit({{"jobs/" + id + "/stages/000015", std::nullopt, {}}}));
  const auto all = stored();
  ASSERT_FALSE(all);
  EXPECT_EQ(all.error().message,
            "the record jobs/" + id + " is damaged: it lacks its piece stages/000015");
}

TEST_F(StepCost, TheCacheOfTheFleetFollowsEachChange) {
  grow_to(5);
  job::FleetCache cache;
  const auto compare = [&] {
    const auto fleet = c().core().fleet();
    const plan::WorkerState wanted = plan::worker_state(*fleet, *catalog_);
    const plan::WorkerState& found = cache.follow(fleet, *catalog_).workers();
    EXPECT_EQ(found.all, wanted.all);
    EXPECT_EQ(found.unavailable, wanted.unavailable);
    EXPECT_EQ(found.pending_drain, wanted.pending_drain);
    EXPECT_EQ(cache.members().lines, ansible::member_lines(fleet->nodes));
    EXPECT_EQ(cache.known_nodes({"haproxy"}), plan::known_nodes(*fleet, *catalog_, {"haproxy"}));
  };
  runs_.on_begin = [&](const run::RunSpec&) { compare(); };
  run(work_on_workers("reboot"));
  run({{"kind", "drain"}, {"nodes", {worker(0)}}});
  run({{"kind", "activate"}, {"nodes", {worker(0)}}});
  run({{"kind", "decommission"}, {"nodes", {worker(1)}}});
  grow_to(6);
  EXPECT_TRUE(c().presence().record({gone(worker(2))}));
  compare();
  EXPECT_EQ(cache.around({node(worker(3)).id}).nodes.size(), 2U);
}

}  // namespace
}  // namespace clusterctl::controller
