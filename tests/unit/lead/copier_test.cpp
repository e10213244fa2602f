#include "lead/copier.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "fakes/temp_dir.h"

namespace clusterctl::lead {
namespace {

class CopierTest : public testing::Test, public Source {
 protected:
  Result<Offer> offer(bool) override {
    Offer out;
    for (const std::string& run : runs_) offer_run(out, leader_, run);
    for (const std::string& file : backups_) offer_backup(out, leader_, file);
    out.files.insert(out.files.end(), further_.begin(), further_.end());
    return offer_from(to_json(out));
  }
  Result<std::string> piece(const std::string& name, uint64_t offset) override {
    auto out = read_piece(leader_, name, static_cast<int64_t>(offset));
    sent_ += out.value_or("").size();
    return out;
  }

  static void put(const fs::path& file, const std::string& content) {
    ASSERT_TRUE(make_dirs(file.parent_path()));
    ASSERT_TRUE(write_file_atomic(file, content));
  }
  void copy_all() {
    ASSERT_TRUE(copier_.round(*this, true));
    while (copier_.has_backlog()) ASSERT_TRUE(copier_.round(*this, false));
  }

  TempDir dir_;
  const Folders leader_{dir_.path() / "a/runs", dir_.path() / "a/backups"};
  const Folders standby_{dir_.path() / "b/runs", dir_.path() / "b/backups"};
  Copier copier_{standby_, dir_.path() / "ledger"};
  std::vector<std::string> runs_, backups_;
  std::vector<OfferedFile> further_;
  size_t sent_ = 0;
};

TEST_F(CopierTest, OnlyTheNewEndOfALogIsFetched) {
  runs_ = {"r1"};
  put(leader_.runs / "r1/output.log", "one\n");
  put(leader_.runs / "r1/inventory.json", "secret");
  copy_all();
  put(leader_.runs / "r1/output.log", "one\ntwo\n");
  copy_all();
  EXPECT_EQ(read_file(standby_.runs / "r1/output.log").value(), "one\ntwo\n");
  EXPECT_EQ(sent_, 8U);
  EXPECT_FALSE(fs::exists(standby_.runs / "r1/inventory.json"));
}

TEST_F(CopierTest, ALargeBackupArrivesWholeWithItsTime) {
  backups_ = {"b1.tar"};
  const std::string content = std::string(kPieceBytes, 'x') + "end";
  put(leader_.backups / "b1.tar", content);
  copy_all();
  EXPECT_TRUE(read_file(standby_.backups / "b1.tar").value() == content);
  EXPECT_TRUE(fs::last_write_time(standby_.backups / "b1.tar") ==
              fs::last_write_time(leader_.backups / "b1.tar"));
}

TEST_F(CopierTest, ABackupGoesOnlyWhenItsRecordHasGone) {
  backups_ = {"b1.tar"};
  put(leader_.backups / "b1.tar", "data");
  put(standby_.backups / "operators.tar", "data");
  copy_all();
  fs::remove(leader_.backups / "b1.tar");
  copy_all();
  EXPECT_TRUE(fs::exists(standby_.backups / "b1.tar"));
  backups_.clear();
  copy_all();
  EXPECT_FALSE(fs::exists(standby_.backups / "b1.tar"));
  EXPECT_TRUE(fs::exists(standby_.backups / "operators.tar"));
}

TEST_F(CopierTest, AFormerLeaderKeepsOnlyTheLogsOfItsRunsAndTheOperatorsFiles) {
  const std::string run = "01mavdxnp0y2ggzbchhgzexyww", expired = "01mavejspxgxh5gya75tn61jgh";
  runs_ = {run};
  put(leader_.runs / run / "output.log", "one\n");
  put(standby_.runs / run / "output.log", "one\ntwo\n");
  put(standby_.runs / run / "secrets.json", "secret");
  put(standby_.runs / expired / "output.log", "old\n");
  put(standby_.runs / (expired + ".kept") / "output.log", "old\n");
  put(standby_.runs / "notes.txt", "mine");
  copy_all();
  EXPECT_EQ(read_file(standby_.runs / run / "output.log").value(), "one\ntwo\n");
  EXPECT_FALSE(fs::exists(standby_.runs / run / "secrets.json"));
  EXPECT_FALSE(fs::exists(standby_.runs / expired));
  EXPECT_TRUE(fs::exists(standby_.runs / (expired + ".kept")));
  EXPECT_TRUE(fs::exists(standby_.runs / "notes.txt"));
}

TEST_F(CopierTest, NoNameLeadsToAnotherFile) {
  put(leader_.runs / "r1/secrets.json", "secret");
  for (const char* name : {"runs/r1/secrets.json", "runs/../output.log", "backups/..",
                           "backups/.work", "/etc/passwd", "backups/a/b", ""}) {
    EXPECT_FALSE(read_piece(leader_, name, 0)) << name;
    further_.push_back({name, 6});
  }
  copy_all();
  EXPECT_FALSE(fs::exists(dir_.path() / "b"));
}

TEST_F(CopierTest, ANamedFileThatIsMissingOrOfAnotherSizeIsLacking) {
  const std::string folder = dir_.path().string();
  put(folder + "/etcd-3.5.tgz", "archive");
  put(folder + "/key", "key");
  Offer offered;
  offer_named(offered, "etcd_archive", folder + "/etcd-{version}.tgz", false);
  offer_named(offered, "dtr_key_file", folder + "/key", true);
  offer_named(offered, "ucp_license_file", folder + "/nowhere", false);
  EXPECT_THAT(lacking(offered.named), testing::IsEmpty());
  put(folder + "/etcd-3.5.tgz", "half");
  fs::remove(folder + "/key");
  EXPECT_THAT(lacking(offered.named), testing::ElementsAre(folder + "/etcd-3.5.tgz (etcd_archive)",
                                                           "the file of dtr_key_file"));
}

}  // namespace
}  // namespace clusterctl::lead
