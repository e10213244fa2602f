#include "inventory/lists/csv_machines.h"

#include <algorithm>
#include <format>
#include <map>

#include "base/host_name.h"
#include "base/names.h"
#include "base/strings.h"
#include "base/value_count.h"
#include "inventory/lists/csv_guesses.h"
#include "inventory/lists/csv_header.h"
#include "inventory/lists/csv_notes.h"
#include "inventory/lists/csv_rivals.h"
#include "inventory/lists/csv_rows.h"
#include "inventory/lists/csv_subheadings.h"
#include "inventory/lists/csv_values.h"

namespace clusterctl::inventory {
namespace {

// Recognises scheme://user:password@host.
bool is_url_with_password(const std::string& value) {
  const size_t scheme = value.find("://"), at = value.find('@');
  return scheme != std::string::npos && at != std::string::npos && value.find(':', scheme + 3) < at;
}

class CsvMachines {
 public:
  CsvMachines(CsvHeader header, const SheetOptions& options, ListedMachines& out)
      : header_(std::move(header)), columns_(header_.columns), options_(options), out_(out) {}

  void read() {
    if (!is_within_limits()) return;
    columns_.resize(std::min(header_.row.width, kMaxCsvColumns));
    for (const SheetOptions::Column& given : options_.columns) name_column(given);
    RowChoice choice(columns_, options_, out_);
    if (out_.has_problems()) return;
    subheadings_.learn(header_.rest, columns_, [this](const CsvRow& row) {
      return !is_no_data(row) && !is_total(row, false);
    });
    survey(choice);
    guess_columns(columns_, samples_, out_);
    if (!has_distinct_titles()) return;
    check_rival_columns(columns_, first_rows_, out_);
    if (out_.has_problems()) return;
    CsvReader reader = header_.rest;
    for (auto row = reader.next(); row && !out_.has_given_up();) {
      auto next = reader.next();
      if (is_machine(*row, !next)) choose(*row, choice);
      row = std::move(next);
    }
    if (!out_.has_machines() && !out_.has_problems()) explain_empty_choice(choice);
    note_columns(columns_, samples_, out_);
    note_rows(found_, out_);
  }

 private:
  using Kind = CsvColumn::Kind;

