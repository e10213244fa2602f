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
  // clang-format off
  static const std::vector<ConditionType> kTypes{
    {.word = condition::kFailed, .severity = Severity::kNeedsOperator, .title = "a job has failed",
     .meaning = "The last job failed on the node.",
     .advice = "remove the cause, then repeat the job",
     .cleared_by = {kWorkStarted, kWorkSucceeded, kApplied, kProvenInService, kMaintenanceEntered},
     .remedies = kAfterFailure},
    {.word = condition::kInterrupted, .severity = Severity::kNeedsOperator, .title = "a job was interrupted",
     .meaning = "A job was interrupted while it worked on the node.",
     .advice = "repeat the job",
     .cleared_by = {kWorkSucceeded, kApplied, kCleanedUp, kProvenInService, kMaintenanceEntered},
     .remedies = kAfterFailure},
    {.word = condition::kDirty, .severity = Severity::kNeedsOperator, .title = "a failed job has left parts behind",
     .meaning = "A failed job may have left parts of the cluster on the machine.",
     .advice = "commission the node again, or clean it up",
     .cleared_by = {kWorkSucceeded, kApplied, kCleanedUp},
     .remedies = kAfterFailure},
    {.word = condition::kNotCleaned, .severity = Severity::kNeedsOperator, .title = "removed without a cleanup",
     .meaning = "The node left the cluster without a successful cleanup.",
     .advice = "when it answers, commission it with --keep-existing, which keeps its volumes, or decommission it; remove its record only once its disk is wiped or destroyed",
     .cleared_by = {kWorkSucceeded, kApplied},
     .remedies = {kForgetHostKey, kDecommissionAgain, kCleanUp, kCommissionAgain, kCheck, kRemoveAsDead}},
    {.word = condition::kNotReturned, .severity = Severity::kNeedsOperator, .title = "the site's steps have not returned it",
     .meaning = "The node is in service, but the site's after-return.yml has not succeeded for it.",
     .advice = "remove the cause, then activate the node, which repeats the steps", .hint = "activate",
     .cleared_by = {kMaintenanceEntered},
     .fallback = {"Repeat the steps", "clusterctl node activate {nodes}", "activate"}},
    {.word = condition::kIdentityConflict, .severity = Severity::kNeedsOperator, .title = "two machines claim one node",
     .meaning = "Two machines claim the identity or the address of one node.",
     .advice = "see docs/identity.md",
     .remedies = {kCheck}},
    {.word = condition::kHardwareReplaced, .severity = Severity::kNeedsOperator, .mark = Mark::kAsk, .title = "the hardware has changed",
     .meaning = "The node's hardware differs from its record, and an operator has to confirm the change.",
     .advice = "confirm it if that was meant",
     .remedies = {kConfirmHardware}},
    {.word = condition::kHostKeyChanged, .mark = Mark::kAsk, .title = "the host key has changed",
     .meaning = "A machine tried to join as this node with another SSH host key.",
     .advice = "forget the old key if the machine was reinstalled", .hint = "forget-hostkey",
     .cleared_by = {kWorkSucceeded, kApplied, kVerified},
     .remedies = {kForgetHostKey, kVerify}},
    {.word = condition::kSuperseded, .severity = Severity::kNeedsOperator, .title = "another controller has taken over",
     .meaning = "The node is managed by another controller, and has refused a job of this one.",
     .advice = "stop this controller and use the other one; see docs/backup.md",
     .cleared_by = {kWorkSucceeded, kApplied, kVerified}},
    {.word = condition::kLeaveRequested, .mark = Mark::kAsk, .title = "asked to leave",
     .meaning = "The machine has asked to leave the cluster.",
     .advice = "decommission it, which deletes its containers",
     .remedies = {kDecommission, kRemoveAsDead}},
    {.word = condition::kMaintenanceOverdue, .mark = Mark::kAsk, .title = "maintenance is overdue",
     .meaning = "The node's maintenance should have ended by now.",
     .advice = "end it, or enter it again with a later end", .hint = "maintenance exit",
     .cleared_by = {kMaintenanceEnded},
     .remedies = {kEndMaintenance, kUpdate}},
    {.word = condition::kNeedsVerification, .mark = Mark::kAsk, .title = "a verification is due",
     .meaning = "The node may have changed since its services were last verified.",
     .advice = "verify the node", .hint = "verify",
     .cleared_by = {kWorkSucceeded, kApplied, kVerified, kProvenInService},
     .remedies = {kForgetHostKey, kRestoreAvailability, kVerify, kUpdate}},
    {.word = condition::kOldSshKey, .mark = Mark::kAsk, .title = "the rotation of the SSH key is unfinished",
     .meaning = "A rotation of the controller's SSH key is not finished on the node.",
     .advice = "finish it when these nodes answer, or remove them",
     .fallback = {"Finish the rotation", "clusterctl cluster rotate ssh-key", "rotate-ssh-key"}},
    {.word = condition::kOldSwarmCa, .mark = Mark::kAsk, .title = "the rotation of the swarm's CA is unfinished",
     .meaning = "The swarm's CA was rotated, but the node has not yet shown a certificate from the new CA.",
     .advice = "finish it when these nodes answer, or decommission them",
     .fallback = {"Finish the rotation", "clusterctl cluster rotate swarm-ca", "rotate-swarm-ca"}},
    {.word = condition::kOldUnlockKey, .mark = Mark::kAsk, .title = "the rotation of the unlock key is unfinished",
     .meaning = "The swarm's unlock key was rotated, but the manager may still be locked with the old key.",
     .advice = "finish it when these managers answer, or decommission them",
     .fallback = {"Finish the rotation", "clusterctl cluster rotate unlock-key", "rotate-unlock-key"}},
    {.word = condition::kDrifted, .mark = Mark::kAsk, .title = "the configuration has drifted",
     .meaning = "The configuration that was last applied to the node differs from the desired one.",
     .advice = "an update applies the wanted configuration", .hint = "update",
     .cleared_by = {kApplied},
     .remedies = {kUpdate}},
    {.word = condition::kPending, .severity = Severity::kNote,
     .meaning = "The node is meant to become a cluster member, but cannot be commissioned yet.",
     .cleared_by = {kWorkSucceeded}},
    {.word = condition::kReplaced, .severity = Severity::kNote,
     .meaning = "Another node has taken this node's place.",
     .cleared_by = {kApplied}},
    {.word = condition::kShutDown, .severity = Severity::kNote,
     .meaning = "The node was shut down with the whole cluster.",
     .cleared_by = {kWorkStarted}},
  };
  // clang-format on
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
  std::ranges::sort(words);
  return words;
}

const Condition* find_condition(const NodeStatus& status, std::string_view type) {
  for (const Condition& c : status.conditions) {
    if (c.type == type) return &c;
  }
  return nullptr;
}

bool set_condition(NodeStatus& status, std::string_view type, std::string_view reason,
                   std::string_view job, Time now, std::string_view code) {
  Condition wanted{std::string(type), one_line(truncate_utf8(reason, 1000)), std::string(job), now,
                   std::string(code)};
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

}  // namespace clusterctl::fleet
