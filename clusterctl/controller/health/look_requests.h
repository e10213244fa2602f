// Says which nodes get quick looks, what each is asked, and how the daemon logs in to it.
// Any thread may call, but open_session() starts a process and so not with an Edit.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "controller/state/core.h"
#include "look/answer.h"
#include "look/overlay.h"
#include "look/schedule.h"
#include "look/session.h"
#include "look/storage_reports.h"

namespace clusterctl::controller {

std::vector<look::Target> look_targets(const State& state, const catalog::Catalog& catalog,
                                       const fleet::Looked& looked);

// Returns for how long the figures from a look at a commissioned node count as current.
std::chrono::seconds allowed_age(const fleet::Node& node, const catalog::Catalog& catalog,
                                 const fleet::Looked& looked);

// Returns the service of a commissioned node that schedules work, or "".
std::string scheduler_on(const fleet::Node& node, const catalog::Catalog& catalog);
// Returns the id of a commissioned node in that service, or "".
std::string member_id_of(const fleet::Node& node, const catalog::Catalog& catalog);
look::Members scheduler_members(const fleet::Snapshot& fleet, const catalog::Catalog& catalog);
// Returns the request of docs/dev/look-contract.md, without its optional fields.
Json look_request(const fleet::Snapshot& fleet, const catalog::Catalog& catalog,
                  const fleet::Node& node);

// Adds the peers that the node shall try through the overlay networks to the request.
std::vector<look::OverlayPeer> ask_for_overlay(const State& state, const catalog::Catalog& catalog,
                                               const fleet::Looked& looked, const std::string& id,
                                               Json& request);

// Returns the folder of a job's connection to the node that a look may use, or an empty path.
fs::path sockets_for_look(const Core& core, const fleet::Node& node);

// Sends the request through `session`, which is opened first if it is null, through the connection
// in `sockets` if there is one. It is null again after an Error.
Result<look::Answer> ask_node(const Core& core, const fleet::Node& node, const Json& request,
                              std::unique_ptr<look::Session>& session, const std::stop_token& stop,
                              const fs::path& sockets = {});

// Asks a commissioned node what takes the space on its disks. It takes up to half a minute.
Result<Json> disk_usage(Core& core, const std::string& node_ref);

}  // namespace clusterctl::controller
