#include "ucp/agent.h"

#include <unistd.h>

#include <algorithm>
#include <fstream>
#include <iterator>
#include <set>

#include "ddc/faults.h"
#include "ucp/authority.h"
#include "ucp/cluster.h"
#include "ucp/reconcile.h"

namespace ucp {
namespace {

constexpr const char* kReconcile = "ucp-reconcile";
constexpr unsigned int kLook = 2;  // seconds between two looks at the node
constexpr unsigned int kAfterFailure = 10;

State read_state(const std::string& path) {
  std::ifstream file(path);
  const std::string text{std::istreambuf_iterator<char>(file), {}};
  if (text.empty()) throw ddc::Fatal(path + " is missing");
  return from_json(ddc::Json::parse(text));
}

bool runs_own_version(const std::string& address, const State& state) {
  const Ping answer = ping(address, state.ports.controller);
  return answer.no_host ||
         (answer.status == 200 && ddc::parse_version(answer.version) == own_version());
}

// Managers take a new version one after the other, in the order of their IDs, and workers when all
// managers have it. A machine that is off is left out.
bool is_our_turn(const ddc::Engine& engine, const Self& self, const State& state) {
  if (!self.manager) {
    return std::ranges::all_of(self.managers, [&](const std::string& address) {
      return runs_own_version(address, state);
    });
  }
  return std::ranges::all_of(nodes_of(engine), [&](const Node& node) {
    return !node.manager || !node.ready || node.id >= self.id ||
           runs_own_version(node.address, state);
  });
}

// The exit code of the container that does the work.
int start_reconcile(const ddc::Engine& engine) {
  const ddc::Json specification{
      {"Image", image_name("ucp-agent")},
      {"Cmd", {"reconcile"}},
      {"Labels", {{kVersionLabel, own_version().text()}}},
      {"HostConfig",
       {{"Binds", {ddc::kFaultsMount, "/var/run/docker.sock:/var/run/docker.sock"}}}}};
  const std::string container = engine.create(kReconcile, specification);
  std::ifstream secret(std::string("/run/secrets/") + kStateSecret);
  engine.write_files(container, "/", {{kStateFile, {std::istreambuf_iterator<char>(secret), {}}}});
  engine.start(container);
  return engine.follow(container, [](const std::string&) {});
}

// A new role or version replaces the agent, but the work that the old one started goes on.
bool is_reconciling(const ddc::Engine& engine) {
  return std::ranges::any_of(engine.containers(kVersionLabel), [](const ddc::Json& container) {
    return container.at("Names").at(0) == std::string("/") + kReconcile &&
           container.at("State") == "running";
  });
}

void look_once(const ddc::Engine& engine, const State& state) {
  if (is_reconciling(engine)) return;
  const Self self = look_at_self(engine);
  const Difference difference = compare(engine, self, state);
  if (difference.create.empty() && difference.remove.empty()) {
    if (self.manager) update_entries(engine, self.address, state.cluster_authority.certificate);
    return;
  }
  if (difference.is_upgrade && !is_our_turn(engine, self, state)) return;
  ddc::info("Reconciling the containers of this node");
  const int code = start_reconcile(engine);
  if (code != 0) {
    ddc::error("reconcile exited with non-zero status: " + std::to_string(code));
    sleep(kAfterFailure);
  }
}

}  // namespace

void run_agent() {
  const ddc::Engine engine = ddc::local_engine();
  const State state = read_state(std::string("/run/secrets/") + kStateSecret);
  while (true) {
    try {
      look_once(engine, state);
    } catch (const std::exception& problem) {
      ddc::error(problem.what());
    }
    sleep(kLook);
  }
}

void run_reconcile() {
  ddc::wait_if_slow("ucp-reconcile-slow");
  if (const auto text = ddc::fault("ucp-reconcile-fails")) throw ddc::Fatal(*text);
  const ddc::Engine engine = ddc::local_engine();
  reconcile(engine, look_at_self(engine), read_state(std::string("/") + kStateFile));
}

void run_uninstall() {
  ddc::wait_if_slow("ucp-uninstall-slow");
  const ddc::Engine engine = ddc::local_engine();
  // The agent, which is being stopped, may just be making containers.
  for (ddc::Json found = engine.containers(kVersionLabel); !found.empty();
       found = engine.containers(kVersionLabel)) {
    for (const ddc::Json& container : found) engine.remove_container(container.at("Id"));
    sleep(kLook);
  }
  // The engine would ask every volume driver about each name that it does not know.
  const ddc::Json listed = engine.get("/volumes");
  std::set<std::string> present;
  for (const ddc::Json& volume : listed.at("Volumes")) present.insert(volume.value("Name", ""));
  for (const Part& part : parts()) {
    for (const Volume& volume : part.volumes) {
      if (present.erase(volume.name) > 0) engine.remove(std::string("/volumes/") + volume.name);
    }
  }
}

}  // namespace ucp
