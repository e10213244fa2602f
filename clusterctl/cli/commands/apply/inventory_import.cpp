#include "cli/commands/apply/inventory_import.h"

#include <algorithm>
#include <format>
#include <map>

#include "base/name_ranges.h"
#include "base/strings.h"
#include "cli/text.h"
#include "cli/wrap.h"

namespace clusterctl::cli {
namespace {

// Returns "created" or "updated (addr, vars)".
std::string import_outcome(const Json& node) {
  const Lines fields = texts(field(node, "fields"));
  return text(node, "result") + (fields.empty() ? "" : " (" + join(fields, ", ") + ")");
}

// Returns the names as ranges, and cuts a range with many gaps short.
std::string imported_ranges(const Lines& names) {
  constexpr size_t kLongestRange = 60;
  Lines ranges = name_ranges(names);
  for (std::string& range : ranges) {
    const size_t comma = range.rfind(',', kLongestRange - 10);
    if (range.size() > kLongestRange && comma != std::string::npos)
      range = range.substr(0, comma) + ",…" + range.substr(range.find(']'));
  }
  return join(ranges, ", ");
}

Lines import_summary(const Json& result, int width) {
  constexpr size_t kMostOutcomes = 5;
  std::map<std::string, Lines> by_outcome;
  for (const Json& node : field(result, "nodes"))
    by_outcome[import_outcome(node)].push_back(text(node, "name"));
  by_outcome.erase("unchanged");
  Lines out;
  size_t shown = 0, others = 0;
  for (const auto& [outcome, names] : by_outcome) {
    if (++shown > kMostOutcomes) {
      others += names.size();
    } else {
      append_lines(out, wrap_text("", outcome + ": " + imported_ranges(names), {width, 2, 2}));
    }
  }
  if (others > 0)
    out.push_back(std::format("… and {} updated in other ways", count(others, "node")));
  if (const Lines globals = texts(field(result, "globals")); !globals.empty())
    append_lines(out, wrap_text("globals: ", join(globals, ", "), {width, 2, 2}));
  if (lines_text(out).contains("…")) out.emplace_back("--verbose shows everything");
  return out;
}

Lines import_details(const Json& result) {
  Lines out;
  for (const Json& node : field(result, "nodes"))
    out.push_back(text(node, "name") + ": " + import_outcome(node));
  if (const Lines globals = texts(field(result, "globals")); !globals.empty())
    out.push_back("globals: " + join(globals, ", "));
  return out;
}

void show_import_warnings(Session& session, const Json& warnings, bool all) {
  constexpr size_t kMostAlike = 3;
  std::map<std::string, size_t> by_code;
  size_t hidden = 0;
  for (const Json& w : warnings) {
    if (++by_code[text(w, "code")] > kMostAlike && !all) {
      ++hidden;
      continue;
    }
    const std::string node = text(w, "node"), hint = text(w, "hint");
    import_note(session, std::format("warning: {}{}{}", node.empty() ? "" : node + ": ",
                                     text(w, "message"), hint.empty() ? "" : "; " + hint));
  }
  if (hidden > 0)
    session.note(std::format("warning: {} more like these; --verbose shows them", hidden));
}

std::string import_counts(const Json& result) {
  std::map<std::string, size_t> counts;
  for (const Json& node : field(result, "nodes")) ++counts[text(node, "result")];
  return std::format("{} created, {} updated, {} unchanged", counts["created"], counts["updated"],
                     counts["unchanged"]);
}

}  // namespace

Result<Json> send_import(Session& session, const Json& request) {
  auto result = session.call("POST", "/v1/inventory/import", request);
  if (result && !field(*result, "nodes").is_array())
    return fail(client::foreign_answer(session.rest.server(), "\"nodes\" is not a list"));
  if (result) return result;
  Error error = result.error();
  if (exit_code(error.code) == kExitUsage) error.code = Code::kRefused;
  if (error.problems.size() > 1) {
    error.message = "the inventory cannot be imported; nothing was changed";
    error.hint.clear();
  }
  return fail(std::move(error));
}

void import_note(Session& session, const std::string& text) {
  const int width = session.terminal.table_width();
  if (width == 0) return session.note(clean(text));
  for (const std::string& line : wrap_text("", clean(text), {width, 2})) session.note(line);
}

void show_import(Session& session, const Json& result, const std::vector<std::string>& notes,
                 const std::string& source) {
  const int width = session.format == Format::kWide ? 0 : session.terminal.table_width();
  const bool dry_run = field(result, "dry_run") == true;
  show_import_warnings(session, field(result, "warnings"), width == 0);
  if (session.structured()) {
    return session.data({{"nodes", field(result, "nodes")},
                         {"globals", field(result, "globals")},
                         {"notes", notes},
                         {"dry_run", dry_run}});
  }
  if (session.names_only()) {
    for (const Json& node : field(result, "nodes")) session.line(text(node, "name"));
    return;
  }
  session.terminal.out(
      lines_text(width == 0 ? import_details(result) : import_summary(result, width)));
  session.line((dry_run ? "would be: " : "") + import_counts(result));
  session.next(dry_run ? "run it again without --dry-run to import"
                       : "clusterctl discover " + source +
                             " --user USER gives the controller its login, and node commission "
                             "installs the services");
}

}  // namespace clusterctl::cli
