#include "controller/docker_access.h"

#include <algorithm>
#include <format>

#include "base/files.h"
#include "base/strings.h"
#include "controller/state/core.h"
#include "controller/vars/secrets.h"
#include "fleet/name_index.h"
#include "fleet/operation.h"
#include "fleet/vars.h"
#include "plan/plan.h"

namespace clusterctl::controller {
namespace {

constexpr size_t kLargestRegistryFile = 1 << 20;

using DockerHosts = std::vector<const fleet::Node*>;

bool runs_services(const fleet::Node& node) {
  return fleet::is_commissioned(node) && node.status.applied;
}

// Those that are in service come first.
Result<DockerHosts> managers_for_docker(const fleet::Snapshot& fleet,
                                        const catalog::Catalog& catalog) {
  DockerHosts out;
  for (const auto& [id, node] : fleet.nodes) {
    if (runs_services(node) && plan::role_of(catalog, node) == fleet::Role::kManager)
      out.push_back(&node);
  }
  if (out.empty()) {
    return fail(Code::kConflict, "no_engine", "the cluster has no manager yet",
                "commission one with `clusterctl node commission --host-group manager`");
  }
  std::ranges::sort(out, {}, [](const fleet::Node* node) {
    const bool is_out =
        node->status.maintenance || node->status.presence == fleet::Presence::kDisappeared;
    return std::pair(is_out, node->name);
  });
  return out;
}

Result<DockerHosts> named_for_docker(const fleet::Snapshot& fleet, const std::string& name) {
  const auto node = fleet::NameIndex(fleet).find(name);
  if (!node) return fail(node.error());
  if (runs_services(**node)) return DockerHosts{*node};
  return fail(Code::kConflict, "no_engine", std::format("{} is not commissioned", (*node)->name),
              "name a node that is in service");
}

Json variables_on(const State& state, const catalog::Catalog& catalog, const fleet::Node& node) {
  return plan::effective_vars(*state.fleet, catalog, node, node.status.applied->host_group);
}

// Returns "" unless the managers hold an address themselves. An external load balancer need not
// forward SSH.
std::string address_of_managers(const State& state, const catalog::Catalog& catalog,
                                const DockerHosts& managers) {
  const std::string service = catalog.address_service();
  for (const fleet::Node* node : managers) {
    if (!contains(node->status.applied->services, service)) continue;
    const Json vars = variables_on(state, catalog, *node);
    return fleet::var_text(vars, catalog.service(service)->address);
  }
  return "";
}

std::vector<std::string> users_on_all(const State& state, const catalog::Catalog& catalog,
                                      const DockerHosts& hosts) {
  const auto users_on = [&](const fleet::Node* node) {
    auto users = fleet::var_list(variables_on(state, catalog, *node), "docker_users");
    std::ranges::transform(users, users.begin(), trim);
    return users;
  };
  std::vector<std::string> out = users_on(hosts[0]);
  for (const fleet::Node* node : hosts) {
    const auto here = users_on(node);
    std::erase_if(out, [&](const std::string& user) { return !contains(here, user); });
  }
  return out;
}

// The operator's file may also hold a private key, which must stay on the controller.
std::string certificates_in(const fs::path& file) {
  constexpr std::string_view kBegin = "-----BEGIN CERTIFICATE-----",
                             kEnd = "-----END CERTIFICATE-----";
  const std::string text = read_file(file, kLargestRegistryFile).value_or("");
  std::string out;
  for (size_t at = text.find(kBegin); at != std::string::npos; at = text.find(kBegin, at + 1)) {
    const size_t end = text.find("-----", at + kBegin.size());
    if (end != std::string::npos && text.compare(end, kEnd.size(), kEnd) == 0)
      out += text.substr(at, end + kEnd.size() - at) + "\n";
  }
  return out;
}

// This follows roles/registry/vars/main.yml, which gives the nodes their CA and their login.
// tests/api/test_docker_context.py compares the two.
class RegistrySettings {
 public:
  RegistrySettings(const Core& core, const State& state, const fleet::Node& manager)
      : state_(state),
        vars_(variables_on(state, core.catalog(), manager)),
        folder_(fs::path(core.settings().run_defaults.pki_dir) / "registry") {}

  std::string address() const { return provider() == "none" ? "" : value("registry_address"); }

  bool is_in_cluster() const {
    return provider() == "distribution" ||
           (provider() == "dtr" && value("scheduler_provider") == "ucp-swarm");
  }

