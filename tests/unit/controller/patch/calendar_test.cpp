// The rules of the patch policy's calendar: days, midnight, and daylight saving time.
#include "controller/patch/calendar.h"

#include <gtest/gtest.h>

#include <fstream>

#include "base/time.h"

namespace clusterctl::controller {
namespace {

// Returns the next windows after the start of that day in UTC, as "start in UTC+length".
std::string windows_after(const fleet::PatchTimes& times, const std::string& day, int count) {
  const Calendar calendar = Calendar::read(times).value();
  std::string out;
  for (Time time = parse_time(day + "T00:00:00Z").value(); count-- > 0;) {
    const fleet::PatchWindow window = calendar.next_after(time);
    time = window.start;
    out += (out.empty() ? "" : " ") + format_time(time).substr(5, 11) + "+" +
           format_duration(window.end - time);
  }
  return out;
}

TEST(CalendarTest, EachFormOfDaysSelectsItsDates) {
  for (const auto& [days, dates] :
       std::map<std::string, std::string>{{"sun", "01-02 01-09 01-16 01-23 "},
                                          {"Sat, SUNDAY", "01-01 01-02 01-08 01-09 "},
                                          {"mon-wed", "01-03 01-04 01-05 01-10 "},
                                          {"Fri - Mon", "01-01 01-02 01-03 01-07 "},
                                          {"second tue", "01-11 02-08 03-14 04-11 "},
                                          {"1st sat,3rd sat", "01-01 01-15 02-05 02-19 "},
                                          {"last monday", "01-31 02-28 03-27 04-24 "},
                                          {"31", "01-31 02-29 03-31 04-30 "},
                                          {"30,31", "01-30 01-31 02-29 03-30 "},
                                          {"daily", "01-01 01-02 01-03 01-04 "}}) {
    const Calendar calendar = Calendar::read({days, "2:00-5:00", "utc"}).value();
    std::string found;
    for (Time time = *parse_time("2028-01-01T00:00:00Z"); found.size() < dates.size();) {
      time = calendar.next_after(time).start;
      found += format_time(time).substr(5, 5) + " ";
    }
    EXPECT_EQ(found, dates) << days;
    EXPECT_EQ(Calendar::read(calendar.times()).value().times(), calendar.times());
  }
}

TEST(CalendarTest, AWindowOverMidnightBelongsToTheLocalDayOfItsStart) {
  EXPECT_EQ(windows_after({"sat", "22:00-04:00", "America/New_York"}, "2027-01-01", 1),
            "01-03T03:00+6h00m");
  EXPECT_EQ(windows_after({"1", "00:00-24:00", "Asia/Kolkata"}, "2027-01-01", 1).substr(0, 11),
            "01-31T18:30");
}

TEST(CalendarTest, ASkippedStartMovesToTheEndOfTheGap) {
  const fleet::PatchTimes times{"sun", "02:30-05:00", "Europe/Berlin"};
  EXPECT_EQ(windows_after(times, "2027-03-20", 3),
            "03-21T01:30+2h30m 03-28T01:00+2h00m 04-04T00:30+2h30m");
  EXPECT_EQ(Calendar::read(times)->next_after(*parse_time("2027-03-27T00:00:00Z")).text,
            "Sun 2027-03-28 03:00-05:00 CEST");
}

TEST(CalendarTest, AWindowThatIsSkippedAsAWholeKeepsItsLength) {
  EXPECT_EQ(windows_after({"last sun", "02:00-03:00", "Europe/Berlin"}, "2027-03-01", 1),
            "03-28T01:00+1h00m");
}

TEST(CalendarTest, ARepeatedHourGivesOneWindow) {
  EXPECT_EQ(windows_after({"sun", "02:00-02:45", "Europe/Berlin"}, "2027-10-30", 2),
            "10-31T00:00+45m00s 11-07T01:00+45m00s");
  const auto calendar = Calendar::read({"sun", "02:00-05:00", "Europe/Berlin"});
  EXPECT_EQ(calendar->next_after(*parse_time("2027-10-30T00:00:00Z")).text,
            "Sun 2027-10-31 02:00 CEST-05:00 CET");
}

TEST(CalendarTest, EveryDayOfAYearHasOneWindowInZonesWithUnusualChanges) {
  for (const char* zone : {"Australia/Lord_Howe", "America/Santiago", "Africa/Casablanca"}) {
    for (const char* hours : {"00:00-00:30", "02:00-02:20", "23:30-02:15"}) {
      const Calendar calendar = Calendar::read({"daily", hours, zone}).value();
      const fleet::PatchWindow first = calendar.next_after(*parse_time("2041-01-01T00:00:00Z"));
      fleet::PatchWindow window = first;
      for (int day = 0; day < 365; ++day) {
        const fleet::PatchWindow next = calendar.next_after(window.start);
        ASSERT_TRUE(window.start < window.end && window.end < next.start) << window.text;
        ASSERT_EQ(calendar.last_by(next.start - std::chrono::seconds(1)).text, window.text);
        window = next;
      }
      EXPECT_EQ(window.start - first.start, std::chrono::days(365)) << zone << " " << hours;
    }
  }
}

TEST(CalendarTest, AFormerNameOfAZoneWorksAndStays) {
  const fleet::PatchTimes times{"sat", "22:00-04:00", "US/Eastern"};
  EXPECT_EQ(windows_after(times, "2027-01-01", 1), "01-03T03:00+6h00m");
  EXPECT_EQ(Calendar::read(times)->times().time_zone, "US/Eastern");
}

// The library's own copy of the rules would not follow the package tzdata.
TEST(CalendarTest, TheRulesAreThoseOfTheSystem) {
  std::string first_line;
  std::getline(std::ifstream("/usr/share/zoneinfo/tzdata.zi"), first_line);
  EXPECT_EQ("# version " + std::chrono::get_tzdb().version, first_line);
}

TEST(CalendarTest, BadDaysHoursAndZonesAreRefused) {
  for (const char* days : {"", "0", "32", "-1", "s", "sun,", "fifth sun", "last", "sat sun", "mon-",
                           "1-5", "mon-wed-fri"})
    EXPECT_FALSE(Calendar::read({days, "02:00-05:00", "UTC"})) << days;
  for (const char* hours : {"", "2-5", "02:00", "02:00-02:00", "24:00-01:00", "02:60-25:00"})
    EXPECT_FALSE(Calendar::read({"sun", hours, "UTC"})) << hours;
  for (const char* zone : {"", "Berlin", "Europe", "localtime", "+02:00", "Europe/../UTC"})
    EXPECT_FALSE(Calendar::read({"sun", "02:00-05:00", zone})) << zone;
}

}  // namespace
}  // namespace clusterctl::controller
