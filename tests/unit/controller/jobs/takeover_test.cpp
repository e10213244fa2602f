// A controller follows another leader: the term, held stages, and the automatic resume.
#include "controller/fixture.h"
#include "controller/state/edit.h"

namespace clusterctl::controller {
namespace {

class TakeoverTest : public ControllerTest {
 protected:
  template <typename Condition>
  static void until(Condition condition) {
    while (!condition()) fakes::pause(std::chrono::milliseconds(1));
  }
  // Makes each run of this stage last until hold is taken back.
  void hang_in(const std::string& stage) {
    runs_.hold = false;
    runs_.on_begin = [this, stage](const run::RunSpec& spec) { runs_.hold = spec.stage == stage; };
  }
  std::string commission_hanging_in(const std::string& stage) {
    add_four();
    hang_in(stage);
    const std::string id = submit(kCommissionAll)->id;
    until([&] { return runs_.hold.load(); });
    return id;
  }
  // The next leader has no folder of any run, and its runs hang in `stage`.
  void take_over(const std::string& stage = "", bool keeps_folders = false) {
    c().stop();
    if (!keeps_folders) runs_.lose_folders();
    hang_in(stage);
    settings_.takeover = true;
    restart();
  }
  // Changes a stored job while no stepper runs.
  template <typename Function>
  void rewrite(const std::string& id, Function change) {
    c().stop();
    Edit edit(c().core(), kTester);
    change(edit.change.jobs[id] = *c().core().job(id));
    ASSERT_TRUE(edit.commit());
  }
  std::string continuation_of(const std::string& id) {
    const job::Job ended = wait(id);
    EXPECT_EQ(ended.state, job::State::kInterrupted);
    return ended.continuation.continued_by;
  }
  fleet::Cluster cluster() { return c().core().fleet()->cluster; }
};

TEST_F(TakeoverTest, ATakeoverAddsOneToTheTermAndARestoreRaisesItToTheClock) {
  restart();
  EXPECT_EQ(cluster().term, 1U);
  take_over();
  const fleet::Cluster second = cluster();
  EXPECT_EQ(second.term, 2U);
  settings_.takeover = false;
  restart();
  EXPECT_EQ(cluster(), second);
  settings_.restored = true;
  restart();
  const fleet::Cluster restored = cluster();
  EXPECT_EQ(restored.term, static_cast<uint64_t>(clock_.now().time_since_epoch().count() / 1000));
  EXPECT_NE(restored.term_holder, second.term_holder);
  restart();
  EXPECT_EQ(cluster().term, restored.term + 1);
}

TEST_F(TakeoverTest, AJobIsResumedWhereItStoppedAlthoughTheClockIsBehind) {
  const std::string id = commission_hanging_in("site");
  c().stop();
  controller_.reset();
  clock_.advance(-std::chrono::hours(1));
  runs_.lose_folders();
  hang_in("");
  settings_.takeover = true;
  RandomIds other_ids(clock_);
  controller_ = std::make_unique<Controller>(
      Deps{*store_, runs_, *catalog_, clock_, other_ids, {}, settings_});
  ASSERT_TRUE(c().start());
  const std::string next = continuation_of(id);
  EXPECT_GT(next, id);
  EXPECT_EQ(next.empty() ? job::State::kFailed : wait(next).state, job::State::kSucceeded);
  EXPECT_EQ(runs_.stages(), (std::vector<std::string>{"check", "site", "site", "verify"}));
  EXPECT_EQ(c().core().state()->jobs.size(), 2U);
  EXPECT_TRUE(node("m1").status.conditions.empty());
  controller_.reset();
}

TEST_F(TakeoverTest, AJobIsResumedAgainAtAnotherPlaceButNotAtTheSame) {
  const std::string first = commission_hanging_in("site");
  take_over("verify");
  const std::string second = continuation_of(first);
  ASSERT_NE(second, "");
  until([&] { return runs_.hold.load(); });
  take_over("verify");
  const std::string third = continuation_of(second);
  ASSERT_NE(third, "");
  until([&] { return runs_.hold.load(); });
  take_over();
  EXPECT_EQ(continuation_of(third), "");
  EXPECT_EQ(wait(third).warnings.back().code, "not_resumed");
  EXPECT_EQ(wait(resume(third)->job->id).state, job::State::kSucceeded);
}

TEST_F(TakeoverTest, AJobThatWasPausedIsNotResumed) {
  const std::string id = commission_hanging_in("site");
  ASSERT_TRUE(c().job_control().pause(id, kTester));
  take_over();
  EXPECT_EQ(continuation_of(id), "");
}

TEST_F(TakeoverTest, AJobThatWasCancelledIsNotResumed) {
  const std::string id = commission_hanging_in("site");
  rewrite(id, [](job::Job& job) { job.cancel_requested = true; });
  take_over();
  EXPECT_EQ(continuation_of(id), "");
}

TEST_F(TakeoverTest, NothingIsResumedAfterARestore) {
  const std::string id = commission_hanging_in("site");
  rewrite(id, [](job::Job& job) { job.stages[1].orphaned = true; });
  settings_.restored = true;
  take_over();
  EXPECT_EQ(continuation_of(id), "");
}

TEST_F(TakeoverTest, ALeaderThatDiesAfterItsStartLeavesTheResumeToItsRestart) {
  const std::string id = commission_hanging_in("site");
  rewrite(id, [](job::Job& job) { job.stages[1].orphaned = true; });
  runs_.lose_folders();
  hang_in("");
  restart();
  EXPECT_NE(continuation_of(id), "");
}

TEST_F(TakeoverTest, ARunThatWasLeftOnTheSameMachineIsEndedAndNotTakenOver) {
  const std::string id = commission_hanging_in("site");
  const std::string run = c().core().job(id)->stages[1].run;
  take_over("", true);
  const std::string next = continuation_of(id);
  ASSERT_NE(next, "");
  EXPECT_EQ(wait(next).state, job::State::kSucceeded);
  EXPECT_EQ(runs_.cancelled, (std::vector<std::pair<std::string, bool>>{{run, true}}));
}

TEST_F(TakeoverTest, ARunThatWasOnlyPreparedIsNeverStarted) {
  const std::string id = commission_hanging_in("site");
  c().stop();
  run::RunSpec spec = runs_.prepared.back();
  spec.id = "prepared";
  ASSERT_TRUE(runs_.prepare(spec));
  rewrite(id, [](job::Job& job) {
    job.stages[1].run = "prepared";
    job.stages[1].state = job::StageState::kPrepared;
  });
  take_over("", true);
  const std::string next = continuation_of(id);
  ASSERT_NE(next, "");
  wait(next);
  EXPECT_EQ(std::ranges::count(runs_.started, "prepared"), 0);
}

TEST_F(TakeoverTest, TheContinuationGoesBeforeTheJobsThatWaitedForItsPredecessor) {
  add_four();
  run(kCommissionAll);
  hang_in("reboot");
  const std::string id = submit({{"kind", "reboot"}, {"nodes", {"w1"}}})->id;
  until([&] { return runs_.hold.load(); });
  const std::string waiting = submit({{"kind", "check"}, {"nodes", {"w1"}}})->id;
  const std::string step = submit({{"kind", "verify"}, {"nodes", {"w1"}}})->id;
  rewrite(step, [&](job::Job& job) { job.chain = {"plan", id, false}; });
  take_over();
  const std::string next = continuation_of(id);
  ASSERT_NE(next, "");
  EXPECT_EQ(wait(next).state, job::State::kSucceeded);
  EXPECT_LT(wait(next).stages.back().run, wait(waiting).stages.front().run);
  EXPECT_EQ(wait(step).state, job::State::kSucceeded);
  EXPECT_EQ(wait(step).chain.after, next);
}

TEST_F(TakeoverTest, AHeldJobIsTakenOverBetweenTwoStages) {
  const std::string id = commission_hanging_in("check");
  c().hold_stages(true);
  EXPECT_EQ(c().active_runs(), 1U);
  runs_.hold = false;
  until([&] { return c().active_runs() == 0; });
  EXPECT_EQ(c().core().job(id)->state, job::State::kRunning);
  c().stop();
  EXPECT_EQ(runs_.stages(), std::vector<std::string>{"check"});
  take_over();
  EXPECT_EQ(wait(id).state, job::State::kSucceeded);
}

TEST_F(TakeoverTest, AHeldJobGoesOnWhenTheHoldEnds) {
  add_four();
  c().hold_stages(true);
  const std::string id = submit(kCommissionAll)->id;
  until([&] { return c().core().job(id)->state == job::State::kRunning; });
  EXPECT_EQ(c().active_runs(), 0U);
  c().hold_stages(false);
  EXPECT_EQ(wait(id).state, job::State::kSucceeded);
}

}  // namespace
}  // namespace clusterctl::controller
