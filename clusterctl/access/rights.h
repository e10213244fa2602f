// The rights that routes of the API need, and which callers have them.
// The Unix socket and the daemon's own token have every right but kCopyState.
// Constant; any thread.
#pragma once

#include <array>
#include <cstddef>
#include <string_view>

namespace clusterctl::access {

// The strictest right comes first, so that `Right{}` opens nothing by accident.
enum class Right {
  kManageTokens,
  kPublic,
  kOwnSession,
  kMakeSignInCodes,
  kRead,
  kReadVariables,
  kReadLogs,
  kReadTokens,
  kReadMetrics,
  kEditNodes,
  kAcceptNodes,
  kIdentifyNodes,
  kReportPresence,
  kRunJobs,
  kRunContivJobs,
  kStopJobs,
  kMakePlans,
  kApplyPlans,
  kImport,
  kSetVariables,
  kChangeCluster,
  kMuteChecks,
  kExamineNodes,
  kManageBackups,
  kFetchBackups,
  kManageControllers,
  kCopyState,
  kReadMachines,
  kManageBmcs,
  kCount,  // not a right
};

// The ways in which a read-only token may use a right. Every route with a dry run must honour
// "dry_run" in that place.
enum class ReadOnly {
  kRefused,
  kAllowed,
  kDryRunInQuery,
  kDryRunInBody,
  // Like kDryRunInBody, but not of a document or of changes. Their plan shows whether a given value
  // equals a stored secret, which would let the caller test guesses.
  kDryRunWithoutValues,
};

struct RightRule {
  Right right;
  std::string_view allows;  // completes "the caller may …" and appears in refusals
  ReadOnly read_only = ReadOnly::kRefused;
  bool named_tokens = true;            // tokens from /v1/tokens have the right
  bool sessions = true;                // browser sessions have it, if their creator does
  std::string_view session_hint = "";  // what to do instead, if sessions lack it
  bool standbys = false;  // only standbys have the right, and they have no right without this
};

// The rows are in the order of the enum.
inline constexpr std::array kRights{
    // A leaked token must not be able to create another one that survives its revocation.
    RightRule{.right = Right::kManageTokens,
              .allows = "make or revoke tokens",
              .named_tokens = false,
              .sessions = false,
              .session_hint = "use the command line on the controller"},
    // These routes need no API token. Those that change something check a secret themselves.
    RightRule{Right::kPublic, "check health, join, leave and sign in", ReadOnly::kAllowed},
    RightRule{Right::kOwnSession, "see its own name and sign out", ReadOnly::kAllowed},
    // A session must not be able to outlive itself.
    RightRule{.right = Right::kMakeSignInCodes,
              .allows = "make sign-in codes",
              .read_only = ReadOnly::kAllowed,
              .sessions = false,
              .session_hint = "run clusterctl ui"},
    RightRule{Right::kRead, "read the cluster, nodes, jobs, plans and events", ReadOnly::kAllowed},
    RightRule{Right::kReadVariables, "read global variables, inventory and configuration",
              ReadOnly::kAllowed},
    RightRule{Right::kReadLogs, "read the output of jobs", ReadOnly::kAllowed},
    RightRule{Right::kReadTokens, "list tokens", ReadOnly::kAllowed},
    RightRule{Right::kReadMetrics, "read metrics", ReadOnly::kAllowed},
    RightRule{Right::kEditNodes, "add, change or remove nodes"},
    RightRule{Right::kAcceptNodes, "accept or reject machines, or forget their host keys"},
    RightRule{Right::kIdentifyNodes, "rename nodes or confirm their hardware",
              ReadOnly::kDryRunInQuery},
    RightRule{Right::kReportPresence, "report machines that appear or disappear"},
    RightRule{Right::kRunJobs, "start, resume or retry jobs", ReadOnly::kDryRunInBody},
    // contiv's routes have no dry run.
    RightRule{Right::kRunContivJobs, "start jobs through contiv's routes"},
    RightRule{Right::kStopJobs, "cancel or pause jobs"},
    RightRule{Right::kMakePlans, "make plans", ReadOnly::kDryRunWithoutValues},
    RightRule{Right::kApplyPlans, "apply plans"},
    // The dry run of a read-only token does not compare secrets.
    RightRule{Right::kImport, "import nodes and global variables", ReadOnly::kDryRunInBody},
    RightRule{Right::kSetVariables, "set global variables"},
    RightRule{Right::kChangeCluster, "change the cluster's settings", ReadOnly::kDryRunInQuery},
    RightRule{Right::kMuteChecks, "mute health checks"},
    RightRule{Right::kExamineNodes, "make the daemon log in to a node to examine it"},
    RightRule{Right::kManageBackups, "check, expire or remove backups, or change their policy"},
    // An archive holds all secrets of the cluster, so reading it takes full access.
    RightRule{Right::kFetchBackups, "download backups"},
    // A controller that joins gets every secret, and keeps them when a token is revoked.
    RightRule{.right = Right::kManageControllers,
              .allows = "add, remove or switch controllers",
              .named_tokens = false,
              .sessions = false,
              .session_hint = "use the command line on a controller"},
    RightRule{.right = Right::kCopyState, .allows = "copy the leader's state", .standbys = true},
    RightRule{Right::kReadMachines, "list BMCs and their machines", ReadOnly::kAllowed},
    RightRule{Right::kManageBmcs, "add, change or remove BMCs"},
};

static_assert(
    [] {
      for (size_t i = 0; i < kRights.size(); ++i) {
        if (kRights[i].right != static_cast<Right>(i)) return false;
      }
      return kRights.size() == static_cast<size_t>(Right::kCount);
    }(),
    "each right needs one row in kRights, in the order of the enum");

constexpr const RightRule& rule_of(Right right) {
  return kRights.at(static_cast<size_t>(right));
}

}  // namespace clusterctl::access
