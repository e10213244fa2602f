// Rewrites the tables of MediaWiki, Confluence and DokuWiki as rows with one bar between the cells.
// Internal to this room.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace clusterctl::inventory {

// Returns nullopt for any other text. Each row keeps the number of its first line.
std::optional<std::string> rows_of_wiki_table(std::string_view text);

}  // namespace clusterctl::inventory
