#include "inventory/lists/wiki_table.h"

#include <algorithm>
#include <utility>

#include "base/strings.h"

namespace clusterctl::inventory {
namespace {

bool has_line_starting_with(std::string_view text, const std::string& start) {
  constexpr size_t kHeadBytes = 4096;
  return text.starts_with(start) ||
         text.substr(0, kHeadBytes).find("\n" + start) != std::string_view::npos;
}

std::string_view take_line(std::string_view& text) {
  const std::string_view line = text.substr(0, text.find('\n'));
  text.remove_prefix(std::min(line.size() + 1, text.size()));
  return line;
}

// Returns the cells of one line of MediaWiki, each with a bar in front and without its attributes.
std::string mediawiki_cells(std::string_view line) {
  const bool titles = line.starts_with('!');
  std::string out;
  for (line.remove_prefix(1);; line.remove_prefix(2)) {
    size_t end = 0;
    while (end < line.size() && !line.substr(end).starts_with("||") &&
           !(titles && line.substr(end).starts_with("!!")))
      ++end;
    const std::string_view cell = line.substr(0, end);
    std::string value = trim(cell.substr(cell.rfind('|') + 1));
    if (value.ends_with("]]")) std::erase_if(value, [](char c) { return c == '[' || c == ']'; });
    out += "|" + value;
    line.remove_prefix(end);
    if (line.empty()) return out;
  }
}

// The cells of a row may stand on several lines.
std::string mediawiki_rows(std::string_view text) {
  std::string out;
  size_t line_ends = 0;
  while (!text.empty()) {
    const std::string_view line = take_line(text);
    const bool has_cells = (line.starts_with('|') || line.starts_with('!')) &&
                           !line.starts_with("|-") && !line.starts_with("|}") &&
                           !line.starts_with("|+");
    if (has_cells) out += mediawiki_cells(line);
    ++line_ends;
    if (!has_cells) out.append(std::exchange(line_ends, 0), '\n');
  }
  return out;
}

// Confluence and Jira put || between titles, and DokuWiki ^.
std::string with_plain_header(std::string_view text) {
  std::string out;
  while (!text.empty()) {
    std::string line(take_line(text));
    if (line.starts_with("||")) line = "|" + join(split(line, '|', true), "|") + "|";
    if (line.starts_with('^')) std::ranges::replace(line, '^', '|');
    out += line + "\n";
  }
  return out;
}

}  // namespace

std::optional<std::string> rows_of_wiki_table(std::string_view text) {
  if (has_line_starting_with(text, "{|")) return mediawiki_rows(text);
  // In CSV with bars, two of them enclose an empty cell.
  const std::string_view first = text.substr(std::min(text.find_first_of("|^"), text.size()));
  const std::string_view header = first.substr(0, first.find('\n'));
  const bool confluence = header.starts_with("||") && trim(header).ends_with("||");
  const bool dokuwiki = header.starts_with('^') && trim(header).ends_with('^');
  if ((confluence && has_line_starting_with(text, "||")) ||
      (dokuwiki && has_line_starting_with(text, "^")))
    return with_plain_header(text);
  return std::nullopt;
}

}  // namespace clusterctl::inventory
