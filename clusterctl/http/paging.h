// Cursor-based pagination for lists.
// `limit` caps the size of a page. If there is more, the response has `next`, which the client
// passes as `after`. A cursor is a position in the list's order, not a count, so no entry is
// repeated or skipped when the list changes between requests. Pure; any thread.
#pragma once

#include <string>
#include <vector>

#include "http/message.h"

namespace clusterctl::http {

struct Page {
  size_t limit = 0;
  std::string after;  // empty: from the beginning
};

// Returns `others` plus "limit", "after" and "fields", as the query parameters of a route.
std::vector<std::string> paged(std::vector<std::string> others = {});

Result<Page> read_page(const Request& request, int64_t fallback, int64_t max);
// Works like read_page(), and also checks that `after` is an id.
Result<Page> read_page_by_id(const Request& request, int64_t fallback, int64_t max);
// Parses `after` as a positive number. Returns 0 if it is empty.
Result<uint64_t> number_cursor(const Page& page);

// Returns one page of answer[key], a short list that was built in full. The field `name` identifies
// a row. If the list is `sorted` by it, the row that `after` names need not exist any more.
Result<Json> page_of(const Request& request, Json answer, const std::string& key, bool sorted,
                     const std::string& name = "name");

}  // namespace clusterctl::http
