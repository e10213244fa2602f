#include "inventory/lists/csv_guesses.h"

#include <algorithm>
#include <format>
#include <set>

#include "base/strings.h"
#include "inventory/lists/csv_rivals.h"
#include "inventory/lists/csv_rows.h"
#include "inventory/lists/csv_values.h"

namespace clusterctl::inventory {
namespace {

// A title that holds one of these words says the following of its column or sheet.
// The address belongs to something else, or is not the one for SSH:
constexpr std::string_view kForeignWords =
    "gateway gw router dns ntp mask subnet network broadcast vip virtual floating switch pdu "
    "console proxy jump bastion storage iscsi nfs backup nat old previous parent hypervisor esx";
// A manager of hardware has written the sheet, so "management" means the BMC:
constexpr std::string_view kHardwareWords =
    "health power firmware ucs chassis enclosure blade profile model serial servicetag";
// The sheet is a register of assets, whose users are people:
constexpr std::string_view kAssetWords =
    "assettag checkedout assignedto entity inventorynumber employee";
// The port next to it is a socket for a cable:
constexpr std::string_view kCabledWords = "switch pdu console panel kvm vlan";

// These are whole titles.
constexpr std::string_view kStatusTitles =
    "status statut estado devicestatus assetstatus lifecyclestatus inservice";
constexpr std::string_view kPossibleRoleTitles =
    "type nodetype function kind purpose category tags";
constexpr std::string_view kRecordTitles =
    "created createdat updated updatedat lastupdate lastupdated modified lastmodified lastseen "
    "lastinventorydate lastaudit lastboot uptime comments kommentare commentaires comentarios";
constexpr std::string_view kCountTitles =
    "id consoleports consoleserverports powerports poweroutlets interfaces frontports rearports "
    "devicebays modulebays inventoryitems virtualdisks";

bool is_one_of(const std::string& letters, std::string_view titles) {
  return contains(split(titles, ' '), letters);
}

bool is_timestamp(const std::string& value) {
  std::string shape = value.substr(0, 16);
  std::ranges::replace_if(shape, [](char c) { return c >= '0' && c <= '9'; }, '0');
  return shape == "0000-00-00 00:00" || shape == "0000-00-00T00:00";
}

bool has_only(const std::string& value, const char* characters) {
  return value.find_first_not_of(characters) == std::string::npos;
}

class ColumnGuesses {
 public:
  ColumnGuesses(std::vector<CsvColumn>& columns,
                const std::vector<std::vector<std::string>>& samples, ListedMachines& out)
      : columns_(columns), samples_(samples), out_(out) {}

  void run() {
    sheet_.of_bmcs = has_title_with(kBmcWords);
    sheet_.of_hardware = has_title_with(kHardwareWords);
    sheet_.of_assets = has_title_with(kAssetWords);
    sheet_.of_passwords = has(Kind::kSecret);
    each_unnamed(&ColumnGuesses::doubt_address);
    each_unnamed(&ColumnGuesses::doubt_login);
    each_unnamed(&ColumnGuesses::doubt_shared_host);
    each_unnamed(&ColumnGuesses::note_possible_meaning);
    rank_by_values();
    settle_rivals(columns_);
    if (!has(Kind::kAddress)) find_address();
    each_unnamed(&ColumnGuesses::find_macs);
    each_unnamed(&ColumnGuesses::find_roles);
    each_unnamed(&ColumnGuesses::find_status);
    each_unnamed(&ColumnGuesses::drop_record_keeping);
  }

 private:
  using Kind = CsvColumn::Kind;

  void each_unnamed(void (ColumnGuesses::*step)(size_t)) {
    for (size_t i = 0; i < columns_.size(); ++i) {
      if (!columns_[i].named && !samples_[i].empty()) (this->*step)(i);
    }
  }

  bool has(Kind kind) const {
    for (size_t i = 0; i < columns_.size(); ++i) {
      if (columns_[i].kind == kind && (columns_[i].named || !samples_[i].empty())) return true;
    }
    return false;
  }

  bool has_title_with(std::string_view words) const {
    return std::ranges::any_of(columns_,
                               [&](const CsvColumn& c) { return holds_any_of(c.letters, words); });
  }

  bool is_distinct(size_t i) const {
    return std::set(samples_[i].begin(), samples_[i].end()).size() == samples_[i].size();
  }

