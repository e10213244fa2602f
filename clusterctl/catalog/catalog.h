// The catalog of host groups, capabilities and services, which decides what runs on each node.
// It is read once from playbooks/catalog.yml and is immutable afterwards. Pure; any thread.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/error.h"
#include "base/files.h"
#include "base/json.h"
#include "catalog/engine_faults.h"
#include "catalog/service.h"
#include "fleet/node.h"
#include "fleet/placement/registry_capabilities.h"

namespace clusterctl::catalog {

struct HostGroup {
  std::string name;
  bool manager = false;
  std::vector<std::string> capabilities;  // the default when none are given
  Json vars = Json::object();             // group variables, which node variables override
};

class Catalog {
 public:
  // Refuses unknown keys, unknown names and `needs` that are not listed earlier. Errors name the
  // file and the entry, or file:line for invalid YAML.
  static Result<Catalog> read(const fs::path& file);
  static Result<Catalog> parse_text(std::string_view yaml, std::string_view what);
  // `order` lists the services in provisioning order, which a JSON object does not keep. If it is
  // empty, they are ordered by dependency and then by name.
  static Result<Catalog> parse(const Json& document, std::string_view what,
                               std::vector<std::string> order = {});

  const std::vector<Service>& services() const { return services_; }  // provisioning order
  const Service* service(std::string_view name) const;
  const HostGroup* host_group(std::string_view name) const;
  // Returns the names in file order (by name after parse()). Promote and demote default to the
  // first group with the desired role.
  const std::vector<std::string>& host_group_names() const { return group_names_; }
  const Json& defaults() const { return defaults_; }       // for unset `when` variables
  const std::string& version() const { return version_; }  // digest of the document
  // Returns the declared capabilities and those of the groups. A node may have others as well.
  const std::set<std::string>& capabilities() const { return capabilities_; }
  const fleet::RegistryCapabilities& registry() const { return registry_; }
  // Returns the allowed values of each restricted variable.
  const std::map<std::string, std::vector<std::string>>& choices() const { return choices_; }
  const std::vector<EngineFault>& engine_faults() const { return engine_faults_; }

  // Returns `given`, or the group's default capabilities if it is empty. The functions below expect
  // this result.
  std::vector<std::string> capabilities_for(std::string_view host_group,
                                            const std::vector<std::string>& given) const;
  // Returns manager if the group is a manager group and no capability belongs to the registry.
  fleet::Role role(std::string_view host_group, const std::vector<std::string>& capabilities) const;
  // Returns a node's services in provisioning order. `vars` are its effective variables. `role`
  // overrides the result of role().
  std::vector<std::string> services_for(std::string_view host_group,
                                        const std::vector<std::string>& capabilities,
                                        const Json& vars,
                                        std::optional<fleet::Role> role = std::nullopt) const;
  // Returns true if the service is one of those that services_for() returns.
  bool places(const Service& service, std::string_view host_group,
              const std::vector<std::string>& capabilities, const Json& vars,
              std::optional<fleet::Role> role = std::nullopt) const;
  // Returns the name of the service that holds the managers' virtual address, or "".
  std::string address_service() const;
  // Returns the services whose leader is shown as the cluster's. The first that has one counts.
  const std::vector<std::string>& leaders() const { return leaders_; }
  // Returns the names of the services that need a quorum, in provisioning order.
  std::vector<std::string> quorum_services() const;
  // Returns the services that are placed only by registry capabilities, in provisioning order.
  std::vector<const Service*> registry_services() const;
  // Returns the one of them that these variables select, or else the first, or nullptr.
  const Service* registry_for(const Json& vars) const;
  // Returns the dependencies of `service`: `needs` plus the entries of `needs_when` that apply.
  std::vector<std::string> needs_of(const Service& service, const Json& vars) const;
  // Returns the variables whose condition in the service's `when` is not met.
  std::vector<std::string> unmet(const Service& service, const Json& vars) const;

 private:
  friend class Reader;
  bool all_hold(const Conditions& conditions, const Json& vars) const;

  std::map<std::string, HostGroup> groups_;
  std::vector<std::string> group_names_;
  std::set<std::string> capabilities_;
  fleet::RegistryCapabilities registry_;
  std::map<std::string, std::vector<std::string>> choices_;
  std::vector<Service> services_;
  std::vector<std::string> leaders_;
  std::vector<EngineFault> engine_faults_;
  Json defaults_ = Json::object();
  std::string version_;
};

}  // namespace clusterctl::catalog
