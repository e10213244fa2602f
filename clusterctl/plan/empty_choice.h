// Refuses an empty value where leaving the field out would choose more nodes.
// Such a value usually comes from a variable that a script has not set. Pure; any thread.
#pragma once

#include <string_view>

#include "plan/plan.h"

namespace clusterctl::plan {

// Returns true if the text has nothing but white space and commas.
bool is_blank_choice(std::string_view text);

// Returns true if the object has this field, and it is null or blank.
bool has_empty_field(const Json& object, std::string_view key);

// Refuses the condition "key!=", which keeps out no node that has a value.
Status check_excluded_values(std::string_view selector);

// Checks the body from which `request` was read. Beside names, an empty field widens nothing, so it
// counts as omitted: many clients always send every field.
Status check_choice_of_job(const Json& body, const Request& request);

}  // namespace clusterctl::plan
