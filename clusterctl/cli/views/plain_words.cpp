#include "cli/views/plain_words.h"

#include <utility>

#include "base/plain_names.h"

namespace clusterctl::cli {
namespace {

// docs/glossary.md lists these.
constexpr std::pair<std::string_view, std::string_view> kPlainStages[] = {
    {"site", "set up"},
    {"observe", "check quorum"},
    {"handover", "divert traffic"},
    {"takeback", "admit traffic"},
    {"restore", "end drain"},
    {"return", "end drain"},
    {"forget", "remove member"},
};

}  // namespace

std::string plain_lifecycle(std::string_view lifecycle) {
  if (lifecycle == "Allocated") return "Commissioned";
  return std::string(lifecycle == "Unallocated" ? "Unused" : lifecycle);
}

std::string plain_stage(std::string_view stage) {
  // A plan puts a stage in brackets if it may not be needed.
  const bool optional = stage.size() > 2 && stage.starts_with('[') && stage.ends_with(']');
  const std::string_view name = optional ? stage.substr(1, stage.size() - 2) : stage;
  for (const auto& [stored, plain] : kPlainStages) {
    if (stored == name) return optional ? "[" + std::string(plain) + "]" : std::string(plain);
  }
  return std::string(stage);
}

TableCell lifecycle_cell(const std::string& lifecycle) {
  return {lifecycle, plain_lifecycle(lifecycle), tone_of_state(lifecycle)};
}

std::vector<std::string> capabilities_to_show(std::vector<std::string> stored) {
  std::erase(stored, "ucp-controller");
  return plain_capabilities(std::move(stored));
}

std::vector<std::string> extra_capabilities(std::vector<std::string> stored) {
  std::erase(stored, "service-worker");
  std::erase(stored, "can-run-user-containers");
  return capabilities_to_show(std::move(stored));
}

}  // namespace clusterctl::cli
