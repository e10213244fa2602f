#include "controller/nodes/nodes.h"

#include <algorithm>
#include <format>

#include "api/fields.h"
#include "api/node_lists.h"
#include "api/node_search.h"
#include "api/resources.h"
#include "api/routes/node_actions.h"
#include "base/strings.h"
#include "controller/state/core.h"
#include "controller/vars/stored_names.h"
#include "controller/vars/unknown_words.h"
#include "fleet/failure_domain.h"
#include "fleet/node_json.h"
#include "fleet/selector.h"
#include "fleet/words.h"
#include "http/body.h"
#include "http/gzip.h"
#include "http/paging.h"
#include "http/problem.h"
#include "plan/capabilities.h"
#include "plan/empty_choice.h"
#include "plan/plan.h"
#include "plan/rules/variable_rules.h"

namespace clusterctl::api {
namespace {

using controller::Controller;

std::string role_of(const fleet::Node& node, const catalog::Catalog& catalog) {
  const auto role = plan::role_of(catalog, node);
  return role ? std::string(fleet::word(*role)) : "";
}

Json view(const fleet::Node& node, const catalog::Catalog& catalog) {
  Json out = fleet::to_json(node, role_of(node, catalog));
  if (const auto domain = fleet::failure_domain(node)) out["failure_domain"] = to_json(*domain);
  return out;
}

// Accepts an empty value or a word of the enum.
template <typename Enum>
Status known_word(const std::string& word, std::string_view what) {
  if (word.empty() || fleet::from_word<Enum>(word)) return {};
  return fail(Code::kInvalid, std::format("bad_{}", what),
              std::format("there is no {} \"{}\"", what, one_line(word)),
              "known: " + join(fleet::all_words<Enum>(), ", "));
}

// Beside names, an empty filter widens nothing.
Status check_node_filters(const Request& request) {
  if (request.query.contains("names")) return {};
  for (const char* name : {"lifecycle", "host_group", "presence", "capability", "selector"}) {
    if (auto ok = check_filter_has_value(request, name); !ok) return ok;
  }
  return plan::check_excluded_values(request.query_string("selector"));
}

// The filters of a list, read once.
struct Filter {
  bool any = false;  // at least one filter is set
  std::string lifecycle, host_group, presence, capability;
  fleet::Selector selector;

  static Result<Filter> read(const Request& request, const controller::Core& core) {
    const auto fleet = core.fleet();
    const controller::StoredNames stored(core.catalog(), core.variables().types, *fleet);
    Filter f;
    f.lifecycle = request.query_string("lifecycle");
    f.host_group = stored.host_group(request.query_string("host_group"));
    f.presence = request.query_string("presence");
    f.capability = stored.capability(request.query_string("capability"));
    if (auto ok = known_word<fleet::Lifecycle>(f.lifecycle, "lifecycle"); !ok)
      return fail(ok.error());
    if (auto ok = known_word<fleet::Presence>(f.presence, "presence"); !ok) return fail(ok.error());
    auto selector = fleet::Selector::parse(request.query_string("selector"));
    if (!selector) return fail(selector.error());
    if (auto ok = check_node_filters(request); !ok) return fail(ok.error());
    f.selector = std::move(*selector);
    f.any = !f.lifecycle.empty() || !f.host_group.empty() || !f.presence.empty() ||
            !f.capability.empty() || !request.query_string("selector").empty();
    return f;
  }

