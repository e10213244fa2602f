// The lease of a controller ends its runs.
#include "base/process.h"
#include "run/rig.h"

namespace clusterctl::run {
namespace {

constexpr const char* kFarAway = "9000000000000";

class LeaseRig : public Rig {
 protected:
  void SetUp() override {
    Rig::SetUp();
    settings.lease_file = top / "lease";
    remake();
  }
  void lease(const std::string& line) {
    ASSERT_TRUE(write_file_atomic(settings.lease_file, line + "\n", 0600));
  }
  static std::string line(const std::string& deadline, const std::string& epoch = "7") {
    return boot_id() + " " + deadline + " " + epoch;
  }
  void expect_stopped(const std::string& id, const std::string& words) {
    const RunState state = follow(id);
    EXPECT_EQ(state.phase, Phase::kInterrupted);
    EXPECT_TRUE(state.lease_lost);
    EXPECT_TRUE(read_exit(files_of(id))->lease_lost);
    EXPECT_NE(output(id).find(words), std::string::npos) << output(id);
  }
};

TEST_F(LeaseRig, ARunIsKilledWithAllItsProcessesWhenTheLeaseIsLost) {
  orders({{"site", "fork-hang"}});
  const fs::path pid_file = top / "double" / "grandchild.pid";
  int number = 0;
  for (const auto& [text, words] : {std::pair<std::string, std::string>{line("1"), "has run out"},
                                    {line(kFarAway, "8"), "has lost the lead"},
                                    {std::string("other ") + kFarAway + " 7", "an earlier boot"},
                                    {"garbage", "cannot be read"}}) {
    const std::string id = "r" + std::to_string(++number);
    lease(line(kFarAway));
    fs::remove(pid_file);
    begin(id);
    ASSERT_TRUE(eventually([&] { return fs::exists(pid_file); }));
    lease(text);
    expect_stopped(id, words);
    EXPECT_FALSE(alive(std::stoi(*read_file(pid_file))));
  }
}

TEST_F(LeaseRig, NoRunStartsAfterTheDeadline) {
  lease(line("1"));
  begin();
  expect_stopped("r1", "has run out");
  EXPECT_EQ(calls(), 0U);
}

TEST_F(LeaseRig, AJobLearnsOfTheEndOnlyWhenItsControllerLeadsAgain) {
  lease(line("1"));
  begin();
  expect_stopped("r1", "has run out");
  std::stop_source stop;
  stop.request_stop();
  const auto phase = [&] {
    return runs->follow("r1", stop.get_token(), [](std::string_view) {}).phase;
  };
  EXPECT_EQ(phase(), Phase::kRunning);
  lease(line(kFarAway, "8"));
  EXPECT_EQ(phase(), Phase::kInterrupted);
}

TEST_F(LeaseRig, ALeaseThatAppearsDuringARunCounts) {
  orders({{"site", "gate:go"}});
  begin();
  ASSERT_TRUE(at_gate("go"));
  lease(line("1"));
  expect_stopped("r1", "has run out");
}

TEST_F(LeaseRig, ARunGoesOnWhenTheLeaseIsRenewedOrRemoved) {
  orders({{"site", Json::array({"gate:first:base", "gate:second:etcd"})}});
  lease(line(kFarAway));
  begin();
  ASSERT_TRUE(at_gate("first"));
  lease(line("9000000000001"));
  open_gate("first");
  ASSERT_TRUE(at_gate("second"));
  fs::remove(settings.lease_file);
  open_gate("second");
  const RunState state = follow();
  ASSERT_EQ(state.phase, Phase::kFinished);
  EXPECT_EQ(state.exit->code, 0);
}

}  // namespace
}  // namespace clusterctl::run
