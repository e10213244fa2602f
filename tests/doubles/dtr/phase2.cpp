#include <unistd.h>

#include <algorithm>
#include <fstream>
#include <functional>
#include <iterator>
#include <map>

#include "ddc/certificates.h"
#include "ddc/faults.h"
#include "dtr/order.h"
#include "dtr/steps.h"

namespace dtr {
namespace {

using ddc::Json;

void finish(const std::string& replica) {
  ddc::info("Replica ID is set to: " + replica);
  ddc::info("You can use flag '--existing-replica-id " + replica +
            "' when joining other replicas to your Docker Trusted Registry Cluster");
}

void install(const Order& order) {
  check_node(order);
  make_network(order);
  Data data{0, own_version().text(), {order.replica}, new_settings(order)};
  create_replica(order, data);
  register_with_ucp(order, data);
  ddc::info("Installation is complete");
  finish(order.replica.id);
}

void restore(const Order& order) {
  check_node(order);
  make_network(order);
  Data data = order.restored;
  data.replicas = {order.replica};
  data.settings["storage"] = "";  // Without a flag, the images are in a local volume.
  change_settings(order, data.settings);
  create_replica(order, data);
  ddc::info("Restore is complete");
  finish(order.replica.id);
}

void warn_of_count(std::size_t count) {
  ddc::info("There are currently " + std::to_string(count) +
            " replicas in your Docker Trusted Registry cluster");
  if (count % 2 != 0) return;
  ddc::warning(
      "You currently have an even number of replicas which can impact cluster availability");
  ddc::warning("It is recommended that you have 3, 5 or 7 replicas in your cluster");
}

void join(const Order& order) {
  check_node(order);
  enter_network(order);
  Data data = read_data(order.existing);
  if (ddc::parse_version(data.version) != own_version()) {
    throw ddc::Fatal("The cluster runs DTR " + data.version + ": join with the same version");
  }
  if (!order.has("skip-network-test")) ddc::info("Overlay networking test passed.");
  if (!order.has("unsafe-join")) need_health(data, {});
  if (data.settings.at("storage") == "") {
    ddc::warning(
        "Filesystem storage is not shared between replicas: images pushed to one are missing on "
        "the others");
  }
  data.replicas.push_back(order.replica);
  data.settings["names"].push_back(order.address);
  create_replica(order, data);
  ddc::info("Join is complete");
  finish(order.replica.id);
  warn_of_count(data.replicas.size());
}

void remove(const Order& order) {
  enter_network(order);
  Data data = read_data(order.existing);
  for (const std::string& id : order.leaving) {
    if (std::ranges::none_of(data.replicas, [&](const Replica& one) { return one.id == id; })) {
      throw ddc::Fatal("Replica " + id + " is not part of the cluster");
    }
  }
  need_health(data, order.leaving);
  std::erase_if(data.replicas, [&](const Replica& one) {
    return std::ranges::find(order.leaving, one.id) != order.leaving.end();
  });
  write_data(data);
  for (const std::string& id : order.leaving) remove_replica(order.ucp, id);
  ddc::info("Replica removed.");
  warn_of_count(data.replicas.size());
}

void reconfigure(const Order& order) {
  enter_network(order);
  Data data = read_data(order.existing);
  const std::string before = data.settings.at("storage");
  change_settings(order, data.settings);
  if (data.settings.at("storage") != before && !order.has("storage-migrated")) {
    ddc::warning(
        "The storage backend has changed without --storage-migrated: tag metadata is wiped");
  }
  for (Replica& replica : data.replicas) {
    if (replica.id == order.existing) change_ports(order, replica.ports);
  }
  write_data(data);
  for (const Replica& replica : data.replicas) recreate(order, replica, data);
  ddc::info("Reconfigure is complete");
}

void check_step(const ddc::Version& from) {
  const ddc::Version to = own_version();
  const bool patch = to.major == from.major && to.minor == from.minor && to.patch >= from.patch;
  const bool minor = to.major == from.major && to.minor == from.minor + 1;
  if (patch || minor) return;
  throw ddc::Fatal("Unable to upgrade DTR from " + from.text() + " to " + to.text() +
                   ": only a newer patch, or the next minor version, is possible");
}

void upgrade(const Order& order) {
  enter_network(order);
  Data data = read_data(order.existing);
  check_step(ddc::parse_version(data.version));
  need_health(data, {});
  for (const Replica& replica : data.replicas) {
    if (runs_own_version(order, replica.id)) continue;
    ddc::info("Upgrading replica " + replica.id);
    recreate(order, replica, data);
    if (const auto text = ddc::fault("dtr-upgrade-stops")) throw ddc::Fatal(*text);
  }
  data.version = own_version().text();
  write_data(data);
  ddc::info("Upgrade is complete");
}

void repair(const Order& order) {
  make_network(order);
  start_database(order);
  Data data = read_data(order.existing);
  std::vector<std::string> lost;
  for (const Replica& replica : data.replicas) {
    if (replica.id != order.existing) lost.push_back(replica.id);
  }
  std::erase_if(data.replicas, [&](const Replica& one) { return one.id != order.existing; });
  for (const Container& container : containers_of(order.ucp)) {
    if (container.replica != order.existing) engine_of(order.ucp).remove_container(container.id);
  }
  write_data(data);
  recreate(order, data.replicas.at(0), data);
  if (order.has("prune")) {
    for (const std::string& id : lost) remove_replica(order.ucp, id);
  }
  ddc::info("Emergency repair is complete");
}

const std::map<std::string, void (*)(const Order&)> kCommands{
    {"install", install},         {"join", join},
    {"restore", restore},         {"remove", remove},
    {"reconfigure", reconfigure}, {"upgrade", upgrade},
    {"emergency-repair", repair},
};

}  // namespace

int run_phase2() {
  ddc::configure_log(true, false);  // the tool takes the lines apart
  ddc::wait_if_slow("dtr-phase2-slow");
  std::ifstream file(std::string("/") + kOrderFile);
  const Order order = order_of(Json::parse(file));
  ddc::info("Verifying your system is compatible with DTR");
  kCommands.at(order.command)(order);
  return 0;
}

}  // namespace dtr
