// The table of rights says what each allows and which callers have it.
// Each route needs one right, and the controller asks for more where the request decides
// (controller/state/permission.h). The Unix socket and the daemon's own token have every right but
// kCopyState. Constant; any thread.
#pragma once

#include <array>
#include <cstddef>
#include <string_view>

#include "access/role.h"
#include "base/error.h"

namespace clusterctl::access {

// The strictest right comes first, so that `Right{}` opens nothing by accident.
enum class Right {
  kManageTokens,
  kPublic,
  kOwnSession,
  kMakeSignInCodes,
  kRead,
  kReadMetrics,
  kReadLogs,
  kReadVariables,
  kReadTokens,
  kReadJoinTokens,
  kReadAudit,
  kRunJobs,
  kRunContivJobs,
  kStopJobs,
  kChangeMembers,
  kWorkOnCluster,
  kMakePlans,
  kApplyPlans,
  kMuteChecks,
  kExamineNodes,
  kEditNodes,
  kAcceptNodes,
  kDiscover,
  kManageJoinTokens,
  kEditMembers,
  kRemoveNodes,
  kIdentifyNodes,
  kReportPresence,
  kImport,
  kSetVariables,
  kChangeCluster,
  kAdopt,
  kManageBackups,
  kListBackups,
  kFetchEncryptedBackups,
  kFetchBackups,
  kManageControllers,
  kCopyState,
  kReadMachines,
  kManageBmcs,
  kGetRegistryLogin,
  kCount,  // not a right
};

// The ways in which a read-only token without a role may use a right. Every route with a dry run
// must honour "dry_run" in that place.
enum class ReadOnly {
  kRefused,
  kAllowed,
  kDryRunInQuery,
  kDryRunInBody,
  // Like kDryRunInBody, but not of a document or of changes. Their plan shows whether a given value
  // equals a stored secret, which would let the caller test guesses.
  kDryRunWithoutValues,
};

// Says whether a token with a scope has the right. It does only if the right changes no node, or if
// the controller checks each node that it changes.
enum class Scoped { kNo, kYes };

// Says which tokens from /v1/tokens can have the right.
enum class NamedTokens { kAll, kWithRole, kNone };

struct RightRule {
  Right right;
  std::string_view name;    // appears in refusals, /v1/me and the manual, and never changes
  std::string_view allows;  // completes "the caller may …"
  Roles roles = {};         // besides admin, which has every right
  Scoped scoped = Scoped::kNo;
  ReadOnly read_only = ReadOnly::kRefused;
  NamedTokens named_tokens = NamedTokens::kAll;
  // Browser sessions have the rights of their creator, unless this says what to do instead.
  std::string_view session_hint = "";
  bool standbys = false;  // only standbys have the right, and they have no right without this
};

inline constexpr Roles kReaders{Role::kViewer, Role::kAuditor, Role::kOperator, Role::kEnroller};
inline constexpr Roles kEveryRole{Role::kViewer, Role::kAuditor, Role::kOperator, Role::kEnroller,
                                  Role::kBackup};
inline constexpr Roles kAdminOnly{}, kAuditors{Role::kAuditor}, kOperators{Role::kOperator},
    kEnrollers{Role::kEnroller};

// The rows are in the order of the enum.
inline constexpr std::array kRights{
    // A leaked token must not be able to create another one that survives its revocation.
    RightRule{.right = Right::kManageTokens,
              .name = "manage-tokens",
              .allows = "make or revoke tokens",
              .named_tokens = NamedTokens::kNone,
              .session_hint = "use the command line on the controller"},
    // These routes need no API token. Those that change something check a secret themselves.
    RightRule{Right::kPublic, "public", "check health, join, leave and sign in", kEveryRole,
              Scoped::kYes, ReadOnly::kAllowed},
    RightRule{Right::kOwnSession, "own-session", "see its own name and sign out", kEveryRole,
              Scoped::kYes, ReadOnly::kAllowed},
    // A session must not be able to outlive itself.
    RightRule{Right::kMakeSignInCodes, "sign-in", "make sign-in codes", kReaders, Scoped::kYes,
              ReadOnly::kAllowed, NamedTokens::kAll, "run clusterctl ui"},
    RightRule{Right::kRead, "read", "read the cluster, nodes, jobs, plans and events", kReaders,
              Scoped::kYes, ReadOnly::kAllowed},
    RightRule{Right::kReadMetrics, "read-metrics", "read metrics", kReaders, Scoped::kYes,
              ReadOnly::kAllowed},
    RightRule{Right::kReadLogs, "read-logs", "read the output of jobs",
              Roles{Role::kAuditor, Role::kOperator}, Scoped::kYes, ReadOnly::kAllowed},
    // api::Service hides the values of variables in every answer to a caller that lacks this.
    RightRule{Right::kReadVariables, "read-variables", "read variables and the configuration",
              kAuditors, Scoped::kNo, ReadOnly::kAllowed},
    RightRule{Right::kReadTokens, "read-tokens", "list tokens", kAuditors, Scoped::kNo,
              ReadOnly::kAllowed},
    RightRule{Right::kReadJoinTokens, "read-join-tokens", "list join tokens",
              Roles{Role::kAuditor, Role::kEnroller}, Scoped::kNo, ReadOnly::kAllowed},
    RightRule{Right::kReadAudit, "read-audit", "read and verify the audit", kAuditors},
    RightRule{Right::kRunJobs, "run-jobs", "start, resume or retry jobs", kOperators, Scoped::kYes,
              ReadOnly::kDryRunInBody},
    // contiv's routes have no dry run.
    RightRule{Right::kRunContivJobs, "run-contiv-jobs", "start jobs through contiv's routes",
              kOperators, Scoped::kYes},
    RightRule{Right::kStopJobs, "stop-jobs", "cancel or pause jobs", kOperators, Scoped::kYes},
    // A job needs one of the next two unless its kind is upkeep (plan/kinds.h).
    RightRule{Right::kChangeMembers, "change-members",
              "commission or decommission nodes, change their role, or remove their services",
              kAdminOnly, Scoped::kYes},
    RightRule{Right::kWorkOnCluster, "work-on-cluster",
              "upgrade services, back up, recover, adopt or rotate keys"},
    RightRule{Right::kMakePlans, "make-plans", "make plans",
              Roles{Role::kOperator, Role::kEnroller}, Scoped::kYes,
              ReadOnly::kDryRunWithoutValues},
    RightRule{Right::kApplyPlans, "apply-plans", "apply plans", kOperators, Scoped::kYes},
    RightRule{Right::kMuteChecks, "mute-checks", "mute health checks", kOperators},
    RightRule{Right::kExamineNodes, "examine-nodes",
              "make the daemon log in to a node to examine it", kOperators, Scoped::kYes},
    RightRule{Right::kEditNodes, "edit-nodes", "add or change nodes", kEnrollers, Scoped::kYes},
    RightRule{Right::kAcceptNodes, "accept-nodes",
              "accept or reject machines, or forget their host keys", kEnrollers, Scoped::kYes},
    RightRule{Right::kDiscover, "discover", "make the daemon search addresses for machines",
              kEnrollers},
    // A join token that a named token has made ends with it.
    RightRule{.right = Right::kManageJoinTokens,
              .name = "manage-join-tokens",
              .allows = "make or revoke join tokens",
              .roles = kEnrollers,
              .named_tokens = NamedTokens::kWithRole,
              .session_hint = "use the command line"},
    // Whoever can point a member at another machine gets its secrets with the next update.
    RightRule{Right::kEditMembers, "edit-members", "change the records of commissioned nodes",
              kAdminOnly, Scoped::kYes},
    RightRule{Right::kRemoveNodes, "remove-nodes", "remove nodes", kAdminOnly, Scoped::kYes},
    RightRule{Right::kIdentifyNodes, "identify-nodes", "rename nodes or confirm their hardware",
              kAdminOnly, Scoped::kYes, ReadOnly::kDryRunInQuery},
    RightRule{Right::kReportPresence, "report-presence",
              "report machines that appear or disappear"},
    // The dry run of a read-only token does not compare secrets.
    RightRule{Right::kImport, "import", "import nodes and global variables", kAdminOnly,
              Scoped::kNo, ReadOnly::kDryRunInBody},
    // A variable can run any command on a node, and on the managers through which a job works.
    RightRule{Right::kSetVariables, "set-variables", "set variables or versions"},
    RightRule{Right::kChangeCluster, "change-cluster", "change the cluster's settings", kAdminOnly,
              Scoped::kNo, ReadOnly::kDryRunInQuery},
    RightRule{Right::kAdopt, "adopt", "make the daemon look at a swarm that it could adopt"},
    RightRule{Right::kManageBackups, "manage-backups",
              "check, expire or remove backups, or change their policy"},
    RightRule{Right::kListBackups, "list-backups", "list backups", kEveryRole, Scoped::kYes,
              ReadOnly::kAllowed},
    RightRule{Right::kFetchEncryptedBackups, "fetch-encrypted-backups",
              "download encrypted backups", Roles{Role::kBackup}},
    // An archive holds all secrets of the cluster, so reading it takes full access.
    RightRule{Right::kFetchBackups, "fetch-backups", "download backups that are not encrypted"},
    // A controller that joins gets every secret, and keeps them when a token is revoked.
    RightRule{.right = Right::kManageControllers,
              .name = "manage-controllers",
              .allows = "add, remove or switch controllers",
              .named_tokens = NamedTokens::kNone,
              .session_hint = "use the command line on a controller"},
    RightRule{.right = Right::kCopyState,
              .name = "copy-state",
              .allows = "copy the leader's state",
              .standbys = true},
    RightRule{Right::kReadMachines, "read-machines", "list BMCs and their machines", kReaders,
              Scoped::kYes, ReadOnly::kAllowed},
    RightRule{Right::kManageBmcs, "manage-bmcs", "add, change or remove BMCs"},
    // Only admins have this right, because the login can replace the images that nodes run.
    RightRule{Right::kGetRegistryLogin, "get-registry-login", "get the password of the registry"},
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

// Returns true unless the grant's roles or its scope rule the right out.
bool may(const Grant& grant, Right right);
// Fails with kForbidden "missing_right" and names the right. `who` is the caller's name, and
// `because` may say which part of the request needs the right.
Status check_right(std::string_view who, const Grant& grant, Right right,
                   std::string_view because = "");

}  // namespace clusterctl::access
