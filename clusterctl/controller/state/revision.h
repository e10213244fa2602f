// Revisions number every change to the desired state, that is, to node specs and globals.
// Each is stored with the values it replaced, so that an earlier state can be restored. The
// functions are pure.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/clock.h"
#include "fleet/snapshot.h"

namespace clusterctl {
class JsonFields;
}

namespace clusterctl::controller {

struct Change;

// Limits on the number of revisions and of node records in them. The newest is always kept.
inline constexpr size_t kKeptRevisions = 200;
inline constexpr size_t kKeptRevisionNodes = 20000;

// The summary of a revision. The replaced values are kept only in the store.
struct Revision {
  uint64_t number = 0;
  Time time{};
  std::string by;    // the author: "uid:0", "token"; empty for the controller itself
  std::string what;  // one line
  std::vector<std::string> added, changed, removed;  // names of nodes, sorted
  std::vector<std::string> globals;                  // names of variables, sorted
  size_t nodes() const { return added.size() + changed.size() + removed.size(); }
};
Json to_json(const Revision& revision);
void convert(JsonFields& f, Revision& revision);

// A node as it was before a revision. Each is one record in the store.
struct PreviousNode {
  std::string name;
  Json spec;  // null: there was no such node
};
void convert(JsonFields& f, PreviousNode& node);

struct RevisionRecord {
  Revision revision;
  std::map<std::string, PreviousNode> nodes;  // by id
  std::optional<Json> globals;
};

// Returns the revision for a change, or nullopt if the desired state stays the same. A host key
// that the controller learned by itself does not count.
std::optional<RevisionRecord> revision_of(const fleet::Snapshot& now, const Change& change);

// Store keys: revisions/<20 digits>, and below it /<node id> and /globals.
inline constexpr std::string_view kRevisionPrefix = "revisions/";
std::string revision_key(uint64_t number);

}  // namespace clusterctl::controller
