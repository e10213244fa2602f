#include "ucp/cluster.h"

#include <ctime>

namespace ucp {
namespace {

using ddc::Json;

constexpr int kProbeSeconds = 25;  // longer than a controller waits for its engine
constexpr std::time_t kSettling = 300;

std::time_t parse_time(const std::string& text) {
  std::tm parts{};
  strptime(text.c_str(), "%Y-%m-%dT%H:%M:%S", &parts);
  return timegm(&parts);
}

std::string address_of(const Json& node) {
  // The leader does not always know its own address as a node, but as a manager.
  const std::string manager = node.value("/ManagerStatus/Addr"_json_pointer, "");
  if (!manager.empty()) return manager.substr(0, manager.rfind(':'));
  return node.value("/Status/Addr"_json_pointer, "");
}

void judge(Health& health, const Json& containers) {
  for (const Json& container : containers) {
    const std::string name = container.at("Names").at(0).get<std::string>().substr(1);
    const std::string state = container.at("State");
    if (name == "ucp-reconcile") {
      health.reconciled = container.at("Created");
      health.reconcile_failed = state == "exited" && container.at("Status").get<std::string>().find(
                                                         "(0)") == std::string::npos;
      if (state == "running") {
        health.message = "[Pending] Node is being reconfigured";
        health.transient = true;
      }
    } else {
      if (name == "ucp-proxy") health.version = container.at("Labels").at(kVersionLabel);
      if (state != "running" && health.message.empty()) {
        health.message = "The " + name + " container is " + state;
      }
    }
  }
}

}  // namespace

std::vector<Node> nodes_of(const ddc::Engine& manager) {
  std::vector<Node> nodes;
  for (const Json& node : manager.get("/nodes")) {
    if (!node.contains("/Description/Hostname"_json_pointer)) continue;  // It is still joining.
    nodes.push_back(
        {.id = node.at("ID"),
         .name = node.at("Description").at("Hostname"),
         .address = address_of(node),
         .manager = node.at("Spec").at("Role") == "manager",
         .ready = node.at("Status").at("State") == "ready",
         .just_changed = std::time(nullptr) - parse_time(node.at("UpdatedAt")) < kSettling,
         .drained = node.at("Spec").at("Availability") == "drain",
         .labels = node.at("Spec").value("Labels", Json::object())});
  }
  return nodes;
}

ddc::Engine engine_at(const std::string& address, const ProxyAccess& access, int seconds) {
  return ddc::Engine([=] {
    return ddc::connect_tls(address, kProxyPort, {access.authority, access.identity}, seconds);
  });
}

Ping ping(const std::string& address, int port) {
  try {
    const ddc::Connector connect = [&] {
      return ddc::connect_tls(address, port, {}, kProbeSeconds);
    };
    const ddc::Response response = ddc::send(connect, {.target = "/_ping"});
    const auto version = response.headers.find("Ucp-Version");
    return {.status = response.status,
            .version = version == response.headers.end() ? "" : version->second};
  } catch (const std::exception& problem) {
    const std::string text = problem.what();
    const bool refused =
        text.find("refused") != std::string::npos || text.find("connect:") == std::string::npos;
    return {.no_host = !refused};
  }
}

Health health_of(const Node& node, const ProxyAccess& access, int controller_port) {
  Health health;
  try {
    judge(health, engine_at(node.address, access, kProbeSeconds).containers(kVersionLabel));
  } catch (const std::exception&) {
    health.transient = node.just_changed;
    health.message = node.just_changed ? "[Pending] Completing node registration"
                                       : "Unable to determine node state";
    return health;
  }
  if (node.manager && health.message.empty() && ping(node.address, controller_port).status != 200) {
    health.message = "Unhealthy UCP Controller: unable to reach controller";
  }
  return health;
}

Health shown_health_of(const Node& node, const ProxyAccess& access, int controller_port, int slow) {
  Health health = health_of(node, access, controller_port);
  if (!health.message.empty()) return health;
  health.transient = true;
  try {
    if (node.drained) {
      health.message = "[Pending] The ucp-agent task is shutdown";
    } else if (slow > 0) {
      const Json proxy =
          engine_at(node.address, access, kProbeSeconds).get("/containers/ucp-proxy/json");
      if (std::time(nullptr) - parse_time(proxy.at("State").at("StartedAt")) < slow)
        health.message = "[Pending] Completing node registration";
    }
  } catch (const std::exception&) {
    health.message = "[Pending] Unable to determine node state";
  }
  return health;
}

}  // namespace ucp
