// The controller's files as records: from one machine's disk to another's.
#include "store/kept_files.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/digest.h"
#include "fakes/failing_store.h"
#include "fakes/memory_store.h"
#include "fakes/temp_dir.h"
#include "store/operations.h"

namespace clusterctl::store {
namespace {

using Texts = std::map<std::string, std::string>;

struct KeptMachine {
  void write(const Texts& files) const {
    for (const auto& [name, text] : files) {
      fs::create_directories((dir.path() / name).parent_path());
      ASSERT_TRUE(write_file_atomic(dir.path() / name, text, 0600));
    }
  }
  Texts files() const {
    Texts out;
    for (const auto& entry : fs::recursive_directory_iterator(dir.path())) {
      const std::string name = entry.path().lexically_relative(dir.path());
      if (entry.is_regular_file()) out[name] = dir.read(name);
    }
    return out;
  }

  TempDir dir;
  KeptPlaces places{dir.path(), dir.path() / "token", dir.path() / "id"};
};

class Kept : public ::testing::Test {
 protected:
  void hand_over() {
    ASSERT_TRUE(KeptFiles(*store_, first_.places).save());
    ASSERT_TRUE(KeptFiles(*store_, second_.places).write_files());
  }

  std::unique_ptr<Store> store_ = make_memory_store();
  KeptMachine first_, second_;
};

TEST_F(Kept, TheNextLeaderGetsTheFilesAndLosesStaleOnes) {
  const Texts kept{{"pki/etcd/ca.key", std::string("\0\xff", 2)},
                   {"pki/etcd/certificates.json", std::string(1500000, 'c') + "end"},
                   {"pki/empty", ""},
                   {"api-pki/ca.pem", "authority"},
                   {"token", "t"},
                   {"id", "key"},
                   {"id.pub", "ssh-ed25519 NEW clusterctl\n"}};
  first_.write(kept);
  first_.write({{"pki/etcd/.lock", ""}, {"api-pki/server.pem", "of the first"}});
  second_.write({{"pki/etcd/next/ca.key", "stale"},
                 {"api-pki/ca.pem", "another"},
                 {"api-pki/server.pem", "signed by another"},
                 {"id", "retired"},
                 {"id.pub", "ssh-ed25519 OLD clusterctl\n"}});
  hand_over();
  EXPECT_TRUE(second_.files() == kept);
  EXPECT_FALSE(fs::exists(second_.dir.path() / "pki/etcd/next"));
  EXPECT_EQ(fs::status(second_.dir.path() / "pki/etcd").permissions(), fs::perms::owner_all);
  fs::remove(first_.dir.path() / "pki/etcd/certificates.json");
  hand_over();
  EXPECT_EQ(store_->load("")->size(), kept.size() - 1) << "no piece remains";
}

TEST_F(Kept, AnOperatorsKeyIsKeptBesideTheOneThatReplacesIt) {
  first_.write({{"id", "key"}});
  second_.write({{"id", "mine"}, {"id.pub", "ssh-ed25519 AAAA me@home"}});
  hand_over();
  const std::string aside = "id.replaced-" + sha256_hex("mine").substr(0, 8);
  EXPECT_EQ(second_.files(),
            (Texts{{"id", "key"}, {aside, "mine"}, {aside + ".pub", "ssh-ed25519 AAAA me@home"}}));
}

TEST_F(Kept, TheDiskWinsOnlyOnTheControllerThatLedLast) {
  const auto token_after = [&](const KeptMachine& machine, const char* member, const char* token) {
    machine.write({{"token", token}});
    KeptFiles kept(*store_, machine.places);
    EXPECT_TRUE(kept.take_over(member) && kept.save());
    EXPECT_EQ(load_files(*store_)->at(kKeptToken).content, machine.dir.read("token"));
    return machine.dir.read("token");
  };
  EXPECT_EQ(token_after(first_, "", "1"), "1");
  EXPECT_EQ(token_after(first_, "a", "2"), "2");
  EXPECT_EQ(token_after(second_, "b", "stale"), "2");
  EXPECT_EQ(token_after(second_, "b", "3"), "3");
  EXPECT_EQ(token_after(first_, "", "stale"), "3") << "a standby has become a single controller";
  EXPECT_EQ(token_after(first_, "", "4"), "4");
}

TEST_F(Kept, AStoreWithoutFilesRemovesNone) {
  second_.write({{"pki/etcd/ca.key", "k"}});
  hand_over();
  EXPECT_EQ(second_.files().size(), 1u);
}

TEST_F(Kept, AFileThatLostItsListOfPiecesIsReportedAndNotEmptied) {
  ASSERT_TRUE(store_->commit({{"files/all/pki/large", R"({"v":1,"content":"","mode":384})", {}}}));
  const auto files = load_files(*store_);
  ASSERT_FALSE(files);
  EXPECT_THAT(files.error().message, testing::HasSubstr("\"pieces\" is missing"));
}

TEST_F(Kept, AKeyThatCannotBeWrittenStaysInTheStore) {
  first_.write({{"id", "key"}});
  ASSERT_TRUE(KeptFiles(*store_, first_.places).save());
  second_.places.ssh_key = second_.dir.path() / "no-folder" / "id";
  KeptFiles kept(*store_, second_.places);
  ASSERT_TRUE(kept.write_files());
  ASSERT_TRUE(kept.save());
  EXPECT_EQ(load_files(*store_)->at(kKeptSshKey).content, "key");
}

TEST_F(Kept, AChangedFileIsStoredBeforeTheNextCommitOrStopsIt) {
  fakes::FailingStore failing(*store_);
  first_.places.announce = true;
  KeptFiles kept(failing, first_.places);
  ASSERT_TRUE(kept.save());
  first_.write({{"pki/etcd/ca.key", "k"}});
  failing.arm(fakes::Way::kRefusedOnce, 1);
  EXPECT_FALSE(kept.commit({put("jobs/a", "{}")}));
  EXPECT_TRUE(store_->load("")->empty());
  EXPECT_EQ(first_.files().at("pki/.stored"), "");
  ASSERT_TRUE(kept.commit({put("jobs/a", "{}")}));
  EXPECT_EQ(load_files(*store_)->at("pki/etcd/ca.key").content, "k");
  EXPECT_EQ(first_.files().at("pki/.stored"), sha256_hex("k") + "\n");
  const int commits = failing.commits();
  ASSERT_TRUE(kept.save());
  EXPECT_EQ(failing.commits(), commits);
  first_.places.announce = false;
  ASSERT_TRUE(KeptFiles(*store_, first_.places).save());
  EXPECT_FALSE(first_.files().contains("pki/.stored"));
}

}  // namespace
}  // namespace clusterctl::store
