// A job shares SSH connections among its runs, and starts the next run ahead.
#include <sys/wait.h>

#include "base/clock.h"
#include "base/process.h"
#include "run/held_start.h"
#include "run/processes.h"
#include "run/rig.h"

namespace clusterctl::run {
namespace {

// Each run leaves a stray process, and for two nodes a process like an ssh master with its socket.
// The first master writes to a process like a ProxyCommand.
constexpr const char* kLogsIn = R"(#!/bin/bash
cd "${0%/*}"
master() {
  local socket=$ANSIBLE_SSH_CONTROL_PATH_DIR/$1.abcdef.0123
  touch "$socket"
  echo $BASHPID > $1.pid
  exec -a "ssh: $socket [mux]" sleep 1000
}
if [ ! -e first.pid ]; then
  master first 2>/dev/null | { echo $BASHPID > proxy.pid; exec cat; } >/dev/null 2>&1 &
  master second >/dev/null 2>&1 &
  until [ -s proxy.pid ] && grep -qs ssh: /proc/$(cat first.pid)/cmdline &&
    grep -qs ssh: /proc/$(cat second.pid)/cmdline; do sleep 0.01; done 2>/dev/null
fi
sleep 1000 >/dev/null 2>&1 &
echo $! > stray.pid
while [ -e hold ]; do sleep 0.01; done
)";

class SharedLogins : public Rig {
 protected:
  void SetUp() override {
    Rig::SetUp();
    std::ofstream(top / "program") << kLogsIn;
    fs::permissions(top / "program", fs::perms::owner_all);
    settings.ansible_playbook = (top / "program").string();
    settings.lease_file = top / "lease";
    remake();
  }
  void start(const std::string& id) {
    RunSpec shared = spec(id);
    shared.job = job;
    shared.files.logins = logins;
    shared.shares_connections = true;
    ASSERT_TRUE(runs->prepare(shared));
    ASSERT_TRUE(runs->start(id));
  }
  void run_to_its_end(const std::string& id) {
    start(id);
    ASSERT_EQ(follow(id).phase, Phase::kFinished);
    ASSERT_TRUE(runs->scrub(id));
  }
  bool lives(const std::string& name) const {
    return alive(std::stoi(read_file(top / (name + ".pid")).value_or("0") + " 0"));
  }
  bool ends(const std::string& name) const {
    return eventually([&] { return !lives(name); });
  }
  fs::path sockets(const std::string& id) const {
    return read_run_record(files_of(id))->control_dir;
  }
  static auto in(int seconds) {
    return std::chrono::steady_clock::now() + std::chrono::seconds(seconds);
  }

