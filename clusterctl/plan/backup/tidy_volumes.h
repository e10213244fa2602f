// Plans the jobs that check or remove backups of volumes, or remove an old copy on a node.
// Pure; any thread.
#pragma once

#include "plan/context.h"

namespace clusterctl::plan {

inline constexpr const char* kVolumeCheckKind = "volume-check";
inline constexpr const char* kCheckVolumesStage = "check-volumes";
inline constexpr const char* kRemoveVolumesStage = "remove-volumes";
inline constexpr const char* kRemoveCopyStage = "remove-copy";

// Without a backup or a service, the job only lists the backups anew.
Result<Plan> plan_volume_check(const Context& context);
// An old copy has the id NODE:NAME.
Result<Plan> plan_volume_removal(const Context& context);

}  // namespace clusterctl::plan
