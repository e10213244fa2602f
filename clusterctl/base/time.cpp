#include "base/time.h"

#include <cctz/time_zone.h>
#include <fmt/format.h>

#include <algorithm>

#include "base/duration.h"
#include "base/strings.h"

namespace clusterctl {
namespace {

// cctz also takes blanks, short numbers, leap seconds and words such as "infinite-future".
bool has_form_of_rfc3339(std::string_view text) {
  constexpr std::string_view kStart = "0000-00-00T00:00:00";
  std::string form(text);
  std::ranges::replace_if(form, [](char c) { return c >= '0' && c <= '9'; }, '0');
  return form.starts_with(kStart) && text.substr(kStart.size() - 2, 2) != "60" &&
         (form.ends_with("0Z") || form.ends_with("0+00:00") || form.ends_with("0-00:00"));
}

}  // namespace

std::string format_time(Time t) {
  return cctz::format("%E4Y-%m-%dT%H:%M:%E3SZ", t, cctz::utc_time_zone());
}

Result<Time> parse_time(std::string_view s) {
  using namespace std::chrono;
  Time time;
  const bool ok =
      has_form_of_rfc3339(s) && s.find('\0') == std::string_view::npos &&
      cctz::parse("%E4Y-%m-%dT%H:%M:%E*S%Ez", std::string(s), cctz::utc_time_zone(), &time);
  // An offset must not lead to a year that format_time() cannot write with four digits.
  if (ok && time >= sys_days{year{0} / 1 / 1} && time < sys_days{year{10000} / 1 / 1}) return time;
  return fail(Code::kInvalid, "bad_time",
              fmt::format("\"{}\" is not an RFC 3339 time", truncate_utf8(one_line(s), 80)),
              "write 2026-11-30T10:26:02Z or 2026-11-30T11:26:02+01:00");
}

Result<std::chrono::seconds> parse_duration(std::string_view text) {
  const auto length = parse_duration_within(text, {});
  if (!length) return fail(length.error());
  return std::chrono::duration_cast<std::chrono::seconds>(*length);
}

std::string format_duration(std::chrono::milliseconds d) {
  const long s = std::max<long>(0, d.count() / 1000);  // clocks of two machines may disagree
  if (s < 60) return fmt::format("{}s", s);
  if (s < 3600) return fmt::format("{}m{:02}s", s / 60, s % 60);
  return fmt::format("{}h{:02}m", s / 3600, s / 60 % 60);
}

}  // namespace clusterctl
