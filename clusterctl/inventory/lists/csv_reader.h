// Splits CSV text into rows and cells, as spreadsheets write it.
// Internal to this room.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace clusterctl::inventory {

// A row with values beyond these columns keeps only one of them, as one more cell.
inline constexpr size_t kMaxCsvColumns = 1000;

struct CsvRow {
  size_t line = 0;                 // where it begins, from 1
  std::vector<std::string> cells;  // without quotes and outer spaces; the last one is not empty
  size_t width = 0;                // the number of cells, with the empty ones at the end
  std::string_view raw;
  bool open_quote = false;  // a quote is never closed

  bool has_one_value() const;
  // Returns true for a row of dashes or other lines, which only shapes a table.
  bool is_rule() const;
  std::string cell(size_t column) const { return column < cells.size() ? cells[column] : ""; }
};

class CsvReader {
 public:
  // The text has line feeds only, and must outlive the reader and its rows.
  CsvReader(std::string_view text, char separator) : rest_(text), separator_(separator) {}

  // Returns the next row that has a value.
  std::optional<CsvRow> next();
  char separator() const { return separator_; }

 private:
  std::string read_cell(CsvRow& row);

  std::string_view rest_;
  char separator_;
  size_t line_ = 1;
};

}  // namespace clusterctl::inventory
