// Finds the columns of a sheet that compete for the nodes' name or address, and disagree.
// Internal to this room.
#pragma once

#include <vector>

#include "inventory/lists/csv_header.h"
#include "inventory/lists/listed_machines.h"

namespace clusterctl::inventory {

// Returns true if the sheet lists virtual machines, and this column may describe what runs them.
bool may_be_of_hypervisor(const CsvColumn& column, const std::vector<CsvColumn>& columns);

// Reports a problem that asks for --column. A column whose title leaves no doubt, such as "name",
// wins with a note. `rows` are the first rows that count.
void check_rival_columns(const std::vector<CsvColumn>& columns, const std::vector<CsvRow>& rows,
                         ListedMachines& out);

}  // namespace clusterctl::inventory
