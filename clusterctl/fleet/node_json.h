// Converts node records to and from JSON, for the API and the store.
// The stored form adds "v" and internal fields. Client input is validated here, and all problems
// are reported at once. Pure; any thread.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"
#include "base/json.h"
#include "fleet/node.h"
#include "fleet/words.h"

namespace clusterctl {
class JsonFields;
}

namespace clusterctl::fleet {

// `role` comes from the catalog: "manager", "worker", or "" if the node has no group.
Json to_json(const Node& node, std::string_view role);
Json to_json(const NodeSpec& spec);

// Other records hold these parts of a node too (base/json_fields.h).
void convert(JsonFields& f, NodeSpec& spec);
void convert(JsonFields& f, Availability& availability);
void convert(JsonFields& f, ScannedMachine& machine);

// node_from_json reads back every field that to_store writes. For a bad record it fails with
// kInternal "damaged" and names the field.
Json to_store(const Node& node);
Result<Node> node_from_json(const Json& record);

// Parses a client's `spec`. It refuses unknown keys and suggests the nearest known one. Absent
// fields get their defaults, and capabilities are sorted and deduplicated.
Result<NodeSpec> parse_spec(const Json& spec);

// Body of POST /v1/nodes: {"name", "spec"}.
struct NewNode {
  std::string name;
  NodeSpec spec;
};
Result<NewNode> parse_new_node(const Json& body);

// Body of PATCH /v1/nodes/{n}: a JSON merge patch {"spec": {…}}. A variable whose value is a secret
// reference is replaced whole.
struct SpecPatch {
  NodeSpec spec;                       // after the patch
  std::vector<std::string> changed;    // fields of spec whose value differs, sorted
  std::vector<std::string> needs_job;  // changed fields that need a job on a commissioned node
};
Result<SpecPatch> apply_spec_patch(const Node& node, const Json& body);

// Fails with kConflict "needs_job" if any field needs one. Each problem names the command to run.
Status check_patch(const Node& node, const SpecPatch& patch);

}  // namespace clusterctl::fleet
