// Converts the store's records into a State, and a Change into records.
// The functions are pure.
#pragma once

#include <vector>

#include "controller/state/change.h"
#include "controller/state/journal.h"
#include "store/store.h"

namespace clusterctl::controller {

struct Stored {
  State state;
  std::vector<Event> events;  // oldest first
  KeyChanges keys;
  // Damaged events, history entries and parts of the health record do not stop the daemon.
  std::vector<Error> left_out;
};
// Fails on any other damaged record, and names its key and the field.
// `own_host` is copied into the snapshot and is not stored.
Result<Stored> read_records(const std::vector<store::Record>& records, fleet::OwnHost own_host);

// The records `cluster` and `globals` may be absent only while no other record depends on them.
Status check_no_record_is_lost(const State& state);

// Adds the change's records, except history, revision and events, which the writer numbers.
void put_records(const State& before, const Change& change, Batch& batch);

}  // namespace clusterctl::controller
