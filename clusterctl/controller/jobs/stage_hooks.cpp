#include "controller/jobs/stage_hooks.h"

#include <algorithm>
#include <vector>

namespace clusterctl::controller {

const StageHook& hook_of(std::string_view stage) {
  static constexpr StageHook kNoHook{};
  static const std::vector<StageHook> kHooks{};
  const auto it = std::ranges::find(kHooks, stage, &StageHook::stage);
  return it == kHooks.end() ? kNoHook : *it;
}

}  // namespace clusterctl::controller
