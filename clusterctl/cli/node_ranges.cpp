#include "cli/node_ranges.h"

#include <format>

#include "base/name_ranges.h"
#include "base/strings.h"
#include "cli/completion/completion_names.h"

namespace clusterctl::cli {

Result<std::vector<std::string>> expand_node_ranges(const std::string& noun,
                                                    const std::string& command,
                                                    const OptionSpec& spec,
                                                    const std::vector<std::string>& given) {
  const std::string option = split(spec.names, ',').back();
  const NameKind kind = name_kind_of(noun, command, option, spec.value);
  // These options filter a list, and the daemon takes several nodes in them.
  const bool filters =
      option == "--node" && (noun == "job" || noun == "workload" || noun == "audit");
  if (!is_kind_of_node(kind) || filters) return given;
  std::vector<std::string> out;
  for (const std::string& word : given) {
    if (kind == NameKind::kNodesOrLabels && word.contains('=')) {
      out.push_back(word);
      continue;
    }
    auto names = expand_name_lists({word});
    if (!names) return names;
    if (!spec.many && names->size() > 1) {
      return fail(Code::kInvalid, "usage",
                  std::format("{} takes one node, but the {} {} has {}", option,
                              !word.contains('[') ? "list" : "range",
                              truncate_utf8(one_line(word), 80), names->size()),
                  "run the command once for each node");
    }
    out.insert(out.end(), names->begin(), names->end());
  }
  return out;
}

}  // namespace clusterctl::cli
