#include "cli/views/loss_view.h"

#include <algorithm>
#include <format>

#include "base/name_lists.h"
#include "base/strings.h"
#include "cli/text.h"

namespace clusterctl::cli {
namespace {

// Returns a text such as "2 volumes (a, b)" for all nodes together. A name that several nodes have
// is given once.
std::string deleted(const Json& nodes, const std::string& noun, const std::string& kind = "") {
  constexpr size_t kMostNames = 10, kMostColumns = 70;
  std::vector<std::string> names;
  size_t total = 0, named = 0, columns = 0;
  for (const Json& node : nodes) {
    total += static_cast<size_t>(number(field(node, noun + "_count")));
    for (const std::string& name : texts(field(node, noun + "s"))) {
      if (!contains(names, name)) {
        if (names.size() == kMostNames || columns > kMostColumns) continue;
        names.push_back(name);
        columns += name.size() + 2;
      }
      ++named;
    }
  }
  if (total == 0) return std::format("no {}s", noun);
  return std::format("{} ({}{})", count(total, kind + noun), join(names, ", "),
                     total > named ? std::format(" and {} more", total - named) : "");
}

// The nodes of a cleanup, by what is known of their containers and volumes.
struct CleanedNodes {
  std::vector<std::string> holding, empty, unknown;

  explicit CleanedNodes(const Json& nodes) {
    for (const Json& node : nodes) {
      const bool none = field(node, "container_count") == 0 && field(node, "volume_count") == 0;
      (field(node, "known") != true ? unknown
       : none                       ? empty
                                    : holding)
          .push_back(text(node, "name"));
    }
  }
};

// Returns the word that goes before the volumes that the cleanup deletes.
std::string kind_of_volumes(const Json& cleanup) {
  return field(cleanup, "wipe") == true ? "" : "empty ";
}

// Returns the totals, and for several nodes also on which of them they are.
std::string all_that_is_deleted(const Json& cleanup) {
  const Json& nodes = field(cleanup, "nodes");
  const CleanedNodes by(nodes);
  const auto on = [&](const std::vector<std::string>& names) {
    return nodes.size() < 2 || names.empty() ? "" : " on " + brief_names(names, kShortForm.names);
  };
  std::vector<std::string> parts;
  const bool is_unsure = std::any_of(nodes.begin(), nodes.end(), [](const Json& node) {
    return field(node, "may_keep_volumes") == true;
  });
  if (!by.holding.empty() || by.unknown.empty())
    parts.push_back(
        (is_unsure ? "up to " : "") + deleted(nodes, "volume", kind_of_volumes(cleanup)) + " and " +
        deleted(nodes, "container") + on(by.holding) +
        (is_unsure ? " (it keeps the volumes that services use, which are not known)" : ""));
  if (!by.unknown.empty())
    parts.push_back("containers and " + kind_of_volumes(cleanup) + "volumes" + on(by.unknown) +
                    " whose names are not known");
  return join(parts, ", and ");
}

std::string level_advice(const Json& plan) {
  const bool has_level = text(plan, "kind") != "commission" && text(plan, "kind") != "restore";
  return has_level ? "; --level membership keeps them" : "";
}

}  // namespace

void add_cleanup(FittedText& out, const Json& plan, bool asks) {
  const Json& cleanup = field(plan, "cleanup");
  const Json& nodes = field(cleanup, "nodes");
  if (!cleanup.is_object() || (asks && !nodes.empty())) return;
  const Viewport& viewport = out.viewport();
  const std::string level = text(cleanup, "level");
  if (level == "membership")
    return out.add_lines(
        viewport.paragraph("cleanup: ", "level membership keeps containers and volumes"));
  const CleanedNodes by(nodes);
  const bool sums_up = nodes.size() > 1 && !by.holding.empty();
  out.add_lines(viewport.paragraph(
      "cleanup: ", std::format("level {} deletes {}{}", level,
                               sums_up ? all_that_is_deleted(cleanup)
                                       : "containers and " + kind_of_volumes(cleanup) + "volumes",
                               level_advice(plan))));
  if (by.empty.empty() || sums_up) return;
  out.add_essential([&](const Brevity& brevity) {
    return viewport.paragraph("  there are none to delete on ",
                              brief_names(by.empty, brevity.names));
  });
}

Lines deletion_lines(const Json& plan, const Viewport& viewport) {
  const Json& cleanup = field(plan, "cleanup");
  const Json& nodes = field(cleanup, "nodes");
  if (nodes.empty()) return {};
  const bool harmless = CleanedNodes(nodes).empty.size() == nodes.size();
  return viewport.paragraph(
      "", std::format("The cleanup (level {}) deletes {}{}.", text(cleanup, "level"),
                      all_that_is_deleted(cleanup), harmless ? "" : level_advice(plan)));
}

bool deletes_data(const Json& plan) {
  const Json& warnings = field(plan, "warnings");
  return std::any_of(warnings.begin(), warnings.end(), [](const Json& warning) {
    const std::string code = text(warning, "code");
    return code == "data_loss" || code == "data_unknown" || code == "wiped";
  });
}

}  // namespace clusterctl::cli
