// Checks that a request's kind takes each of its fields, and the rules between those fields.
// Internal to this room; pure.
#pragma once

#include <string>
#include <string_view>

#include "fleet/problems.h"
#include "plan/plan.h"

namespace clusterctl::plan {

void check_request_rules(fleet::Problems& problems, const Request& request);

// These return the refusals that several rules share.
Status not_for_kind(const Request& request, std::string_view field, std::string_view hint);
Status not_together(std::string_view field, std::string_view other, std::string hint);

// Each of these rules stands in the file of the kind that it concerns, and has a row in kRules of
// request_rules.cpp. It is called for the requests of all kinds.
Status check_keep_or_wipe(const Request& request);          // membership/commission.cpp
Status check_wipe_of_leaving(const Request& request);       // membership/decommission.cpp
Status check_data_of_leaving(const Request& request);       // membership/decommission.cpp
Status check_cut_power(const Request& request);             // membership/decommission.cpp
Status check_powered_off(const Request& request);           // membership/decommission.cpp
Status check_new_capabilities(const Request& request);      // membership/reassign.cpp
Status check_services_of_reassign(const Request& request);  // membership/reassign.cpp
Status check_replace_form(const Request& request);          // membership/replace.cpp
Status check_end_of_maintenance(const Request& request);    // maintenance/enter_exit.cpp
Status check_patch_of_services(const Request& request);     // maintenance/patch.cpp
Status check_move_form(const Request& request);             // maintenance/workload_move.cpp
Status check_pin_form(const Request& request);              // maintenance/workload_pin.cpp
Status check_restore_form(const Request& request);
Status check_volumes_alone(const Request& request);  // backup/volumes.cpp
Status check_upgrade_form(const Request& request);   // update/service_upgrade.cpp

}  // namespace clusterctl::plan
