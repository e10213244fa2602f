#include "fleet/conditions.h"

#include <algorithm>

#include "base/strings.h"
#include "base/time.h"
#include "fleet/node_json.h"

namespace clusterctl::fleet {

std::span<const ConditionType> condition_types() {
  using enum Milestone;
  using enum Remedy;
  static const std::vector<Remedy> kAfterFailure{
      kForgetHostKey,     kEndMaintenance, kPatchAgain, kUpdateAgain, kCommissionAgain,
      kDecommissionAgain, kCleanUp,        kCheck,      kRemoveAsDead};
  static const std::vector<ConditionType> kTypes{
      {.word = condition::kDirty,
       .meaning = "A failed job may have left parts of the cluster on the machine.",
       .severity = Severity::kNeedsOperator,
       .cleared_by = {kWorkSucceeded, kApplied, kCleanedUp},
       .remedies = kAfterFailure},
      {.word = condition::kDrifted,
       .meaning = "The applied configuration differs from the desired one.",
       .hint = "update",
       .cleared_by = {kApplied},
       .remedies = {kUpdate}},
      {.word = condition::kFailed,
       .meaning = "The last job failed on the node.",
       .severity = Severity::kNeedsOperator,
       .cleared_by = {kWorkStarted, kWorkSucceeded, kApplied, kProvenInService,
                      kMaintenanceEntered},
       .remedies = kAfterFailure},
      {.word = condition::kHardwareReplaced,
       .meaning = "The node runs on other hardware, which an operator has to confirm.",
       .severity = Severity::kNeedsOperator,
       .remedies = {kConfirmHardware}},
      {.word = condition::kHostKeyChanged,
       .meaning = "A machine tried to join as this node with another SSH host key.",
       .hint = "forget-hostkey",
       .cleared_by = {kWorkSucceeded, kApplied, kVerified},
       .remedies = {kForgetHostKey, kVerify}},
      {.word = condition::kIdentityConflict,
       .meaning = "Two machines claim its identity or address.",
       .severity = Severity::kNeedsOperator,
       .remedies = {kCheck}},
      {.word = condition::kInterrupted,
       .meaning = "A job was interrupted while it worked on the node.",
       .severity = Severity::kNeedsOperator,
       .cleared_by = {kWorkSucceeded, kApplied, kCleanedUp, kProvenInService, kMaintenanceEntered},
       .remedies = kAfterFailure},
      {.word = condition::kLeaveRequested,
       .meaning = "The machine has asked to leave the cluster.",
       .remedies = {kDecommission, kRemoveAsDead}},
      {.word = condition::kMaintenanceOverdue,
       .meaning = "The node's maintenance should have ended by now.",
       .hint = "maintenance exit",
       .cleared_by = {kMaintenanceEnded},
       .remedies = {kEndMaintenance, kUpdate}},
      {.word = condition::kNeedsVerification,
       .meaning = "The node may have changed since it was last verified.",
       .hint = "verify",
       .cleared_by = {kWorkSucceeded, kApplied, kVerified, kProvenInService},
       .remedies = {kForgetHostKey, kRestoreAvailability, kVerify, kUpdate}},
      {.word = condition::kNotCleaned,
       .meaning = "The node left the cluster without a successful cleanup.",
       .severity = Severity::kNeedsOperator,
       .cleared_by = {kWorkSucceeded, kApplied},
       .remedies = {kForgetHostKey, kDecommissionAgain, kCleanUp, kCommissionAgain, kCheck,
                    kRemoveAsDead}},
      {.word = condition::kOldSshKey,
       .meaning = "A rotation of the controller's SSH key is not finished on the node."},
      {.word = condition::kOldSwarmCa,
       .meaning = "A rotation of the swarm's CA has not seen the node's new certificate."},
      {.word = condition::kOldUnlockKey,
       .meaning = "A rotation of the unlock key has not seen the new key on the manager."},
      {.word = condition::kPending,
       .meaning = "The node should be in service but cannot be commissioned yet.",
       .severity = Severity::kNote,
       .cleared_by = {kWorkSucceeded}},
      {.word = condition::kReplaced,
       .meaning = "Another node has taken this node's place.",
       .severity = Severity::kNote,
       .cleared_by = {kApplied}},
      {.word = condition::kShutDown,
       .meaning = "The node was shut down with the whole cluster.",
       .severity = Severity::kNote,
       .cleared_by = {kWorkStarted}},
      {.word = condition::kSuperseded,
       .meaning = "The node serves another controller, and has refused this one.",
       .severity = Severity::kNeedsOperator,
       .cleared_by = {kWorkSucceeded, kApplied, kVerified}},
  };
  return kTypes;
}

const ConditionType& condition_type(std::string_view word) {
  static const ConditionType kUnknown{};
  const auto types = condition_types();
  const auto found = std::ranges::find(types, word, &ConditionType::word);
  return found == types.end() ? kUnknown : *found;
}

std::vector<std::string_view> conditions_cleared_by(Milestone milestone) {
  std::vector<std::string_view> words;
  for (const ConditionType& type : condition_types()) {
    if (std::ranges::count(type.cleared_by, milestone) > 0) words.push_back(type.word);
  }
  return words;
}

const Condition* find_condition(const NodeStatus& status, std::string_view type) {
  for (const Condition& c : status.conditions) {
    if (c.type == type) return &c;
  }
  return nullptr;
}

bool set_condition(NodeStatus& status, std::string_view type, std::string_view reason,
                   std::string_view job, Time now) {
  Condition wanted{std::string(type), one_line(truncate_utf8(reason, 1000)), std::string(job), now};
  const auto it =
      std::lower_bound(status.conditions.begin(), status.conditions.end(), type,
                       [](const Condition& c, std::string_view t) { return c.type < t; });
  if (it == status.conditions.end() || it->type != type) {
    status.conditions.insert(it, std::move(wanted));
    return true;
  }
  if (it->reason == wanted.reason && it->job == wanted.job) return false;
  *it = std::move(wanted);
  return true;
}

bool clear_condition(NodeStatus& status, std::string_view type) {
  return std::erase_if(status.conditions, [&](const Condition& c) { return c.type == type; }) > 0;
}

Json to_json(const Condition& c) {
  return {{"type", c.type}, {"reason", c.reason}, {"job", c.job}, {"since", format_time(c.since)}};
}

}  // namespace clusterctl::fleet