  std::string job = "job1";
  std::map<std::string, std::string> logins{{"first", "a"}, {"second", "b"}};
};

TEST_F(SharedLogins, ConnectionsOutliveTheirRunAndEndSoonAfterTheJob) {
  for (const char* id : {"r1", "r2"}) {
    run_to_its_end(id);
    EXPECT_TRUE(lives("first") && lives("proxy") && lives("second"));
    EXPECT_FALSE(lives("stray"));
  }
  EXPECT_EQ(sockets("r1"), sockets("r2"));
  const auto too_early = in(29);
  runs->release("job1");
  runs->end_idle_logins(too_early);
  EXPECT_EQ(runs->find_login("first", "a"), sockets("r1"));
  runs->end_idle_logins(in(30));
  EXPECT_EQ(runs->find_login("first", "a"), "");
  EXPECT_TRUE(ends("first") && ends("proxy") && ends("second"));
  EXPECT_TRUE(eventually([&] { return !alive(started().at("pid").get<pid_t>()); }));
  EXPECT_FALSE(fs::exists(sockets("r1")));
}

TEST_F(SharedLogins, TheNextJobTakesOverTheConnectionsThatStillFit) {
  run_to_its_end("r1");
  runs->release("job1");
  job = "job2";
  logins["second"] = "another host key";
  EXPECT_EQ(runs->find_login("second", logins["second"]), "");
  run_to_its_end("r2");
  EXPECT_EQ(sockets("r1"), sockets("r2"));
  EXPECT_TRUE(ends("second"));
  EXPECT_TRUE(lives("first"));
}

TEST_F(SharedLogins, AConnectionWithoutAPinnedHostKeyServesOnlyItsOwnJob) {
  logins["second"] = "";
  run_to_its_end("r1");
  run_to_its_end("r2");
  EXPECT_TRUE(lives("second"));
  EXPECT_EQ(runs->find_login("second", ""), "");
  runs->release("job1");
  job = "job2";
  run_to_its_end("r3");
  EXPECT_TRUE(ends("second"));
}

TEST_F(SharedLogins, AJobBesideAnotherGetsItsOwnConnections) {
  run_to_its_end("r1");
  job = "job2";
  run_to_its_end("r2");
  EXPECT_NE(sockets("r1"), sockets("r2"));
}

TEST_F(SharedLogins, AFailureEndsTheConnectionsThatWait) {
  run_to_its_end("r1");
  runs->release("job1");
  runs->discard("job2");
  EXPECT_TRUE(ends("first") && ends("second"));
}

TEST_F(SharedLogins, AnotherJobsLogoutEndsTheConnectionsOnlyWhenTheyAreReleased) {
  run_to_its_end("r1");
  runs->log_out("job2", {"second"});
  EXPECT_TRUE(fs::exists(sockets("r1") / "second.abcdef.0123"));
  EXPECT_EQ(runs->find_login("second", "b"), "");
  runs->release("job1");
  EXPECT_TRUE(ends("second"));
}

TEST_F(SharedLogins, ALogoutEndsOnlyTheConnectionOfItsNode) {
  run_to_its_end("r1");
  runs->log_out("job1", {"second"});
  EXPECT_FALSE(fs::exists(sockets("r1") / "second.abcdef.0123"));
  EXPECT_TRUE(ends("second"));
  EXPECT_TRUE(lives("first") && lives("proxy"));
}

TEST_F(SharedLogins, ALostLeaseEndsTheConnectionsBetweenRunsWithoutTheDaemon) {
  ASSERT_TRUE(write_file_atomic(settings.lease_file, boot_id() + " 9000000000000 7\n"));
  run_to_its_end("r1");
  ASSERT_TRUE(lives("first"));
  ASSERT_TRUE(write_file_atomic(settings.lease_file, boot_id() + " 1 7\n"));
  EXPECT_TRUE(ends("first") && ends("proxy") && ends("second"));
}

TEST_F(SharedLogins, AStoppedDaemonLeavesTheConnectionsToItsRunUntilThatEnds) {
  run_to_its_end("r1");
  std::ofstream(top / "hold") << "";
  start("r2");
  remake();
  EXPECT_TRUE(lives("first") && fs::exists(sockets("r2") / "first.abcdef.0123"));
  fs::remove(top / "hold");
  EXPECT_EQ(follow("r2").phase, Phase::kFinished);
  EXPECT_TRUE(ends("first") && ends("proxy") && ends("second"));
  EXPECT_TRUE(eventually([&] { return !fs::exists(sockets("r2")); }));
}

class Ahead : public Rig {
 protected:
  void SetUp() override {
    Rig::SetUp();
    ASSERT_TRUE(make_dirs(settings.playbooks / "plugins/inventory"));
    std::ofstream(settings.playbooks / "plugins/inventory/clusterctl_turn.py") << "";
  }
  // Returns the id of the run, once its Ansible is there.
  std::string start_ahead() {
    runs->start_ahead("job1", "site", "site.yml", ids);
    const std::string id = runs->id_ahead("job1", "site", "site.yml");
    EXPECT_TRUE(eventually([&] { return !processes(id).empty(); }));
    return id;
  }
  std::vector<pid_t> processes(const std::string& id) const {
    return processes_of_run(files_of(id).child(), {});
  }
  bool succeeds(const std::string& id) {
    const RunState state = follow(id);
    return state.exit && state.exit->code == 0;
  }

