#include "inventory/lists/csv_rows.h"

#include <fnmatch.h>

#include <algorithm>
#include <cctype>
#include <format>

#include "base/strings.h"
#include "inventory/lists/csv_values.h"

namespace clusterctl::inventory {
namespace {

constexpr std::string_view kRoleTitles =
    "group hostgroup role devicerole noderole swarmrole rolle rle rol function category itemtype "
    "assettype class "
    "kind type typ tipo devicetype";
constexpr std::string_view kPlatformTitles =
    "platform os operatingsystem operatingsystemname betriebssystem plateforme plataforma";

// These lists hold words and phrases, each of which may also end in "s" or "es".
constexpr std::string_view kOtherServers = "console server,terminal server,serial server";
constexpr std::string_view kServers =
    "server,serveur,servidor,compute,node,worker,docker,swarm,vm,virtual machine";
constexpr std::string_view kOtherDevices =
    "switch,router,routeur,commutateur,firewall,pare feu,spine,leaf,tor,access point,wap,wireless,"
    "wlc,modem,network device,network equipment,panel,patchpanel,patchfeld,pdu,ups,usv,ats,"
    "power distribution,power strip,cable,shelf,chassis,enclosure,fabric interconnect,"
    "storage array,tape library,kvm console,printer,drucker,camera,phone,laptop,notebook,tablet";
constexpr std::string_view kOtherPlatforms =
    "ios,iosxe,iosxr,nx os,nxos,junos,eos,pan os,panos,fortios,routeros,arubaos";

bool has_phrase(const std::string& value, std::string_view phrases) {
  std::string words = " " + lower(value) + " ";
  std::ranges::replace_if(
      words, [](unsigned char c) { return c < 0x80 && std::isalnum(c) == 0; }, ' ');
  return std::ranges::any_of(split(phrases, ','), [&](const std::string& phrase) {
    const size_t at = words.find(" " + phrase);
    if (at == std::string::npos) return false;
    const std::string_view rest = std::string_view(words).substr(at + 1 + phrase.size());
    return rest.starts_with(' ') || rest.starts_with("s ") || rest.starts_with("es ");
  });
}

std::vector<size_t> columns_with_titles(const std::vector<CsvColumn>& columns,
                                        std::string_view titles) {
  std::vector<size_t> out;
  for (const std::string& title : split(titles, ' ')) {
    for (size_t i = 0; i < columns.size(); ++i) {
      if (!columns[i].named && columns[i].letters == title) out.push_back(i);
    }
  }
  return out;
}

// A cell with a list, such as of tags, fits if one of its items does.
bool fits_any(const std::string& cell, const std::vector<std::string>& values) {
  std::vector<std::string> items = pieces_between(lower(cell), ",;\n");
  items.push_back(lower(cell));
  return std::ranges::any_of(items, [&](const std::string& item) {
    return std::ranges::any_of(values, [text = trim(item)](const std::string& value) {
      return value == text || ::fnmatch(value.c_str(), text.c_str(), FNM_NOESCAPE) == 0;
    });
  });
}

bool is_status_among(const std::string& value, std::string_view words) {
  return contains(split(words, ','), lower(trim(value.substr(0, value.find('(')))));
}

}  // namespace

RowChoice::RowChoice(const std::vector<CsvColumn>& columns, const SheetOptions& options,
                     ListedMachines& out)
    : columns_(columns),
      out_(out),
      roles_(columns_with_titles(columns, kRoleTitles)),
      platforms_(columns_with_titles(columns, kPlatformTitles)) {
  for (size_t i = 0; i < columns.size(); ++i) {
    if (columns[i].named && columns[i].kind == CsvColumn::Kind::kGroup)
      roles_.insert(roles_.begin(), i);
  }
  for (const SheetOptions::Condition& given : options.conditions) {
    if (const auto column = find_column(columns, given.title, "--where", out))
      conditions_.push_back({&given, *column});
  }
}

bool RowChoice::fits_conditions(const CsvRow& row) const {
  return std::ranges::all_of(conditions_, [&](const Condition& c) {
    return fits_any(row.cell(c.column), c.given->values) != c.given->negated;
  });
}

bool RowChoice::is_chosen_by(size_t column) const {
  return std::ranges::any_of(
      conditions_, [&](const Condition& c) { return c.column == column && !c.given->negated; });
}

bool RowChoice::has_condition_on(size_t column) const {
  return std::ranges::count(conditions_, column, &Condition::column) > 0;
}

std::string RowChoice::other_device(const CsvRow& row, bool suspect) const {
  std::string first;
  for (const size_t column : roles_) {
    std::string value = row.cell(column);
    if (means_no_value(value)) continue;
    if (out_.names_host_group(value)) return "";
    if (columns_[column].letters.ends_with("group")) continue;  // It may be a team or a site.
    if (is_chosen_by(column)) return "";
    if (has_phrase(value, kOtherServers)) return value;
    // "Server chassis" is no server, but a "Database server" is.
    if (has_phrase(value, kOtherDevices) &&
        !has_phrase(value.substr(value.rfind(' ') + 1), kServers))
      return value;
    if (has_phrase(value, kServers)) return "";
    if (first.empty()) first = value;
  }
  for (const size_t column : platforms_) {
    std::string value = row.cell(column);
    if (has_phrase(value, kOtherPlatforms) && !is_chosen_by(column)) return value;
  }
  return suspect ? first : "";
}

void RowChoice::remember(const CsvRow& row) {
  constexpr size_t kMostValues = 100;
  for (Condition& c : conditions_) {
    const std::string value = row.cell(c.column);
    const bool hidden = columns_[c.column].kind == CsvColumn::Kind::kSecret || value.contains('@');
    if (!value.empty() && !hidden && c.seen.size() < kMostValues)
      c.seen.insert(quoted_value(value));
  }
}

std::string RowChoice::remembered_values() const {
  std::vector<std::string> parts;
  for (const Condition& c : conditions_) {
    if (c.seen.empty()) continue;
    parts.push_back(std::format("{} holds {}", quoted_value(columns_[c.column].title),
                                first_few({c.seen.begin(), c.seen.end()}, 8)));
  }
  return join(parts, "; ");
}

bool is_active_status(const std::string& value) {
  constexpr std::string_view kActive =
      "active,aktiv,actif,activo,in use,in service,in production,in betrieb,en service,"
      "en production,production,operational,installed,deployed,ready to deploy,online,running,"
      "poweredon,powered on,up,on,ok,live,true,yes";
  return is_status_among(value, kActive);
}

bool is_inactive_status(const std::string& value) {
  constexpr std::string_view kInactive =
      "offline,planned,staged,failed,inventory,decommissioning,decommissioned,retired,archived,"
      "disposed,broken,inactive,not active,disabled,out of service,in "
      "stock,stopped,paused,suspended,poweredoff,"
      "powered off,shut off,down,off,false,no,inaktiv,geplant,defekt,außer betrieb,inactif,hors "
      "ligne,hors service,"
      "planifié,inactivo,fuera de línea,planificado";
  return is_status_among(value, kInactive);
}

}  // namespace clusterctl::inventory
