#include "cli/views/warning_list.h"

#include <format>

#include "base/strings.h"
#include "cli/text.h"
#include "cli/wrap.h"

namespace clusterctl::cli {
namespace {

// A warning of `status` names its nodes, and one of a node names its service.
std::string subject_of_warning(const Json& warning) {
  const Lines nodes = texts(field(warning, "nodes"));
  return nodes.empty() ? text(warning, "service") : some_nodes(nodes);
}

}  // namespace

std::string some_nodes(const std::vector<std::string>& names) {
  constexpr size_t kShownNodes = 3;
  if (names.size() <= kShownNodes) return join(names, ", ");
  return std::format("{} and {} more", join({names.begin(), names.begin() + kShownNodes}, ", "),
                     names.size() - kShownNodes);
}

std::string warning_list(const Json& warnings) {
  constexpr int kColumns = 80;
  Lines out;
  for (const Json& warning : warnings) {
    const std::string words = subject_of_warning(warning) + ": " + text(warning, "message") +
                              (field(warning, "dismissed") == true ? " (dismissed)" : "");
    append_lines(out, wrap_text("  ", words, {kColumns, 4}));
    append_lines(out, wrap_text("      hint: ", text(warning, "hint"), {kColumns, 8}));
  }
  return out.empty() ? "" : "Warnings:\n" + lines_text(out);
}

}  // namespace clusterctl::cli
