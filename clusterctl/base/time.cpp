#include "base/time.h"

#include <algorithm>
#include <format>
#include <optional>
#include <spanstream>

#include "base/duration.h"
#include "base/strings.h"

namespace clusterctl {
namespace {

// std::chrono::parse() also takes short numbers and minute 60, but no more than three decimals.
std::optional<Time> read_rfc3339(std::string_view text) {
  using namespace std::chrono;
  constexpr std::string_view kStart = "0000-00-00T00:00:00";
  std::string form(text);
  std::ranges::replace_if(form, [](char c) { return c >= '0' && c <= '9'; }, '0');
  const bool has_offset = form.ends_with("0+00:00") || form.ends_with("0-00:00");
  if (!form.starts_with(kStart) || !(has_offset || form.ends_with("0Z"))) return {};

  const size_t zone = text.size() - (has_offset ? 6 : 1);
  const std::string fraction = form.substr(kStart.size(), zone - kStart.size());
  if (!fraction.empty() && (fraction[0] != '.' || fraction.find_last_not_of('0') != 0)) return {};
  const auto is_on_a_clock = [text](size_t at) {
    return text.substr(at, 2) < "24" && text[at + 3] < '6';
  };
  if (!is_on_a_clock(kStart.find('T') + 1) || (has_offset && !is_on_a_clock(zone + 1))) return {};

  const std::string cut =
      std::string(text.substr(0, std::min(zone, kStart.size() + 4))).append(text.substr(zone));
  std::ispanstream in(cut);
  Time time;
  if (!from_stream(in, has_offset ? "%FT%T%Ez" : "%FT%TZ", time)) return {};
  return time;
}

}  // namespace

std::string format_time(Time t) {
  return std::format("{:%FT%T}Z", t);
}

Result<Time> parse_time(std::string_view s) {
  using namespace std::chrono;
  const std::optional<Time> time = read_rfc3339(s);
  // An offset must not lead to a year that format_time() cannot write with four digits.
  if (time >= sys_days{year{0} / 1 / 1} && time < sys_days{year{10000} / 1 / 1}) return *time;
  return fail(Code::kInvalid, "bad_time",
              std::format("\"{}\" is not an RFC 3339 time", truncate_utf8(one_line(s), 80)),
              "write 2026-11-30T10:26:02Z or 2026-11-30T11:26:02+01:00");
}

Result<std::chrono::seconds> parse_duration(std::string_view text) {
  const auto length = parse_duration_within(text, {});
  if (!length) return fail(length.error());
  return std::chrono::duration_cast<std::chrono::seconds>(*length);
}

std::string format_duration(std::chrono::milliseconds d) {
  const long s = std::max<long>(0, d.count() / 1000);  // clocks of two machines may disagree
  if (s < 60) return std::format("{}s", s);
  if (s < 3600) return std::format("{}m{:02}s", s / 60, s % 60);
  return std::format("{}h{:02}m", s / 3600, s / 60 % 60);
}

}  // namespace clusterctl
