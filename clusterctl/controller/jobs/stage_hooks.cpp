#include "controller/jobs/stage_hooks.h"

#include <algorithm>
#include <vector>

#include "controller/backups/backup_hooks.h"
#include "controller/jobs/assessments.h"

namespace clusterctl::controller {

const StageHook& hook_of(std::string_view stage) {
  static constexpr StageHook kNoHook{};
  static const std::vector<StageHook> kHooks{
      {plan::stage_name::kBackup, prepare_backup_folder, pack_backup_folder},
      {plan::stage_name::kOfflineBackup, prepare_backup_folder, pack_backup_folder},
      {"save", prepare_backup_folder, pack_backup_folder},
      {"restore", unpack_backup_folder, nullptr},

      {plan::kAssessStage, nullptr, judge_assessment},
  };
  const auto it = std::ranges::find(kHooks, stage, &StageHook::stage);
  return it == kHooks.end() ? kNoHook : *it;
}

}  // namespace clusterctl::controller
