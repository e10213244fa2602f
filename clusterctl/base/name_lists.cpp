#include "base/name_lists.h"

#include <algorithm>
#include <format>

#include "base/name_ranges.h"
#include "base/strings.h"

namespace clusterctl {
namespace {

constexpr size_t kMostPlainNames = 3;

void sort_without_repeats(std::vector<std::string>& names) {
  std::ranges::sort(names, natural_less);
  names.erase(std::unique(names.begin(), names.end()), names.end());
}

// Cuts "a, w[1,5,9].dc" at a comma, and closes the range that the cut has opened: "a, w[1,5].dc".
std::string ranges_before(const std::string& all, size_t comma) {
  std::string head = all.substr(0, comma);
  const size_t close = all.find(']', comma);
  if (close < all.find('[', comma)) head += all.substr(close, all.find(',', close) - close);
  return head;
}

size_t number_of_names_in(const std::string& ranges) {
  size_t total = 0;
  for (std::string range : split(ranges, ' ', true)) {
    if (range.ends_with(',')) range.pop_back();
    const auto names = names_in_range(range);
    total += names ? names->size() : 1;
  }
  return total;
}

bool continues_a_name(char c) {
  return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '-' ||
         c == '_';
}

}  // namespace

std::string name_ranges_text(std::vector<std::string> names, size_t width) {
  sort_without_repeats(names);
  std::string all = join(name_ranges(names), ", ");
  if (width == 0 || all.size() <= width) return all;
  const size_t tail = std::format("] and {} more", names.size()).size();
  size_t comma = all.rfind(',', width - std::min(width, tail));
  if (comma == std::string::npos) comma = all.find(',');
  if (comma == std::string::npos) return all;
  const std::string head = ranges_before(all, comma);
  return std::format("{} and {} more", head, names.size() - number_of_names_in(head));
}

std::string brief_names(std::vector<std::string> names, size_t width) {
  sort_without_repeats(names);
  if (names.size() <= kMostPlainNames) return join(names, ", ");
  return name_ranges_text(std::move(names), width);
}

std::string brief_names_with_count(const std::vector<std::string>& names, size_t width) {
  std::string brief = brief_names(names, width);
  if (names.size() <= kMostPlainNames || brief.ends_with(" more")) return brief;
  return std::format("{} ({} nodes)", brief, names.size());
}

std::string name_arguments(std::vector<std::string> names) {
  sort_without_repeats(names);
  if (names.size() <= kMostPlainNames) return join(names, " ");
  std::vector<std::string> words = name_ranges(names);
  for (std::string& word : words) {
    if (word.contains('[')) word = std::format("'{}'", word);
  }
  return join(words, " ");
}

std::string names_for_shell(const std::vector<std::string>& names) {
  constexpr size_t kLongest = 50;
  const std::string all = name_arguments(names);
  return all.size() <= kLongest || names.size() <= kMostPlainNames ? all : "NAME…";
}

std::string with_word_replaced(std::string text, const std::string& word, std::string_view by) {
  if (word.empty()) return text;
  for (size_t at = 0; (at = text.find(word, at)) != std::string::npos;) {
    const size_t end = at + word.size();
    const bool whole = (at == 0 || !continues_a_name(text[at - 1])) &&
                       (end == text.size() || !continues_a_name(text[end]));
    if (whole) text.replace(at, word.size(), by);
    at += whole ? by.size() : 1;
  }
  return text;
}

}  // namespace clusterctl
