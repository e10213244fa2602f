#include "inventory/csv_machines.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "base/names.h"
#include "base/strings.h"
#include "base/value_count.h"
#include "inventory/csv_header.h"
#include "inventory/csv_values.h"

namespace clusterctl::inventory {
namespace {

// Recognises scheme://user:password@host.
bool is_url_with_password(const std::string& value) {
  const size_t scheme = value.find("://"), at = value.find('@');
  return scheme != std::string::npos && at != std::string::npos && value.find(':', scheme + 3) < at;
}

class CsvMachines {
 public:
  CsvMachines(CsvHeader header, ListedMachines& out)
      : header_(std::move(header)), columns_(header_.columns), out_(out) {}

  void read() {
    if (!is_within_limits() || !has_distinct_titles()) return;
    survey();
    CsvReader reader = header_.rest;
    for (auto row = reader.next(); row && !out_.has_given_up();) {
      auto next = reader.next();
      take(*row, !next);
      row = std::move(next);
    }
    add_notes();
  }

 private:
  using Kind = CsvColumn::Kind;

  // A cell may hold a list, such as of labels or MAC addresses.
  size_t count_values(const CsvRow& row) const {
    const auto separates = [](char c) {
      return std::string_view(",;/| \n").find(c) != std::string_view::npos;
    };
    size_t values = 0;
    for (size_t i = 0; i < std::min(row.cells.size(), columns_.size()); ++i) {
      if (row.cells[i].empty() || columns_[i].kind > Kind::kLabel) continue;
      ++values;
      if (columns_[i].kind != Kind::kLabel)
        values += static_cast<size_t>(std::ranges::count_if(row.cells[i], separates));
    }
    return values;
  }

  bool is_within_limits() {
    constexpr size_t kMaxRows = 100'000;
    size_t rows = 0, values = 0;
    CsvReader reader = header_.rest;
    for (std::optional<CsvRow> row = header_.row; row; row = reader.next()) {
      const auto refuse = [&](size_t limit, std::string_view unit) {
        out_.problem(place_of(*row), fmt::format("the sheet has more than {} {}", limit, unit),
                     "export only the rows and columns that you need");
        return false;
      };
      values += count_values(*row);
      if (row->cells.size() > kMaxCsvColumns) return refuse(kMaxCsvColumns, "columns");
      if (++rows > kMaxRows) return refuse(kMaxRows, "rows");
      if (values > kMaxJsonValues) return refuse(kMaxJsonValues, "values");
    }
    return true;
  }

  bool has_distinct_titles() {
    std::map<std::pair<Kind, std::string>, size_t> seen;
    for (size_t i = 0; i < columns_.size(); ++i) {
      const CsvColumn& c = columns_[i];
      if (c.kind == Kind::kMac || c.kind > Kind::kLabel) continue;
      const auto [first, fresh] =
          seen.try_emplace({c.kind, c.kind == Kind::kLabel ? c.label : ""}, i);
      if (fresh) continue;
      out_.problem(place_of(header_.row),
                   fmt::format("columns {} and {} both mean {}", first->second + 1, i + 1,
                               quoted_value(c.title)),
                   "remove one, or give it another title");
      return false;
    }
    return true;
  }

  // Finds the columns that have values, and those whose values cannot be labels.
  void survey() {
    constexpr size_t kLongestLabel = 256;
    columns_.resize(header_.row.width);
    used_.resize(columns_.size());
    CsvReader reader = header_.rest;
    while (const auto row = reader.next()) {
      for (size_t i = 0; i < std::min(row->cells.size(), columns_.size()); ++i) {
        const std::string& value = row->cells[i];
        used_[i] = used_[i] || !value.empty();
        if (columns_[i].kind != Kind::kLabel) continue;
        if (value.size() > kLongestLabel) columns_[i].kind = Kind::kUnusable;
        if (is_url_with_password(value)) columns_[i].kind = Kind::kSecret;
      }
    }
  }

  static std::string place_of(const CsvRow& row) { return fmt::format("line {}", row.line); }

  bool has(Kind kind) const {
    return std::ranges::any_of(columns_, [&](const CsvColumn& c) { return c.kind == kind; });
  }

  std::string cell_of(const CsvRow& row, Kind kind) const {
    for (size_t i = 0; i < std::min(row.cells.size(), columns_.size()); ++i) {
      if (columns_[i].kind == kind && !row.cells[i].empty()) return row.cells[i];
    }
    return "";
  }

  bool is_comment_or_header(const CsvRow& row) const {
    const std::string& first = row.cells[0];
    const bool number = first.size() > 1 && first[1] >= '0' && first[1] <= '9';
    return (row.raw.starts_with('#') && !number && !is_spoilt_value(first)) ||
           first.starts_with("```") || row.cells == header_.row.cells;
  }

