// Lists the stored fields of the parts of a plan that a job's record holds. Pure; any thread.
#pragma once

#include "base/json_fields.h"
#include "plan/plan.h"

namespace clusterctl::plan {

void convert(JsonFields& f, Stage& stage);
void convert(JsonFields& f, SpecChange& change);

}  // namespace clusterctl::plan
