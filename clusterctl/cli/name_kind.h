// The kinds of names that options and arguments accept, which the shell can complete.
#pragma once

namespace clusterctl::cli {

enum class NameKind {
  kNone,
  kNodes,
  kNodesToAccept,
  kNodesToReject,
  kCommissioned,
  kNotCommissioned,
  kJobs,
  kPlans,
  kRevisions,
  kServices,
  kGroups,
  kCapabilities,
  kSelectors,
  kLabels,
  kNodesOrLabels,
  kVariables,
  kAssignments,
  kTokens,
  kJoinTokens,
  kContexts,
  kControllers,
  kBmcs,
  kChecks,
  kFailingChecks,
  kMutedChecks,
  kWorkloads,
  kFiles,
};

constexpr bool is_kind_of_node(NameKind kind) {
  using enum NameKind;
  return kind == kNodes || kind == kNodesToAccept || kind == kNodesToReject ||
         kind == kCommissioned || kind == kNotCommissioned || kind == kNodesOrLabels;
}

}  // namespace clusterctl::cli
