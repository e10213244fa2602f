// Tells a subheading such as "Basement" from a machine of which the sheet has only the name.
// Internal to this room.
#pragma once

#include <functional>
#include <set>
#include <string>
#include <vector>

#include "inventory/lists/csv_header.h"

namespace clusterctl::inventory {

class Subheadings {
 public:
  // Reads the rows for which `counts` holds, to learn what the sheet's machines look like.
  void learn(const CsvReader& rows, const std::vector<CsvColumn>& columns,
             const std::function<bool(const CsvRow&)>& counts);
  // Returns true if the row has a single value, which is unlike those of the fuller rows.
  bool has(const CsvRow& whole) const;

 private:
  struct Values {
    std::set<std::string> stems;  // the values without their digits
    bool all_numbered = true, any_capital = false;
  };

  void learn_from(const CsvRow& row);
  CsvRow without_filled_down(CsvRow row) const;

  // These labels have a value in every row, as a running number has, so also beside a subheading.
  std::set<size_t> filled_down_;
  std::vector<Values> columns_;
  size_t last_line_ = 0;      // the last line that has several values
  bool all_detailed_ = true;  // Each such row has an IP address and at least three cells.
};

}  // namespace clusterctl::inventory
