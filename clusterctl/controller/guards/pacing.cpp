#include "controller/guards/pacing.h"

#include <algorithm>

namespace clusterctl::controller {
namespace {

// The next job of a script or a plan often begins within this time, and its own run does the work.
constexpr std::chrono::seconds kDelayOfRequest{2};
constexpr int kFreshLooks = 2, kLooksBeforeRepeat = 3, kMostDoublings = 6, kLastingFailures = 2;
constexpr size_t kMostDigests = 64;

}  // namespace

std::chrono::seconds GuardPacing::pause_after(int tries) const {
  return interval_ * kLooksBeforeRepeat * (1 << std::min(tries - 1, kMostDoublings));
}

void GuardPacing::take_look(const fleet::Workloads* workloads, Time now) {
  last_end_ = std::min(last_end_, now);  // The clock may have been set back.
  const bool fresh = workloads && workloads->observed > last_end_ &&
                     std::chrono::abs(now - workloads->observed) <= interval_ * kFreshLooks;
  seen_ = fresh ? workloads->guards : std::nullopt;
  if (!seen_) return;
  seen_at_ = workloads->observed;
  if (!seen_->due.empty()) return;
  tries_.clear();
  if (!seen_->needed || failures_ > 0) requested_.reset();
  failures_ = 0;
}

const fleet::GuardWork* GuardPacing::seen(Time since) const {
  return seen_ && seen_at_ >= since ? &*seen_ : nullptr;
}

void GuardPacing::request(look::Steady now) {
  requested_ = now + kDelayOfRequest;
}

GuardPacing::Due GuardPacing::due(look::Steady now) const {
  if (requested_ && *requested_ <= now) return Due::kAll;
  // The rest keeps a service that changes all the time from causing more logins than ufw allows.
  if (!seen_ || seen_->due.empty() || now < rested_) return Due::kNothing;
  if (const auto tried = tries_.find(seen_->due); tried != tries_.end() && now < tried->second.next)
    return Due::kNothing;
  return seen_->survey ? Due::kAll : Due::kLeading;
}

bool GuardPacing::is_settled(look::Steady now) const {
  return !requested_ && failures_ == 0 && (seen_ ? seen_->due.empty() : now < rested_);
}

void GuardPacing::begin_run(bool surveys, look::Steady now) {
  serves_request_ = surveys && requested_;
  if (surveys) requested_.reset();
  if (!seen_ || seen_->due.empty()) return;
  if (tries_.size() >= kMostDigests && !tries_.contains(seen_->due)) tries_.clear();
  Tries& tries = tries_[seen_->due];
  tries.next = now + pause_after(++tries.count);
}

void GuardPacing::end_run(const std::string& why_failed, look::Steady now, Time time) {
  seen_.reset();
  last_end_ = time;
  rested_ = now + interval_;
  if (why_failed.empty()) {
    failures_ = 0;
    return;
  }
  if (++failures_ == 1) failure_.since = time;
  failure_.why = why_failed;
  if (serves_request_ && !requested_) requested_ = now + pause_after(failures_);
}

void GuardPacing::clear() {
  requested_.reset();
  tries_.clear();
  failures_ = 0;
}

std::optional<fleet::GuardsFailure> GuardPacing::lasting_failure() const {
  return failures_ >= kLastingFailures ? std::optional(failure_) : std::nullopt;
}

}  // namespace clusterctl::controller