  // A cell may hold a list, such as of labels or MAC addresses.
  size_t count_values(const CsvRow& row) const {
    const auto separates = [](char c) { return std::string_view(",;/| \n").contains(c); };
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
        out_.problem(place_of(*row), std::format("the sheet has more than {} {}", limit, unit),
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

  void name_column(const SheetOptions::Column& given) {
    const auto found = find_column(columns_, given.title, "--column", out_);
    if (!found) return;
    CsvColumn& column = columns_[*found];
    if (column.named)
      return out_.problem("", std::format("--column names {} twice", quoted_value(given.title)),
                          "give it one meaning");
    give_meaning(column, given);
    if (given.meaning == "label" && column.label.empty())
      out_.problem("",
                   std::format("--column: {} cannot be a label key", quoted_value(column.title)),
                   "give the key, as in " + column_option(column, "label:KEY"));
  }

  bool has_distinct_titles() {
    std::map<std::pair<Kind, std::string>, size_t> seen;
    for (size_t i = 0; i < columns_.size(); ++i) {
      const CsvColumn& c = columns_[i];
      if (c.kind == Kind::kMac || c.kind > Kind::kLabel) continue;
      if (c.kind == Kind::kLabel && samples_[i].empty()) continue;
      const auto [first, fresh] =
          seen.try_emplace({c.kind, c.kind == Kind::kLabel ? c.label : ""}, i);
      if (fresh) continue;
      out_.problem(place_of(header_.row),
                   std::format("columns {} and {} both mean {}", first->second + 1, i + 1,
                               quoted_value(c.title)),
                   std::format("leave one out, as with --column {}=ignore", i + 1));
      return false;
    }
    return true;
  }

  // Takes samples of the rows that count, and finds the columns whose values cannot be labels.
  void survey(const RowChoice& choice) {
    constexpr size_t kLongestLabel = 256, kMostSamples = 200;
    samples_.resize(columns_.size());
    CsvReader reader = header_.rest;
    while (const auto row = reader.next()) {
      if (is_no_data(*row) || is_total(*row, false) || is_remark(*row) || is_subheading(*row) ||
          !choice.fits_conditions(*row) || !choice.other_device(*row, false).empty())
        continue;
      if (first_rows_.size() < kMostSamples) first_rows_.push_back(*row);
      for (size_t i = 0; i < std::min(row->cells.size(), columns_.size()); ++i) {
        const std::string& value = row->cells[i];
        if (samples_[i].size() < kMostSamples && !means_no_value(value))
          samples_[i].push_back(value);
        // A column that loses its meaning later becomes a label too.
        CsvColumn& column = columns_[i];
        if (value.size() > kLongestLabel || is_url_with_password(value)) column.label.clear();
        if (column.kind != Kind::kLabel || !column.label.empty()) continue;
        column.kind = is_url_with_password(value) ? Kind::kSecret : Kind::kUnusable;
      }
    }
  }

  static std::string place_of(const CsvRow& row) { return std::format("line {}", row.line); }

  bool has(Kind kind) const {
    return std::ranges::any_of(columns_, [&](const CsvColumn& c) { return c.kind == kind; });
  }

  std::string cell_of(const CsvRow& row, Kind kind) const {
    for (size_t i = 0; i < std::min(row.cells.size(), columns_.size()); ++i) {
      if (columns_[i].kind == kind && !row.cells[i].empty()) return row.cells[i];
    }
    return "";
  }

  // Recognises a comment, a rule and a repeated header.
  bool is_no_data(const CsvRow& row) const {
    const std::string& first = row.cells[0];
    const bool number = first.size() > 1 && first[1] >= '0' && first[1] <= '9';
    return (row.raw.starts_with('#') && !number && !is_spoilt_value(first)) ||
           first.starts_with("```") || row.is_rule() || row.cells == header_.row.cells;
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
    return row.has_one_value() && header_.row.cells.size() > 1 && row.cells.back().contains(' ');
  }

  // A serial number or a MAC address is enough for a machine, and looks like no other.
  bool is_subheading(const CsvRow& row) const {
    const std::string identity =
        cell_of(row, Kind::kSerial) + cell_of(row, Kind::kMac) + cell_of(row, Kind::kUuid);
    return subheadings_.has(row) && identity.find_first_of("0123456789") == std::string::npos;
  }

  // A separator too many or too few shifts the values, and could move a password into a label.
  bool fits_header(const CsvRow& row) {
    const bool short_row = row.width < header_.row.cells.size() && has(Kind::kSecret);
    if (row.cells.size() <= columns_.size() && !short_row) return true;
    out_.problem(
        place_of(row),
        std::format("the row has {} cells, but the header has {}", row.width, header_.row.width),
        short_row ? "keep the separators of empty cells"
                  : "put a value that contains the separator in double quotes");
    return false;
  }

  bool is_machine(const CsvRow& row, bool last) {
    if (row.open_quote) {
      out_.problem(place_of(row), "a double quote is never closed", "close it, or remove it");
      return false;
    }
    if (is_no_data(row)) return false;
    const bool total = is_total(row, last);
    if (total || is_remark(row)) {
      (total ? found_.totals : found_.remarks).push_back(std::to_string(row.line));
      return false;
    }
    if (!is_subheading(row)) return fits_header(row);
    const std::string shown = shown_row(row), place = place_of(row);
    found_.subheadings.push_back(shown == place ? place : shown + " in " + place);
    return false;
  }

  std::string shown_row(const CsvRow& row) const {
    const std::string name = cell_of(row, Kind::kName);
    if (means_no_value(name) || name.contains('@')) return place_of(row);
    return is_name(lower(name)) ? name : quoted_value(name);
  }

  std::string shown_row(const CsvRow& row, const std::string& detail) const {
    return std::format("{} ({})", shown_row(row), one_line(truncate_utf8(detail, 40)));
  }

  void choose(const CsvRow& row, RowChoice& choice) {
    const bool unreachable = means_no_value(cell_of(row, Kind::kAddress)) && has(Kind::kAddress) &&
                             !cell_of(row, Kind::kName).empty() &&
                             !is_name(normal_host_name(cell_of(row, Kind::kName)));
    if (!choice.fits_conditions(row)) {
      choice.remember(row);
      found_.unchosen.push_back(shown_row(row));
    } else if (const std::string what = choice.other_device(row, unreachable); !what.empty()) {
      found_.other_devices.push_back(shown_row(row, what));
    } else if (const size_t status = status_column();
               is_inactive_status(row.cell(status)) && !choice.has_condition_on(status)) {
      found_.out_of_use.push_back(shown_row(row, row.cell(status)));
      found_.option_for_unused = typed_option("--where", columns_[status].title + "=*");
    } else {
      return take(row, choice);
    }
    ListedMachine machine;
    machine.place = place_of(row);
    for (size_t i = 0; i < row.cells.size(); ++i) {
      if (columns_[i].kind > Kind::kUuid || read_csv_value(columns_[i], row.cells[i], machine))
        continue;
      if (columns_[i].kind == Kind::kName) machine.name = host_name_from(row.cells[i]);
    }
    out_.skip(machine);
  }

  // A name is free text in a register of devices. A row with an address can do without it.
  bool takes_other_name(const CsvRow& row, ListedMachine& machine) {
    const std::string given = cell_of(row, Kind::kName);
    machine.name.clear();
    machine.name_if_new = host_name_from(given);
    if (machine.name_if_new.empty() || means_no_value(cell_of(row, Kind::kAddress))) return false;
    found_.renamed.push_back(std::format("{} as {}", quoted_value(given), machine.name_if_new));
    return true;
  }

  bool read_cells(const CsvRow& row, ListedMachine& machine) {
    for (size_t i = 0; i < row.cells.size(); ++i) {
      const CsvColumn& column = columns_[i];
      const std::string& value = row.cells[i];
      const Status ok = read_csv_value(column, value, machine);
      if (!ok && (column.kind != Kind::kName || !takes_other_name(row, machine))) {
        // A mistyped login may hold a password.
        const bool hidden =
            value.contains('@') || column.kind == Kind::kUser || column.kind == Kind::kHostKey;
        out_.problem(
            machine.place,
            std::format("{} in the column {} {}", hidden ? "the value" : quoted_value(value),
                        quoted_value(column.title), ok.error().message),
            ok.error().hint);
        return false;
      }
      // If it is a guess which node the row means, so is all that it says of the way there.
      if (column.kind == Kind::kName && !value.empty() && (!ok || !column.guessed.empty()))
        machine.guessed.insert({"addr", "ssh.user", "ssh.port", "ssh.jump", "ssh.host_key"});
      if (column.kind == Kind::kLabel && found_.spoilt.empty() && is_spoilt_value(value))
        found_.spoilt = std::format(
            "line {}: the label {} is taken as it stands, but {} looks spoilt by a spreadsheet",
            row.line, column.label, quoted_value(value));
    }
    return true;
  }

  // NetBox's "IP Address" is the IPv6 address if a device has both.
  void prefer_ipv4(const CsvRow& row, ListedMachine& machine) const {
    if (!machine.spec.value("addr", "").contains(':')) return;
    const auto address = std::ranges::find(columns_, Kind::kAddress, &CsvColumn::kind);
    for (size_t i = 0; i < row.cells.size() && !address->named; ++i) {
      const CsvColumn& c = columns_[i];
      if (c.named || !holds_ip_addresses(row.cells[i]) ||
          !contains({"ipv4", "ipv4address", "ipv4adresse", "adresseipv4", "direccinipv4"},
                    c.letters))
        continue;
      const CsvColumn guess{Kind::kAddress, c.title, "", "address"};
      machine.has_several_addresses = read_csv_value(guess, row.cells[i], machine).has_value();
    }
  }

  // Returns a column beyond the last one if the sheet has none.
  size_t status_column() const {
    return static_cast<size_t>(std::ranges::find_if(columns_, &CsvColumn::is_status) -
                               columns_.begin());
  }

  void check_status(const CsvRow& row, const RowChoice& choice) {
    const size_t index = status_column();
    const std::string status = row.cell(index);
    if (means_no_value(status) || choice.is_chosen_by(index)) return;
    found_.status_title = columns_[index].title;
    (is_active_status(status) ? found_.active_status : found_.other_status) = status;
    if (!is_active_status(status)) found_.inactive.push_back(shown_row(row, status));
  }

  void take(const CsvRow& row, const RowChoice& choice) {
    ListedMachine machine;
    machine.place = place_of(row);
    if (!read_cells(row, machine)) return;
    prefer_ipv4(row, machine);
    if (is_ip(machine.name) && !machine.spec.contains("addr")) {
      machine.spec["addr"] = machine.name;
      machine.name.swap(machine.name_if_new);
    }
    // NetBox writes these words for a device without a name.
    const bool unnamed = lower(cell_of(row, Kind::kName)) == "unnamed device";
    if (machine.name.empty() && !machine.spec.contains("addr") &&
        (machine.identity.empty() || unnamed))
      return found_.remarks.push_back(std::to_string(row.line));
    if (machine.has_several_addresses)
      found_.several_addresses.push_back(shown_row(row, machine.spec.value("addr", "")));
    check_status(row, choice);
    out_.add(std::move(machine));
  }

  void explain_empty_choice(const RowChoice& choice) {
    if (!found_.out_of_use.empty()) {
      out_.problem("", "no server is active: " + first_few(found_.out_of_use),
                   "to take them anyway, add " + found_.option_for_unused);
    } else if (!found_.other_devices.empty()) {
      out_.problem("", "no row is a server: " + first_few(found_.other_devices),
                   "to take such rows anyway, name their role with -g or --where");
    } else if (!found_.unchosen.empty()) {
      out_.problem("", "no row fits --where", choice.remembered_values());
    }
  }

  CsvHeader header_;
  std::vector<CsvColumn> columns_;
  const SheetOptions& options_;
  ListedMachines& out_;
  std::vector<std::vector<std::string>> samples_;  // the first values of each column
  std::vector<CsvRow> first_rows_;
  Subheadings subheadings_;
  RowFindings found_;
};

}  // namespace

bool read_csv_machines(std::string_view text, bool named_csv, const SheetOptions& options,
                       ListedMachines& out) {
  if (auto header = find_csv_header(text, named_csv, options)) {
    CsvMachines(std::move(*header), options, out).read();
    return true;
  }
  if (!is_csv_without_header(text, named_csv)) return false;
  if (!trim(text).empty())
    out.problem(
        "", "no row has a title such as name, address, serial or mac",
        "put a header like name,address,group above the machines, or add --column TITLE=name");
  return true;
}

}  // namespace clusterctl::inventory
