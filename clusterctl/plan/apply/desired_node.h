// Combines a node's record with its entry in a document or an import.
// Pure; any thread.
#pragma once

#include <vector>

#include "plan/apply/difference.h"

namespace clusterctl::plan {

// Returns the node's spec with the entry applied.
Result<fleet::NodeSpec> merged_spec(const fleet::Node& node, const DesiredNode& wanted,
                                    Reading reading);

// Records the listed identity of a machine that has not been examined yet, and returns what
// changed. What a machine has told about itself is never replaced: another serial or UUID fails
// with kConflict "other_machine", and other MAC addresses draw a warning.
Result<std::vector<FieldChange>> take_listed_identity(fleet::Node& node,
                                                      const fleet::Identity& listed,
                                                      std::vector<Problem>& warnings);

}  // namespace clusterctl::plan
