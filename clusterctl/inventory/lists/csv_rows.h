// Chooses the rows of a sheet that count: those that fit --where, and are servers.
// Internal to this room.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "inventory/lists/csv_header.h"
#include "inventory/lists/listed_machines.h"
#include "inventory/lists/sheet_options.h"

namespace clusterctl::inventory {

class RowChoice {
 public:
  // Reports a condition whose column is missing to `out`. The arguments must outlive it.
  RowChoice(const std::vector<CsvColumn>& columns, const SheetOptions& options,
            ListedMachines& out);

  bool fits_conditions(const CsvRow& row) const;
  // Returns the role, type or platform by which the row is no server, or "". An option that names
  // this value overrules it. With `suspect`, any role that says nothing of a server is enough.
  std::string other_device(const CsvRow& row, bool suspect) const;

  // Returns true if --where names the values that this column must have.
  bool is_chosen_by(size_t column) const;
  // Returns true if --where says anything about this column.
  bool has_condition_on(size_t column) const;

  // Remembers the values of a row that does not fit.
  void remember(const CsvRow& row);
  // Returns a hint with the values that the columns of the conditions have in those rows.
  std::string remembered_values() const;

 private:
  struct Condition {
    const SheetOptions::Condition* given;
    size_t column;
    std::set<std::string> seen = {};
  };

  const std::vector<CsvColumn>& columns_;
  const ListedMachines& out_;
  std::vector<Condition> conditions_;
  std::vector<size_t> roles_, platforms_;  // the columns that say what a row is, strongest first
};

// Returns true for "Active", "In use" and the like.
bool is_active_status(const std::string& value);
// Returns true for "Offline", "Planned" and the like. A site's own word is neither of the two.
bool is_inactive_status(const std::string& value);

}  // namespace clusterctl::inventory
