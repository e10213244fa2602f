// The records of the store: how they are read when the daemon starts, and what a change puts there.
// Pure; any thread.
#pragma once

#include <vector>

#include "controller/change.h"
#include "controller/journal.h"
#include "store/store.h"

namespace clusterctl::controller {

struct Stored {
  State state;
  std::vector<Event> events;  // oldest first
  KeyChanges keys;
};
// `own_host` stands in every snapshot and is not stored. Damage is an Error.
Result<Stored> read_records(const std::vector<store::Record>& records, fleet::OwnHost own_host);

// Everything of the change but what is numbered when it is committed: history, revision, events.
void put_records(const Change& change, Batch& batch);

}  // namespace clusterctl::controller
