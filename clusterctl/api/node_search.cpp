#include "api/node_search.h"

#include <format>
#include <set>

#include "api/fields.h"
#include "fleet/name_index.h"
#include "http/problem.h"
#include "plan/empty_choice.h"

namespace clusterctl::api {

Result<Response> found_nodes_answer(const Request& request, const fleet::Snapshot& fleet,
                                    const std::function<Json(const fleet::Node&)>& view) {
  for (const auto& [name, value] : request.query) {
    if (name == "find" || name == "fields") continue;
    return fail(Code::kInvalid, "bad_query",
                std::format("\"find\" and \"{}\" cannot be used together", name),
                "only \"fields\" goes with \"find\"");
  }
  const auto fields = FieldSelection::read(request, "nodes");
  if (!fields) return fail(fields.error());
  fleet::Problems unmatched;
  std::set<const fleet::Node*> seen;
  Json out{{"nodes", Json::array()}};
  for (const fleet::FoundNode& found :
       fleet::NameIndex(fleet).find_all({request.query_string("find")}, unmatched)) {
    if (seen.insert(found.node).second) out["nodes"].push_back(fields->apply(view(*found.node)));
  }
  out["unmatched"] = http::warnings_json(unmatched.list());
  return Response::json(out);
}

Status check_filter_has_value(const Request& request, const std::string& name) {
  if (!request.query.contains(name) || !plan::is_blank_choice(request.query_string(name)))
    return {};
  return fail(Code::kInvalid, "bad_query", std::format("the filter \"{}\" is empty", name),
              "give it a value, or leave it out");
}

Result<std::vector<const fleet::Node*>> nodes_of_filter(const Request& request,
                                                        const fleet::Snapshot& fleet) {
  if (auto ok = check_filter_has_value(request, "node"); !ok) return fail(ok.error());
  std::vector<const fleet::Node*> out;
  const std::string words = request.query_string("node");
  if (words.empty()) return out;
  fleet::Problems problems;
  for (const fleet::FoundNode& found : fleet::NameIndex(fleet).find_all({words}, problems))
    out.push_back(found.node);
  if (!problems.empty()) return problems.refuse("the filter is refused");
  return out;
}

}  // namespace clusterctl::api
