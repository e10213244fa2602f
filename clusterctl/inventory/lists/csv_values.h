// Reads the value of one cell into a machine, and recognises what a spreadsheet has spoilt.
// Internal to this room.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "inventory/lists/csv_header.h"
#include "inventory/lists/listed_machines.h"

namespace clusterctl::inventory {

// The error's message continues a sentence that begins with the column and the value.
Status read_csv_value(const CsvColumn& column, const std::string& value, ListedMachine& machine);

// Returns true for 1.23E+11, #REF! and the like, from which the real value cannot be told.
bool is_spoilt_value(const std::string& value);

// Returns true for an empty cell, a dash, "n/a" and the like.
bool means_no_value(const std::string& value);
// Returns true if the cell holds one or more IP addresses, and nothing else.
bool holds_ip_addresses(const std::string& value);
// Returns "web-01" for "Web 01" or "web_01", and "" if that does not make it a host name.
std::string host_name_from(const std::string& value);
// Splits at each of the separators, and drops empty pieces.
std::vector<std::string> pieces_between(std::string text, std::string_view separators);

}  // namespace clusterctl::inventory
