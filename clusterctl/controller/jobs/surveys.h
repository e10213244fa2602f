// Looks at nodes while a request is planned, so that its plan can name what would be lost.
// A survey is one read-only run of survey.yml. It is no job: it waits for no lock, stores nothing
// and leaves no files. Any thread may call, but not with an Edit, since a survey takes seconds.
#pragma once

#include <optional>

#include "base/error.h"
#include "plan/apply/difference.h"
#include "plan/rules/losses.h"

namespace clusterctl::controller {

class Core;

// Returns nullopt unless the request has `look` set and can be planned.
std::optional<plan::Survey> survey_for(Core& core, const plan::Request& request);

// Surveys for the request of a job, whose secrets are references.
std::optional<plan::Survey> survey_for_stored(Core& core, plan::Request request);

// Adds what the daemon's last look has found, on which a plan falls back.
void add_last_look(const Core& core, const fleet::Looked& looked, plan::Survey& survey);

// Refuses an upgrade without `look` if nodes whose recorded lists lack the version confirm that.
Status check_version_offered(Core& core, const plan::Request& request);

// Returns a warning for each file of the site that the work needs and Ansible cannot load.
std::vector<Problem> unloadable_site_steps(const Core& core, const plan::Plan& plan);
std::vector<Problem> unloadable_site_steps(const Core& core, const plan::Request& request);

// Applies plan::foresee to all steps, after one survey for all of them if `look` is set.
Status foresee_steps(Core& core, bool look, plan::Difference& difference);

}  // namespace clusterctl::controller
