// Raises the controller's term, by which nodes tell the newer of two controllers (job/gate.h).
// The functions add the new term to an edit.
#pragma once

#include <cstdint>

#include "controller/state/edit.h"

namespace clusterctl::controller {

// Raises the term above `seen`, and above any that an older controller could have.
void raise_term_above_older(Edit& edit, uint64_t seen = 0);

// Raises the term if this start follows a restore or another leader.
void raise_term_at_start(Edit& edit);

}  // namespace clusterctl::controller
