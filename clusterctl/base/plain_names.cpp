#include "base/plain_names.h"

#include "base/strings.h"

namespace clusterctl {
namespace {

struct NamePair {
  NameOf what;
  std::string_view plain, stored;
};
constexpr NamePair kNamePairs[] = {
    {NameOf::kHostGroup, "manager", "service-master"},
    {NameOf::kHostGroup, "worker", "service-worker"},
    {NameOf::kCapability, "registry", "dtr-controller"},
    {NameOf::kCapability, "registry-replica", "dtr-replica"},
    {NameOf::kVariable, "registry_storage", "dtr_storage"},
    {NameOf::kVariable, "registry_storage_settings", "dtr_storage_settings"},
    {NameOf::kVariable, "registry_nfs_url", "dtr_nfs_url"},
};

}  // namespace

std::string plain_name(NameOf what, std::string_view stored) {
  for (const NamePair& pair : kNamePairs) {
    if (pair.what == what && pair.stored == stored) return std::string(pair.plain);
  }
  return std::string(stored);
}

std::string stored_name(NameOf what, std::string_view plain) {
  for (const NamePair& pair : kNamePairs) {
    if (pair.what == what && pair.plain == plain) return std::string(pair.stored);
  }
  return std::string(plain);
}

std::string host_group_among(std::string_view name, const std::vector<std::string>& known) {
  const std::string stored = stored_name(NameOf::kHostGroup, name);
  return !contains(known, name) && contains(known, stored) ? stored : std::string(name);
}

std::vector<std::string> plain_host_groups(const std::vector<std::string>& known) {
  std::vector<std::string> out;
  for (const std::string& group : known) {
    const std::string plain = plain_name(NameOf::kHostGroup, group);
    out.push_back(contains(known, plain) ? group : plain);
  }
  return out;
}

std::vector<std::string> plain_capabilities(std::vector<std::string> stored) {
  for (std::string& name : stored) name = plain_name(NameOf::kCapability, name);
  return stored;
}

bool places_a_node(std::string_view capability) {
  return contains({"ucp-controller", "service-worker", "dtr-controller", "dtr-replica"},
                  stored_name(NameOf::kCapability, capability));
}

}  // namespace clusterctl
