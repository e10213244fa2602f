// Moves records from one store to another. Any thread; nobody else may commit meanwhile.
#pragma once

#include <vector>

#include "store/store.h"

namespace clusterctl::store {

// Leaves exactly these records in `to`, with revisions of its own, and reads them back to compare.
// It takes many commits. After a failure `to` holds a mixture, which another call repairs.
Status replace_records(Store& to, const std::vector<Record>& records);

}  // namespace clusterctl::store
