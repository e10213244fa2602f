// Steps of the work in dtr-phase2 that several commands share.
#pragma once

#include <string>
#include <vector>

#include "dtr/order.h"

namespace dtr {

// Throws Fatal when something listens on the ports of the new replica.
void check_node(const Order& order);

void make_network(const Order& order);
// Brings dtr-phase2 into the network of the replicas.
void enter_network(const Order& order);

ddc::Json new_settings(const Order& order);
// Takes over what the flags of the order say; the rest stays.
void change_settings(const Order& order, ddc::Json& settings);
void change_ports(const Order& order, Ports& ports);

// Makes the database of the order's replica anew on its volume, and waits until it answers.
void start_database(const Order& order);
// Makes the containers of the order's replica, stores the data, which names it, and waits until it
// is healthy.
void create_replica(const Order& order, const Data& data);
// Makes the containers of an existing replica anew, with this image, and waits until it is healthy.
void recreate(const Order& order, const Replica& replica, const Data& data);
bool runs_own_version(const Order& order, const std::string& replica);

// Throws Fatal when a replica that does not leave is unhealthy.
void need_health(const Data& data, const std::vector<std::string>& leaving);

// Makes DTR known in the configuration of UCP.
void register_with_ucp(const Order& order, const Data& data);

}  // namespace dtr
