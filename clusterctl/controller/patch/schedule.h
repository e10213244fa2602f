// The schedule opens the windows of the patch policy, and reports those that were missed.
// The scheduler's thread calls it, without an Edit. Only its pace is not in the store.
#pragma once

#include <memory>

#include "base/clock.h"
#include "controller/state/edit.h"

namespace clusterctl::controller {

class Health;
struct Assessment;

class PatchSchedule {
 public:
  PatchSchedule(Core& core, const Health& health);

  void step();

 private:
  std::shared_ptr<const Assessment> settled_health(Time now) const;

  Core& core_;
  const Health& health_;
  const Time started_;
  // The last step that changed nothing has seen this policy, at this time.
  std::shared_ptr<const fleet::PatchPolicy> idle_with_;
  Time idle_at_{};
};

// Makes a restored controller wait for a person, since it may be a drill beside the real one.
void hold_patches_after_restore(Edit& edit);

}  // namespace clusterctl::controller
