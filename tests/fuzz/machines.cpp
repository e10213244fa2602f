// The input is a list of machines in any encoding: CSV, launchpad.yaml or k0sctl.yaml.
#include "base/strings.h"
#include "base/text_file.h"
#include "drafts.h"
#include "inventory/lists/csv_reader.h"
#include "inventory/lists/machine_list.h"

namespace clusterctl::fuzz {
namespace {

void check_quoting(const inventory::CsvRow& row) {
  std::string text;
  for (const std::string& cell : row.cells) {
    text += '"';
    for (const char c : cell) text.append(c == '"' ? 2 : 1, c);
    text += "\",";
  }
  const auto again = inventory::CsvReader(text, ',').next();
  require(again && again->cells == row.cells, "quoted cells are read as they are written", text);
}

}  // namespace

void fuzz_one(std::string_view input) {
  if (const auto decoded = decode_text(input, "list"); accepted(decoded)) {
    require(valid_utf8(decoded->text), "a decoded text is UTF-8");
    if (const auto row = inventory::CsvReader(decoded->text, ',').next()) check_quoting(*row);
  }
  // The name decides only whether a doubtful text counts as CSV.
  const fs::path file = empty_folder() / (input.size() % 2 == 0 ? "list.csv" : "list");
  write_file(file, input);
  const auto read = inventory::read_machine_list(file, kHostGroups, {{"web", "service-worker"}});
  if (read) check_drafts(*read);
  const auto options = inventory::read_sheet_options({"2=address"}, {"role!=db,x*"});
  if (const auto chosen = inventory::read_machine_list(file, kHostGroups, {}, *options))
    check_drafts(*chosen);
}

}  // namespace clusterctl::fuzz
