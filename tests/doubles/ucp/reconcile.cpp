#include "ucp/reconcile.h"

#include <algorithm>
#include <set>
#include <sstream>

#include "ddc/certificates.h"
#include "ddc/faults.h"
#include "ddc/secrets.h"
#include "ucp/cluster.h"

namespace ucp {
namespace {

using ddc::Json;

constexpr const char* kMadeFor =
    "standin.made-for";  // label: a hash of all that the container was made from

std::vector<std::string> server_names(const Self& self, const State& state) {
  std::vector<std::string> names{self.name, self.address, "localhost", "127.0.0.1"};
  names.insert(names.end(), state.names.begin(), state.names.end());
  names.insert(names.end(), self.names.begin(), self.names.end());
  std::set<std::string> seen;
  std::erase_if(names, [&](const std::string& name) { return !seen.insert(name).second; });
  return names;
}

// Any change of the node's label renews the certificate.
std::string stamp_of_certificate(const Self& self, const State& state) {
  std::string stamp = state.client_authority.certificate;
  for (const std::string& name : server_names(self, state)) stamp += name + "\n";
  for (const std::string& name : self.names) stamp += name + ",";
  return stamp;
}

std::vector<std::string> command_of(const Part& part) {
  if (part.name == std::string("ucp-proxy")) return {"proxy"};
  if (part.name == std::string("ucp-controller")) return {"controller"};
  if (part.name == std::string("ucp-cluster-root-ca")) return {"signer"};
  std::vector<std::string> words{"listen"};
  for (const Port& port : part.ports) words.push_back(std::to_string(port.inside));
  return words;
}

bool has_server_certificate(const Part& part) {
  return std::ranges::any_of(
      part.volumes, [](const Volume& volume) { return volume.content == Content::kServer; });
}

Json specification(const Part& part, const Self& self, const State& state) {
  Json binds = Json::array({ddc::kFaultsMount});
  for (const Volume& volume : part.volumes) {
    binds.push_back(std::string(volume.name) + ":" + volume.path);
  }
  if (part.name == std::string("ucp-proxy")) {
    binds.push_back("/var/run/docker.sock:/var/run/docker.sock");
  }
  Json exposed = Json::object();
  Json bindings = Json::object();
  for (const Port& port : part.ports) {
    const std::string inside = std::to_string(port.inside) + "/tcp";
    exposed[inside] = Json::object();
    bindings[inside] = Json::array({{{"HostPort", std::to_string(published(port, state.ports))}}});
  }
  Json made{
      {"Image", image_name(part.image)},
      {"Cmd", command_of(part)},
      {"Env", Json::array({"UCP_NODE_ADDRESS=" + self.address, "UCP_NODE_NAME=" + self.name})},
      {"ExposedPorts", exposed},
      {"Labels", {{kVersionLabel, own_version().text()}}},
      {"HostConfig",
       {{"Binds", binds},
        {"PortBindings", bindings},
        {"RestartPolicy", {{"Name", "unless-stopped"}}}}}};
  const std::string names = has_server_certificate(part) ? stamp_of_certificate(self, state) : "";
  made["Labels"][kMadeFor] = ddc::sha256(made.dump() + names + state.client_authority.certificate);
  return made;
}

std::vector<ddc::File> identity_files(const std::string& authority, const ddc::Identity& identity) {
  return {{"ca.pem", authority, 0644},
          {"cert.pem", identity.certificate, 0644},
          {"key.pem", identity.key, 0600}};
}

// The files that a volume has to hold.
std::vector<ddc::File> files_for(Content content, const Self& self, const State& state) {
  const auto& cluster = state.cluster_authority;
  const auto& client = state.client_authority;
  switch (content) {
    case Content::kNode: {
      static const ddc::Identity once =
          ddc::sign(cluster, self.name, {self.name, self.address, "127.0.0.1"});
      return identity_files(cluster.certificate, once);
    }
    case Content::kServer:
      return identity_files(client.certificate,
                            ddc::sign(client, self.name, server_names(self, state)));
    case Content::kClient:
      return identity_files(cluster.certificate, ddc::sign(cluster, "ucp-controller"));
    case Content::kClusterAuthority:
      return identity_files(cluster.certificate, cluster);
    case Content::kClientAuthority:
      return identity_files(client.certificate, client);
    case Content::kState:
      return {{kStateFile, to_json(state).dump(), 0600}};
    case Content::kNothing:
      return {};
  }
  return {};
}

// The certificate that users see stays as it is through upgrades, and for ever when the operator
// has brought it.
bool keeps_certificate(const ddc::Engine& engine, const std::string& container,
                       const Volume& volume, const std::string& stamp, const State& state) {
  if (volume.content != Content::kServer) return false;
  const auto files = engine.read_files(container, volume.path);
  return !ddc::find_data(files, "cert.pem").empty() &&
         (state.external_certificate || ddc::find_data(files, "made-for") == stamp);
}

void fill_volumes(const ddc::Engine& engine, const std::string& container, const Part& part,
                  const Self& self, const State& state) {
  const std::string stamp = stamp_of_certificate(self, state);
  for (const Volume& volume : part.volumes) {
    if (keeps_certificate(engine, container, volume, stamp, state)) continue;
    auto files = files_for(volume.content, self, state);
    if (volume.content == Content::kServer) files.push_back({"made-for", stamp});
    if (!files.empty()) engine.write_files(container, volume.path, files);
  }
}

void remove_unused_volumes(const ddc::Engine& engine, const Self& self) {
  std::set<std::string> needed;
  for (const Part& part : parts_of(own_version(), self.manager)) {
    for (const Volume& volume : part.volumes) needed.insert(volume.name);
  }
  for (const Part& part : parts()) {
    for (const Volume& volume : part.volumes) {
      if (!needed.contains(volume.name)) engine.remove(std::string("/volumes/") + volume.name);
    }
  }
}

// A container that was never started is left from an interrupted run, and its volumes may be empty.
// One that somebody has stopped is left alone.
bool is_complete(const Json& container, const Json& wanted) {
  return container.at("State") != "created" && container.at("State") != "dead" &&
         wanted.at("Labels").at(kMadeFor) == container.at("Labels").value(kMadeFor, "");
}

}  // namespace

Self look_at_self(const ddc::Engine& engine) {
  const Json info = engine.get("/info");
  const Json& swarm = info.at("Swarm");
  if (swarm.at("LocalNodeState") != "active") throw ddc::Fatal("This node is not a swarm node");
  Self self{.id = swarm.at("NodeID"),
            .name = info.at("Name"),
            .address = swarm.at("NodeAddr"),
            .manager = swarm.at("ControlAvailable")};
  if (swarm.contains("RemoteManagers") && swarm["RemoteManagers"].is_array()) {
    for (const Json& manager : swarm["RemoteManagers"]) {
      const std::string address = manager.at("Addr");
      if (manager.at("NodeID") != self.id) {
        self.managers.push_back(address.substr(0, address.rfind(':')));
      }
    }
  }
  if (!self.manager) return self;
  for (const Node& node : nodes_of(engine)) {
    if (node.id != self.id) continue;
    std::istringstream names(node.labels.value("com.docker.ucp.SANs", ""));
    for (std::string name; std::getline(names, name, ',');) self.names.push_back(name);
  }
  return self;
}

Difference compare(const ddc::Engine& engine, const Self& self, const State& state) {
  std::map<std::string, Json> there;
  for (const Json& container : engine.containers(kVersionLabel)) {
    there[container.at("Names").at(0).get<std::string>().substr(1)] = container;
  }
  there.erase("ucp-reconcile");
  Difference difference;
  for (const auto& [name, container] : there) {
    if (container.at("Labels").at(kVersionLabel) != own_version().text())
      difference.is_upgrade = true;
  }
  for (const Part& part : parts_of(own_version(), self.manager)) {
    const auto found = there.find(part.name);
    const Json wanted = specification(part, self, state);
    if (found == there.end() || !is_complete(found->second, wanted)) {
      difference.create.push_back(part);
    }
    if (found != there.end()) there.erase(found);
  }
  for (const auto& [name, container] : there) difference.remove.push_back(name);
  return difference;
}

void reconcile(const ddc::Engine& engine, const Self& self, const State& state) {
  const Difference difference = compare(engine, self, state);
  for (const std::string& name : difference.remove) {
    ddc::info("Removing " + name);
    engine.remove_container(name);
  }
  if (!difference.remove.empty()) remove_unused_volumes(engine, self);
  std::vector<std::string> made;
  for (const Part& part : difference.create) {
    ddc::info(std::string("Deploying ") + part.name);
    made.push_back(engine.create(part.name, specification(part, self, state)));
    fill_volumes(engine, made.back(), part, self, state);
  }
  engine.start_all(made);
}

}  // namespace ucp
