// The fields of a request that a resume or a retry may add.
// The hints of failures name them. Pure; any thread.
#pragma once

#include <string>
#include <vector>

#include "plan/kinds.h"

namespace clusterctl::plan {

inline constexpr Fields kConsents{
    &Request::accept_downtime, &Request::leave_data,      &Request::change_services,
    &Request::deadline,        &Request::max_unavailable, &Request::move_data,
    &Request::copy_binds,      &Request::skip_backup,     &Request::allow_outage,
    &Request::force,           &Request::skip_boot_check};

std::vector<std::string> consent_names();

// Returns those fields of `body` that give a consent, or what is wrong with their values.
Result<Json> parse_consents(const Json& body);

// Returns the field "confirmation" of `body`, which is empty if it is absent.
Result<std::string> parse_confirmation(const Json& body);

// Adds the result of parse_consents() to a request. Fails with kInvalid if its kind lacks one.
Status add_consents(const Json& consents, Request& request);

}  // namespace clusterctl::plan
