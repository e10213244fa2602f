// Jobs that cannot go on: a step that the store never takes, a run whose folder is gone.
#include <gmock/gmock.h>

#include <algorithm>
#include <atomic>

#include "controller/fixture.h"
#include "controller/jobs/job_control.h"
#include "fakes/pause.h"

namespace clusterctl::controller {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

// While it is narrow, it never takes the step that tells of a site stage that went well.
class NarrowStore final : public store::Store {
 public:
  explicit NarrowStore(std::unique_ptr<store::Store> inner) : inner_(std::move(inner)) {}
  Result<std::vector<store::Record>> load(std::string_view prefix) override {
    return inner_->load(prefix);
  }
  Result<uint64_t> commit(const std::vector<store::Operation>& batch) override {
    const bool bad = std::any_of(batch.begin(), batch.end(), [&](const store::Operation& op) {
      return narrow && op.value && op.value->find("site succeeded") != std::string::npos;
    });
    if (bad) return fail(Code::kTooLarge, "batch", "the value is too large");
    return inner_->commit(batch);
  }
  std::atomic<bool> narrow = false;

 private:
  std::unique_ptr<store::Store> inner_;
};

class BrokenOffTest : public ControllerTest {
 protected:
  BrokenOffTest() {
    controller_->stop();
    controller_.reset();
    auto narrow = std::make_unique<NarrowStore>(std::move(store_));
    narrow_ = narrow.get();
    store_ = std::move(narrow);
    start();
    add_four();
  }
  void expect_marked(const job::Job& job) {
    const std::string run = job.stages[1].run;
    EXPECT_EQ(job.state, job::State::kInterrupted) << job.error;
    EXPECT_EQ(job.stages[1].state, job::StageState::kInterrupted);
    for (const std::string name : {"m1", "w1"}) {
      EXPECT_TRUE(has(name, "Interrupted")) << name;
      EXPECT_THAT(node(name).status.fence_runs, ElementsAre(run)) << name;
    }
  }
  void expect_resumes(const std::string& id) {
    const auto accepted = c().job_control().continue_job(id, {true, false, false}, false, kTester);
    ASSERT_TRUE(accepted) << accepted.error().line();
    EXPECT_EQ(wait(accepted->job->id).state, job::State::kSucceeded);
    EXPECT_EQ(lifecycle("w1"), "Allocated");
    EXPECT_TRUE(node("w1").status.fence_runs.empty());
  }
  NarrowStore* narrow_ = nullptr;
};

TEST_F(BrokenOffTest, AStepThatCanNeverBeStoredEndsTheJob) {
  narrow_->narrow = true;
  const auto job = run(kCommissionAll);
  expect_marked(job);
  EXPECT_THAT(job.error, HasSubstr("its next step cannot be stored: the value is too large"));
  EXPECT_TRUE(runs_.asked_to_end(true)) << "nobody could say what else it does";
  narrow_->narrow = false;
  expect_resumes(job.id);
}

// The state comes from a backup that was made when the run had been prepared; the run itself is not
// in it.
TEST_F(BrokenOffTest, APreparedRunWithoutAFolderMayHaveChangedItsNodes) {
  runs_.scripts["site"].before = [this] { runs_.hold = true; };
  const auto job = submit(kCommissionAll);
  ASSERT_TRUE(job);
  while (!runs_.hold) fakes::pause();
  c().stop();
  const std::string key = "jobs/" + job->id;
  Json record = Json::parse(store_->load(key)->front().value);
  ASSERT_EQ(record["stages"][1]["state"], "running");
  record["stages"][1]["state"] = "prepared";
  ASSERT_TRUE(store_->commit({{key, dump_json(record), std::nullopt}}));
  runs_.lose_folders();
  runs_.scripts.erase("site");
  runs_.hold = false;
  const size_t started = runs_.started.size();
  restart();
  const auto ended = wait(job->id);
  EXPECT_EQ(runs_.started.size(), started) << "it is not begun a second time";
  expect_marked(ended);
  expect_resumes(job->id);
}

}  // namespace
}  // namespace clusterctl::controller
