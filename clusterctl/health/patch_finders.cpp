// This file finds a patch policy that waits for a person, has not run, or runs for too long.
#include <fmt/format.h>

#include "fleet/patch_policy.h"
#include "health/finders.h"

namespace clusterctl::health {
namespace {

std::string step_before_resume(const fleet::PatchPolicy& policy) {
  if (!policy.failed_job.empty()) return "repair what has stopped job " + policy.failed_job;
  return policy.hold && policy.hold->code == "restored"
             ? "make sure that no other controller of this cluster is in use"
             : "remove the cause";
}

}  // namespace

void find_patch_trouble(const Facts& facts, Findings& out) {
  const fleet::PatchPolicy& policy = fleet::patch_policy_of(facts.fleet);
  if (policy.run && facts.now > policy.run->window.end + std::chrono::minutes(30)) {
    out.push_back({code::kPatchOverdue, nullptr,
                   fmt::format("the job of the window {} has not ended", policy.run->window.text)});
  }
  const fleet::PatchReport* last = policy.reports.empty() ? nullptr : &policy.reports.back();
  const bool was_idle = last && last->result != fleet::PatchResult::kDone &&
                        last->result != fleet::PatchResult::kPartlyDone;
  const bool is_news = was_idle && !last->hint.empty() && !policy.acknowledged && !policy.run;
  if (!policy.is_on() || !(policy.hold || is_news)) return;
  out.push_back({.code = code::kPatchingStopped,
                 .message = policy.hold ? policy.hold->message
                                        : fmt::format("{}: {}", headline_of(*last), last->message),
                 .advice = step_before_resume(policy),
                 .by_hand = true});
}

}  // namespace clusterctl::health
