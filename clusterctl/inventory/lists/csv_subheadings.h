// Tells a subheading such as "Basement" from a machine of which the sheet has only the name.
// Internal to this room.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "inventory/lists/csv_reader.h"

namespace clusterctl::inventory {

class Subheadings {
 public:
  // Takes the next row of the sheet, to learn what its machines look like.
  void learn(const CsvRow& row);
  // Returns true if the row has a single value, which is unlike those of the fuller rows.
  bool has(const CsvRow& row) const;

 private:
  struct Values {
    std::set<std::string> stems;  // the values without their digits
    bool all_numbered = true, any_capital = false;
  };

  std::vector<Values> columns_;
  size_t last_line_ = 0;      // the last line that has several values
  bool all_detailed_ = true;  // Each such row has an IP address and at least three cells.
};

}  // namespace clusterctl::inventory
