#include "inventory/lists/csv_rivals.h"

#include <algorithm>
#include <format>
#include <optional>
#include <set>

#include "base/names.h"
#include "base/strings.h"
#include "inventory/lists/csv_values.h"

namespace clusterctl::inventory {
namespace {

// These titles say "the name" or "the address" of the row's machine, and nothing more.
constexpr std::string_view kPlainTitles =
    "name nom nombre inventoryhostname address addr adresse ip ipaddress ipaddr ipadresse "
    "adresseip "
    "direccinip primaryip ansiblehost sshhost sshaddress";

// "VMs" and "Guests" count the guests of a hypervisor.
bool is_about_guest(const CsvColumn& column) {
  const std::string& title = column.letters;
  return title == "vm" || title == "guest" || title == "virtualmachine" ||
         holds_any_of(title, "vmid vmname vmip guestname guestip guestos virtualmachinename");
}

class RivalColumns {
 public:
  RivalColumns(const std::vector<CsvColumn>& columns, const std::vector<CsvRow>& rows,
               ListedMachines& out)
      : columns_(columns), rows_(rows), out_(out) {}

  void check() {
    const auto name = chosen(Kind::kName), address = chosen(Kind::kAddress);
    if (name && !columns_[*name].named && !settle(*name)) return;
    if (!address || columns_[*address].named) return;
    const bool is_second_name =
        name && columns_[*address].could_be == Kind::kName && could_give(*address, Kind::kName);
    const CsvRow* differing =
        is_second_name ? first_difference(*name, *address, Kind::kName) : nullptr;
    if (is_second_name && !differing) return;  // It is the machine's own name in the DNS.
    if (settle(*address) && differing)
      ask_about(*address, std::format("differs from {} in line {}, so it may name another machine",
                                      title(*name), differing->line));
  }

 private:
  using Kind = CsvColumn::Kind;

  std::string title(size_t i) const { return quoted_value(columns_[i].title); }
  std::string meaning(size_t i) const {
    return kColumnMeanings[static_cast<size_t>(columns_[i].kind)];
  }

  std::optional<size_t> chosen(Kind kind) const {
    for (size_t i = 0; i < columns_.size(); ++i) {
      const auto is_filled = [&](const CsvRow& row) { return !means_no_value(row.cell(i)); };
      if (columns_[i].kind == kind && std::ranges::any_of(rows_, is_filled)) return i;
    }
    return std::nullopt;
  }

  // Returns the address, or the name without its domain, or "" if the cell holds none.
  static std::string value_as(Kind kind, const std::string& cell) {
    if (means_no_value(cell)) return "";
    ListedMachine machine;
    std::string addr = read_csv_value({Kind::kAddress, "", ""}, cell, machine)
                           ? machine.spec.value("addr", "")
                           : "";
    if (kind == Kind::kAddress) return addr;
    const std::string name = is_ip(addr) ? "" : host_name_from(addr.empty() ? cell : addr);
    return name.substr(0, name.find('.'));
  }

  // A value that several rows share identifies none of them.
  bool could_give(size_t i, Kind kind) const {
    std::set<std::string> seen;
    for (const CsvRow& row : rows_) {
      if (!value_as(kind, row.cell(i)).empty() && !seen.insert(row.cell(i)).second) return false;
    }
    return !seen.empty();
  }

  // A machine may have an address of each family, and a cell may list several.
  const CsvRow* first_difference(size_t one, size_t other, Kind kind) const {
    const auto is_ipv6 = [](const std::string& v) { return v.contains(':'); };
    for (const CsvRow& row : rows_) {
      const std::string a = value_as(kind, row.cell(one)), b = value_as(kind, row.cell(other));
      if (a.empty() || b.empty() || a == b) continue;
      if (is_ip(a) && is_ip(b) &&
          (is_ipv6(a) != is_ipv6(b) || contains(pieces_between(row.cell(other), ",;|/ \n"), a)))
        continue;
      return &row;
    }
    return nullptr;
  }

  void ask_about(size_t i, const std::string& doubt) {
    out_.problem(
        "", std::format("the column {} {}", title(i), doubt),
        std::format("add {} if it is the node's own, or else {}",
                    column_option(columns_[i], meaning(i)), column_option(columns_[i], "ignore")));
  }

  // Returns false if the user has to choose.
  bool settle(size_t taken) {
    const CsvColumn& ours = columns_[taken];
    const bool doubtful = may_be_of_hypervisor(ours, columns_);
    bool confirmed = false;
    for (size_t i = 0; i < columns_.size(); ++i) {
      const CsvColumn& rival = columns_[i];
      if (rival.named || rival.kind < Kind::kLabel || rival.could_be != ours.kind ||
          may_be_of_hypervisor(rival, columns_) || !could_give(i, ours.kind))
        continue;
      const CsvRow* row = first_difference(taken, i, ours.kind);
      confirmed = confirmed || (!row && could_give(taken, ours.kind));
      if (!row) continue;
      const std::string both =
          std::format("the columns {} and {} could both give the {}, and they differ", title(taken),
                      title(i), meaning(taken));
      const std::string other = column_option(rival, meaning(taken));
      if (!contains(split(kPlainTitles, ' '), ours.letters) || is_about_guest(rival)) {
        out_.problem(std::format("line {}", row->line), both,
                     std::format("add {} or {}", other, column_option(ours, meaning(taken))));
        return false;
      }
      out_.note(std::format("{}; the first is taken, unless you add {}", both, other));
    }
    if (!doubtful || confirmed) return true;
    ask_about(taken, "may describe the hypervisor, since the sheet lists virtual machines");
    return false;
  }

  const std::vector<CsvColumn>& columns_;
  const std::vector<CsvRow>& rows_;
  ListedMachines& out_;
};

}  // namespace

// "Hostname" usually is the guest's own.
bool may_be_of_hypervisor(const CsvColumn& column, const std::vector<CsvColumn>& columns) {
  return holds_any_of(column.letters, "host node server computer") &&
         !holds_any_of(column.letters, "hostname ansible ssh guest") &&
         std::ranges::any_of(columns, is_about_guest);
}

void check_rival_columns(const std::vector<CsvColumn>& columns, const std::vector<CsvRow>& rows,
                         ListedMachines& out) {
  RivalColumns(columns, rows, out).check();
}

}  // namespace clusterctl::inventory