  SystemClock clock;
  RandomIds ids{clock};
};

TEST_F(Ahead, TheRunUsesTheHeldAnsibleAndOnlyOnceItIsStarted) {
  const std::string id = start_ahead();
  const pid_t held = processes(id).at(0);
  ASSERT_TRUE(runs->prepare(spec(id)));
  EXPECT_EQ(runs->look(id).phase, Phase::kPrepared);
  EXPECT_FALSE(fs::exists(files_of(id).held_inventory()));
  ASSERT_TRUE(runs->start(id));
  EXPECT_TRUE(succeeds(id));
  EXPECT_EQ(call().at("pid"), held);
  EXPECT_EQ(calls(), 1u);
}

TEST_F(Ahead, AWrongGuessLeavesNothing) {
  const std::string id = start_ahead();
  EXPECT_EQ(runs->id_ahead("job1", "cleanup", "cleanup.yml"), "");
  EXPECT_TRUE(eventually([&] { return processes(id).empty() && !fs::exists(runs->dir(id)); }));
  EXPECT_EQ(calls(), 0u);
}

TEST_F(Ahead, AShimThatGivesUpLeavesAFolderThatHoldsNoRun) {
  ProcessSpec shim;
  shim.argv = {settings.self.string(), "run-shim", settings.playbooks.string()};
  auto held = HeldStart::spawn(shim, std::chrono::seconds(60));
  ASSERT_TRUE(held);
  held->withdraw(std::chrono::seconds(60));
  EXPECT_TRUE(fs::exists(settings.playbooks / "site.yml"));
}

TEST_F(Ahead, TheNextDaemonStartsAPreparedRunAnew) {
  const std::string id = start_ahead();
  ASSERT_TRUE(runs->prepare(spec(id)));
  remake();
  EXPECT_TRUE(eventually([&] { return processes(id).empty(); }));
  EXPECT_EQ(calls(), 0u);
  ASSERT_TRUE(runs->start(id));
  EXPECT_TRUE(succeeds(id));
  EXPECT_EQ(calls(), 1u);
}

TEST_F(Ahead, AnAnsibleThatHasEndedMeanwhileIsStartedAgain) {
  const std::string id = start_ahead();
  ::kill(processes(id).at(0), SIGKILL);
  ASSERT_TRUE(eventually([&] { return processes(id).empty(); }));
  begin(id);
  EXPECT_TRUE(succeeds(id));
  EXPECT_EQ(calls(), 1u);
}

TEST_F(Ahead, ACancelOrALostLeaseKeepsTheHeldAnsibleFromItsWork) {
  settings.lease_file = top / "lease";
  remake();
  for (const bool cancels : {true, false}) {
    const std::string id = start_ahead();
    ASSERT_TRUE(runs->prepare(spec(id)));
    ASSERT_TRUE(cancels ? runs->cancel(id, false)
                        : write_file_atomic(settings.lease_file, boot_id() + " 1 7\n"));
    ASSERT_TRUE(runs->start(id));
    EXPECT_EQ(follow(id).lease_lost, !cancels);
    EXPECT_TRUE(eventually([&] { return processes(id).empty(); }));
  }
  EXPECT_EQ(calls(), 0u);
}

TEST_F(Ahead, PlaybooksWithoutThePluginGetNoRunAhead) {
  fs::remove_all(settings.playbooks / "plugins");
  runs->start_ahead("job1", "site", "site.yml", ids);
  EXPECT_EQ(runs->id_ahead("job1", "site", "site.yml"), "");
  EXPECT_TRUE(fs::is_empty(settings.runs_dir));
}

}  // namespace
}  // namespace clusterctl::run
