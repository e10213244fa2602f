#include "ucp/services.h"

#include <unistd.h>

#include <algorithm>
#include <cstdint>
#include <ctime>
#include <set>

#include "ddc/certificates.h"
#include "ddc/secrets.h"

namespace ucp {
namespace {

using ddc::Json;

constexpr std::time_t kDeadline = 600;

Json constraints_of(const std::string& service) {
  const std::string held = std::string("node.labels.") + kHoldLabel;
  if (service == "ucp-manager-agent") return Json::array({"node.role==manager"});
  if (service == "ucp-agent") return Json::array();
  return Json::array({"node.role==worker", held + "!=true"});
}

Json specification(const std::string& name, const std::string& secret) {
  const Json container{
      {"Image", image_name("ucp-agent")},
      {"Args", Json::array({"agent"})},
      {"Mounts", Json::array({{{"Type", "bind"},
                               {"Source", "/var/run/docker.sock"},
                               {"Target", "/var/run/docker.sock"}}})},
      {"Secrets",
       Json::array(
           {{{"SecretID", secret},
             {"SecretName", kStateSecret},
             {"File", {{"Name", kStateSecret}, {"UID", "0"}, {"GID", "0"}, {"Mode", 0400}}}}})}};
  return {{"Name", name},
          {"Labels", {{kVersionLabel, own_version().text()}}},
          {"Mode", {{"Global", Json::object()}}},
          {"UpdateConfig", {{"Parallelism", 0}, {"FailureAction", "continue"}}},
          {"TaskTemplate",
           {{"ContainerSpec", container},
            {"RestartPolicy", {{"Condition", "any"}, {"Delay", 2'000'000'000}}},
            {"Placement", {{"Constraints", constraints_of(name)}}}}}};
}

const Json* find_service(const std::vector<Json>& services, const std::string& name) {
  const auto found = std::ranges::find_if(
      services, [&](const Json& one) { return one.at("Spec").at("Name") == name; });
  return found == services.end() ? nullptr : &*found;
}

void update(const ddc::Engine& manager, const Json& service, const Json& specification) {
  const std::string version =
      std::to_string(service.at("Version").at("Index").get<std::uint64_t>());
  manager.post("/services/" + service.at("ID").get<std::string>() + "/update?version=" + version,
               specification);
}

void put_service(const ddc::Engine& manager, const std::vector<Json>& existing,
                 const Json& specification) {
  const Json* service = find_service(existing, specification.at("Name"));
  if (service == nullptr) {
    manager.post("/services/create", specification);
  } else {
    update(manager, *service, specification);
  }
}

// Workers have two services in turn: one with the new version, one that stays on held nodes.
void deploy_worker_agents(const ddc::Engine& manager, const std::vector<Json>& existing,
                          const std::string& secret) {
  const std::string first = "ucp-worker-agent-x", second = "ucp-worker-agent-y";
  const auto is_current = [](const Json* service) {
    return service != nullptr && service->at("Spec")
                                         .at("TaskTemplate")
                                         .at("Placement")
                                         .at("Constraints")
                                         .back()
                                         .get<std::string>()
                                         .find("!=") != std::string::npos;
  };
  const bool first_is_current = is_current(find_service(existing, first));
  const Json* old = find_service(existing, first_is_current ? first : second);
  if (old != nullptr && old->at("Spec").at("Labels").at(kVersionLabel) != own_version().text()) {
    Json kept = old->at("Spec");
    kept["TaskTemplate"]["Placement"]["Constraints"].back() =
        std::string("node.labels.") + kHoldLabel + "==true";
    update(manager, *old, kept);
    put_service(manager, existing, specification(first_is_current ? second : first, secret));
  } else {
    put_service(manager, existing,
                specification(first_is_current || old == nullptr ? first : second, secret));
  }
}

std::string newest(const Json& objects, const std::string& name, int* number) {
  std::string id;
  for (const Json& object : objects) {
    const std::string found = object.at("Spec").at("Name");
    if (!found.starts_with(name)) continue;
    const std::string tail = found.substr(name.size());
    const int own = tail.empty() ? 0 : std::atoi(tail.c_str() + 1);
    if (own > *number) {
      *number = own;
      id = object.at("ID");
    }
  }
  return id;
}

void say_when_failed(const std::string& node, const Health& health, std::time_t began) {
  if (!health.reconcile_failed || health.reconciled < began) return;
  ddc::error("Unable to successfully setup " + node +
             R"(. Run "docker logs ucp-reconcile" for more details)");
  throw ddc::Fatal("reconcile exited with non-zero status: 1");
}

// Before the proxy of this node answers, its engine is asked directly.
void check_local(const ddc::Engine& manager, std::time_t began) {
  Health health;
  for (const Json& container : manager.containers(kVersionLabel)) {
    if (container.at("Names").at(0) != "/ucp-reconcile") continue;
    health.reconciled = container.at("Created");
    health.reconcile_failed =
        container.at("State") == "exited" &&
        container.at("Status").get<std::string>().find("(0)") == std::string::npos;
  }
  say_when_failed("local node", health, began);
}

}  // namespace

std::vector<Json> services_named(const ddc::Engine& manager, const std::string& prefix) {
  std::vector<Json> found;
  for (const Json& service : manager.get("/services")) {
    if (service.at("Spec").at("Name").get<std::string>().starts_with(prefix)) {
      found.push_back(service);
    }
  }
  return found;
}

std::vector<Json> agent_services(const ddc::Engine& manager) {
  std::vector<Json> found;
  for (const char* prefix : {"ucp-agent", "ucp-manager-agent", "ucp-worker-agent"}) {
    std::ranges::copy(services_named(manager, prefix), std::back_inserter(found));
  }
  return found;
}

void deploy_agents(const ddc::Engine& manager, const std::string& secret) {
  const std::vector<Json> existing = agent_services(manager);
  if (!has_two_agents(own_version())) {
    put_service(manager, existing, specification("ucp-agent", secret));
    return;
  }
  put_service(manager, existing, specification("ucp-manager-agent", secret));
  deploy_worker_agents(manager, existing, secret);
  if (find_service(existing, "ucp-agent") != nullptr) manager.remove("/services/ucp-agent");
}

std::string create_state_secret(const ddc::Engine& manager, const State& state) {
  const std::string former = find_state_secret(manager);
  if (!former.empty()) manager.remove("/secrets/" + former);
  return manager
      .post("/secrets/create",
            {{"Name", kStateSecret}, {"Data", ddc::encode_base64(to_json(state).dump())}})
      .at("ID");
}

std::string find_state_secret(const ddc::Engine& manager) {
  int number = -1;
  return newest(manager.get("/secrets"), kStateSecret, &number);
}

Configuration read_configuration(const ddc::Engine& manager) {
  Configuration found;
  const Json configs = manager.get("/configs");
  const std::string id = newest(configs, kConfig, &found.number);
  for (const Json& config : configs) {
    if (config.at("ID") == id) found.text = ddc::decode_base64(config.at("Spec").at("Data"));
  }
  return found;
}

void write_configuration(const ddc::Engine& manager, const std::string& text) {
  const int number = read_configuration(manager).number + 1;
  const std::string name = kConfig + (number == 0 ? "" : "-" + std::to_string(number));
  manager.post("/configs/create", {{"Name", name}, {"Data", ddc::encode_base64(text)}});
}

std::string default_configuration() {
  return "[auth]\n  default_new_user_role = \"restrictedcontrol\"\n\n"
         "[scheduling_configuration]\n  enable_admin_ucp_scheduling = false\n  "
         "default_node_orchestrator = \"swarm\"\n\n"
         "[log_configuration]\n  level = \"INFO\"\n";
}

ProxyAccess read_access(const ddc::Engine& manager) {
  const auto files = manager.read_files("ucp-controller", "/client");
  if (files.empty()) throw ddc::Fatal("UCP is not installed on this node");
  return {ddc::find_data(files, "ca.pem"),
          {ddc::find_data(files, "cert.pem"), ddc::find_data(files, "key.pem")}};
}

State read_state(const ddc::Engine& manager) {
  const auto files = manager.read_files("ucp-controller", "/state");
  if (files.empty()) throw ddc::Fatal("UCP is not installed on this node");
  return from_json(Json::parse(ddc::find_data(files, kStateFile)));
}

void wait_for_nodes(const ddc::Engine& manager, const ProxyAccess& access, const ChosenPorts& ports,
                    bool local_first) {
  const std::time_t began = std::time(nullptr);
  std::set<std::string> finished;
  std::string missing;
  while (std::time(nullptr) - began < kDeadline) {
    missing.clear();
    if (local_first) check_local(manager, began);
    for (const Node& node : nodes_of(manager)) {
      if (!node.ready || (local_first && node.drained) || finished.contains(node.id) ||
          node.labels.value(kHoldLabel, "") == "true") {
        continue;
      }
      const Health health = health_of(node, access, ports.controller);
      say_when_failed("node " + node.name, health, began);
      if (health.message.empty() && health.version == own_version().text()) {
        ddc::info("Installation completed on " + node.name + " (node " + node.id + ")");
        finished.insert(node.id);
      } else {
        missing += " " + node.name;
      }
    }
    if (missing.empty()) return;
    sleep(1);
  }
  throw ddc::Fatal("UCP is not healthy on these nodes after 10 minutes:" + missing);
}

}  // namespace ucp
