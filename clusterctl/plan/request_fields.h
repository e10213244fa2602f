// The table of the fields of a job request. The rows are in request_fields.cpp.
// Parsing, checking, writing and loading a request all read it. Pure; any thread.
//
// A field's default is the initial value of its member in Request. A flag or a text needs only
// `name` and `member`. CONTRIBUTING.md lists the steps outside this table.
#pragma once

#include <span>
#include <string_view>

#include "fleet/problems.h"
#include "plan/kinds.h"

namespace clusterctl::plan {

// Says when to_json() writes a field.
enum class Written { kUnlessDefault, kAlways, kIfKindTakesIt, kNever };

// One row of the table. A row must list its columns in this order.
struct RequestField {
  // The name in JSON. It is stored, so it must never change.
  const char* name = "";
  Field member = {};
  // Checks the value in `body`, where it may be absent, and sets the member. If this is null, the
  // member is a flag or a text that may have any value.
  void (*read)(fleet::Problems&, const Json& body, const RequestField&, Request&) = nullptr;
  // Every kind accepts the field. Otherwise only the kinds that have it in Kind::takes do.
  bool every_kind = false;
  // The hint when another kind refuses the field. The default lists the kinds that take it.
  std::string_view hint = {};
  // Replaces that refusal, where it depends on the request.
  Status (*refuse)(const Request&) = nullptr;
  // The field chooses the nodes, so an empty value is refused with "no_nodes" (empty_choice.h).
  bool chooses_nodes = false;
  // The field narrows the work in another way, so an empty value is refused with this code.
  std::string_view empty_code = {};
  Written written = Written::kUnlessDefault;
  // A stored value must pass `read` too. Set this only if `read` accepts what any release stored.
  bool rereads_stored = false;
};

// Returns all rows in table order, in which a refusal lists their problems.
std::span<const RequestField> request_fields();
// Returns null if there is no such field.
const RequestField* request_field_named(std::string_view name);

// Sets the field's member from `body`, or reports what is wrong with its value.
void read_field(fleet::Problems& problems, const Json& body, const RequestField& field,
                Request& request);
// Returns true if the field differs from its default.
bool is_given(const RequestField& field, const Request& request);

}  // namespace clusterctl::plan
