#include "inventory/lists/csv_subheadings.h"

#include <algorithm>

#include "base/names.h"
#include "base/strings.h"
#include "inventory/lists/csv_values.h"

namespace clusterctl::inventory {
namespace {

std::string stem_of_value(const std::string& value) {
  std::string out = lower(value);
  std::erase_if(out, [](char c) { return c >= '0' && c <= '9'; });
  return out;
}

bool is_numbered_value(const std::string& value) {
  return value.find_first_of("0123456789") != std::string::npos;
}

// Some programs write the text of merged cells into each of them.
bool is_merged_row(const CsvRow& row) {
  return row.cells.size() > 2 &&
         std::ranges::count(row.cells, row.cells[0]) == std::ssize(row.cells);
}

}  // namespace

void Subheadings::learn(const CsvReader& rows, const std::vector<CsvColumn>& columns,
                        const std::function<bool(const CsvRow&)>& counts) {
  for (size_t i = 0; i < columns.size(); ++i) {
    if (columns[i].kind >= CsvColumn::Kind::kLabel) filled_down_.insert(i);
  }
  for (CsvReader reader = rows; const auto row = reader.next();) {
    if (counts(*row)) std::erase_if(filled_down_, [&](size_t i) { return row->cell(i).empty(); });
  }
  for (CsvReader reader = rows; const auto row = reader.next();) {
    if (counts(*row)) learn_from(*row);
  }
}

CsvRow Subheadings::without_filled_down(CsvRow row) const {
  for (const size_t i : filled_down_) {
    if (i < row.cells.size() && !holds_ip_addresses(row.cells[i])) row.cells[i].clear();
  }
  while (row.cells.size() > 1 && row.cells.back().empty()) row.cells.pop_back();
  return row;
}

void Subheadings::learn_from(const CsvRow& row) {
  if (without_filled_down(row).has_one_value() || is_merged_row(row)) return;
  last_line_ = row.line;
  all_detailed_ =
      all_detailed_ && row.cells.size() > 2 && std::ranges::any_of(row.cells, holds_ip_addresses);
  columns_.resize(std::max(columns_.size(), row.cells.size()));
  for (size_t i = 0; i < row.cells.size(); ++i) {
    constexpr size_t kMostStems = 200;
    const std::string& value = row.cells[i];
    if (means_no_value(value)) continue;
    Values& seen = columns_[i];
    if (seen.stems.size() < kMostStems) seen.stems.insert(stem_of_value(value));
    seen.all_numbered = seen.all_numbered && is_numbered_value(value);
    seen.any_capital = seen.any_capital || lower(value) != value;
  }
}

bool Subheadings::has(const CsvRow& whole) const {
  const CsvRow row = all_detailed_ && !is_merged_row(whole) ? without_filled_down(whole) : whole;
  if (!row.has_one_value() && !is_merged_row(row)) return false;
  const size_t column = is_merged_row(row) ? 0 : row.cells.size() - 1;
  if (column >= columns_.size() || columns_[column].stems.empty()) return false;
  const std::string& value = row.cells.back();
  const Values& others = columns_[column];
  const bool has_domain = value.contains('.') && is_addr(value);
  if (has_domain || holds_ip_addresses(value) || is_spoilt_value(value) ||
      others.stems.contains(stem_of_value(value)))
    return false;
  const bool capital = lower(value) != value, numbered = is_numbered_value(value);
  if (numbered && !capital) return false;
  const bool heads_rows = row.line < last_line_;
  return (capital && !others.any_capital) || (heads_rows && all_detailed_) ||
         (!numbered && others.all_numbered && (capital || heads_rows));
}

}  // namespace clusterctl::inventory