  size_t count_readable(size_t i, Kind kind) const {
    CsvColumn column;
    column.kind = kind;
    return static_cast<size_t>(std::ranges::count_if(samples_[i], [&](const std::string& value) {
      ListedMachine machine;
      return kind == Kind::kGroup ? out_.names_host_group(value)
                                  : read_csv_value(column, value, machine).has_value();
    }));
  }

  // A sheet that has a column for the BMCs means something else by "management".
  bool may_be_of_bmc(size_t i) const {
    return holds_any_of(columns_[i].letters, "manage mgmt mgt") && sheet_.of_hardware &&
           !sheet_.of_bmcs;
  }

  bool is_foreign(size_t i) const {
    const std::string& letters = columns_[i].letters;
    return holds_any_of(letters, kBmcWords) || holds_any_of(letters, kForeignWords) ||
           may_be_of_hypervisor(columns_[i], columns_);
  }

  // "Address" may also be that of a building.
  void doubt_address(size_t i) {
    if (columns_[i].kind != Kind::kAddress) return;
    const auto has_words = [](const std::string& v) { return v.contains(' '); };
    const bool postal = is_one_of(columns_[i].letters, "address adresse") &&
                        std::ranges::all_of(samples_[i], has_words) &&
                        count_readable(i, Kind::kAddress) == 0;
    if (postal || may_be_of_bmc(i)) make_label(columns_[i]);
  }

  // Returns true if the nearest address to the left is a BMC's, or the sheet has no other.
  bool follows_bmc(size_t i) const {
    if (!has(Kind::kAddress) && (sheet_.of_bmcs || has_title_with("manage mgmt"))) return true;
    for (; i > 0 && columns_[i - 1].kind != Kind::kAddress; --i) {
      if (holds_any_of(columns_[i - 1].letters, kBmcWords)) return sheet_.of_passwords;
    }
    return false;
  }

  void doubt_login(size_t i) {
    CsvColumn& column = columns_[i];
    const bool user = column.kind == Kind::kUser;
    if (column.guessed.empty() || (!user && column.kind != Kind::kPort)) return;
    const auto is_bmc_account = [](const std::string& value) {
      return is_one_of(value, "Administrator ADMIN USERID");
    };
    const auto is_number = [](const std::string& value) { return has_only(value, "0123456789.,"); };
    const bool of_bmc =
        follows_bmc(i) || (user && std::ranges::all_of(samples_[i], is_bmc_account));
    const bool of_other = user ? sheet_.of_assets
                               : std::ranges::none_of(samples_[i], is_number) ||
                                     (i > 0 && holds_any_of(columns_[i - 1].letters, kCabledWords));
    if (!of_bmc && !of_other) return;
    out_.note(std::format("{} does not seem to hold the {}; if it does, add {}",
                          quoted_value(column.title), column.guessed,
                          column_option(column, user ? "user" : "port")));
    make_label(column);
    if (user && of_bmc) column.kind = Kind::kIgnored;
  }

  // A column without one fitting value loses to any other of its kind, which is then a guess.
  void rank_by_values() {
    constexpr size_t kLast = 100'000;
    for (const auto& [kind, meaning] :
         {std::pair{Kind::kName, "name"}, std::pair{Kind::kAddress, "address"},
          std::pair{Kind::kGroup, "host group"}}) {
      size_t by_title = kLast;
      for (const CsvColumn& c : columns_) {
        if (c.kind == kind) by_title = std::min(by_title, c.rank);
      }
      for (size_t i = 0; i < columns_.size(); ++i) {
        CsvColumn& c = columns_[i];
        if (c.kind != kind || c.named) continue;
        if (c.rank != by_title) c.guessed = meaning;
        if (count_readable(i, kind) == 0) c.rank += kLast;
      }
    }
  }

  // In a list of virtual machines, "Host" is the machine that runs them.
  void doubt_shared_host(size_t i) {
    const auto names = std::ranges::count(columns_, Kind::kName, &CsvColumn::kind);
    const bool of_vms = has_title_with("virtualmachine vmname") ||
                        std::ranges::count(columns_, "vm", &CsvColumn::letters) > 0;
    if (columns_[i].letters == "host" && names > 1 && (of_vms || !is_distinct(i)))
      make_label(columns_[i]);
  }

