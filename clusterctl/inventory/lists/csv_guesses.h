// Decides by values and neighbours what the columns of a sheet mean, where titles leave a doubt.
// Internal to this room.
#pragma once

#include <string>
#include <vector>

#include "inventory/lists/csv_header.h"
#include "inventory/lists/listed_machines.h"

namespace clusterctl::inventory {

// `samples` has the first values of each column. Afterwards each kind but kMac has one column,
// unless two are equally likely. What stays in doubt gets a note with the option that settles it.
void guess_columns(std::vector<CsvColumn>& columns,
                   const std::vector<std::vector<std::string>>& samples, ListedMachines& out);

}  // namespace clusterctl::inventory
