// Batch checks that all back ends share, so that their limits are the same. Pure; any thread.
#pragma once

#include <vector>

#include "store/store.h"

namespace clusterctl::store {

// Fails with kTooLarge ("batch") if a limit is exceeded, and with kInvalid ("batch") for an empty
// or repeated key.
Status check_batch(const std::vector<Operation>& batch);

// Cuts the operations into batches within the limits, and keeps their order.
std::vector<std::vector<Operation>> cut_into_batches(std::vector<Operation> operations);

// Returns the Error for a revision mismatch. `found` is 0 if the key does not exist.
std::unexpected<Error> stale(const Operation& operation, uint64_t found);

// Returns the smallest text after all texts with this prefix, or "" if there is none.
std::string after_prefix(std::string_view prefix);

}  // namespace clusterctl::store
