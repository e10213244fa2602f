#include "api/fields.h"

#include <algorithm>
#include <format>
#include <span>

#include "api/openapi.h"
#include "base/strings.h"
#include "http/paging.h"

namespace clusterctl::api {
namespace {

constexpr size_t kMaxFieldPaths = 100;

using PathRests = std::vector<std::span<const std::string>>;

// Removes what no path leads to. Returns false if the paths cannot be followed into the value.
bool keep_paths(Json& value, const PathRests& paths) {
  if (paths.empty()) return false;
  if (value.is_null() || std::ranges::any_of(paths, [](auto path) { return path.empty(); }))
    return true;
  if (!value.is_structured()) return false;
  PathRests below;
  for (auto it = value.begin(); it != value.end();) {
    below.clear();
    for (const auto path : paths) {
      if (value.is_array()) {
        below.push_back(path);
      } else if (path[0] == "*" || path[0] == it.key()) {
        below.push_back(path.subspan(1));
      }
    }
    it = keep_paths(*it, below) ? std::next(it) : value.erase(it);
  }
  return true;
}

std::unexpected<Error> bad_fields(const std::string& why, std::string hint) {
  return fail(Code::kInvalid, "bad_query", "\"fields\" " + why, std::move(hint));
}

}  // namespace

Result<FieldSelection> FieldSelection::read(const Request& request, const std::string& list) {
  FieldSelection out;
  if (!request.query.contains("fields")) return out;
  out.text_ = request.query_string("fields");
  const auto known = described_fields(request.route, list);
  for (const std::string& field : split(out.text_, ',')) {
    Path path = split(field, '.');
    const std::string shown = truncate_utf8(one_line(field), 80);
    if (field.empty() || contains(path, "") || one_line(field).contains(' '))
      return bad_fields(std::format("has a malformed path: \"{}\"", shown),
                        "write it like name,status.lifecycle");
    if (path[0] != "*" && !contains(known, path[0]))
      return bad_fields(std::format("names an unknown field: \"{}\"", shown),
                        "known: " + join(known, ", "));
    out.paths_.push_back(std::move(path));
  }
  if (out.paths_.empty() || out.paths_.size() > kMaxFieldPaths)
    return bad_fields(std::format("must have 1 to {} paths", kMaxFieldPaths),
                      "omit it to get all fields");
  return out;
}

bool FieldSelection::wants(std::string_view key) const {
  return paths_.empty() || std::ranges::any_of(paths_, [&](const Path& path) {
           return path[0] == "*" || path[0] == key;
         });
}

Json FieldSelection::apply(Json value) const {
  if (!paths_.empty()) keep_paths(value, PathRests(paths_.begin(), paths_.end()));
  return value;
}

Result<Response> with_fields(const Request& request, Response whole) {
  const auto fields = FieldSelection::read(request);
  if (!fields) return fail(fields.error());
  if (fields->text().empty()) return whole;
  Response out =
      Response::json(fields->apply(Json::parse(whole.shared ? *whole.shared : whole.body)));
  out.headers = std::move(whole.headers);
  return out;
}

Result<Response> list_answer(const Request& request, Result<Json> page, const std::string& list) {
  if (!page) return fail(page.error());
  const auto fields = FieldSelection::read(request, list);
  if (!fields) return fail(fields.error());
  Json& entries = (*page)[list];
  entries = fields->apply(std::move(entries));
  return Response::json(*page);
}

Result<Response> paged_answer(const Request& request, Json whole, const std::string& list,
                              bool sorted, const std::string& name) {
  return list_answer(request, http::page_of(request, std::move(whole), list, sorted, name), list);
}

}  // namespace clusterctl::api
