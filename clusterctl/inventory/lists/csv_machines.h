// Reads the machines of a CSV file, one from each row below the header.
// Internal to this room.
#pragma once

#include <string_view>

#include "inventory/lists/listed_machines.h"
#include "inventory/lists/sheet_options.h"

namespace clusterctl::inventory {

// Returns false if the text is no CSV. `named_csv` says that the file's name ends in .csv or .tsv.
bool read_csv_machines(std::string_view text, bool named_csv, const SheetOptions& options,
                       ListedMachines& out);

}  // namespace clusterctl::inventory
