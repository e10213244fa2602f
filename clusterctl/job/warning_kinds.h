// Says what a job's warning means to somebody who reads the result. Pure; any thread.
#pragma once

#include <string_view>

namespace clusterctl::job {

// The gravest kind comes first.
enum class WarningKind {
  kHarm,        // Something is broken or left undone, even if the job has succeeded.
  kUnfinished,  // The same holds until another job continues this one.
  kAttention,   // A person should look at it. Codes without a row are of this kind.
  kNote,
  kDowntime,  // The job's downtimes say the same, unless an earlier release has run it.
  kWhileOut,  // It holds only while the nodes are out of service.
  kForecast   // It says what the job is going to do.
};

WarningKind kind_of_warning(std::string_view code);

}  // namespace clusterctl::job
