// These tests take the save of a recovery through the hooks that pack and unpack it.
#include "controller/backup/hooks.h"

#include "backup/age.h"
#include "controller/backup/folder.h"
#include "controller/fixture.h"
#include "fakes/age_files.h"
#include "fakes/temp_dir.h"

namespace clusterctl::controller {
namespace {

class BackupHooksTest : public ControllerTest {
 protected:
  BackupHooksTest() {
    settings_.backups_dir = folder_.path();
    restart();
    job_.id = "job";
    job_.request.from_backup = stage_.run = "saved-run";
  }
  void TearDown() override { c().stop(); }

  // The swarm's door has found nothing to save, which does not stop a recovery.
  void save() {
    job_.kind = "recover";
    stage_.def.vars.only_services = {"etcd", "swarm"};
    const auto vars = prepare_backup_folder(c().core(), job_, stage_);
    ASSERT_TRUE(vars);
    ASSERT_TRUE(create_file(folder_of(*vars) / "etcd/db", "keys", 0600));
    stage_.reports["node"] = {{"services", {{"etcd", {{"files", {"db"}}}}}}};
    job_.stages = {stage_};
    for (int repeated = 0; repeated < 2; ++repeated)
      ASSERT_TRUE(pack_backup_folder(c().core(), job_, stage_));
    EXPECT_FALSE(fs::exists(folder_of(*vars)));
  }
  Result<Json> restore() { return unpack_backup_folder(c().core(), job_, stage_); }
  static fs::path folder_of(const Json& vars) {
    return vars.at("clusterctl_backup_dir").get<std::string>();
  }

  TempDir folder_;
  job::Job job_;
  job::StageStatus stage_;
};

TEST_F(BackupHooksTest, ASaveIsRestoredUnlessItIsDamagedOrMissing) {
  save();
  const fleet::Backup backup = fleet::backups_of(*c().core().fleet()).all.at("saved-run");
  EXPECT_EQ(backup.cause, fleet::BackupCause::kRecovery);
  const auto vars = restore();
  ASSERT_TRUE(vars) << vars.error().line();
  EXPECT_EQ(*read_file(folder_of(*vars) / "etcd/db"), "keys");
  restart();
  EXPECT_FALSE(fs::exists(folder_of(*vars)));

  const fs::path file = backup_path(c().core(), backup);
  std::string bytes = *read_file(file);
  bytes[bytes.find("keys")] = 'K';
  ASSERT_TRUE(write_file_atomic(file, bytes));
  EXPECT_EQ(restore().error().reason, "backup_damaged");
  fs::rename(file, folder_.path() / "copy.tar");
  EXPECT_EQ(restore().error().reason, "backup_missing");
  job_.request.from_backup = "copy";
  EXPECT_EQ(restore().error().message,
            "backup copy is damaged: its files do not match their checksums");
}

TEST_F(BackupHooksTest, AnEncryptedSaveNeedsItsKey) {
  save();
  const fs::path plain = folder_.path() / "saved-run.tar";
  // This is the public half of a key that nobody has kept.
  const backup::AgeLock lock{{"age103g03qjavjjqt2fuazup7xrr0p82vtqqqy3tdxqfv29xe94hfcms0wwvts"},
                             ""};
  ASSERT_TRUE(
      fakes::age_encrypt(read_file(plain).value(), folder_.path() / "locked.tar.age", lock));
  job_.request.from_backup = "locked";
  EXPECT_EQ(restore().error().reason, "backup_key_missing");
  job_.request.vars = {{"backup_passphrase", "a guess"}};
  EXPECT_EQ(restore().error().reason, "backup_key_wrong");
}

}  // namespace
}  // namespace clusterctl::controller
