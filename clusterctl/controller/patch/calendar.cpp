#include "controller/patch/calendar.h"

#include <algorithm>
#include <array>
#include <cctype>
#include <format>
#include <span>
#include <stdexcept>

#include "base/strings.h"
#include "fleet/input_checks.h"
#include "fleet/problems.h"

// Some builds of libstdc++ would look beside the program, and then use rules of their own age.
namespace __gnu_cxx {  // NOLINT(bugprone-reserved-identifier)
const char* zoneinfo_dir_override() {
  return "/usr/share/zoneinfo";
}
}  // namespace __gnu_cxx

namespace clusterctl::controller {
namespace {

constexpr int kSecondsOfADay = 86400;
constexpr std::array<std::string_view, 7> kWeekdays{"Monday", "Tuesday",  "Wednesday", "Thursday",
                                                    "Friday", "Saturday", "Sunday"};
constexpr std::array<std::string_view, 5> kWeeks{"first", "second", "third", "fourth", "last"};
constexpr std::array<std::string_view, 4> kWeeksInDigits{"1st", "2nd", "3rd", "4th"};

std::unexpected<Error> bad_times(const std::string& text, std::string_view what, std::string hint) {
  return fail(Code::kInvalid, "bad_value",
              text.empty() ? std::format("the policy needs {}", what)
                           : std::format("{} is not {}", fleet::shown(text), what),
              std::move(hint));
}

// Counts from 1, and returns 0 for an unknown word. Three letters of a name are enough.
int position_among(std::span<const std::string_view> names, const std::string& word) {
  for (size_t i = 0; i < names.size() && word.size() >= 3; ++i) {
    if (lower(names[i]).starts_with(word)) return static_cast<int>(i) + 1;
  }
  return 0;
}

// Returns -1 unless the text has one or two digits.
int two_digits(const std::string& text) {
  const bool fits = !text.empty() && text.size() <= 2 &&
                    text.find_first_not_of("0123456789") == std::string::npos;
  return fits ? std::stoi(text) : -1;
}

std::optional<DayRule> read_day_rule(const std::string& text) {
  const std::vector<std::string> words = split(lower(text), ' ', true);
  if (words.empty() || words.size() > 2) return std::nullopt;
  DayRule rule{.weekday = position_among(kWeekdays, words.back())};
  if (words.size() == 2) {
    rule.week = position_among(kWeeks, words[0]) + position_among(kWeeksInDigits, words[0]);
    return rule.weekday > 0 && rule.week > 0 ? std::optional(rule) : std::nullopt;
  }
  if (rule.weekday > 0 || words[0] == "daily") return rule;
  rule.day = two_digits(words[0]);
  return rule.day >= 1 && rule.day <= 31 ? std::optional(rule) : std::nullopt;
}

// Reads one rule, or weekdays such as mon-fri or fri-mon. Returns nothing for any other text.
std::vector<DayRule> read_day_range(const std::string& text) {
  if (const auto rule = read_day_rule(text)) return {*rule};
  const std::vector<std::string> ends = split(lower(text), '-');
  if (ends.size() != 2) return {};
  const int first = position_among(kWeekdays, trim(ends[0]));
  const int last = position_among(kWeekdays, trim(ends[1]));
  if (first == 0 || last == 0) return {};
  std::vector<DayRule> out{DayRule{.weekday = first}};
  while (out.back().weekday != last) out.push_back({.weekday = out.back().weekday % 7 + 1});
  return out;
}

Result<std::vector<DayRule>> read_day_rules(const std::string& text) {
  constexpr size_t kMostRules = 31;
  const std::vector<std::string> parts = split(text, ',');
  std::vector<DayRule> out;
  bool understood = !parts.empty();
  for (const std::string& part : parts) {
    const std::vector<DayRule> rules = read_day_range(part);
    understood = understood && !rules.empty();
    out.insert(out.end(), rules.begin(), rules.end());
  }
  if (understood && out.size() <= kMostRules) return out;
  return bad_times(
      text, "a choice of days",
      "give --days sun, sat,sun or mon-fri for each week, or \"second tue\" or 15 for each "
      "month");
}

std::string day_rule_text(const DayRule& rule) {
  if (rule.weekday == 0) return rule.day == 0 ? "daily" : std::to_string(rule.day);
  const std::string_view name = kWeekdays.at(rule.weekday - 1);
  return rule.week == 0 ? std::string(name) : std::format("{} {}", kWeeks.at(rule.week - 1), name);
}

// Reads HH:MM or HH:MM:SS, and returns the seconds since midnight or -1.
int read_clock_time(const std::string& text) {
  std::vector<std::string> parts = split(trim(text), ':');
  if (parts.size() == 2) parts.emplace_back("00");
  if (parts.size() != 3 || parts[1].size() != 2 || parts[2].size() != 2) return -1;
  int out = 0;
  for (const std::string& part : parts) {
    const int number = two_digits(part);
    if (number < 0 || number > 59) return -1;
    out = out * 60 + number;
  }
  return out <= kSecondsOfADay ? out : -1;
}

std::string clock_time_text(int64_t seconds) {
  return std::format("{:02}:{:02}{}", seconds / 3600, seconds / 60 % 60,
                     seconds % 60 == 0 ? "" : std::format(":{:02}", seconds % 60));
}

Result<std::pair<int, int>> read_window_hours(const std::string& text) {
  if (const std::vector<std::string> ends = split(text, '-'); ends.size() == 2) {
    const int from = read_clock_time(ends[0]), to = read_clock_time(ends[1]);
    if (from >= 0 && from < kSecondsOfADay && to >= 0 && from != to) return std::pair(from, to);
  }
  return bad_times(text, "a window", "give its start and its end, such as --window 02:00-05:00");
}

Result<const std::chrono::time_zone*> read_time_zone(const std::string& name) {
  try {
    return std::chrono::locate_zone(name);
  } catch (const std::runtime_error&) {
    return bad_times(name, "a time zone",
                     "give a name from the controller's package tzdata, such as --time-zone "
                     "Europe/Berlin or UTC");
  }
}

}  // namespace

Result<Calendar> Calendar::read(const fleet::PatchTimes& times) {
  fleet::Problems problems;
  Calendar out;
  out.rules_ = problems.take(read_day_rules(times.days));
  std::tie(out.from_, out.to_) = problems.take(read_window_hours(times.window));
  out.zone_name_ = lower(times.time_zone) == "utc" ? "UTC" : times.time_zone;
  out.zone_ = problems.take(read_time_zone(out.zone_name_));
  if (!problems.empty()) return problems.refuse("the policy is not changed");
  return out;
}

fleet::PatchTimes Calendar::times() const {
  std::vector<std::string> days;
  for (const DayRule& rule : rules_) days.push_back(day_rule_text(rule));
  return {join(days, ", "), clock_time_text(from_) + "-" + clock_time_text(to_), zone_name_};
}

std::chrono::seconds Calendar::length() const {
  return std::chrono::seconds(to_ - from_ + (to_ < from_ ? kSecondsOfADay : 0));
}

// Both searches end within two months, because each rule selects a day of every month.
fleet::PatchWindow Calendar::next_after(Time time) const {
  std::chrono::local_days day = day_of(time) - std::chrono::days(1);
  while (!selects(day) || window_on(day).start <= time) ++day;
  return window_on(day);
}

fleet::PatchWindow Calendar::last_by(Time time) const {
  std::chrono::local_days day = day_of(time) + std::chrono::days(1);
  while (!selects(day) || window_on(day).start > time) --day;
  return window_on(day);
}

bool Calendar::selects(std::chrono::local_days day) const {
  const std::chrono::year_month_day date(day);
  const auto number = [](std::chrono::day of_month) {
    return static_cast<int>(static_cast<unsigned>(of_month));
  };
  const int today = number(date.day()),
            last = number((date.year() / date.month() / std::chrono::last).day());
  return std::ranges::any_of(rules_, [&](const DayRule& rule) {
    if (rule.weekday == 0) return rule.day == 0 || std::min(rule.day, last) == today;
    if (std::chrono::weekday(rule.weekday) != std::chrono::weekday(day)) return false;
    if (rule.week == DayRule::kLastWeek) return today + 7 > last;
    return rule.week == 0 || rule.week == (today + 6) / 7;
  });
}

std::chrono::local_days Calendar::day_of(Time time) const {
  return std::chrono::floor<std::chrono::days>(zone_->to_local(time));
}

// `earliest` takes the first of two equal times, and for a skipped one the end of the gap.
fleet::PatchWindow Calendar::window_on(std::chrono::local_days day) const {
  using namespace std::chrono;
  const local_seconds from = day + seconds(from_);
  const Time start = zone_->to_sys(from, choose::earliest);
  Time end = zone_->to_sys(from + length(), choose::earliest);
  if (end <= start) end = start + length();  // The clocks have skipped the whole window.
  const auto hour = [&](Time time) {
    return clock_time_text(floor<seconds>(zone_->to_local(time) - day_of(time)).count());
  };
  const std::string first = zone_->get_info(start).abbrev, second = zone_->get_info(end).abbrev;
  return {start, end,
          std::format("{:%a %F} {}{}-{} {}", day_of(start), hour(start),
                      first == second ? "" : " " + first, hour(end), second)};
}

}  // namespace clusterctl::controller
