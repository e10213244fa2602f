// The options --column and --where say what the columns of a sheet mean and which rows count.
// Pure; any thread.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"

namespace clusterctl::inventory {

// The meanings of --column. Up to "label", they are in the order of CsvColumn::Kind.
inline const std::vector<std::string> kColumnMeanings{
    "name", "address",  "serial",       "mac",    "uuid",  "group",  "user",  "port",
    "jump", "host-key", "capabilities", "labels", "label", "status", "ignore"};

struct SheetOptions {
  struct Column {
    std::string title, meaning;
    std::string label;  // the KEY of "label:KEY"
  };
  struct Condition {
    std::string title;
    std::vector<std::string> values;  // in lower case; one of them must fit
    bool negated = false;
  };
  std::vector<Column> columns;
  std::vector<Condition> conditions;  // all must hold

  bool empty() const { return columns.empty() && conditions.empty(); }
};

// Parses TITLE=MEANING, and TITLE=VALUE,… or TITLE!=VALUE,….
Result<SheetOptions> read_sheet_options(const std::vector<std::string>& columns,
                                        const std::vector<std::string>& conditions);

// Compares titles without regard to case, spaces and punctuation.
bool is_same_title(std::string_view a, std::string_view b);

// Returns the option as the user would type it in a shell.
std::string typed_option(std::string_view name, std::string_view value);

}  // namespace clusterctl::inventory
