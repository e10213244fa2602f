// Replaces the plain names in a request (base/plain_names.h) with those that records have.
// A name that the operator's catalog, roles or records already use keeps its own meaning.
// It only reads what it is given; any thread.
#pragma once

#include <string>

#include "base/json.h"
#include "catalog/catalog.h"
#include "controller/vars/variable_types.h"
#include "fleet/snapshot.h"

namespace clusterctl::controller {

// An object lives for one request, and must not outlive its arguments.
class StoredNames {
 public:
  StoredNames(const catalog::Catalog& catalog, const VariableTypes& types,
              const fleet::Snapshot& fleet)
      : catalog_(catalog), types_(types), fleet_(fleet) {}

  std::string host_group(const std::string& name) const;
  std::string capability(const std::string& name) const;
  Json variables(Json vars) const;
  // Reads "host_group", "capabilities" and "vars", also below "spec" and "requested". What has the
  // wrong type stays, for the parser to refuse.
  Json request(Json body) const;

 private:
  bool is_own_capability(const std::string& name) const;
  bool is_own_variable(const std::string& name) const;
  void replace_in(Json& object) const;

  const catalog::Catalog& catalog_;
  const VariableTypes& types_;
  const fleet::Snapshot& fleet_;
};

}  // namespace clusterctl::controller