  bool matches(const fleet::Node& node, const catalog::Catalog& catalog) const {
    const auto& caps =
        node.status.applied ? node.status.applied->capabilities : node.spec.capabilities;
    return (lifecycle.empty() || fleet::word(node.status.lifecycle) == lifecycle) &&
           (presence.empty() || fleet::word(node.status.presence) == presence) &&
           (host_group.empty() || plan::placed_group(catalog, node.spec) == host_group) &&
           (capability.empty() || std::ranges::contains(caps, capability)) &&
           selector.matches(node.spec.labels);
  }
};

Result<Response> list(const Controller& c, NodeLists& lists, const Request& request) {
  if (request.query.contains("find")) {
    return found_nodes_answer(request, *c.core().fleet(), [&c](const fleet::Node& node) {
      return view(node, c.core().catalog());
    });
  }
  const auto filter = Filter::read(request, c.core());
  if (!filter) return fail(filter.error());
  const auto page = http::read_page(request, 10000, 10000);
  if (!page) return fail(page.error());
  const auto fields = FieldSelection::read(request, "nodes");
  if (!fields) return fail(fields.error());
  const auto texts = lists.texts(*fields);
  const auto fleet = c.core().fleet();
  std::vector<const fleet::Node*> nodes;
  if (request.query.contains("names")) {
    nodes = lists.named(fleet, split(request.query_string("names"), ',', true));
  } else if (!filter->any && page->after.empty() && fleet->nodes.size() <= page->limit) {
    Response whole = Response::json(texts->all(fleet));
    if (http::accepts_gzip(request.headers)) whole.gzipped = texts->gzipped(whole.shared);
    return whole;
  } else {
    for (const auto& [id, node] : fleet->nodes) nodes.push_back(&node);
  }
  std::erase_if(nodes, [&](const fleet::Node* node) {
    return node->name <= page->after || !filter->matches(*node, c.core().catalog());
  });
  std::sort(nodes.begin(), nodes.end(),
            [](const fleet::Node* a, const fleet::Node* b) { return a->name < b->name; });
  std::string next;
  if (nodes.size() > page->limit) {
    nodes.resize(page->limit);
    next = nodes.back()->name;
  }
  return Response::json(texts->list(*fleet, nodes, next));
}

// Returns warnings about the rules that the new variables of `node` break.
std::vector<Problem> broken_by(const fleet::Node& node, const fleet::Snapshot& before,
                               const Controller& c) {
  const auto old = before.nodes.find(node.id);
  if (old == before.nodes.end() || !plan::serves(node) || old->second.spec.vars == node.spec.vars)
    return {};
  fleet::Snapshot after = before;
  after.nodes.put(node.id, node);
  return plan::newly_broken_rules(before, after, c.core().catalog());
}

// Returns the created or changed node, with warnings about the variables that `body` set.
Response changed_answer(const fleet::Node& node, const Controller& c, const Json& body, int status,
                        std::vector<Problem> warnings = {}) {
  const Json spec = get_object(body, "spec").value_or(Json::object());
  const Json vars = get_object(spec, "vars").value_or(Json::object());
  for (Problem& warning : controller::unknown_variables(vars, c.core().variables().known))
    warnings.push_back(std::move(warning));
  Json out = view(node, c.core().catalog());
  if (!warnings.empty()) out["warnings"] = http::warnings_json(warnings);
  return Response::json(out, status)
      .with("ETag", http::etag(static_cast<int64_t>(node.resource_version)));
}

}  // namespace

Response node_answer(const fleet::Node& node, const Controller& c) {
  return Response::json(view(node, c.core().catalog()))
      .with("ETag", http::etag(static_cast<int64_t>(node.resource_version)));
}

void add_node_routes(Router& router, Controller& c) {
  const auto lists = std::make_shared<NodeLists>(
      [&c](const fleet::Node& node) { return view(node, c.core().catalog()); });
  router.get(
      "/v1/nodes", Right::kRead, [&c, lists](const Request& r) { return list(c, *lists, r); },
      http::paged(
          {"lifecycle", "host_group", "presence", "capability", "selector", "names", "find"}));
  router.post_idempotent(
      "/v1/nodes", Right::kEditNodes, [&c](const Request& r) -> Result<Response> {
        auto body = http::json_body(r);
        if (!body) return fail(body.error());
        const auto key = http::idempotency_key(r);
        if (!key) return fail(key.error());
        controller::Idempotency idempotency{key->value_or("")};
        auto node = c.nodes().add(*body, caller_of(r), &idempotency);
        if (!node) return fail(node.error());
        return http::replayed(
            idempotency.repeated,
            changed_answer(*node, c, *body, 201).with("Location", "/v1/nodes/" + node->id));
      });
  router.get("/v1/nodes/{n}", Right::kRead,
             [&c](const Request& r) -> Result<Response> {
               const auto fleet = c.core().fleet();
               const auto node = fleet->find(r.param("n"));
               if (!node) return fail(node.error());
               return with_fields(r, node_answer(**node, c));
             },
             {"fields"});
  router.patch("/v1/nodes/{n}", Right::kEditNodes, [&c](const Request& r) -> Result<Response> {
    auto body = http::json_body(r);
    if (!body) return fail(body.error());
    const auto versions = http::if_match(r);
    if (!versions) return fail(versions.error());
    const auto before = c.core().fleet();
    auto node = c.nodes().patch(r.param("n"), *body, *versions, caller_of(r));
    if (!node) return fail(node.error());
    return changed_answer(*node, c, *body, 200, broken_by(*node, *before, c));
  });
  router.del("/v1/nodes/{n}", Right::kRemoveNodes, [&c](const Request& r) -> Result<Response> {
    if (auto ok = http::no_body(r); !ok) return fail(ok.error());
    const auto versions = http::if_match(r);
    if (!versions) return fail(versions.error());
    if (auto done = c.nodes().remove(r.param("n"), *versions, caller_of(r)); !done)
      return fail(done.error());
    return Response::no_content();
  });
  add_node_action_routes(router, c);
}

}  // namespace clusterctl::api
