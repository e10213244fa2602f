#include "inventory/lists/csv_header.h"

#include <algorithm>
#include <format>
#include <map>
#include <set>

#include "base/names.h"
#include "base/strings.h"

namespace clusterctl::inventory {
namespace {

using ColumnKind = CsvColumn::Kind;

constexpr size_t kCsvHeadBytes = 64 << 10;
constexpr int kMostTitleRows = 40;

// Titles are compared in lower case, by their letters and digits. Of two columns of one kind, that
// with the earlier title wins and the other becomes a label.
struct ColumnTitles {
  ColumnKind kind;
  std::string_view meaning, sure, doubtful = {};
};
constexpr ColumnTitles kColumnTitles[] = {
    {ColumnKind::kName, "name",
     "name nodename hostname host fqdn dnsname node servername server machinename machine "
     "computername devicename systemname vmname inventoryhostname rechnername nom nombre",
     "assetname virtualmachine vm guestname guest device computer system"},
    {ColumnKind::kAddress, "address",
     "ansiblehost sshhost sshaddress ip ipaddress ipaddr hostip nodeip serverip ipv4 ipv4address "
     "ipadresse adresseip address addr adresse primaryip primaryipv4 primaryip4 ipv6 ipv6address",
     "primaryipaddress ipaddresses ips ipv4addresses ipv4adresse adresseipv4 direccinip "
     "direccinipv4 networkingip privateip internalip managementip mgmtip managementaddress "
     "managementipaddress publicip"},
    {ColumnKind::kSerial, "serial",
     "serial serialnumber serialno serialnr serialnum sn servicetag systemserial "
     "systemserialnumber seriennummer seriennr numrodesrie nmerodeserie"},
    {ColumnKind::kMac, "MAC address",
     "mac macs macaddress macaddresses macaddr macadresse adressemac hwaddr hwaddress "
     "hardwareaddress ethernetaddress physicaladdress nicmac nicmacaddress ethmac enomac pxemac "
     "bootmac primarymac"},
    {ColumnKind::kUuid, "UUID", "systemuuid productuuid smbiosuuid biosuuid", "uuid"},
    {ColumnKind::kGroup, "host group",
     "hostgroup group gruppe groupe role noderole swarmrole rolle", "devicerole rle rol"},
    {ColumnKind::kUser, "SSH user", "sshuser sshusername sshlogin ansibleuser",
     "user username login benutzer"},
    {ColumnKind::kPort, "SSH port", "sshport ansibleport", "port"},
    {ColumnKind::kJump, "jump host", "jump jumphost sshjump proxyjump bastion"},
    {ColumnKind::kHostKey, "host key", "hostkey sshhostkey"},
    {ColumnKind::kCapabilities, "capabilities", "capabilities"},
    {ColumnKind::kLabels, "labels", "labels"},
};

bool is_small_or_digit(char c) {
  return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9');
}

std::string title_letters(std::string_view title) {
  std::string out = lower(title);
  std::erase_if(out, [](char c) { return !is_small_or_digit(c); });
  return out;
}

bool is_secret_title(const std::string& letters) {
  const std::string stem = letters.substr(0, letters.find_last_not_of("0123456789") + 1);
  return holds_any_of(letters,
                      "pass pwd psw kennwort contrase wachtwoord senha secret token cred community "
                      "psk login privatekey apikey") ||
         stem.ends_with("pw") || stem.starts_with("pw") || stem.ends_with("key") ||
         stem.ends_with("keys") || stem.ends_with("pin") || stem.ends_with("auth");
}

// Returns "asset-tag" for "Asset Tag", or "" if letters would be lost.
std::string label_key_of(const std::string& title) {
  std::string out;
  for (const char c : lower(title)) {
    if (static_cast<unsigned char>(c) >= 0x80) return "";
    if (is_small_or_digit(c) || c == '.' || c == '_' || c == '-') {
      out += c;
    } else if (!out.empty() && out.back() != '-') {
      out += '-';
    }
  }
  while (!out.empty() && !is_small_or_digit(out.back())) out.pop_back();
  return is_label_key(out) ? out : "";
}

CsvColumn column_titled(const std::string& title) {
  const std::string letters = title_letters(title), label = label_key_of(title);
  std::string unnumbered = letters;
  std::erase_if(unnumbered, [](char c) { return c >= '0' && c <= '9'; });
  // "IP (eth0)" is probably the machine's address, but "IP (iLO)" is not.
  const bool of_machine = !is_secret_title(letters) && !holds_any_of(letters, kBmcWords) &&
                          !holds_any_of(letters, "switch");
  const std::string head =
      of_machine ? title_letters(title.substr(0, title.find_first_of("(["))) : letters;
  for (const ColumnTitles& row : kColumnTitles) {
    const std::string words = " " + std::string(row.sure) + " | " + std::string(row.doubtful) + " ";
    for (const std::string& word :
         {letters, head, row.kind == ColumnKind::kMac ? unnumbered : letters}) {
      const size_t at = word.empty() ? std::string::npos : words.find(" " + word + " ");
      if (at == std::string::npos) continue;
      const bool guess = at > row.sure.size() || (word != letters && row.kind != ColumnKind::kMac);
      return {row.kind, title, label, guess ? row.meaning : "", letters, at + 1};
    }
  }
  CsvColumn out{ColumnKind::kLabel, title, label, "", letters};
  make_label(out);
  return out;
}

std::vector<CsvColumn> columns_titled(const std::vector<std::string>& titles) {
  std::vector<CsvColumn> out;
  for (const std::string& title : titles) out.push_back(column_titled(title));
  return out;
}

// Returns how many kinds of columns are known, or 0 if none identifies a machine.
size_t header_score(std::vector<CsvColumn> columns, const SheetOptions& options = {}) {
  std::set<ColumnKind> kinds;
  settle_rivals(columns);
  for (CsvColumn& column : columns) {
    if (column.kind < ColumnKind::kLabel) kinds.insert(column.kind);
    for (const SheetOptions::Column& given : options.columns) {
      if (is_same_title(given.title, column.title)) give_meaning(column, given);
    }
    if (column.kind < ColumnKind::kLabel) kinds.insert(column.kind);
  }
  return kinds.empty() || *kinds.begin() > ColumnKind::kUuid ? 0 : kinds.size();
}

std::vector<std::string> filled_lines(std::string_view text) {
  std::vector<std::string> out;
  for (const std::string& line : split(text.substr(0, kCsvHeadBytes), '\n')) {
    if (std::string filled = trim(line); !filled.empty() && !filled.starts_with("```"))
      out.push_back(std::move(filled));
  }
  return out;
}

bool has_marks_of_inventory(const std::vector<std::string>& lines) {
  if (lines.empty()) return false;
  if (lines[0].starts_with('{') || lines[0].starts_with("#!") || lines[0] == "---" ||
      lines[0] == "[")
    return true;
  return std::ranges::any_of(lines, [](const std::string& line) {
    const size_t close = line.find(']');
    if (!line.starts_with('[') || close == std::string::npos) return false;
    const std::string after = trim(line.substr(close + 1));
    return after.empty() || after.starts_with('#');
  });
}

// An inventory may name columns in a comment, a variable or a block of text.
bool can_be_header(const CsvHeader& header, std::string_view text,
                   const std::vector<std::string>& lines) {
  const std::string_view raw = header.row.raw;
  const char separator = header.rest.separator();
  const std::string_view above = text.substr(0, static_cast<size_t>(raw.data() - text.data()));
  const bool indented = raw.starts_with(' ') || raw.starts_with("- ");
  if (raw.find_first_of("={}") != std::string_view::npos || raw.contains(": ") ||
      (indented && above.contains(':')))
    return false;
  const bool comment = header.row.cells[0].starts_with('#') || trim(raw).starts_with(';');
  if (header_score(header.columns) < 2 && (comment || (separator == '\t' && raw.contains('#'))))
    return false;
  if (!comment) return true;
  CsvReader rest = header.rest;
  auto first = rest.next();
  while (first && first->raw.starts_with('#')) first = rest.next();
  const bool is_data = first && first->cells.size() > 1 &&
                       first->raw.find_first_of("=#{") == std::string_view::npos &&
                       !first->raw.contains(": ");
  const auto is_comment = [](const std::string& line) {
    return line.starts_with(';') || line.starts_with('#');
  };
  return is_data && (!trim(raw).starts_with(';') || std::ranges::all_of(lines, is_comment));
}

// A single column has no separator by which it could be told from a list of hosts.
bool is_single_column(const CsvHeader& header, bool named_csv) {
  CsvReader rest = header.rest;
  const auto first = rest.next();
  if (!first || first->cells.size() > 1 || header.row.raw.contains(':')) return false;
  return named_csv || (header.columns[0].kind == ColumnKind::kAddress && is_ip(first->cells[0]));
}

std::string separators_of(const std::vector<std::string>& lines) {
  std::string first = lines.empty() ? "" : lower(lines[0]);
  std::erase(first, '"');
  return first.starts_with("sep=") && first.size() > 4 ? first.substr(4, 1) : ",;\t|";
}

}  // namespace

bool holds_any_of(std::string_view text, std::string_view words) {
  return std::ranges::any_of(split(words, ' '),
                             [&](const std::string& word) { return text.contains(word); });
}

void make_label(CsvColumn& column) {
  column.kind = is_secret_title(column.letters) ? ColumnKind::kSecret
                : column.label.empty()          ? ColumnKind::kUnusable
                                                : ColumnKind::kLabel;
  column.guessed = "";
  column.also_label = false;
}

void give_meaning(CsvColumn& column, const SheetOptions::Column& given) {
  const auto index = std::ranges::find(kColumnMeanings, given.meaning) - kColumnMeanings.begin();
  const bool secret = column.kind == ColumnKind::kSecret;
  if (!given.label.empty()) column.label = given.label;
  column.is_status = given.meaning == "status";
  column.guessed = "";
  column.rank = 0;
  column.named = true;
  if (given.meaning == "ignore") {
    column.kind = secret ? ColumnKind::kSecret : ColumnKind::kIgnored;
  } else if (column.is_status || given.meaning == "label") {
    column.kind = column.label.empty() ? ColumnKind::kUnusable : ColumnKind::kLabel;
  } else {
    column.kind = static_cast<ColumnKind>(index);
  }
}

void settle_rivals(std::vector<CsvColumn>& columns) {
  std::map<ColumnKind, size_t> best;
  for (const CsvColumn& column : columns) {
    size_t& rank = best.try_emplace(column.kind, column.rank).first->second;
    rank = std::min(rank, column.rank);
  }
  for (CsvColumn& column : columns) {
    if (column.kind >= ColumnKind::kLabel || column.kind == ColumnKind::kMac ||
        column.rank == best[column.kind])
      continue;
    // In "name, host", the second column says how the machine is reached.
    if (column.kind == ColumnKind::kName &&
        contains({"host", "hostname", "fqdn", "dnsname"}, column.letters) &&
        best.try_emplace(ColumnKind::kAddress, 0).second) {
      column.kind = ColumnKind::kAddress;
      column.guessed = "address";
    } else {
      make_label(column);
    }
  }
}

std::optional<size_t> find_column(const std::vector<CsvColumn>& columns, const std::string& title,
                                  std::string_view option, ListedMachines& out) {
  std::vector<size_t> found;
  std::vector<std::string> titles;
  for (size_t i = 0; i < columns.size(); ++i) {
    if (is_same_title(columns[i].title, title) || title == std::to_string(i + 1))
      found.push_back(i);
    if (!columns[i].title.empty()) titles.push_back(quoted_value(columns[i].title));
  }
  if (found.size() == 1) return found[0];
  if (found.empty()) {
    out.problem("", std::format("{}: the sheet has no column {}", option, quoted_value(title)),
                "it has " + first_few(titles, 20));
  } else {
    out.problem("",
                std::format("{}: {} fits the columns {} and {}", option, quoted_value(title),
                            found[0] + 1, found[1] + 1),
                "give the column's number instead");
  }
  return std::nullopt;
}

std::string column_option(const CsvColumn& column, const std::string& meaning) {
  return typed_option("--column", (column.title.empty() ? "NUMBER" : column.title) + "=" + meaning);
}

std::optional<CsvHeader> find_csv_header(std::string_view text, bool named_csv,
                                         const SheetOptions& options) {
  const std::vector<std::string> lines = filled_lines(text);
  if (has_marks_of_inventory(lines)) return std::nullopt;
  std::optional<CsvHeader> best;
  size_t best_score = 0;
  for (const char separator : separators_of(lines)) {
    CsvReader reader(text, separator);
    for (int i = 0; i < kMostTitleRows; ++i) {
      const auto row = reader.next();
      if (!row || row->raw.size() > kCsvHeadBytes) break;
      CsvHeader header{*row, columns_titled(row->cells), reader};
      const bool single = row->has_one_value();
      // Any row with several titles is better than a title row that says "Server".
      const size_t known = header_score(header.columns, options),
                   score = known == 0 ? 0 : 2 * known - single;
      if (score <= best_score || !can_be_header(header, text, lines)) continue;
      if (single && (row->cells.size() > 1 || !is_single_column(header, named_csv))) continue;
      best = std::move(header);
      best_score = score;
    }
  }
  return best;
}

bool is_csv_without_header(std::string_view text, bool named_csv) {
  std::vector<std::string> lines = filled_lines(text);
  if (has_marks_of_inventory(lines)) return false;
  if (text.size() > kCsvHeadBytes && !lines.empty()) lines.pop_back();  // It is incomplete.
  std::erase_if(lines, [](const std::string& line) {
    return line.starts_with('#') || line.starts_with(';') || line.starts_with("sep=");
  });
  size_t rows = 0;
  for (const std::string& line : lines) {
    const std::string code = line.substr(0, line.find('#'));
    if (code.find_first_of("={") != std::string::npos || code.contains(": ") || code.ends_with(':'))
      return false;
    rows += code.find_first_of(",;") != std::string::npos;
  }
  return named_csv || 2 * rows > lines.size();
}

}  // namespace clusterctl::inventory