  void take_as(size_t i, Kind kind, std::string_view meaning) {
    for (CsvColumn& other : columns_) {
      if (other.kind == kind && kind != Kind::kMac) make_label(other);
    }
    columns_[i].kind = kind;
    columns_[i].guessed = meaning;
  }

  bool has_free_addresses(size_t i) const {
    const bool free = columns_[i].kind == Kind::kLabel || columns_[i].kind == Kind::kUnusable;
    return free && !columns_[i].named && !samples_[i].empty() && !is_foreign(i) && is_distinct(i) &&
           std::ranges::all_of(samples_[i], holds_ip_addresses);
  }

  void note_possible_meaning(size_t i) {
    columns_[i].could_be =
        has_free_addresses(i) && !may_be_of_bmc(i) ? Kind::kAddress : columns_[i].kind;
  }

  void find_address() {
    std::vector<size_t> found;
    for (size_t i = 0; i < columns_.size(); ++i) {
      if (has_free_addresses(i)) found.push_back(i);
    }
    if (found.empty()) return;
    if (found.size() == 1 && !may_be_of_bmc(found[0]))
      return take_as(found[0], Kind::kAddress, "address");
    std::vector<std::string> options;
    for (const size_t i : found) options.push_back(column_option(columns_[i], "address"));
    out_.note(std::format("it is unclear which address is the one for SSH; to choose, add {}{}",
                          found.size() == 1 ? "" : "one of ", first_few(options)));
  }

  // Twelve digits without separators may be anything.
  void find_macs(size_t i) {
    const bool titled = columns_[i].letters.contains("mac");
    const auto has_colons = [](const std::string& v) { return std::ranges::count(v, ':') >= 5; };
    if (columns_[i].kind == Kind::kLabel && !is_foreign(i) && !may_be_of_bmc(i) && is_distinct(i) &&
        (titled || std::ranges::all_of(samples_[i], has_colons)) &&
        count_readable(i, Kind::kMac) == samples_[i].size())
      take_as(i, Kind::kMac, "MAC address");
  }

  void find_roles(size_t i) {
    if (columns_[i].kind != Kind::kLabel || !is_one_of(columns_[i].letters, kPossibleRoleTitles))
      return;
    for (size_t other = 0; other < columns_.size(); ++other) {
      if (columns_[other].kind == Kind::kGroup &&
          (columns_[other].named || count_readable(other, Kind::kGroup) > 0))
        return;
    }
    const auto is_mapped = [this](const std::string& value) { return out_.is_mapped(value); };
    if (count_readable(i, Kind::kGroup) < samples_[i].size() &&
        std::ranges::none_of(samples_[i], is_mapped))
      return;
    take_as(i, Kind::kGroup, "host group");
    columns_[i].also_label = true;
  }

  // "State" may also be a part of a country.
  void find_status(size_t i) {
    if (std::ranges::any_of(columns_, &CsvColumn::is_status)) return;
    columns_[i].is_status =
        is_one_of(columns_[i].letters, kStatusTitles) ||
        (columns_[i].letters == "state" && (std::ranges::any_of(samples_[i], is_active_status) ||
                                            std::ranges::any_of(samples_[i], is_inactive_status)));
  }

  // As labels, these would make nodes drift whenever somebody edits their record.
  void drop_record_keeping(size_t i) {
    CsvColumn& column = columns_[i];
    const auto is_count = [](const std::string& value) { return has_only(value, "0123456789.,"); };
    if (column.kind == Kind::kLabel &&
        (is_one_of(column.letters, kRecordTitles) || column.is_status ||
         std::ranges::all_of(samples_[i], is_timestamp) ||
         (is_one_of(column.letters, kCountTitles) && std::ranges::all_of(samples_[i], is_count))))
      column.kind = Kind::kRecordKeeping;
  }

  std::vector<CsvColumn>& columns_;
  const std::vector<std::vector<std::string>>& samples_;
  ListedMachines& out_;
  struct {
    bool of_bmcs = false, of_hardware = false, of_assets = false, of_passwords = false;
  } sheet_;  // what the sheet has columns of
};

}  // namespace

void guess_columns(std::vector<CsvColumn>& columns,
                   const std::vector<std::vector<std::string>>& samples, ListedMachines& out) {
  ColumnGuesses(columns, samples, out).run();
}

}  // namespace clusterctl::inventory
