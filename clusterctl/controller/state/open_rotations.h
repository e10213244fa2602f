// The records of unfinished rotations (plan/drift/key_rotations.h).
// One exists exactly as long as a node has the rotation's condition. Any thread.
#pragma once

#include <optional>
#include <string>

#include "controller/state/edit.h"
#include "plan/drift/key_rotations.h"

namespace clusterctl {
class JsonFields;
}

namespace clusterctl::controller {

struct OpenRotation {
  std::string order;  // the job that began it
  std::string from;   // a digest of what it replaces, so that a repeated run replaces it only once
};
void convert(JsonFields& f, OpenRotation& rotation);
std::optional<OpenRotation> open_rotation(const State& state, const plan::KeyRotation& rotation);

// Returns true if this job, or one that it resumes, has begun the unfinished rotation of its kind.
bool has_begun_rotation(const State& state, const job::Job& job);
// Adds the record of the job's rotation to the edit, and its condition to all nodes concerned.
void begin_rotation(Edit& edit, const job::Job& job, const std::string& from);

// Completes a change: nodes that come or go during a rotation get or lose its condition, and the
// rotation ends with the last one.
void follow_rotations(const State& before, const catalog::Catalog& catalog, Time now,
                      Change& change);

}  // namespace clusterctl::controller
