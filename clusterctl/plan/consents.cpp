#include "plan/consents.h"

#include <set>

#include "plan/request_fields.h"
#include "plan/request_rules.h"

namespace clusterctl::plan {

std::vector<std::string> consent_names() {
  std::vector<std::string> out;
  for (const RequestField& field : request_fields()) {
    if (kConsents.has(field.member)) out.emplace_back(field.name);
  }
  return out;
}

Result<Json> parse_consents(const Json& body) {
  fleet::Problems problems;
  Request read;
  Json out = Json::object();
  for (const RequestField& field : request_fields()) {
    if (!kConsents.has(field.member)) continue;
    read_field(problems, body, field, read);
    if (is_given(field, read)) out[field.name] = body.value(field.name, Json());
  }
  if (!problems.empty()) return problems.refuse("nothing is done");
  return out;
}

Result<std::string> parse_confirmation(const Json& body) {
  fleet::Problems problems;
  Request request;
  read_field(problems, body, *request_field_named("confirmation"), request);
  if (!problems.empty()) return problems.refuse("nothing is done");
  return request.confirmation;
}

Status add_consents(const Json& consents, Request& request) {
  if (consents.empty()) return {};  // The rules for new requests do not apply to a stored one.
  fleet::Problems problems;
  std::set<std::string> left(request.leave_data.begin(), request.leave_data.end());
  for (const RequestField& field : request_fields()) {
    if (consents.contains(field.name)) read_field(problems, consents, field, request);
  }
  left.insert(request.leave_data.begin(), request.leave_data.end());
  request.leave_data.assign(left.begin(), left.end());
  check_request_rules(problems, request);
  if (!problems.empty()) return problems.refuse("nothing is done");
  return {};
}

}  // namespace clusterctl::plan
