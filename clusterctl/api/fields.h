// Reduces answers to the fields that the query parameter `fields` names.
// A field is a dotted path. Arrays are transparent, and `*` matches every key. Immutable; any
// thread.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "api/http_types.h"

namespace clusterctl::api {

class FieldSelection {
 public:
  using Path = std::vector<std::string>;

  // Reads the selection for the entries of the answer's member `list`, or for the whole answer if
  // that is empty. The first key of each path must be one that openapi.json gives for the route.
  static Result<FieldSelection> read(const Request& request, const std::string& list = "");

  // Returns the parameter as it was given, or "" if everything is selected.
  const std::string& text() const { return text_; }
  bool wants(std::string_view key) const;
  Json apply(Json value) const;

 private:
  std::string text_;
  std::vector<Path> paths_;
};

// Reduces the response for one object to the requested fields.
Result<Response> with_fields(const Request& request, Response whole);
// Returns the response for a page of a list, with the requested fields of each entry of page[list].
Result<Response> list_answer(const Request& request, Result<Json> page, const std::string& list);
// Works like list_answer() for a short list that was built in full; see http::page_of().
Result<Response> paged_answer(const Request& request, Json whole, const std::string& list,
                              bool sorted, const std::string& name = "name");

}  // namespace clusterctl::api
