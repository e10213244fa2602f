// Shows what `discover` has found and would change, and asks which machines it may use.
// Single-threaded.
#pragma once

#include <string>
#include <vector>

#include "cli/commands/discover/first_contact.h"
#include "cli/commands/discover/survey.h"

namespace clusterctl::cli {

// Returns the account as which the controller is to log in.
std::string controller_account(const Prospect& prospect, const FirstContact& wish);

// Lists the offered machines with numbers and fingerprints, then the known and the silent ones.
std::string survey_text(const std::vector<Prospect>& all, const FirstContact& wish);
// Says what a confirmation changes on the offered machines.
std::string changes_text(const std::vector<const Prospect*>& offered, const FirstContact& wish,
                         const OwnAccess& access);

// Returns the machines that the caller chooses in the terminal, which may be none.
std::vector<const Prospect*> ask_which(Terminal& terminal,
                                       const std::vector<const Prospect*>& offered);

}  // namespace clusterctl::cli
