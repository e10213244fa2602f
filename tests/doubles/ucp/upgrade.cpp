// The commands `upgrade` and `uninstall-ucp`, which work on the whole cluster from one manager.
#include <unistd.h>

#include <cstdint>
#include <ctime>
#include <iostream>

#include "ddc/secrets.h"
#include "ucp/commands.h"
#include "ucp/install.h"
#include "ucp/preflight.h"
#include "ucp/services.h"

namespace ucp {
namespace {

using ddc::Json;
using ddc::Version;

constexpr std::time_t kUninstallDeadline = 120;
constexpr const char* kUninstallAgent = "ucp-uninstall-agent";

void need_manager(const Json& info) {
  if (!info.at("Swarm").at("ControlAvailable")) {
    throw ddc::Fatal("This command must be run on a swarm manager");
  }
}

void confirm_id(const ddc::Options& options, const std::string& id) {
  const std::string given = options.value("id");
  if (given.empty() && options.on("interactive")) {
    std::cout << "Do you want to proceed with UCP ID " << id << "? (y/n): " << std::flush;
    std::string answer;
    std::getline(std::cin, answer);
    if (answer != "y") throw ddc::Fatal("Aborted");
  } else if (given.empty()) {
    throw ddc::Fatal("You must specify the UCP ID with --id when not running interactively");
  } else if (given != id) {
    throw ddc::Fatal("The specified ID " + given + " does not match the UCP ID " + id);
  }
}

void check_admin(const ddc::Options& options, const State& state) {
  if (own_version() >= Version{3, 8, 0}) return;
  const std::string name = ask_when_missing(options, "admin-username", "Admin Username");
  const std::string password = ask_when_missing(options, "admin-password", "Admin Password");
  if (name != state.admin ||
      !ddc::same(ddc::hash_password(password, state.salt), state.password_hash)) {
    throw ddc::Fatal("Unable to log in: invalid admin username or password");
  }
}

void check_step(const Version& from) {
  const Version to = own_version();
  const bool next_minor = to.major == from.major && to.minor == from.minor + 1;
  const bool next_major = from.major == 2 && from.minor == 2 && to.major == 3 && to.minor == 0;
  const bool patch = to.major == from.major && to.minor == from.minor && to.patch >= from.patch;
  if (next_minor && to >= Version{3, 9, 0} && from < Version{3, 8, 11}) {
    throw ddc::Fatal("Unable to upgrade UCP from " + from.text() + ": upgrade to 3.8.11 first");
  }
  if (patch || next_minor || next_major) return;
  throw ddc::Fatal("Unable to upgrade UCP from " + from.text() + " to " + to.text() +
                   ": only a newer patch, or the next minor version, is possible");
}

void need_recent_backup(const ddc::Engine& engine, const ddc::Options& options) {
  constexpr std::time_t kRecent = 24 * 3600;
  if (own_version() < Version{3, 3, 0} || options.on("force-recent-backup")) return;
  for (const Json& config : engine.get("/configs")) {
    const std::string name = config.at("Spec").at("Name");
    if (!name.starts_with(kBackupRecord)) continue;
    if (std::time(nullptr) - std::stoll(name.substr(name.rfind('-') + 1)) < kRecent) return;
  }
  throw ddc::Fatal("There is no recent backup.  Take one, or use --force-recent-backup");
}

// The oldest version that runs somewhere: after an upgrade that stopped half-way, this one has to
// fit.
Version installed_version(const ddc::Engine& engine, const ProxyAccess& access, int port) {
  Version oldest = ddc::kNever;
  for (const Node& node : nodes_of(engine)) {
    const std::string version = node.ready ? health_of(node, access, port).version : "";
    if (!version.empty()) oldest = std::min(oldest, ddc::parse_version(version));
  }
  if (oldest == ddc::kNever) throw ddc::Fatal("UCP is not healthy on any node");
  return oldest;
}

void check_engines(const Host& host) {
  for (const Json& node : host.engine.get("/nodes")) {
    check_engine_version(host, node.at("Description").at("Engine").at("EngineVersion"));
  }
}

// Labels all workers so that they keep their version, or takes the label from those that have it.
void hold_workers(const ddc::Engine& engine, bool hold) {
  for (const Json& node : engine.get("/nodes")) {
    Json wanted = node.at("Spec");
    Json labels = wanted.value("Labels", Json::object());
    if (hold ? wanted.at("Role") != "worker" : !labels.contains(kHoldLabel)) continue;
    labels.erase(kHoldLabel);
    if (hold) labels[kHoldLabel] = "true";
    wanted["Labels"] = labels;
    const std::string version = std::to_string(node.at("Version").at("Index").get<std::uint64_t>());
    engine.post("/nodes/" + node.at("ID").get<std::string>() + "/update?version=" + version,
                wanted);
  }
}

bool all_tasks_completed(const ddc::Engine& engine) {
  std::size_t completed = 0;
  for (const Json& task :
       engine.get("/tasks?filters=" + ddc::filters("service", kUninstallAgent))) {
    if (task.at("Status").at("State") == "complete") ++completed;
  }
  std::size_t expected = 0;
  for (const Node& node : nodes_of(engine)) expected += node.ready ? 1 : 0;
  return completed >= expected;
}

void run_uninstall_service(const ddc::Engine& engine) {
  const Json container{{"Image", image_name("ucp-agent")},
                       {"Args", Json::array({"uninstall"})},
                       {"Mounts", Json::array({{{"Type", "bind"},
                                                {"Source", "/var/run/docker.sock"},
                                                {"Target", "/var/run/docker.sock"}}})}};
  engine.remove(std::string("/services/") + kUninstallAgent);
  engine.post("/services/create",
              {{"Name", kUninstallAgent},
               {"Mode", {{"Global", Json::object()}}},
               {"TaskTemplate",
                {{"ContainerSpec", container}, {"RestartPolicy", {{"Condition", "on-failure"}}}}}});
  const std::time_t began = std::time(nullptr);
  while (!all_tasks_completed(engine)) {
    if (std::time(nullptr) - began > kUninstallDeadline) {
      const std::string text = "Uninstalling UCP took too long";
      ddc::error(text);
      throw ddc::Fatal(text);
    }
    sleep(1);
  }
  engine.remove(std::string("/services/") + kUninstallAgent);
}

void remove_objects(const ddc::Engine& engine, const std::string& kind, const std::string& prefix) {
  for (const Json& object : engine.get("/" + kind)) {
    if (object.at("Spec").at("Name").get<std::string>().starts_with(prefix)) {
      engine.remove("/" + kind + "/" + object.at("ID").get<std::string>());
    }
  }
}

}  // namespace

int upgrade(const ddc::Options& options) {
  const Host host = open_host();
  need_manager(host.info);
  const State state = read_state(host.engine);
  const ProxyAccess access = read_access(host.engine);
  confirm_id(options, id_of(state, host.info));
  check_admin(options, state);
  ddc::info("Verifying your system is compatible with UCP " + own_version_text());
  check_engines(host);
  const Version from = installed_version(host.engine, access, state.ports.controller);
  check_step(from);
  need_recent_backup(host.engine, options);
  check_images(host.engine, options.value("pull"), options);
  ddc::info("Upgrading UCP from " + from.text() + " to " + own_version_text());
  if (options.on("manual-worker-upgrade")) hold_workers(host.engine, true);
  deploy_agents(host.engine, find_state_secret(host.engine));
  wait_for_nodes(host.engine, access, state.ports, false);
  ddc::info("Upgrade completed successfully");
  return 0;
}

int uninstall(const ddc::Options& options) {
  const Host host = open_host();
  need_manager(host.info);
  const auto services = agent_services(host.engine);
  if (services.empty()) throw ddc::Fatal("Error: No such service: ucp-agent");
  const std::string id =
      id_of(own_version() < Version{2, 2, 0} ? read_state(host.engine) : State{}, host.info);
  if (options.on("interactive")) {
    ddc::info("We're about to uninstall from this swarm cluster. UCP ID: " + id);
  }
  confirm_id(options, id);
  ddc::info("Uninstalling UCP on each node...");
  for (const Json& service : services) {
    host.engine.remove("/services/" + service.at("ID").get<std::string>());
  }
  run_uninstall_service(host.engine);
  ddc::info("UCP has been removed from this cluster successfully.");
  ddc::info("Removing UCP Services");
  hold_workers(host.engine, false);  // the next installation shall reach all nodes
  remove_objects(host.engine, "configs", kBackupRecord);
  if (options.on("purge-config")) remove_objects(host.engine, "configs", kConfig);
  if (!options.on("no-purge-secret")) remove_objects(host.engine, "secrets", kStateSecret);
  return 0;
}

int refuse_old_uninstall(const ddc::Options&) {
  throw ddc::Fatal(
      "The uninstall command is no longer used. Use the 'uninstall-ucp' command to uninstall UCP, "
      "or the 'docker swarm "
      "leave' and 'docker node rm' commands to remove nodes from the swarm.");
}

}  // namespace ucp
