// These tests cover how backups are found, when they are due, and which ones expire.
#include "fleet/backup/backups.h"

#include <gtest/gtest.h>

#include "base/json_fields.h"
#include "base/time.h"
#include "fleet/backup/policy.h"

namespace clusterctl::fleet {
namespace {

Time in_march(const std::string& day_and_time) {
  return *parse_time("2026-03-" + day_and_time + ":00Z");
}

Backup& add_backup(Backups& backups, const std::string& id, const std::string& day) {
  Backup& out = backups.all[id];
  out.id = id;
  out.time = in_march(day + "T00:00");
  out.services["swarm"] = {"26.1", "m2"};
  return out;
}

std::string expired_ids(const Backups& backups, int keep, Time now) {
  std::string out;
  for (const Backup* backup : expired_backups(backups, keep, now)) out += backup->id;
  return out;
}

TEST(Backups, LatestIsTheNewestUsableOneThatIsNoSave) {
  Backups backups;
  add_backup(backups, "abcd1", "01");
  add_backup(backups, "abcd2", "02").state = BackupState::kDamaged;
  add_backup(backups, "wxyz3", "03").cause = BackupCause::kRecovery;
  EXPECT_EQ((*find_backup(backups, "latest"))->id, "abcd1");
  EXPECT_EQ((*find_backup(backups, "wxyz"))->id, "wxyz3");
  EXPECT_EQ(find_backup(backups, "abcd").error().reason, "ambiguous");
  EXPECT_EQ(find_backup(backups, "wx").error().reason, "no_such_backup");
  const Backup& one = backups.all["abcd2"];
  EXPECT_EQ(*decode_record<Backup>(encode_record(one)), one);
}

TEST(Backups, AManifestWithAWrongFieldIsRefused) {
  Backups backups;
  Json manifest = backup_manifest(add_backup(backups, "a", "01"));
  manifest["services"]["swarm"]["version"] = 26;  // A role may have reported anything.
  EXPECT_TRUE(backup_from_manifest(manifest));
  for (const char* key : {"cause", "time", "members", "services"}) {
    Json wrong = manifest;
    wrong[key] = "odd";
    const auto read = backup_from_manifest(wrong);
    ASSERT_FALSE(read) << key;
    EXPECT_NE(read.error().message.find(key), std::string::npos) << read.error().line();
  }
}

TEST(Backups, AManifestThatLacksAFieldIsRefused) {
  Backups backups;
  const Json manifest = backup_manifest(add_backup(backups, "a", "01"));
  for (const auto& [key, value] : manifest.items()) {
    Json damaged = manifest;
    damaged.erase(key);
    const auto read = backup_from_manifest(damaged);
    ASSERT_FALSE(read) << key;
    EXPECT_NE(read.error().message.find(key), std::string::npos) << read.error().line();
  }
}

TEST(Backups, ExpirySparesTheNewestGoodOneCopiesAndRecentSaves) {
  Backups backups;
  add_backup(backups, "a", "01").copied = true;
  add_backup(backups, "b", "02").cause = BackupCause::kRecovery;
  add_backup(backups, "c", "03").services["dtr"] = {};
  add_backup(backups, "d", "04");
  add_backup(backups, "e", "05");
  add_backup(backups, "f", "06").state = BackupState::kUnchecked;
  add_backup(backups, "g", "07").state = BackupState::kDamaged;
  const Time now = in_march("08T00:00");
  EXPECT_EQ(expired_ids(backups, 1, now), "d");
  EXPECT_EQ(expired_ids(backups, 1, now + kRecoverySaveKept), "db");
  EXPECT_EQ(expired_ids(backups, 3, now), "");
  EXPECT_EQ(expired_ids(backups, 0, now), "");
}

TEST(Backups, ExpirySparesTheNewestVerifiedOne) {
  Backups backups;
  add_backup(backups, "a", "01").services["swarm"].facts[kVerifiedFact] = {{"nodes", 3}};
  add_backup(backups, "b", "02");
  add_backup(backups, "c", "03");
  EXPECT_EQ(expired_ids(backups, 1, in_march("04T00:00")), "b");
}

TEST(Backups, AStoredShortScheduleMayStayButNotGetShorter) {
  BackupPolicy stored;
  stored.every = std::chrono::minutes(1);
  stored.keep = 7;
  EXPECT_TRUE(patch_backup_policy(stored, {{"every", "1m"}, {"allow_outage", true}}, {}));
  EXPECT_FALSE(patch_backup_policy(stored, {{"keep", 3}}, {}));
  EXPECT_FALSE(patch_backup_policy({}, {{"every", "1m"}}, {}));
  EXPECT_TRUE(patch_backup_policy({}, {{"every", "1m"}, {"keep", 60}}, {}));
}

TEST(Backups, ANightlyScheduleRetriesLessAndLessOften) {
  BackupPolicy policy = *patch_backup_policy(
      {}, {{"every", "1d"}, {"at", "02:30"}, {"allow_outage", true}}, in_march("01T12:00"));
  EXPECT_EQ(next_backup_time(policy), in_march("02T02:30"));
  policy.tried = in_march("02T02:30");
  policy.tries = 3;
  EXPECT_EQ(next_backup_time(policy), in_march("02T03:10"));
  policy.tried = in_march("02T20:00");
  policy.tries = 100;
  EXPECT_EQ(next_backup_time(policy), in_march("03T02:30"));
  policy.succeeded = policy.tried;
  policy.tries = 0;
  EXPECT_EQ(next_backup_time(policy), in_march("03T02:30"));
  EXPECT_TRUE(schedule_allows_outage(policy, in_march("03T03:29")));
  EXPECT_FALSE(schedule_allows_outage(policy, in_march("03T03:30")));
  EXPECT_EQ(*decode_record<BackupPolicy>(encode_record(policy)), policy);
}

}  // namespace
}  // namespace clusterctl::fleet
