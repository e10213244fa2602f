// These tests run the schedule of a volume's backups for up to a year, and see which ones stay.
#include "fleet/backup/volume_retention.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <format>
#include <random>

#include "base/time.h"

namespace clusterctl::fleet {
namespace {

using std::chrono::days;
using std::chrono::hours;
using std::chrono::minutes;

constexpr int64_t kMebibyte = 1 << 20;

// Does what the daemon and a run do together.
class VolumeDiary {
 public:
  explicit VolumeDiary(int keep) {
    policy.keep = keep;
    policy.every = days(1);
    catalog.repositories = {"volumes-0a"};
  }

  std::string back_up(BackupCause cause = BackupCause::kSchedule) {
    std::set<std::string> gone;
    for (const VolumeExpiry& one : foresee_volume_expiry(catalog, policy, {"db"}, cause, now)) {
      const auto is_met = [&](const SavedVolume& n) {
        return n.data == data && n.bytes <= bytes && n.generation == generation;
      };
      if (std::ranges::all_of(one.needs, is_met)) gone.insert(one.backup->id);
    }
    std::erase_if(catalog.backups, [&](const VolumeBackup& one) { return gone.contains(one.id); });
    VolumeBackup made;
    made.id = std::format("{:06}", ++made_);
    made.repository = catalog.repositories.back();
    made.seconds = std::chrono::floor<std::chrono::seconds>(now.time_since_epoch()).count();
    made.services = {"db"};
    made.volumes = {{"volume", "rows", bytes, data, generation}};
    made.read_back = true;
    made.cause = backup_word(cause);
    catalog.backups.insert(catalog.backups.begin(), made);
    return made.id;
  }

  void run(int count, std::chrono::seconds step, BackupCause cause = BackupCause::kSchedule) {
    for (int i = 0; i < count; ++i, now += step) back_up(cause);
  }

  bool has(const std::string& id) const {
    return std::ranges::count(catalog.backups, id, &VolumeBackup::id) > 0;
  }

  // Returns the months and days, the newest first.
  std::string dates(const std::string& of_data) const {
    std::string out;
    for (const VolumeBackup& one : catalog.backups) {
      if (one.volumes[0].data == of_data) out += format_time(one.time()).substr(5, 5) + " ";
    }
    return out;
  }

  BackupPolicy policy;
  VolumeCatalog catalog;
  Time now = *parse_time("2027-01-01T02:30:00Z");
  int64_t bytes = 100 * kMebibyte;
  std::string data = "a", generation;

