// Finds the header of a CSV file of machines, and says what its columns mean.
// Internal to this room.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "inventory/lists/csv_reader.h"
#include "inventory/lists/listed_machines.h"
#include "inventory/lists/sheet_options.h"

namespace clusterctl::inventory {

struct CsvColumn {
  // The first five kinds identify a machine, and those after kLabel are never read. kUnusable has
  // no title that could be the key of a label.
  enum class Kind {
    kName,
    kAddress,
    kSerial,
    kMac,
    kUuid,
    kGroup,
    kUser,
    kPort,
    kJump,
    kHostKey,
    kCapabilities,
    kLabels,
    kLabel,
    kSecret,
    kUnusable,
    kRecordKeeping,
    kIgnored
  };

  Kind kind = Kind::kUnusable;
  std::string title;
  std::string label;              // the key that it has as a label
  std::string_view guessed = {};  // what it is taken for, if it may also mean something else
  std::string letters = {};       // the letters and digits of its title, in lower case
  size_t rank = 0;                // Of two columns of one kind, that with the lower rank wins.
  bool named = false;             // --column has given its meaning.
  bool also_label = false, is_status = false;
  Kind could_be = Kind::kLabel;  // what its title or its values allow, even if another column wins
};

struct CsvHeader {
  CsvRow row;
  std::vector<CsvColumn> columns;  // by their titles alone, so a kind may have several
  CsvReader rest;                  // reads the rows below it
};

// Returns nullopt for text without a header, and for all INI, YAML and JSON. `named_csv` decides
// only for a single column, which could also be a list of hosts.
std::optional<CsvHeader> find_csv_header(std::string_view text, bool named_csv,
                                         const SheetOptions& options);

// Returns true if the text is a table, although it has no header that find_csv_header() knows.
bool is_csv_without_header(std::string_view text, bool named_csv);

// Leaves each kind but kMac to its columns of the lowest rank, and makes labels of the others.
void settle_rivals(std::vector<CsvColumn>& columns);
// Makes the column a label, or leaves it out if its title forbids that.
void make_label(CsvColumn& column);
void give_meaning(CsvColumn& column, const SheetOptions::Column& given);

// Finds the column that an option names by its title or number, or else reports why not.
std::optional<size_t> find_column(const std::vector<CsvColumn>& columns, const std::string& title,
                                  std::string_view option, ListedMachines& out);
// Returns the option --column that gives the column this meaning.
std::string column_option(const CsvColumn& column, const std::string& meaning);

// A title with one of these words describes the machine's BMC.
inline constexpr std::string_view kBmcWords =
    "bmc ilo drac ipmi cimc oob outofband irmc xcc redfish";
// `words` are separated by spaces, and may stand anywhere in the text.
bool holds_any_of(std::string_view text, std::string_view words);

}  // namespace clusterctl::inventory
