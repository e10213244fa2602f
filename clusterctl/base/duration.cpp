#include "base/duration.h"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <format>
#include <limits>
#include <optional>

#include "base/strings.h"

namespace clusterctl {
namespace {

struct TimeUnit {
  std::chrono::milliseconds length;
  std::string_view word;
  std::string_view abbreviations;
};
constexpr TimeUnit kTimeUnits[] = {
    {std::chrono::days(365), "year", "y yr yrs"},
    {std::chrono::weeks(1), "week", "w wk wks"},
    {std::chrono::days(1), "day", "d"},
    {std::chrono::hours(1), "hour", "h hr hrs"},
    {std::chrono::minutes(1), "minute", "m min mins"},
    {std::chrono::seconds(1), "second", "s sec secs"},
    {std::chrono::milliseconds(1), "millisecond", "ms msec"},
};

std::string_view take_leading(std::string_view& text, std::string_view characters) {
  const std::string_view run = text.substr(0, text.find_first_not_of(characters));
  text.remove_prefix(run.size());
  return run;
}

std::optional<double> take_amount(std::string_view& text) {
  const std::string_view digits = take_leading(text, "0123456789.");
  double amount = 0;
  const char* const end = digits.data() + digits.size();
  const auto [stop, error] = std::from_chars(digits.data(), end, amount);
  if (error != std::errc() || stop != end) return std::nullopt;
  return amount;
}

// Returns the unit's length in milliseconds.
std::optional<double> take_time_unit(std::string_view& text) {
  take_leading(text, " ");
  const std::string_view word = take_leading(text, "abcdefghijklmnopqrstuvwxyz");
  for (const TimeUnit& unit : kTimeUnits) {
    if (word == unit.word || word == std::string(unit.word) + "s" ||
        contains(split(unit.abbreviations, ' '), word))
      return static_cast<double>(unit.length.count());
  }
  return std::nullopt;
}

// Adds up amounts with units, of which each must be smaller than the one before.
std::optional<double> typed_milliseconds(std::string_view typed, const DurationLimits& limits) {
  const std::string trimmed = trim(typed), text = lower(trimmed);
  // For systemd and many people, 3M is three months.
  if (trimmed.ends_with('M') && trimmed.find_first_not_of("0123456789. ") == trimmed.size() - 1)
    return std::nullopt;
  std::string_view rest = text;
  if (const auto bare = take_amount(rest); bare && rest.empty())
    return *bare * static_cast<double>(limits.bare_unit.count());
  rest = text;
  double total = 0, previous_unit = std::numeric_limits<double>::infinity();
  while (true) {
    const auto amount = take_amount(rest);
    const auto unit = take_time_unit(rest);
    if (!amount || !unit || *unit >= previous_unit) return std::nullopt;
    total += *amount * *unit;
    previous_unit = *unit;
    if (rest.empty()) return total;
    take_leading(rest, " ,");
    if (rest.starts_with("and ")) rest.remove_prefix(4);
  }
}

bool is_allowed_duration(double milliseconds, const DurationLimits& limits) {
  constexpr double kRoundingError = 0.001;
  const double whole = std::round(milliseconds);
  return whole >= static_cast<double>(limits.least.count()) &&
         whole <= static_cast<double>(limits.most.count()) &&
         std::abs(whole - milliseconds) < kRoundingError &&
         static_cast<int64_t>(whole) % limits.step.count() == 0;
}

// Returns the largest unit, up to a day, of which the length is a multiple.
const TimeUnit& unit_for(std::chrono::milliseconds length) {
  return *std::ranges::find_if(kTimeUnits, [&](const TimeUnit& unit) {
    return unit.length <= std::chrono::days(1) && length.count() % unit.length.count() == 0;
  });
}

std::string spelled_length(std::chrono::milliseconds length) {
  if (length.count() == 0) return "0";
  const TimeUnit& unit = unit_for(length);
  return std::format("{} {}{}", length / unit.length, unit.word, length == unit.length ? "" : "s");
}

std::string duration_examples(const DurationLimits& limits) {
  std::vector<std::string> examples;
  for (const char* example : {"500ms", "10s", "5m", "1h30m", "2d"}) {
    if (is_allowed_duration(*typed_milliseconds(example, limits), limits))
      examples.emplace_back(example);
  }
  std::string list = join(examples, ", ");
  if (const size_t last = list.rfind(','); last != std::string::npos) list.replace(last, 1, " or");
  return std::format("write it like {}, in whole {}s", list, unit_for(limits.step).word);
}

}  // namespace

Result<std::chrono::milliseconds> parse_duration_within(std::string_view text,
                                                        const DurationLimits& limits) {
  const auto milliseconds = typed_milliseconds(text, limits);
  if (milliseconds && is_allowed_duration(*milliseconds, limits))
    return std::chrono::milliseconds(std::llround(*milliseconds));
  return fail(
      Code::kInvalid, "bad_duration",
      std::format("\"{}\" is not a duration between {} and {}", one_line(truncate_utf8(text, 64)),
                  spelled_length(limits.least), spelled_length(limits.most)),
      duration_examples(limits));
}

Status check_unlike_date(std::string_view text) {
  const std::string number = trim(text), year = number.substr(0, 4);
  if (number.find_first_not_of("0123456789") != std::string::npos) return {};
  const size_t digits = number.size();
  const bool is_date =
      (digits == 4 || digits == 6 || digits == 8) && year >= "1970" && year < "2100";
  if (!is_date && digits != 10) return {};
  return fail(Code::kInvalid, "bad_time",
              std::format("\"{}\" may be a date or a number of seconds", number),
              std::format("write a time such as 2027-01-31T14:00:00Z, or add a unit: {}s", number));
}

}  // namespace clusterctl
