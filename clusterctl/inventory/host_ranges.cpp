#include "inventory/host_ranges.h"

#include <algorithm>
#include <cctype>
#include <cmath>
#include <format>

#include "base/strings.h"
#include "inventory/findings.h"

namespace clusterctl::inventory {
namespace {

bool is_range_number(const std::string& text) {
  return !text.empty() && text.find_first_not_of("0123456789") == std::string::npos;
}

bool is_range_letter(const std::string& text) {
  return text.size() == 1 && std::isalpha(static_cast<unsigned char>(text[0])) != 0;
}

// A double holds any number of digits without overflow. Ansible counts a to z, then A to Z.
double value_of_bound(const std::string& bound) {
  if (is_range_letter(bound)) return bound[0] >= 'a' ? bound[0] - 'a' : bound[0] - 'A' + 26;
  double value = 0;
  for (const char digit : bound) value = (value * 10) + (digit - '0');
  return value;
}

std::vector<std::string> bounds_at(const std::string& pattern, size_t open, char separator = ':') {
  return split(pattern.substr(open + 1, pattern.find(']', open) - open - 1), separator);
}

std::unexpected<Error> wrong_pattern(const std::string& pattern, std::string reason,
                                     std::string_view why, std::string hint = "") {
  return fail(Code::kInvalid, std::move(reason),
              std::format("host {}: {}", shown_name(pattern), why), std::move(hint));
}

}  // namespace

Status check_ranges(const std::string& pattern) {
  double hosts = 1;
  for (size_t open = pattern.find('['); open != std::string::npos;
       open = pattern.find('[', open + 1)) {
    const auto ends = bounds_at(pattern, open, '-');
    if (open > 0 && ends.size() == 2 && std::ranges::all_of(ends, is_range_number)) {
      return wrong_pattern(pattern, "dash_in_range", "a range in an inventory needs a colon",
                           std::format("write [{}]", join(ends, ":")));
    }
    auto parts = bounds_at(pattern, open);
    if (parts[0].empty()) parts[0] = "0";
    if (parts.size() == 2) parts.emplace_back("1");
    if (parts.size() != 3 || !is_range_number(parts[2])) continue;
    if (!(is_range_number(parts[0]) && is_range_number(parts[1])) &&
        !(is_range_letter(parts[0]) && is_range_letter(parts[1])))
      continue;
    const double from = value_of_bound(parts[0]), to = value_of_bound(parts[1]);
    if (from > to) {
      return wrong_pattern(pattern, "backward_range", "the range ends before it begins",
                           "swap its two ends");
    }
    hosts *= std::floor((to - from) / std::max(value_of_bound(parts[2]), 1.0)) + 1;
    if (hosts > kMaxInventoryHosts || parts[1].size() > 6) {
      return wrong_pattern(pattern, "range_too_large", "the range is too large",
                           std::format("an inventory has at most {} hosts", kMaxInventoryHosts));
    }
  }
  return {};
}

Result<std::vector<std::string>> expand_range(const std::string& pattern) {
  const auto bad = [&](std::string_view why) { return wrong_pattern(pattern, "bad_range", why); };
  const size_t open = pattern.find('['), close = pattern.find(']', open);
  if (auto fine = check_ranges(pattern); !fine) return fail(fine.error());
  if (pattern.find(':', open == std::string::npos ? 0 : close) != std::string::npos)
    return bad("a port follows the name");
  if (open == std::string::npos) return std::vector{pattern};
  if (close == std::string::npos) return bad("the range has no end");
  const std::vector<std::string> ends = bounds_at(pattern, open);
  if (ends.size() != 2 || !std::ranges::all_of(ends, is_range_number))
    return bad("the range is not of the form [01:12]");
  if (pattern.find('[', close) != std::string::npos) return bad("the name has several ranges");
  const int from = static_cast<int>(value_of_bound(ends[0]));
  const int to = static_cast<int>(value_of_bound(ends[1]));
  std::vector<std::string> out;
  const size_t width = ends[0][0] == '0' ? ends[0].size() : 1;
  for (int i = from; i <= to; ++i) {
    out.push_back(
        std::format("{}{:0{}}{}", pattern.substr(0, open), i, width, pattern.substr(close + 1)));
  }
  return out;
}

bool has_uneven_range(const std::string& pattern) {
  const size_t open = pattern.find("[0");
  if (open == std::string::npos) return false;
  const std::vector<std::string> ends = bounds_at(pattern, open);
  return ends.size() > 1 && std::ranges::all_of(ends, is_range_number) && ends[0].size() > 1 &&
         ends[0].size() != ends[1].size();
}

}  // namespace clusterctl::inventory
