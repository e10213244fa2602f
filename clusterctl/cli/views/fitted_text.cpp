#include "cli/views/fitted_text.h"

#include <algorithm>
#include <format>
#include <set>
#include <tuple>

#include "base/strings.h"
#include "cli/text.h"

namespace clusterctl::cli {
namespace {

// Puts spaces behind some commas of a range that is wider than a line, so that it can be wrapped.
std::string with_breaks_in_ranges(const std::string& text, size_t room) {
  std::string out;
  size_t word = 0, comma = 0;  // where the current word and its last piece begin in `out`
  for (const char c : text) {
    out += c;
    if (c == ' ') word = comma = out.size();
    if (out.size() - word > room && comma > word) {
      out.insert(comma, " ");
      word = ++comma;
    }
    if (c == ',') comma = out.size();
  }
  return out;
}

}  // namespace

Viewport Viewport::without(size_t used) const {
  Viewport out = *this;
  if (rows > 0) out.rows = rows > used ? rows - used : 1;
  return out;
}

Viewport Viewport::for_nodes(size_t nodes) const {
  Viewport out = *this;
  if (nodes <= kFewNodes) out.rows = 0;
  return out;
}

Lines Viewport::paragraph(const std::string& lead, const std::string& text,
                          size_t max_lines) const {
  const size_t indent = std::min(lead.find_first_not_of(' '), lead.size()) + 4;
  const auto columns = static_cast<size_t>(width);
  return wrap_text(lead, columns > indent ? with_breaks_in_ranges(text, columns - indent) : text,
                   {width, indent, max_lines});
}

size_t Viewport::rows_of(const std::string& text) const {
  if (text.empty()) return 0;
  size_t total = 0;
  const std::string_view lines(text.data(), text.size() - (text.ends_with('\n') ? 1 : 0));
  for (const std::string& line : split(lines, '\n'))
    total += width > 0 ? static_cast<size_t>(std::max(0, display_width(line) - 1) / width) + 1 : 1;
  return total;
}

std::vector<Lines> FittedText::forms_of(const Entry& entry) const {
  if (viewport_.rows == 0) return {entry({})};
  return {entry(kShortestForm), entry(kShortForm), entry({})};
}

void FittedText::add_lines(Lines lines) {
  parts_.push_back({{std::move(lines)}, "", 0, 0, true});
}

void FittedText::add_essential(const Entry& entry) {
  parts_.push_back({forms_of(entry), "", 0, 0, true});
}

void FittedText::add_detail(int rank, const Entry& entry) {
  parts_.push_back({forms_of(entry), "", rank, 0, false});
}

void FittedText::add_optional(int rank, const std::string& noun, const Entry& entry) {
  const auto last = std::find_if(parts_.rbegin(), parts_.rend(),
                                 [&](const Part& part) { return part.noun == noun; });
  const int position = last == parts_.rend() ? 0 : last->position + 1;
  parts_.push_back({forms_of(entry), noun, rank, position, false});
}

// Entries are added and lengthened in the order of their ranks, for as long as they fit.
FittedText::Choice FittedText::choose(size_t rows) const {
  constexpr int kWhenAllElseIsShown = 1 << 20;
  const auto height = [&](size_t i, int form) {
    return form < 0 ? 0 : viewport_.rows_of(lines_text(parts_[i].forms[static_cast<size_t>(form)]));
  };
  Choice choice(parts_.size(), -1);
  std::vector<std::tuple<int, size_t, int>> wishes;  // the rank, the part and its form
  size_t used = 0;
  for (size_t i = 0; i < parts_.size(); ++i) {
    const Part& part = parts_[i];
    if (part.essential) {
      choice[i] = 0;
      used += height(i, 0);
    } else {
      wishes.emplace_back(part.rank + part.position, i, 0);
    }
    if (part.forms.size() == 1) continue;
    wishes.emplace_back(std::max(part.rank, 0) + 2 + 3 * part.position, i, 1);
    wishes.emplace_back(kWhenAllElseIsShown + part.rank + part.position, i, 2);
  }
  std::ranges::sort(wishes);
  std::set<std::string> ended;  // A list ends at its first entry that does not fit.
  for (const auto& [rank, i, form] : wishes) {
    if (form == 0 ? ended.contains(parts_[i].noun) : choice[i] < 0) continue;
    const size_t after = used - height(i, choice[i]) + height(i, form);
    if (after <= std::max(rows, used)) {
      choice[i] = form;
      used = after;
    } else if (form == 0 && !parts_[i].noun.empty()) {
      ended.insert(parts_[i].noun);
    }
  }
  return choice;
}

std::string FittedText::text_of(const Choice& choice) const {
  std::string out;
  for (size_t i = 0; i < parts_.size(); ++i) {
    if (choice[i] >= 0) out += lines_text(parts_[i].forms[static_cast<size_t>(choice[i])]);
  }
  return out;
}

std::string FittedText::closing_line(const Choice& choice, const std::string& way) const {
  std::vector<std::pair<std::string, size_t>> left_out;
  bool shortened = incomplete_;
  for (size_t i = 0; i < parts_.size(); ++i) {
    const Part& part = parts_[i];
    if (choice[i] >= 0 || part.noun.empty()) {
      shortened = shortened || choice[i] < 0 ||
                  part.forms[static_cast<size_t>(choice[i])] != part.forms.back();
      continue;
    }
    auto it = std::ranges::find(left_out, part.noun, &std::pair<std::string, size_t>::first);
    if (it == left_out.end()) it = left_out.insert(it, {part.noun, 0});
    ++it->second;
  }
  if (left_out.empty() && !shortened) return "";
  Lines counts;
  for (const auto& [noun, n] : left_out) counts.push_back(count(n, noun));
  const std::string what = "not shown: " + (counts.empty() ? "some details" : join(counts, ", "));
  return lines_text(viewport_.paragraph("… ", std::format("{}; {} shows all", what, way)));
}

std::string FittedText::str(const std::string& way, const Lines& end) const {
  const Viewport room = viewport_.without(viewport_.rows_of(lines_text(end)));
  Choice choice;
  for (const Part& part : parts_) choice.push_back(static_cast<int>(part.forms.size()) - 1);
  std::string out = text_of(choice) + closing_line(choice, way);
  // The closing line takes one row at first, and more if it turns out to be longer.
  constexpr size_t kMostClosingRows = 3;
  for (size_t closing = 1; closing <= kMostClosingRows; ++closing) {
    if (room.rows == 0 || room.rows_of(out) <= room.rows) break;
    choice = choose(room.without(closing).rows);
    out = text_of(choice) + closing_line(choice, way);
  }
  return out + lines_text(end);
}

}  // namespace clusterctl::cli
