// The real sockets of the prober, on loopback addresses.
#include "monitor/dialer.h"

#include <arpa/inet.h>
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <atomic>
#include <thread>

#include "base/files.h"
#include "fakes/pause.h"
#include "monitor/resolver.h"

namespace clusterctl::monitor {
namespace {

using std::chrono::milliseconds;

// Listens on a loopback address; what it says to one caller is up to the test.
class Listener {
 public:
  explicit Listener(const char* addr = "127.0.0.1", int wanted_port = 0)
      : fd_(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)) {
    sockaddr_in a{};
    a.sin_family = AF_INET;
    a.sin_port = htons(static_cast<uint16_t>(wanted_port));
    ::inet_pton(AF_INET, addr, &a.sin_addr);
    EXPECT_EQ(::bind(fd_.get(), reinterpret_cast<sockaddr*>(&a), sizeof a), 0);
    EXPECT_EQ(::listen(fd_.get(), 16), 0);
    socklen_t length = sizeof a;
    ::getsockname(fd_.get(), reinterpret_cast<sockaddr*>(&a), &length);
    port = ntohs(a.sin_port);
  }
  void say(const std::string& text) {
    caller_.reset(::accept(fd_.get(), nullptr, nullptr));
    ASSERT_EQ(::write(caller_.get(), text.data(), text.size()), static_cast<ssize_t>(text.size()));
  }
  void more(const std::string& text) {
    ASSERT_EQ(::write(caller_.get(), text.data(), text.size()), static_cast<ssize_t>(text.size()));
  }
  void hang_up() { caller_.reset(); }
  void close() { fd_.reset(); }
  int port = 0;

 private:
  Fd fd_, caller_;
};

class DialerTest : public testing::Test {
 protected:
  DialerTest() : dialer_(std::move(*make_socket_dialer())) {}
  Answer answer() {
    for (int turn = 0; turn < 200; ++turn) {
      const auto answers = dialer_->wait(milliseconds(100));
      if (!answers.empty()) return answers.front();
    }
    ADD_FAILURE() << "no answer";
    return {};
  }
  std::unique_ptr<Dialer> dialer_;
  Listener listener_;
};

TEST_F(DialerTest, ABannerIsAnAnswer) {
  dialer_->dial(7, "127.0.0.1", listener_.port);
  listener_.say("SSH-2.0-OpenSSH_9.2\r\n");
  const Answer a = answer();
  EXPECT_EQ(a.probe, 7u);
  EXPECT_TRUE(a.ssh) << a.why;
}

TEST_F(DialerTest, OtherLinesMayComeFirstAndInPieces) {
  dialer_->dial(1, "127.0.0.1", listener_.port);
  listener_.say("welcome\r\nSS");
  EXPECT_TRUE(dialer_->wait(milliseconds(50)).empty());
  listener_.more("H-2.0-x\r\n");
  EXPECT_TRUE(answer().ssh);
}

TEST_F(DialerTest, WhatIsNoSshServerIsNone) {
  dialer_->dial(1, "127.0.0.1", listener_.port);
  listener_.say("HTTP/1.1 400 Bad Request\r\n" + std::string(4000, 'x'));
  const Answer a = answer();
  EXPECT_FALSE(a.ssh);
  EXPECT_NE(a.why.find("not an SSH"), std::string::npos);
}

TEST_F(DialerTest, HangingUpIsNoAnswer) {
  dialer_->dial(1, "127.0.0.1", listener_.port);
  listener_.say("");
  listener_.hang_up();
  EXPECT_FALSE(answer().ssh);
}

TEST_F(DialerTest, AClosedPortIsNamed) {
  const int port = listener_.port;
  listener_.close();
  dialer_->dial(1, "127.0.0.1", port);
  EXPECT_NE(answer().why.find("refused"), std::string::npos);
}

TEST_F(DialerTest, HostNamesAreLookedUp) {
  dialer_->dial(1, "localhost", listener_.port);  // ::1 as well, where nobody listens
  std::jthread server([this] { listener_.say("SSH-2.0-x\r\n"); });
  const Answer a = answer();
  EXPECT_TRUE(a.ssh) << a.why;
}

// The first address of a name may be of a network that does not lead here.
TEST_F(DialerTest, OneAddressOfANameThatAnswersIsEnough) {
  const Listener silent("127.0.0.3", listener_.port);
  std::vector<std::string> addresses;
  dialer_ = std::move(*make_socket_dialer([&addresses](const std::string&) { return addresses; }));
  uint64_t probe = 0;
  for (const std::vector<std::string>& order :
       {std::vector<std::string>{"127.0.0.2", "127.0.0.3", "127.0.0.1"},  // refused, silent
        std::vector<std::string>{"127.0.0.1", "127.0.0.3", "127.0.0.2"}}) {
    addresses = order;
    ++probe;
    dialer_->dial(probe, "node" + std::to_string(probe) + ".example", listener_.port);
    std::jthread server([this] { listener_.say("SSH-2.0-x\r\n"); });
    const Answer a = answer();
    EXPECT_EQ(a.probe, probe);
    EXPECT_TRUE(a.ssh) << a.why;
    EXPECT_TRUE(dialer_->wait(milliseconds(20)).empty()) << "one answer for one probe";
  }
  addresses = {"127.0.0.2", "127.0.0.4"};
  dialer_->dial(++probe, "gone.example", listener_.port);
  const Answer none = answer();
  EXPECT_FALSE(none.ssh);
  EXPECT_NE(none.why.find("refused"), std::string::npos) << none.why;
  EXPECT_TRUE(dialer_->wait(milliseconds(20)).empty());
}

TEST_F(DialerTest, AHungUpProbeHasNoAnswer) {
  dialer_->dial(1, "127.0.0.1", listener_.port);
  dialer_->hang_up(1);
  dialer_->dial(2, "127.0.0.1", listener_.port);
  listener_.say("SSH-2.0-x\r\n");  // accepts the first, which is closed
  listener_.say("SSH-2.0-x\r\n");
  EXPECT_EQ(answer().probe, 2u);
}

TEST(Resolver, AHangingLookUpBlocksNobody) {
  static const Resolver::Addresses kBoth{"10.0.0.1", "fd00::1"};
  std::atomic<bool> go = false;
  std::atomic<int> ready = 0;
  auto resolver = std::make_unique<Resolver>([&] { ++ready; },
                                             [&go](const std::string& name) {
                                               while (!go) fakes::pause();
                                               return name == "a" ? kBoth : Resolver::Addresses();
                                             });
  EXPECT_EQ(resolver->find("a"), std::nullopt);
  EXPECT_EQ(resolver->find("none"), std::nullopt);
  go = true;
  while (ready < 2) fakes::pause();
  EXPECT_EQ(resolver->find("a"), kBoth);
  EXPECT_EQ(resolver->find("none"), Resolver::Addresses());
}

}  // namespace
}  // namespace clusterctl::monitor