  std::string ca() const {
    const std::string given = value("registry_ca_file");
    if (!given.empty()) return certificates_in(given);
    return is_in_cluster() ? certificates_in(folder_ / "ca.crt") : "";
  }

  std::string username() const {
    return has_generated_login() ? "clusterctl" : value("registry_username");
  }

  std::string password() const {
    std::string given = value("registry_password");
    if (!given.empty() || !has_generated_login()) return given;
    return trim(read_file(folder_ / "password", kLargestRegistryFile).value_or(""));
  }

  bool has_login() const {
    return is_in_cluster() && !address().empty() && !username().empty() && !password().empty();
  }

 private:
  std::string provider() const { return value("registry_provider"); }

  bool has_generated_login() const {
    return provider() == "distribution" && value("registry_username").empty();
  }

  std::string value(std::string_view name) const {
    const Json* found = fleet::find_var(vars_, name);
    const auto reference = found ? secret_reference(*found) : std::nullopt;
    if (!reference) return fleet::var_text(vars_, name);
    const auto secret = state_.secrets.find(*reference);
    return secret == state_.secrets.end() ? "" : plain_text(secret->second);
  }

  const State& state_;
  Json vars_;
  fs::path folder_;
};

void add_docker_hosts(const DockerHosts& hosts, DockerAccess& out) {
  Json& list = out.context["hosts"] = Json::array();
  for (const fleet::Node* node : hosts) {
    const fleet::Ssh& ssh = node->spec.ssh;
    list.push_back({{"name", node->name},
                    {"addr", node->spec.addr},
                    {"port", ssh.port},
                    {"host_key", ssh.host_key}});
    if (!ssh.jump.empty()) list.back()["jump"] = ssh.jump;
    if (ssh.host_key.empty()) {
      out.warnings.push_back({"no_host_key", "its host key is not known",
                              "`clusterctl node verify " + node->name + "` pins it", node->name});
    }
    if (ssh.port != hosts[0]->spec.ssh.port) {
      out.warnings.push_back(
          {"other_ssh_port",
           std::format("its SSH port is {}, so the context fails while it holds the address",
                       ssh.port),
           "give all managers the same port", node->name});
    }
  }
}

void add_registry(const RegistrySettings& registry, DockerAccess& out) {
  out.context["registry"] = Json();
  if (registry.address().empty()) return;
  const std::string ca = registry.ca();
  out.context["registry"] = {
      {"address", registry.address()}, {"ca", ca}, {"has_login", registry.has_login()}};
  if (ca.empty() && registry.is_in_cluster()) {
    out.warnings.push_back({"no_registry_ca", "the controller has no CA of the registry yet",
                            "run `clusterctl node update`, or set registry_ca_file", ""});
  }
}

}  // namespace

Result<DockerAccess> docker_access(const Core& core, const std::optional<std::string>& node) {
  const auto state = core.state();
  auto hosts = node ? named_for_docker(*state->fleet, *node)
                    : managers_for_docker(*state->fleet, core.catalog());
  if (!hosts) return fail(hosts.error());
  const fleet::Node& first = *hosts->front();
  const std::string vip = node ? "" : address_of_managers(*state, core.catalog(), *hosts);
  DockerAccess out;
  if (vip.empty() && hosts->size() > 1) {
    out.warnings.push_back(
        {"no_virtual_address",
         "the managers hold no virtual address, so the context depends on " + first.name,
         "make further contexts with --node", ""});
    hosts->resize(1);
  }
  out.context = {
      {"cluster", {{"id", state->fleet->cluster.id}, {"name", state->fleet->cluster.shown_name()}}},
      {"addr", vip.empty() ? first.spec.addr : vip},
      {"port", first.spec.ssh.port},
      {"virtual", !vip.empty()},
      {"users", users_on_all(*state, core.catalog(), *hosts)}};
  add_docker_hosts(*hosts, out);
  add_registry(RegistrySettings(core, *state, first), out);
  return out;
}

Result<Json> registry_login(const Core& core) {
  const auto state = core.state();
  const auto managers = managers_for_docker(*state->fleet, core.catalog());
  if (!managers) return fail(managers.error());
  const RegistrySettings registry(core, *state, *managers->front());
  if (!registry.has_login()) {
    return fail(Code::kConflict, "no_registry_login",
                "the controller has no login for a registry of this cluster",
                "use your own account with `docker login`");
  }
  return Json{{"address", registry.address()},
              {"username", registry.username()},
              {"password", registry.password()}};
}

}  // namespace clusterctl::controller
