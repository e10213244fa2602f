#include "api/time_filter.h"

#include <format>

#include "base/duration.h"
#include "base/strings.h"
#include "base/time.h"

namespace clusterctl::api {
namespace {

Result<std::optional<Time>> read_moment(const Request& request, const std::string& key, Time now) {
  const std::string text = request.query_string(key);
  if (text.empty()) return std::optional<Time>();
  const char* time_of_day = key == "since" ? "T00:00:00Z" : "T23:59:59.999Z";
  for (const std::string& spelling : {text, text + time_of_day}) {
    if (const auto time = parse_time(spelling)) return std::optional(*time);
  }
  if (auto ok = check_unlike_date(text); !ok) return fail(ok.error());
  if (const auto ago = parse_duration_within(text, {.most = std::chrono::days(36500)}))
    return std::optional<Time>(now - *ago);
  return fail(Code::kInvalid, "bad_time",
              std::format("\"{}\" cannot be \"{}\"", key, truncate_utf8(one_line(text), 80)),
              "give an age such as 12h or 30d, a day such as 2027-01-31, or a time such as "
              "2027-01-31T14:00:00Z");
}

}  // namespace

Result<TimeFilter> TimeFilter::read(const Request& request, Time now) {
  const auto from = read_moment(request, "since", now), to = read_moment(request, "until", now);
  if (!from || !to) return fail((from ? to : from).error());
  const TimeFilter out{*from, *to};
  if (out.since && out.until && *out.since > *out.until)
    return fail(Code::kInvalid, "bad_time", "\"since\" is later than \"until\"", "swap them");
  return out;
}

}  // namespace clusterctl::api
