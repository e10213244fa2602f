// The first half of a command: it runs where the operator is, and asks UCP to run the second half
// on a node.
#include <unistd.h>

#include <algorithm>
#include <iostream>
#include <iterator>
#include <set>
#include <sstream>

#include "ddc/secrets.h"
#include "dtr/commands.h"
#include "dtr/order.h"

namespace dtr {
namespace {

using ddc::Json;

constexpr std::size_t kIdLength = 12;
constexpr unsigned int kManagerWait = 10;

// These tools ask for all that is missing, also when nobody can answer.
std::string need(const ddc::Options& options, const std::string& flag) {
  std::string value = options.value(flag);
  if (!value.empty()) return value;
  std::cout << flag << ": " << std::flush;
  if (!std::getline(std::cin, value) || value.empty()) {
    throw ddc::Fatal("--" + flag + " is needed: EOF");
  }
  return value;
}

Ucp connect(const ddc::Options& options) {
  Ucp ucp = ucp_at(need(options, "ucp-url"));
  ucp.authority = options.value("ucp-ca");
  ucp.insecure = options.on("ucp-insecure-tls");
  const std::string name = need(options, "ucp-username");
  const std::string password = need(options, "ucp-password");
  ddc::info("Validating UCP cert");
  ddc::info("Connecting to UCP");
  ddc::info("health checking ucp");
  const ddc::Response health = ask(ucp, {.target = "/_ping"});
  if (health.status != 200) {
    throw ddc::Fatal("UCP is not healthy: HTTP status " + std::to_string(health.status) + ", " +
                     health.body);
  }
  ucp.token = log_in(ucp, name, password);
  return ucp;
}

int port_of(const ddc::Options& options, const std::string& flag, int fallback) {
  const std::string text = options.value(flag);
  return text.empty() || text == "0" ? fallback : std::stoi(text);
}

void check_id(const std::string& id) {
  if (id.size() != kIdLength || id.find_first_not_of("0123456789abcdef") != std::string::npos) {
    throw ddc::Fatal("invalid replica ID '" + id +
                     "': must be 12 lower-case hexadecimal characters");
  }
}

std::vector<std::string> split(const std::string& text) {
  std::vector<std::string> parts;
  std::istringstream stream(text);
  for (std::string part; std::getline(stream, part, ',');) parts.push_back(part);
  return parts;
}

std::string joined(const std::set<std::string>& words) {
  std::string text;
  for (const std::string& word : words) text += (text.empty() ? "" : ", ") + word;
  return text;
}

// Nodes on which no container has one of the ports.
std::set<std::string> free_nodes(const Ucp& ucp, const std::vector<Node>& nodes,
                                 const Ports& ports) {
  std::set<std::string> found;
  for (const Node& node : nodes) {
    if (node.ready) found.insert(node.name);
  }
  for (const Json& container : engine_of(ucp).get("/containers/json")) {
    const std::string name = container.at("Names").at(0);
    for (const Json& port : container.at("Ports")) {
      const int taken = port.value("PublicPort", 0);
      if (taken == ports.http || taken == ports.https) {
        found.erase(name.substr(1, name.find('/', 1) - 1));
      }
    }
  }
  return found;
}

Node choose_node(const Ucp& ucp, const std::string& wanted, const Ports& ports) {
  const std::vector<Node> nodes = nodes_of(ucp);
  const std::set<std::string> free = free_nodes(ucp, nodes, ports);
  ddc::info("The UCP cluster contains the following nodes without port conflicts: " + joined(free));
  const bool any = wanted.empty() || wanted == "_random_";
  const auto node = std::ranges::find_if(nodes, [&](const Node& one) {
    return any ? !one.manager && free.contains(one.name) : one.name == wanted;
  });
  if (node == nodes.end()) {
    throw ddc::Fatal("There is no node '" + wanted + "' in this UCP cluster");
  }
  if (node->manager) {
    ddc::warning(
        "The node " + node->name +
        " is a manager, it is **not** recommended for DTR to reside on a UCP manager node");
    ddc::info("Installation will continue in 10 seconds...");
    sleep(kManagerWait);
  }
  ddc::info("verifying [" + std::to_string(ports.http) + " " + std::to_string(ports.https) +
            "] ports on " + node->name);
  if (!free.contains(node->name)) {
    ddc::error("Make sure that there is a node in your UCP cluster where port " +
               std::to_string(ports.http) + " and port " + std::to_string(ports.https) +
               " are open. Also confirm that all UCP node have the DTR images");
    throw ddc::Fatal("Port conflict on node " + node->name);
  }
  return *node;
}

// The lines of the second half, as if they were the tool's own.
void repeat(const std::string& line) {
  const Json entry = Json::parse(line, nullptr, false);
  if (!entry.is_object()) return;
  const std::string level = entry.value("level", "info");
  const auto as = level == "fatal"     ? ddc::Level::kFatal
                  : level == "error"   ? ddc::Level::kError
                  : level == "warning" ? ddc::Level::kWarning
                                       : ddc::Level::kInfo;
  ddc::log(as, entry.value("msg", ""));
}

// One at a time in the whole cluster: the name of the container is taken until the one before has
// finished.
int run_phase2(const Order& order) {
  const ddc::Engine engine = engine_of(order.ucp);
  ddc::info("Waiting for running dtr-phase2 container to finish");
  const std::string running = std::string("/containers/") + kPhase2;
  if (engine.send({.target = running + "/json"}).status == 200) {
    engine.post(running + "/wait", nullptr);
  }
  ddc::info("starting phase 2");
  const std::string container = engine.create(
      kPhase2, {{"Image", image_name("dtr-api")},
                {"Cmd", {"phase2"}},
                {"Env", Json::array({"constraint:node==" + order.replica.node})},
                {"HostConfig", {{"Binds", Json::array({"/var/lib/standin-faults:/faults:ro"})}}}});
  engine.write_files(container, "/", {{kOrderFile, to_json(order).dump()}});
  engine.start(container);
  const int code = engine.follow(container, repeat);
  engine.remove_container(container);
  if (code != 0) return 1;  // its last line was the fatal one
  ddc::info("finished reading output");
  return 0;
}

std::map<std::string, std::string> given_flags(const Command& command,
                                               const ddc::Options& options) {
  std::map<std::string, std::string> found;
  for (const ddc::Flag& flag : command.flags) {
    const std::string name = std::string(flag.names).substr(0, std::string(flag.names).find(','));
    const bool is_off = flag.takes == ddc::Takes::kNothing && !options.on(name);
    if (!name.starts_with("ucp-") && options.given(name) && !is_off) {
      found[name] = options.value(name);
    }
  }
  return found;
}

Data read_backup(const std::map<std::string, std::string>& flags) {
  const int kinds =
      static_cast<int>(flags.count("dtr-use-default-storage") + flags.count("dtr-storage-volume") +
                       flags.count("nfs-storage-url"));
  if (kinds > 1 || (kinds == 0 && own_version() >= ddc::Version{2, 6, 0})) {
    throw ddc::Fatal(
        "Exactly one of --dtr-use-default-storage, --dtr-storage-volume and --nfs-storage-url is "
        "required");
  }
  const std::string archive{std::istreambuf_iterator<char>(std::cin), {}};
  const std::string data = ddc::find_data(ddc::read_tar(archive), "0");
  if (data.empty()) throw ddc::Fatal("standard input is no backup of DTR");
  Data found = data_of(Json::parse(data));
  if (ddc::parse_version(found.version) != own_version()) {
    throw ddc::Fatal("This is a backup of DTR " + found.version);
  }
  return found;
}

Container database_of(const std::vector<Container>& all, const std::string& replica) {
  const auto found = std::ranges::find_if(
      all, [&](const Container& one) { return one.name == "dtr-rethinkdb-" + replica; });
  if (found == all.end()) {
    throw ddc::Fatal("There is no replica " + replica + " on a node that UCP reaches");
  }
  return *found;
}

// A repair needs only the volumes of a replica.
std::string node_with_volumes(const Ucp& ucp, const std::string& replica) {
  const Json volumes = engine_of(ucp).get("/volumes").at("Volumes");
  for (const Json& volume : volumes) {
    const std::string name = volume.at("Name");  // NODE/NAME
    if (name.ends_with("/dtr-rethink-" + replica)) return name.substr(0, name.find('/'));
  }
  throw ddc::Fatal("No node that UCP reaches has the volumes of replica " + replica);
}

void check_new_id(const std::string& command, const std::vector<Container>& all,
                  const std::string& id) {
  check_id(id);
  for (const Container& container : all) {
    if (container.replica == id) throw ddc::Fatal("The replica ID " + id + " is already in use");
    if (command != "join") {
      throw ddc::Fatal("There is already a DTR replica " + container.replica +
                       " in this UCP cluster: use join");
    }
  }
}

}  // namespace

int run_on_new_node(const Command& command, const ddc::Options& options) {
  const std::string name = command.name;
  ddc::info("Beginning Docker Trusted Registry " + (name == "join"      ? "replica join"
                                                    : name == "install" ? "installation"
                                                                        : name));
  Order order{.command = name, .ucp = connect(options)};
  const std::vector<Container> all = containers_of(order.ucp);
  if (name == "join") {
    order.existing = need(options, "existing-replica-id");
    ddc::info("This cluster contains the replicas: " + database_of(all, order.existing).replica);
  }
  order.flags = given_flags(command, options);
  if (name == "restore") order.restored = read_backup(order.flags);
  order.replica.ports = {port_of(options, "replica-http-port", 80),
                         port_of(options, "replica-https-port", 443)};
  const bool says_node = options.given("ucp-node") || name == "restore";  // empty: any
  const std::string wanted = says_node ? options.value("ucp-node") : need(options, "ucp-node");
  ddc::info("Searching containers in UCP for DTR replicas");
  order.replica.id =
      options.given("replica-id") ? options.value("replica-id") : ddc::random_hex(kIdLength);
  check_new_id(name, all, order.replica.id);
  const Node node = choose_node(order.ucp, wanted, order.replica.ports);
  order.replica.node = node.name;
  order.address = node.address;
  return run_phase2(order);
}

int run_on_replica(const Command& command, const ddc::Options& options) {
  ddc::info(std::string("Beginning Docker Trusted Registry ") + command.name);
  Order order{.command = command.name, .ucp = connect(options)};
  order.existing = need(options, "existing-replica-id");
  order.flags = given_flags(command, options);
  if (order.command == "remove") {
    order.leaving = split(need(options, "replica-ids"));
    if (std::ranges::find(order.leaving, order.existing) != order.leaving.end()) {
      throw ddc::Fatal(
          "The replica of --existing-replica-id cannot be removed: name another one, or use "
          "destroy for the last");
    }
  }
  order.replica.id = order.existing;
  order.replica.node = order.command == "emergency-repair"
                           ? node_with_volumes(order.ucp, order.existing)
                           : database_of(containers_of(order.ucp), order.existing).node;
  return run_phase2(order);
}

int destroy(const Command&, const ddc::Options& options) {
  ddc::info("Beginning Docker Trusted Registry replica destroy");
  const Ucp ucp = connect(options);
  const std::string replica = need(options, "replica-id");
  check_id(replica);
  ddc::info("Force removing replica");
  remove_replica(ucp, replica);
  ddc::info("Replica removed.");
  return 0;
}

int backup(const Command&, const ddc::Options& options) {
  const Ucp ucp = connect(options);
  const std::string replica = need(options, "existing-replica-id");
  const std::string container = database_of(containers_of(ucp), replica).id;
  const std::string data = ddc::find_data(engine_of(ucp).read_files(container, "/data"), kDataFile);
  if (data.empty()) throw ddc::Fatal("The database of replica " + replica + " is empty");
  const std::string folder = "dtr-backup-v" + own_version().text();
  std::cout << ddc::write_tar({{folder + "/rethink/properties/0", data}}) << std::flush;
  return 0;
}

int images(const Command&, const ddc::Options&) {
  for (const std::string& name : image_names()) std::cout << name << "\n";
  return 0;
}

}  // namespace dtr
