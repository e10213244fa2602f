#include "cli/views/progress.h"

#include <gmock/gmock.h>

#include "cli/text.h"

namespace clusterctl::cli {
namespace {

class ProgressLines : public testing::Test {
 protected:
  ProgressLines() {
    send("stage", {{"name", "site"}, {"nodes", Json::array({"a", "b"})}});
    lines_.clear();
  }
  void send(const std::string& type, const Json& data) {
    client::SseMessage message;
    message.event = type;
    message.data = dump_json(data);
    for (const std::string& line : progress_.feed(message, {})) lines_.push_back(line.substr(8));
  }
  void on_a(const std::string& kind, const std::string& service, Json event = Json::object()) {
    event.update({{"event", kind},
                  {"host", "a"},
                  {"service", service},
                  {"task", "Start"},
                  {"t", "2026-01-01T00:00:00.000Z"}});
    send("task", event);
  }
  void waiting(const std::string& host, const std::vector<std::string>& lines, int more = 0) {
    send("task", {{"event", "waiting"}, {"host", host}, {"value", lines}, {"more", more}});
  }

  static constexpr const char* kPending =
      "service web: task web.2 is pending: no suitable node (insufficient resources on 2 nodes)";
  Progress progress_{std::vector<std::string>{"a", "b"}, Progress::Style::kVerbose};
  std::vector<std::string> lines_;  // without their times
};

TEST_F(ProgressLines, ServicesThatTakeTurnsGetOneEach) {
  for (const char* kind : {"task", "result", "task"}) {
    on_a(kind, "etcd");
    on_a(kind, "swarm");
  }
  on_a("result", "swarm");
  EXPECT_THAT(lines_, testing::ElementsAre("a: etcd", "a: swarm"));
  EXPECT_THAT(progress_.block(80, 10, {}),
              testing::ElementsAre(testing::_, testing::EndsWith("etcd: Start"), "  b  waiting"));
}

TEST_F(ProgressLines, AVerificationWithinSiteIsShown) {
  for (const char* door : {"found", "main", "verify", "verify"})
    on_a("task", "etcd", {{"door", door}});
  EXPECT_THAT(lines_, testing::ElementsAre("a: etcd", "a: verifying etcd"));
}

TEST_F(ProgressLines, TheEnclosingTaskDoesNotRepeatAFailure) {
  on_a("result", "etcd", {{"status", "failed"}, {"msg", "no space"}});
  on_a("result", "", {{"status", "failed"}, {"msg", "no space"}, {"action", "clusterctl_doors"}});
  EXPECT_THAT(lines_, testing::ElementsAre("a: etcd", "a: failed in etcd"));
}

TEST_F(ProgressLines, WhatADrainWaitsForIsPrintedOnce) {
  waiting("a", {kPending, "db.1\x1b[2J"});
  waiting("a", {kPending, "db.1\x1b[2J"});
  waiting("a", {kPending});
  waiting("a", {kPending, "db.2"}, 200);
  on_a("result", "", {{"status", "ok"}});
  on_a("result", "", {{"status", "ok"}});
  EXPECT_THAT(lines_, testing::ElementsAre(
                          "a: service web: task web.2 is pending: no suitable node (insufficient",
                          "  resources on 2 nodes)", "a: db.1 [2J", "a: still waiting for 1 task",
                          "a: db.2", "a: still waiting for 202 tasks", "a: this step is done"));
}

TEST_F(ProgressLines, TheBlockShowsWhatADrainWaitsForUntilItsResult) {
  using testing::_;
  waiting("b", {kPending, "db.1"}, 3);
  EXPECT_THAT(progress_.block(79, 20, {}),
              testing::ElementsAre(
                  _, testing::StartsWith("  b"),
                  "    service web: task web.2 is pending: no suitable node (insufficient",
                  "      resources on 2 nodes)", "    db.1", "    … and 3 more", "  a  waiting"));
  send("task", {{"event", "result"}, {"host", "b"}, {"status", "failed"}});
  EXPECT_THAT(progress_.block(79, 20, {}), testing::ElementsAre(_, "  a  waiting", _));
  EXPECT_THAT(lines_, testing::Not(testing::Contains(testing::HasSubstr("nothing is left"))));
}

TEST_F(ProgressLines, TheBlockOfALargeDrainFitsEveryTerminal) {
  for (const char* host : {"a", "b"})
    waiting(host, std::vector<std::string>(10, kPending + std::string(200, 'x')), 500);
  for (int height = 2; height <= 40; ++height) {
    const auto block = progress_.block(79, height, {});
    EXPECT_LE(block.size(), static_cast<size_t>(height));
    for (const std::string& row : block) EXPECT_LE(display_width(row), 79) << row;
    if (height >= 5) {
      EXPECT_THAT(block, testing::Contains(testing::HasSubstr("no suitable node"))) << height;
    }
  }
}

}  // namespace
}  // namespace clusterctl::cli
