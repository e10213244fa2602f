// Reads the inventory for `plan`, `apply` and `inventory import` from a file, directory or stdin.
// docs/inventories.md describes the forms. Single-threaded.
#pragma once

#include <string>
#include <vector>

#include "cli/command.h"
#include "cli/session.h"
#include "inventory/inventory.h"

namespace clusterctl::cli {

// The options of every command that reads an inventory.
struct ReadingOptions {
  std::string reader = "auto";
  std::vector<std::string> groups;          // each is GROUP=HOST_GROUP, or a host group
  std::vector<std::string> columns, where;  // for a sheet

  bool is_for_sheet() const { return !columns.empty() || !where.empty(); }
};
void add_reading_options(Options& options, ReadingOptions& target);
// Adds only --column and --where.
void add_sheet_options(Options& options, ReadingOptions& target);
// Returns those two as the user has given them, each with a space in front.
std::string typed_sheet_options(const ReadingOptions& options);

// Reads `path`, where "-" is standard input.
Result<inventory::Inventory> read_inventory_source(Session& session, const std::string& path,
                                                   const ReadingOptions& options);

// Refuses to prune by an inventory of which a part was not read, or a row with a node left out.
Status check_may_prune(Session& session, const inventory::Inventory& inventory);

// Returns the document that the daemon plans from: {"nodes": [{"name", "spec"}], "globals"?}.
Json document_of(const inventory::Inventory& inventory);
// Does the same for a plan, in which a list of machines must not remove the labels that it omits.
Json plan_document_of(const inventory::Inventory& inventory);

}  // namespace clusterctl::cli
