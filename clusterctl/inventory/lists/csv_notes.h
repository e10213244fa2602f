// Words the notes and warnings about the columns and rows of a sheet. Internal to this room.
#pragma once

#include <string>
#include <vector>

#include "inventory/lists/csv_header.h"
#include "inventory/lists/listed_machines.h"

namespace clusterctl::inventory {

// These lists name the rows that get a note or a warning, as the message shows them.
struct RowFindings {
  std::vector<std::string> totals, remarks;  // numbers of lines
  std::vector<std::string> unchosen, other_devices, inactive, renamed, several_addresses;
  std::vector<std::string> subheadings, out_of_use;
  std::string option_for_unused;  // the --where that takes the rows of `out_of_use` too
  std::string spoilt;             // a note about the first spoilt label
  std::string status_title, active_status, other_status;  // as the sheet spells them
};

// Columns without values are not mentioned.
void note_columns(const std::vector<CsvColumn>& columns,
                  const std::vector<std::vector<std::string>>& samples, ListedMachines& out);
void note_rows(const RowFindings& rows, ListedMachines& out);

}  // namespace clusterctl::inventory
