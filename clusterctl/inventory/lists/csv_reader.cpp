#include "inventory/lists/csv_reader.h"

#include <algorithm>

#include "base/strings.h"

namespace clusterctl::inventory {
namespace {

// Text that was pasted from web pages brings no-break spaces and invisible characters along.
std::string without_outer_spaces(std::string text) {
  static constexpr std::pair<std::string_view, std::string_view> kInvisible[] = {
      {"\u00a0", " "}, {"\u202f", " "}, {"\u3000", " "},
      {"\u200b", ""},  {"\u200e", ""},  {"\ufeff", ""}};
  if (std::ranges::all_of(text, [](unsigned char c) { return c < 0x80; })) return trim(text);
  std::string out;
  for (std::string_view rest = text; !rest.empty();) {
    const auto* found = std::ranges::find_if(
        kInvisible, [&](const auto& row) { return rest.starts_with(row.first); });
    const bool plain = found == std::end(kInvisible);
    out += plain ? rest.substr(0, 1) : found->second;
    rest.remove_prefix(plain ? 1 : found->first.size());
  }
  return trim(out);
}

// Returns the text of `code`, **bold** or [a link](target) in a table of Markdown.
std::string without_markup(std::string cell) {
  for (const std::string_view mark : {"**", "`"}) {
    if (cell.size() > 2 * mark.size() && cell.starts_with(mark) && cell.ends_with(mark))
      cell = cell.substr(mark.size(), cell.size() - 2 * mark.size());
  }
  const size_t target = cell.find("](");
  const bool link = cell.starts_with('[') && cell.ends_with(')') && target != std::string::npos;
  return link ? cell.substr(1, target - 1) : cell;
}

}  // namespace

bool CsvRow::is_rule() const {
  for (size_t i = 0; i < raw.size(); ++i) {
    if (raw[i] == '\xe2') {
      i += 2;  // Long dashes and the lines of boxes begin with this byte.
    } else if (std::string_view("-=+:_~|,;\" \t\n").find(raw[i]) == std::string_view::npos) {
      return false;
    }
  }
  return !open_quote;
}

bool CsvRow::has_one_value() const {
  return std::ranges::count_if(cells, [](const std::string& cell) { return !cell.empty(); }) == 1;
}

// Reads up to the next separator or line end.
std::string CsvReader::read_cell(CsvRow& row) {
  std::string cell;
  while (rest_.starts_with(' ')) rest_.remove_prefix(1);
  if (rest_.starts_with("=\"")) rest_.remove_prefix(1);  // Exports protect leading zeros so.
  for (bool first = true; rest_.starts_with('"'); first = false) {
    const size_t end = rest_.find('"', 1);
    if (end == std::string_view::npos) {
      row.open_quote = true;
      rest_.remove_prefix(rest_.size());
      return "\"";
    }
    cell.append(first ? "" : "\"").append(rest_.substr(1, end - 1));
    rest_.remove_prefix(end + 1);
  }
  line_ += static_cast<size_t>(std::ranges::count(cell, '\n'));
  const char ends[] = {separator_, '\n'};
  const size_t end = std::min(rest_.find_first_of(std::string_view(ends, 2)), rest_.size());
  cell += rest_.substr(0, end);
  rest_.remove_prefix(end);
  if (cell.size() > 2 && cell.starts_with("=\"") && cell.ends_with('"'))
    cell = cell.substr(2, cell.size() - 3);
  cell = without_outer_spaces(std::move(cell));
  if (separator_ == '|') return without_markup(std::move(cell));
  return cell;
}

std::optional<CsvRow> CsvReader::next() {
  while (!rest_.empty()) {
    CsvRow row;
    row.line = line_;
    const std::string_view start = rest_;
    for (bool more = true; more;) {
      std::string cell = read_cell(row);
      if (!cell.empty()) {
        row.cells.resize(std::min(row.width, kMaxCsvColumns));
        row.cells.push_back(std::move(cell));
      }
      ++row.width;
      more = rest_.starts_with(separator_);
      if (!rest_.empty()) rest_.remove_prefix(1);
    }
    ++line_;
    row.raw = start.substr(0, start.size() - rest_.size());
    if (!row.cells.empty()) return row;
  }
  return std::nullopt;
}

}  // namespace clusterctl::inventory