 private:
  int made_ = 0;
};

TEST(VolumeRetention, AYearWithFailedNightsAndAWipeKeepsWhatTheManualSays) {
  VolumeDiary diary(7);
  for (int night = 0; night < 365; ++night, diary.now += days(1)) {
    const std::string date = format_time(diary.now).substr(5, 5);
    if (date == "03-10") diary.data = "b";
    const bool fails = (date >= "09-25" && date <= "10-04") || date == "12-19" || date == "12-28";
    if (!fails) diary.back_up();
  }
  EXPECT_EQ(diary.dates("b"),
            "12-31 12-30 12-29 12-27 12-26 12-25 12-24 "  // the last seven, with the last Sunday
            "12-18 12-12 "                                // the two weeks before
            "11-30 10-31 09-24 08-31 07-31 ");
  EXPECT_EQ(diary.dates("a"), "03-09 03-08 03-07 03-06 03-05 03-04 03-03 02-28 02-21 01-31 ");
}

TEST(VolumeRetention, AShortIntervalKeepsEachHourOfADayAndAsManyNightsAsThePolicy) {
  VolumeDiary diary(14);
  diary.run(20 * 96, minutes(15));
  std::set<int64_t> hours_of_a_day, all_days;
  for (const VolumeBackup& one : diary.catalog.backups) {
    if (diary.now - one.time() <= hours(24)) hours_of_a_day.insert(one.seconds / 3600);
    all_days.insert(one.seconds / 86400);
  }
  EXPECT_EQ(hours_of_a_day.size(), 24U);
  EXPECT_EQ(all_days.size(), 15U);  // and the first Sunday
  EXPECT_LE(diary.catalog.backups.size(), 14U + 24 + 14);
}

TEST(VolumeRetention, BackupsByHandDisplaceNoScheduledOneAndExpireInTheirTurn) {
  VolumeDiary diary(2);
  diary.policy.keep_by_age = {0, 0, 0, 0};
  diary.run(2, days(1));
  diary.run(5, minutes(1), BackupCause::kManual);
  EXPECT_EQ(diary.dates("a"), "01-03 01-03 01-02 01-01 ");
  diary.run(2, days(1));
  EXPECT_EQ(diary.catalog.backups.size(), 2U);
}

TEST(VolumeRetention, AShortIntervalDoesNotPushOutABackupByHand) {
  VolumeDiary diary(7);
  const std::string before_a_migration = diary.back_up(BackupCause::kManual);
  diary.run(5 * 96, minutes(15));
  EXPECT_TRUE(diary.has(before_a_migration));
}

TEST(VolumeRetention, TheLastBackupBeforeALossStaysWhenTheDataRegrows) {
  for (const auto& [full, left] : {std::pair{100 * kMebibyte, kMebibyte},
                                   {100 * kMebibyte, 55 * kMebibyte},
                                   {700 << 10, 12 << 10}}) {
    VolumeDiary diary(1);
    diary.policy.keep_by_age = {0, 0, 0, 0};
    diary.bytes = full;
    const std::string last_with_data = diary.back_up();
    for (const int64_t bytes : {left, full * 55 / 100, full, 3 * full}) {
      diary.bytes = bytes;
      diary.run(10, days(1));
    }
    EXPECT_TRUE(diary.has(last_with_data)) << full << " to " << left;
    EXPECT_EQ(diary.catalog.backups.size(), 3U);
  }
}

TEST(VolumeRetention, TheLastBackupOfFilesThatWereAllReplacedStays) {
  VolumeDiary diary(1);
  diary.policy.keep_by_age = {0, 0, 0, 0};
  diary.generation = "before";
  diary.run(3, days(1));
  diary.generation = "after";
  diary.run(10, days(1));
  EXPECT_EQ(diary.dates("a"), "01-13 01-04 01-03 ");
  for (int night = 0; night < 100; ++night) {
    diary.generation = std::to_string(night);
    diary.run(1, days(1));
  }
  EXPECT_EQ(diary.catalog.backups.size(), 5U);
}

TEST(VolumeRetention, DataThatSwingsKeepsOnlyAFewBackups) {
  VolumeDiary diary(2);
  for (int night = 0; night < 365; ++night, diary.now += days(1)) {
    diary.bytes = night % 2 == 0 ? 100 * kMebibyte : kMebibyte;
    diary.back_up();
  }
  EXPECT_LE(diary.catalog.backups.size(), 25U);
}

TEST(VolumeRetention, KeepStillHoldsForAnyMixOfCausesAndTimes) {
  std::mt19937 random(1);  // NOLINT(cert-msc32-c,cert-msc51-cpp): a failure must be repeatable
  for (int keep = 1; keep <= 5; ++keep) {
    VolumeDiary diary(keep);
    diary.policy.keep_by_age = {0, 0, 0, 0};
    std::vector<std::string> ids;
    for (int i = 0; i < 200; ++i) {
      diary.now += minutes(static_cast<int>(random() % 3000) - 300);  // The clock may be set back.
      ids.push_back(diary.back_up(random() % 2 ? BackupCause::kManual : BackupCause::kSchedule));
      for (int n = 1; n <= std::min(keep, i + 1); ++n) ASSERT_TRUE(diary.has(*(ids.end() - n)));
    }
  }
}

TEST(VolumeRetention, TheBackupsOfTheLastReleaseExpireByTheirCountAlone) {
  VolumeDiary diary(3);
  diary.run(3, days(1));
  for (VolumeBackup& one : diary.catalog.backups) one.cause.clear();
  diary.run(1, days(1));
  EXPECT_EQ(diary.dates("a"), "01-04 01-03 01-02 ");
}

TEST(VolumeRetention, NothingThatMayBeDamagedDisplacesABackup) {
  VolumeDiary diary(2);
  diary.policy.keep_by_age = {0, 0, 0, 0};
  diary.run(2, days(1));
  diary.catalog.backups[0].damaged = true;
  diary.run(1, days(1));
  EXPECT_EQ(diary.dates("a"), "01-03 01-02 01-01 ");
  diary.catalog.repositories.emplace_back("volumes-0a-2");
  diary.run(1, days(1));
  EXPECT_EQ(diary.dates("a"), "01-04 01-03 01-02 01-01 ");
  diary.run(1, days(1));
  EXPECT_EQ(diary.dates("a"), "01-05 01-04 ");
}

TEST(VolumeRetention, KeepingAllDeletesNothing) {
  VolumeDiary diary(0);
  diary.run(50, minutes(15));
  EXPECT_EQ(diary.catalog.backups.size(), 50U);
}

}  // namespace
}  // namespace clusterctl::fleet
