#include "base/name_ranges.h"

#include <algorithm>
#include <charconv>
#include <format>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "base/names.h"
#include "base/strings.h"

namespace clusterctl {
namespace {

constexpr std::string_view kRangeDigits = "0123456789";
constexpr size_t kMaxRangeDigits = 9;
constexpr size_t kMaxRangeNames = 20000;
constexpr size_t kMaxRangeNameLength = 253;

std::string_view take_piece(std::string_view& text) {
  const size_t digits = std::min(text.find_first_not_of(kRangeDigits), text.size());
  const std::string_view piece = text.substr(0, std::max<size_t>(digits, 1));
  text.remove_prefix(piece.size());
  return piece;
}

std::optional<size_t> range_number(std::string_view text) {
  size_t value = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  if (error != std::errc() || end != text.data() + text.size() || text.size() > kMaxRangeDigits)
    return std::nullopt;
  return value;
}

using Numbers = std::set<std::pair<size_t, std::string>>;  // the value, and how it is written

// The first number of a run gives the width of all: 08-11 stands for 08, 09, 10 and 11.
std::string runs_of(const Numbers& numbers) {
  std::vector<std::string> runs;
  for (auto it = numbers.begin(); it != numbers.end();) {
    const auto& [first, written] = *it;
    std::string last;
    size_t next = first;
    for (++it; it != numbers.end(); ++it) {
      if (it->second != std::format("{:0{}}", ++next, written.size())) break;
      last = it->second;
    }
    runs.push_back(last.empty() ? written : std::format("{}-{}", written, last));
  }
  return join(runs, ",");
}

std::unexpected<Error> bad_range(std::string_view range, std::string_view why) {
  return fail(Code::kInvalid, "bad_range",
              std::format("the range {} {}", truncate_utf8(one_line(range), 80), why),
              "write it like worker[1-3,7] or worker[1:3]");
}

std::unexpected<Error> too_wide_range(std::string_view range) {
  return bad_range(range, std::format("gives more than {} names", kMaxRangeNames));
}

// One item between brackets: "7", "01-10", "1:9:2" or "a:c".
struct RangeRun {
  size_t first, last, step;
  size_t width;  // 0 for letters, whose codes are in `first` and `last`
};

std::optional<RangeRun> read_range_run(const std::string& text) {
  const bool colons = text.contains(':');
  std::vector<std::string> parts = split(text, colons ? ':' : '-');
  for (std::string& part : parts) part = lower(trim(part));
  if (colons && parts[0].empty()) parts[0] = "0";  // Ansible counts from 0 then.
  const std::string &from = parts[0], &to = parts[parts.size() > 1 ? 1 : 0];
  const auto is_letter = [](const std::string& end) {
    return end.size() == 1 && end[0] >= 'a' && end[0] <= 'z';
  };
  const bool letters = is_letter(from) && is_letter(to);
  const auto value_of = [letters](const std::string& end) {
    return letters ? std::optional<size_t>(static_cast<unsigned char>(end[0])) : range_number(end);
  };
  const auto first = value_of(from), last = value_of(to);
  const size_t step = parts.size() > 2 ? range_number(parts[2]).value_or(0) : 1;
  if (parts.size() > (colons ? 3u : 2u) || !first || !last || *last < *first || step == 0)
    return std::nullopt;
  return RangeRun{*first, *last, step, letters ? 0 : from.size()};
}

// Returns the numbers or letters that the text between two brackets of `range` stands for.
Result<std::vector<std::string>> bracket_values(std::string_view range, std::string_view inside) {
  std::vector<std::string> out;
  for (const std::string& text : split(inside, ',')) {
    const auto run = read_range_run(text);
    if (!run) return bad_range(range, "must hold numbers, the smaller one first");
    if (out.size() + (run->last - run->first) / run->step >= kMaxRangeNames)
      return too_wide_range(range);
    for (size_t n = run->first; n <= run->last; n += run->step) {
      out.push_back(run->width == 0 ? std::string(1, static_cast<char>(n))
                                    : std::format("{:0{}}", n, run->width));
    }
  }
  return out;
}

// Splits at the commas outside brackets, and drops empty items.
std::vector<std::string> name_list_items(std::string_view list) {
  std::vector<std::string> out(1);
  bool inside = false;
  for (const char c : list) {
    inside = c == '[' || (inside && c != ']');
    if (c != ',' || inside) {
      out.back() += c;
    } else if (!out.back().empty()) {
      out.emplace_back();
    }
  }
  for (std::string& item : out) item = trim(item);
  std::erase(out, "");
  return out;
}

}  // namespace

bool natural_less(std::string_view a, std::string_view b) {
  for (std::string_view x = a, y = b; !x.empty() || !y.empty();) {
    if (x.empty() || y.empty()) return x.empty();
    std::string_view p = take_piece(x), q = take_piece(y);
    if (kRangeDigits.contains(p[0]) && kRangeDigits.contains(q[0])) {
      p.remove_prefix(std::min(p.find_first_not_of('0'), p.size()));
      q.remove_prefix(std::min(q.find_first_not_of('0'), q.size()));
      if (p.size() != q.size()) return p.size() < q.size();
    }
    if (p != q) return p < q;
  }
  return a < b;
}

std::vector<std::string> name_ranges(const std::vector<std::string>& names) {
  std::map<std::pair<std::string, std::string>, Numbers> groups;  // by the text around the number
  std::set<std::string> plain;
  for (const std::string& name : names) {
    const std::string_view label =
        std::string_view(name).substr(0, is_ip(name) ? name.size() : name.find('.'));
    const size_t end = label.find_last_of(kRangeDigits) + 1;  // 0 if there is no digit
    const size_t begin = label.substr(0, end).find_last_not_of(kRangeDigits) + 1;
    const std::string digits = name.substr(begin, end - begin);
    if (const auto value = range_number(digits)) {
      groups[{name.substr(0, begin), name.substr(end)}].emplace(*value, digits);
    } else {
      plain.insert(name);
    }
  }
  std::vector<std::string> out(plain.begin(), plain.end());
  for (const auto& [around, numbers] : groups) {
    const std::string runs = runs_of(numbers);
    out.push_back(around.first + (numbers.size() == 1 ? runs : "[" + runs + "]") + around.second);
  }
  std::ranges::sort(out, natural_less);
  return out;
}

Result<std::vector<std::string>> names_in_range(std::string_view range) {
  if (range.find_first_of("[]") == std::string_view::npos) return std::vector{std::string(range)};
  if (range.starts_with('[') && range.ends_with(']')) {
    const std::string_view address = range.substr(1, range.size() - 2);  // as in a URL
    if (is_ip(address)) return std::vector{std::string(address)};
  }
  std::vector<std::string> names(1);
  std::string_view rest = range;
  while (!rest.empty()) {
    const size_t open = rest.find('['), close = rest.find(']');
    if (close == std::string_view::npos || open > close)
      return bad_range(range, "has a bracket without its partner");
    const auto values = bracket_values(range, rest.substr(open + 1, close - open - 1));
    if (!values) return fail(values.error());
    const std::string_view before = rest.substr(0, open);
    rest.remove_prefix(close + 1);
    const std::string_view after = rest.substr(0, rest.find_first_of("[]"));
    rest.remove_prefix(after.size());
    if (names.size() * values->size() > kMaxRangeNames) return too_wide_range(range);
    if (names[0].size() + before.size() + after.size() > kMaxRangeNameLength)
      return bad_range(range, "gives names that are too long");
    std::vector<std::string> longer;
    for (const std::string& name : names) {
      for (const std::string& value : *values)
        longer.push_back(std::format("{}{}{}{}", name, before, value, after));
    }
    names = std::move(longer);
  }
  return names;
}

Result<std::vector<std::string>> expand_name_lists(const std::vector<std::string>& words) {
  std::vector<std::string> out;
  for (const std::string& word : words) {
    const bool plain = word.find_first_of(",[]") == std::string::npos;
    const auto items = plain ? std::vector<std::string>() : name_list_items(word);
    // A word of only commas stays too: dropping it could turn "these nodes" into "all nodes".
    if (items.empty()) out.push_back(word);
    for (const std::string& item : items) {
      const auto names = names_in_range(item);
      if (!names) return fail(names.error());
      if (out.size() + names->size() > kMaxRangeNames) return too_wide_range(word);
      out.insert(out.end(), names->begin(), names->end());
    }
  }
  return out;
}

}  // namespace clusterctl
