#include "dtr/steps.h"

#include <unistd.h>

#include <algorithm>

#include "ddc/certificates.h"

namespace dtr {
namespace {

using ddc::Json;

constexpr const char* kSubnet = "10.1.0.0/24";
constexpr int kHealthySeconds = 180;

// Flags that only have to be remembered.
constexpr const char* kPlainFlags[] = {"http-proxy",   "https-proxy",
                                       "no-proxy",     "log-protocol",
                                       "log-host",     "log-level",
                                       "nfs-options",  "enable-client-cert-auth",
                                       "enable-pprof", "replica-rethinkdb-cache-mb"};

std::string host_of(const std::string& url) {
  const std::size_t scheme = url.find("://");
  const std::string rest = scheme == std::string::npos ? url : url.substr(scheme + 3);
  return rest.substr(0, rest.find_first_of(":/"));
}

void wait_until_healthy(const std::string& replica) {
  std::string trouble;
  for (int second = 0; second < kHealthySeconds; ++second) {
    try {
      const ddc::Connector web = [&] {
        return ddc::socket_stream(ddc::connect_tcp(container_name("dtr-nginx", replica), 80));
      };
      const ddc::Response answer = ddc::send(web, {.target = "/_ping"});
      if (answer.status == 200) return;
      trouble = answer.body;
    } catch (const std::exception& problem) {
      trouble = problem.what();
    }
    sleep(1);
  }
  throw ddc::Fatal("Replica " + replica + " does not become healthy: " + trouble);
}

std::string storage_of(const Replica& replica, const Data& data) {
  const std::string storage = data.settings.at("storage");
  return storage == "nfs" ? container_name("dtr-nfs-registry", replica.id) : storage;
}

// The engine of the node mounts the share when the first container uses the volume.
void make_nfs_volume(const Order& order, const Replica& replica, const Data& data) {
  if (data.settings.at("storage") != "nfs") return;
  const std::string url = data.settings.at("nfs_url");  // nfs://host/path
  const std::string host = host_of(url);
  const std::string path = url.substr(url.find(host) + host.size());
  std::string options = "addr=" + host + ",rw";
  if (const std::string more = data.settings.value("nfs-options", ""); !more.empty()) {
    options += "," + more;
  }
  const Json volume{{"Name", storage_of(replica, data)},
                    {"Driver", "local"},
                    {"DriverOpts", {{"type", "nfs"}, {"device", ":" + path}, {"o", options}}}};
  engine_of(order.ucp).post("/volumes/" + replica.node + "/create", volume);
}

void create_containers(const Order& order, const Replica& replica, const Data& data) {
  const ddc::Engine engine = engine_of(order.ucp);
  make_nfs_volume(order, replica, data);
  for (const Part& part : parts()) {
    const std::string name = container_name(part.name, replica.id);
    ddc::info("Creating " + name + "...");
    engine.create(name, specification(part, replica, storage_of(replica, data)));
  }
}

void start_containers(const Order& order, const Replica& replica) {
  ddc::info("Starting all containers...");
  std::vector<std::string> names;
  for (const Part& part : parts()) names.push_back(container_name(part.name, replica.id));
  engine_of(order.ucp).start_all(names);
  wait_until_healthy(replica.id);
}

void wait_for_database(const std::string& replica) {
  for (int second = 0; second < kHealthySeconds; ++second) {
    try {
      read_data(replica);
      return;
    } catch (const std::exception&) {
      sleep(1);
    }
  }
  throw ddc::Fatal("The database of replica " + replica + " does not answer over " + kNetwork);
}

}  // namespace

void check_node(const Order& order) {
  ddc::info("Checking if the node is okay to install on");
  for (const int port : {order.replica.ports.http, order.replica.ports.https}) {
    try {
      ddc::socket_stream(ddc::connect_tcp(order.address, port));
    } catch (const std::exception&) {
      continue;  // free
    }
    throw ddc::Fatal("Port " + std::to_string(port) + " is already in use on node " +
                     order.replica.node);
  }
}

void make_network(const Order& order) {
  const ddc::Engine engine = engine_of(order.ucp);
  const std::string subnet = order.has("overlay-subnet") ? order.flag("overlay-subnet") : kSubnet;
  if (!order.has("overlay-subnet")) {
    ddc::info(std::string("Using default overlay subnet: ") + kSubnet);
  }
  if (engine.send({.target = std::string("/networks/") + kNetwork}).status == 404) {
    ddc::info(std::string("Creating network: ") + kNetwork);
    engine.post("/networks/create", {{"Name", kNetwork},
                                     {"Driver", "overlay"},
                                     {"Attachable", true},
                                     {"CheckDuplicate", true},
                                     {"IPAM", {{"Config", Json::array({{{"Subnet", subnet}}})}}}});
  }
  enter_network(order);
}

void enter_network(const Order& order) {
  constexpr int kTries = 3;
  ddc::info(std::string("Connecting to network: ") + kNetwork);
  const std::string target = std::string("/networks/") + kNetwork + "/connect";
  for (int left = kTries - 1;; --left) {
    try {
      engine_of(order.ucp).post(target, {{"Container", kPhase2}});
      return;
    } catch (const ddc::EngineError& problem) {
      // The swarm gives up after 20 seconds, which is short for busy machines.
      const bool too_slow =
          std::string(problem.what()).find("deadline exceeded") != std::string::npos;
      if (!too_slow || left == 0) throw;
    }
  }
}

Json new_settings(const Order& order) {
  const ddc::Identity authority = ddc::new_authority("DTR Root CA");
  Json settings{{"authority", {{"certificate", authority.certificate}, {"key", authority.key}}},
                {"server", {{"certificate", ""}, {"key", ""}}},
                {"names", Json::array({order.address})},
                {"storage", ""},
                {"external_url", ""}};
  change_settings(order, settings);
  return settings;
}

void change_settings(const Order& order, Json& settings) {
  Ucp ucp = order.ucp;
  ucp.token.clear();
  settings["ucp"] = to_json(ucp);
  if (order.has("dtr-external-url")) {
    settings["external_url"] = order.flag("dtr-external-url");
    if (const std::string host = host_of(order.flag("dtr-external-url")); !host.empty()) {
      settings["names"].push_back(host);
    }
  }
  if (order.has("dtr-ca")) {
    settings["authority"] = {{"certificate", order.flag("dtr-ca")}, {"key", ""}};
  }
  if (order.has("dtr-cert")) {
    settings["server"] = {{"certificate", order.flag("dtr-cert")}, {"key", order.flag("dtr-key")}};
  }
  if (order.has("dtr-storage-volume")) settings["storage"] = order.flag("dtr-storage-volume");
  if (order.has("dtr-use-default-storage")) settings["storage"] = "";
  if (order.has("nfs-storage-url")) {
    settings["nfs_url"] = order.flag("nfs-storage-url");
    settings["storage"] = order.flag("nfs-storage-url").empty() ? "" : "nfs";
  }
  for (const char* name : kPlainFlags) {
    if (order.has(name)) settings[name] = order.flag(name);
  }
}

void change_ports(const Order& order, Ports& ports) {
  if (order.has("replica-http-port")) ports.http = std::stoi(order.flag("replica-http-port"));
  if (order.has("replica-https-port")) ports.https = std::stoi(order.flag("replica-https-port"));
}

void start_database(const Order& order) {
  const Part& database = parts().front();
  const ddc::Engine engine = engine_of(order.ucp);
  engine.start(engine.create(container_name(database.name, order.replica.id),
                             specification(database, order.replica, "")));
  wait_for_database(order.replica.id);
}

void create_replica(const Order& order, const Data& data) {
  create_containers(order, order.replica, data);
  engine_of(order.ucp).start(container_name("dtr-rethinkdb", order.replica.id));
  wait_for_database(order.replica.id);
  ddc::info("License config copied from UCP.");
  ddc::info("Migrating db...");
  write_data(data);
  start_containers(order, order.replica);
}

void recreate(const Order& order, const Replica& replica, const Data& data) {
  create_containers(order, replica, data);
  start_containers(order, replica);
}

bool runs_own_version(const Order& order, const std::string& replica) {
  const auto all = containers_of(order.ucp);
  const auto is_ours = [&](const Container& one) { return one.replica == replica; };
  const auto count = std::ranges::count_if(all, is_ours);
  return count == static_cast<std::ptrdiff_t>(parts().size()) &&
         std::ranges::all_of(all, [&](const Container& one) {
           return !is_ours(one) || (one.version == own_version().text() && one.running);
         });
}

void need_health(const Data& data, const std::vector<std::string>& leaving) {
  for (const Replica& replica : data.replicas) {
    if (std::ranges::find(leaving, replica.id) != leaving.end()) continue;
    const std::string trouble = trouble_of("dtr-rethinkdb", replica.id);
    if (!trouble.empty()) throw ddc::Fatal("Replica " + replica.id + " is unhealthy: " + trouble);
  }
}

void register_with_ucp(const Order& order, const Data& data) {
  std::string host = data.settings.at("external_url");
  if (host.empty()) {
    host = "https://" + order.address + ":" + std::to_string(order.replica.ports.https);
  }
  const std::string path = "/api/ucp/config-toml";
  const std::string now = ask(order.ucp, {.target = path}).body;
  const std::string entry = "\n[[registries]]\n  host_address = \"" + host + "\"\n";
  if (now.find(entry) == std::string::npos) {
    const ddc::Response answer =
        ask(order.ucp,
            {.method = "PUT", .target = path, .body = now + entry, .type = "application/toml"});
    if (answer.status != 200) throw ddc::Fatal("Failed to register dtr with UCP: " + answer.body);
  }
  ddc::info("Successfully registered dtr with UCP");
}

}  // namespace dtr