  // A sum below the table has a word such as "Total", or only numbers.
  bool is_total(const CsvRow& row, bool last) const {
    static const std::vector<std::string> kWords{"total", "totals", "subtotal", "grand", "sum",
                                                 "count", "summe",  "gesamt",   "anzahl"};
    if (is_addr(cell_of(row, Kind::kAddress)) || cell_of(row, Kind::kMac).size() >= 12)
      return false;
    const std::string first =
        lower(*std::ranges::find_if(row.cells, [](auto& cell) { return !cell.empty(); }));
    const auto is_count = [](const std::string& cell) {
      return cell.size() < 7 && cell.find_first_not_of("0123456789") == std::string::npos;
    };
    return contains(kWords, first.substr(0, first.find_first_of(" :"))) ||
           (last && (has(Kind::kName) || has(Kind::kAddress)) &&
            std::ranges::all_of(row.cells, is_count));
  }

  // A heading or a footnote fills a single cell with several words.
  bool is_remark(const CsvRow& row) const {
    return row.has_one_value() && header_.row.cells.size() > 1 &&
           row.cells.back().find(' ') != std::string::npos;
  }

  // A separator too many or too few shifts the values, and could move a password into a label.
  bool fits_header(const CsvRow& row) {
    const bool short_row = row.width < header_.row.cells.size() && has(Kind::kSecret);
    if (row.cells.size() <= columns_.size() && !short_row) return true;
    out_.problem(
        place_of(row),
        fmt::format("the row has {} cells, but the header has {}", row.width, header_.row.width),
        short_row ? "keep the separators of empty cells"
                  : "put a value that contains the separator in double quotes");
    return false;
  }

  void take(const CsvRow& row, bool last) {
    if (row.open_quote)
      return out_.problem(place_of(row), "a double quote is never closed",
                          "close it, or remove it");
    if (is_comment_or_header(row)) return;
    if (is_total(row, last)) return totals_.push_back(std::to_string(row.line));
    if (is_remark(row)) return remarks_.push_back(std::to_string(row.line));
    if (!fits_header(row)) return;
    ListedMachine machine;
    machine.place = place_of(row);
    for (size_t i = 0; i < row.cells.size(); ++i) {
      const CsvColumn& column = columns_[i];
      if (auto ok = read_csv_value(column, row.cells[i], machine); !ok) {
        // A mistyped login may hold a password.
        const bool hidden = row.cells[i].find('@') != std::string::npos ||
                            column.kind == Kind::kUser || column.kind == Kind::kHostKey;
        return out_.problem(
            machine.place,
            fmt::format("{} in the column {} {}", hidden ? "the value" : quoted_value(row.cells[i]),
                        quoted_value(column.title), ok.error().message),
            ok.error().hint);
      }
      if (column.kind == Kind::kLabel && spoilt_.empty() && is_spoilt_value(row.cells[i]))
        spoilt_ = fmt::format(
            "line {}: the label {} is taken as it stands, but {} looks spoilt by a spreadsheet",
            row.line, column.label, quoted_value(row.cells[i]));
    }
    if (is_ip(machine.name) && !machine.spec.contains("addr")) {
      machine.spec["addr"] = machine.name;
      machine.name.swap(machine.name_if_new);
    }
    if (machine.name.empty() && !machine.spec.contains("addr") && machine.identity.empty())
      return remarks_.push_back(std::to_string(row.line));
    out_.add(std::move(machine));
  }

  void add_notes() {
    std::vector<std::string> labels, secrets, unusable, guesses;
    for (size_t i = 0; i < columns_.size(); ++i) {
      const CsvColumn& c = columns_[i];
      if (!used_[i]) continue;
      const std::string title =
          c.title.empty() ? fmt::format("column {}", i + 1) : quoted_value(c.title);
      if (c.kind == Kind::kLabel) labels.push_back(c.label);
      if (c.kind == Kind::kSecret) secrets.push_back(title);
      if (c.kind == Kind::kUnusable) unusable.push_back(title);
      if (!c.guessed.empty()) guesses.push_back(fmt::format("{} as the {}", title, c.guessed));
    }
    const auto note = [&](std::string_view lead, const std::vector<std::string>& items) {
      if (!items.empty()) out_.note(fmt::format("{}: {}", lead, first_few(items, 12)));
    };
    note("these columns become labels", labels);
    note("these columns are read by their usual meaning", guesses);
    note("these columns may hold passwords and are left out", secrets);
    note(
        "these columns are left out, because a label needs a title in a to z and at most 256 bytes",
        unusable);
    note("these lines are totals and are left out", totals_);
    if (!spoilt_.empty()) out_.note(spoilt_);
    if (!remarks_.empty())
      out_.leave_out(fmt::format("line {} of {}", first_few(remarks_), out_.file()),
                     "it has no name, address, serial or MAC address");
  }

  CsvHeader header_;
  std::vector<CsvColumn> columns_;
  ListedMachines& out_;
  std::vector<bool> used_;
  std::vector<std::string> totals_, remarks_;  // numbers of lines
  std::string spoilt_;                         // a note about the first spoilt label
};

}  // namespace

bool read_csv_machines(std::string_view text, bool named_csv, ListedMachines& out) {
  if (auto header = find_csv_header(text, named_csv)) {
    CsvMachines(std::move(*header), out).read();
    return true;
  }
  if (!is_csv_without_header(text, named_csv)) return false;
  if (!trim(text).empty())
    out.problem("", "no row has a title such as name, address, serial or mac",
                "put a header like name,address,group above the machines");
  return true;
}

}  // namespace clusterctl::inventory
