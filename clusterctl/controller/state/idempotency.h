// Idempotency keys: a request repeated with the same key returns what the first one created.
// A key is stored in the commit that creates the object, so it survives a broken connection and a
// restart. Keys and requests are stored as digests. Refused requests are not remembered. KeyTable
// needs the controller's lock.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "base/clock.h"
#include "base/error.h"
#include "base/json.h"

namespace clusterctl {
class JsonFields;
}

namespace clusterctl::controller {

// A caller's key and its outcome.
struct Idempotency {
  std::string key;        // empty: none was given
  bool repeated = false;  // output: the request had already been carried out
};

struct KeyRecord {
  std::string request;  // digest
  std::string made;     // id of the created object
  Time used{};
};
void convert(JsonFields& f, KeyRecord& record);

// Returns a digest of the route and the body. The order of the body's keys does not matter.
std::string request_digest(std::string_view route, const Json& body);

// Returns the error for a key whose object no longer exists.
std::unexpected<Error> created_object_gone(std::string_view made);

// Changes to the table, by digest of the key; nullopt removes a key.
using KeyChanges = std::map<std::string, std::optional<KeyRecord>>;

class KeyTable {
 public:
  static constexpr std::chrono::hours kKept{24};
  static constexpr size_t kMax = 10'000;  // the oldest keys are dropped beyond this

  // Returns the id of the object that the key created, or nullopt if the key is unknown or has
  // expired. Fails with kConflict "idempotency_key" if it was used for a different request.
  Result<std::optional<std::string>> find(const std::string& key, const std::string& request,
                                          Time now) const;
  // Adds the key to `out` unless it is empty, and removes a few expired or surplus keys.
  void remember(const std::string& key, KeyRecord record, KeyChanges& out) const;
  void apply(const KeyChanges& changes);
  size_t size() const { return keys_.size(); }

 private:
  std::map<std::string, KeyRecord> keys_;
  std::set<std::pair<Time, std::string>> by_age_;
};

}  // namespace clusterctl::controller
