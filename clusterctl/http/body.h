// Helpers for JSON request bodies and for the ETag, If-Match and Idempotency-Key headers.
// Pure; any thread.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "http/message.h"

namespace clusterctl::http {

// Parses the body as a JSON object. Fails with kMediaType unless Content-Type is application/json.
// A missing or blank body fails with kInvalid `no_body`, or gives {} if `blank_is_empty` is set.
Result<Json> json_body(const Request& request, bool blank_is_empty = false);
// Fails with kInvalid `unexpected_body` unless the body is blank.
Status no_body(const Request& request);

// Returns the version in double quotes, for the ETag header.
std::string etag(int64_t version);
// Returns the versions that If-Match allows, or nullopt if the header is missing or `*`. Fails with
// kInvalid if it is malformed.
Result<std::optional<std::vector<int64_t>>> if_match(const Request& request);

// Returns the Idempotency-Key, or nullopt if there is none. Fails with kInvalid unless it is 1 to
// 128 printable ASCII characters without spaces.
Result<std::optional<std::string>> idempotency_key(const Request& request);
// Marks the response as a replay of an earlier request if `repeated` is true.
Response replayed(bool repeated, Response response);

}  // namespace clusterctl::http
