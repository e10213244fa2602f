// A request gets the identity of its own connection, or none.
#include <gtest/gtest.h>
#include <sys/syscall.h>

#include <thread>

#include "http/engine_fixture.h"
#include "http/intake.h"

namespace clusterctl::http {
namespace {

using IdentityTest = EngineTest;

TEST_F(IdentityTest, UsersWhoConnectAtOnceAreToldApart) {
  if (geteuid() != 0) GTEST_SKIP() << "only root can connect as other users";
  start();
  fs::permissions(dir_, fs::perms::all);
  fs::permissions(socket(), fs::perms::all);
  std::vector<std::jthread> users;
  for (const int uid : {0, 60001, 60002, 60003}) {
    users.emplace_back([this, uid] {
      // Unlike seteuid(), the system call changes only this thread.
      ASSERT_EQ(syscall(SYS_setresuid, -1, uid, -1), 0);
      for (int i = 0; i < 50; ++i)
        EXPECT_EQ(Json::parse(local().ask("GET / HTTP/1.1\r\nHost: x\r\n\r\n").body)["uid"], uid);
    });
  }
}

TEST_F(IdentityTest, AThreadServesOnlyItsOwnPeerAndSocket) {
  int ends[2];
  ASSERT_EQ(socketpair(AF_UNIX, SOCK_STREAM, 0, ends), 0);
  const Fd own(ends[0]), other(ends[1]);
  for (const int end : ends) ASSERT_EQ(write(end, "ab", 2), 2);
  Connections connections(options_);
  Intake intake(options_, connections,
                *connections.admit(own.get(), peer_of(own.get(), Transport::kUnix), 0));
  char byte = 0;
  EXPECT_EQ(Intake::of_peer(getpid()), &intake);
  EXPECT_EQ(read_plain(own.get(), &byte, 1, 0), 1);
  EXPECT_EQ(Intake::of_peer(getpid() + 1), nullptr);
  EXPECT_EQ(Intake::of_peer(0), nullptr);
  EXPECT_EQ(read_plain(other.get(), &byte, 1, 0), -1);
  std::thread([&] {
    EXPECT_EQ(Intake::of_peer(getpid()), nullptr);
    EXPECT_EQ(read_plain(own.get(), &byte, 1, 0), -1);
  }).join();
}

TEST_F(IdentityTest, ARequestOfAnotherPeerIsRefused) {
  // The first request gives its thread the peer of another connection.
  Engine engine(options_, Application{[this](Request& request) {
                  Intake::of_peer(getpid())->connection().peer.address += "1";
                  return handle(request);
                }});
  ASSERT_TRUE(engine.listen_unix(socket(), "") && engine.start());
  auto client = local();
  EXPECT_EQ(client.ask("GET / HTTP/1.1\r\nHost: x\r\n\r\n").status, 200);
  EXPECT_EQ(client.ask("GET / HTTP/1.1\r\nHost: x\r\n\r\n").status, 500);
  EXPECT_EQ(client.receive_all(), "");
  EXPECT_EQ(handled_, 1);
}

}  // namespace
}  // namespace clusterctl::http
