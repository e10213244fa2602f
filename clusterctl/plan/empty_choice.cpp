#include "plan/empty_choice.h"

#include <format>

#include "base/strings.h"
#include "fleet/input_checks.h"
#include "plan/request_fields.h"

namespace clusterctl::plan {

bool is_blank_choice(std::string_view text) {
  return text.find_first_not_of(", \t\r\n") == std::string_view::npos;
}

bool has_empty_field(const Json& object, std::string_view key) {
  const auto value = object.find(key);
  if (value == object.end()) return false;
  return value->is_string() ? is_blank_choice(value->get_ref<const std::string&>())
                            : value->is_null();
}

Status check_excluded_values(std::string_view selector) {
  for (const std::string& piece : split(selector, ',')) {
    const std::string term = trim(piece);
    if (!term.ends_with('=') || term.find('=') + 1 != term.size()) continue;
    if (!trim(term.substr(0, term.size() - 1)).ends_with('!')) continue;
    return fail(Code::kInvalid, "bad_selector",
                std::format("the condition {} has no value", fleet::shown(term)),
                "give the value to exclude, or write !key for the nodes without that label");
  }
  return {};
}

Status check_choice_of_job(const Json& body, const Request& request) {
  if (!request.nodes.empty() || !request.from.empty()) return {};
  const Kind& kind = kind_of(request.kind);
  const bool chooses_nodes = kind.targets == Targets::kNodes && !kind.takes.has(&Request::adoption);
  for (const RequestField& field : request_fields()) {
    const bool narrows = field.chooses_nodes
                             ? chooses_nodes
                             : !field.empty_code.empty() && kind.takes.has(field.member);
    if (!narrows || !has_empty_field(body, field.name)) continue;
    return fail(Code::kInvalid, std::string(field.chooses_nodes ? "no_nodes" : field.empty_code),
                std::format("\"{}\" is empty", field.name),
                "give it a value; is a variable unset?");
  }
  return check_excluded_values(request.selector);
}

}  // namespace clusterctl::plan
