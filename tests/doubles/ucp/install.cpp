// The command `install`, and what `restore` shares with it.
#include "ucp/install.h"

#include <fstream>
#include <iterator>

#include "ddc/certificates.h"
#include "ddc/secrets.h"
#include "ucp/authority.h"
#include "ucp/commands.h"
#include "ucp/preflight.h"
#include "ucp/services.h"

namespace ucp {
namespace {

using ddc::Json;

constexpr const char* kLicenceFile = "/config/docker_subscription.lic";

int port_of(const ddc::Options& options, const std::string& flag, int fallback) {
  const std::string text = options.value(flag);
  const int port = text.empty() ? fallback : std::atoi(text.c_str());
  if (port < 1 || port > 65535) {
    throw ddc::Fatal("invalid value \"" + text + "\" for flag -" + flag);
  }
  return port;
}

std::string read_licence(const ddc::Options& options) {
  std::string text = options.value("license");
  if (text.empty()) {
    std::ifstream file(kLicenceFile);
    text = {std::istreambuf_iterator<char>(file), {}};
  }
  if (!text.empty()) ddc::info("Injecting user supplied license file");
  return text;
}

std::string instance_id() {
  static constexpr std::string_view kLetters = "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567";
  const std::string random = ddc::random_hex(96);
  std::string id;
  for (std::size_t i = 0; i < 48; ++i) {
    if (i > 0 && i % 4 == 0) id += ':';
    id += kLetters[static_cast<std::size_t>(std::stoi(random.substr(2 * i, 2), nullptr, 16)) %
                   kLetters.size()];
  }
  return id;
}

std::string admin_password(const ddc::Options& options) {
  std::string password = ask_when_missing(options, "admin-password", "Admin Password");
  if (!password.empty()) return password;
  if (own_version() < ddc::Version{3, 3, 0}) {
    throw ddc::Fatal("An admin password is needed: use --admin-password or $UCP_ADMIN_PASSWORD");
  }
  password = ddc::random_hex(32);
  ddc::info("Generated random admin password: " + password);
  return password;
}

State new_state(const ddc::Options& options) {
  State state;
  state.admin = ask_when_missing(options, "admin-username", "Admin Username");
  if (state.admin.empty()) state.admin = "admin";
  state.salt = ddc::random_hex(32);
  state.password_hash = ddc::hash_password(admin_password(options), state.salt);
  state.instance = instance_id();
  state.token_key = ddc::random_hex(64);
  state.licence = read_licence(options);
  state.names = options.values("san");
  state.ports = {port_of(options, "controller-port", 443), port_of(options, "swarm-port", 2376),
                 port_of(options, "kube-apiserver-port", 6443)};
  state.external_certificate = options.on("external-server-cert");
  return state;
}

void need_no_ucp(const ddc::Engine& engine, const Json& info) {
  const bool manager = info.at("Swarm").at("ControlAvailable");
  if (!engine.containers(kVersionLabel).empty() || (manager && !agent_services(engine).empty())) {
    throw ddc::Fatal("UCP is already installed on this engine.  Use 'upgrade' or 'uninstall-ucp'");
  }
}

// The address that the operator has named. The engine alone knows the addresses of its interfaces,
// and checks them.
void join_swarm(const ddc::Engine& engine, const Json& info, const ddc::Options& options) {
  const std::string state = info.at("Swarm").at("LocalNodeState");
  if (state == "active") {
    if (!info.at("Swarm").at("ControlAvailable")) {
      throw ddc::Fatal("This node is a swarm worker.  Run this command on a swarm manager");
    }
    return;
  }
  if (state == "locked") {
    engine.post("/swarm/unlock", {{"UnlockKey", options.value("unlock-key")}});
    return;
  }
  const std::string port = std::to_string(port_of(options, "swarm-grpc-port", 2377));
  ddc::info("Initializing a new swarm" +
            (options.value("host-address").empty() ? "" : " at " + options.value("host-address")));
  engine.post("/swarm/init", {{"ListenAddr", "0.0.0.0:" + port},
                              {"AdvertiseAddr", options.value("host-address")},
                              {"DataPathAddr", options.value("data-path-addr")}});
}

void prepare_configuration(const ddc::Engine& engine, bool must_exist) {
  const Configuration existing = read_configuration(engine);
  if (must_exist && existing.number < 0) {
    throw ddc::Fatal(std::string("there is no configuration object ") + kConfig);
  }
  if (existing.number < 0) write_configuration(engine, default_configuration());
}

void say_where_it_is(const State& state, const std::string& address, const std::string& id) {
  const ddc::StreamPtr controller = ddc::connect_tls(address, state.ports.controller, {});
  const std::string port =
      state.ports.controller == 443 ? "" : ":" + std::to_string(state.ports.controller);
  ddc::info("UCP Instance ID: " + id);
  ddc::info("UCP Server SSL: SHA-256 Fingerprint=" +
            ddc::fingerprint(ddc::peer_certificate(*controller)));
  ddc::info("Login to UCP at https://" + address + port);
  ddc::info("Username: " + state.admin);
  ddc::info("Password: (your admin password)");
}

}  // namespace

std::string id_of(const State& state, const Json& info) {
  if (own_version() < ddc::Version{2, 2, 0}) return state.instance;
  return info.at("Swarm").at("Cluster").at("ID");
}

void check_host(const Host& host, const ddc::Options& options) {
  ddc::info("Verifying your system is compatible with UCP " + own_version_text());
  check_engine_version(host, host.info.at("ServerVersion"));
  check_minimums(host.info, options.on("force-minimums"));
  need_no_ucp(host.engine, host.info);
}

void deploy(const Host& host, State state, const ddc::Options& options) {
  const ddc::Engine& engine = host.engine;
  const std::string reachable = reachable_address(host.info, options.value("host-address"));
  check_engine_port(reachable,
                    options.on("force-insecure-tcp") || own_version() < ddc::Version{2, 2, 0});
  check_ports(reachable, ports_of(own_version(), true, state.ports));
  join_swarm(engine, host.info, options);
  const Json info = engine.get("/info");
  const std::string address = info.at("Swarm").at("NodeAddr");
  prepare_configuration(engine, options.on("existing-config"));
  if (state.cluster_authority.key.empty()) {
    ddc::info("Establishing mutual Cluster Root CA with Swarm");
    state.cluster_authority = ddc::new_authority("UCP Cluster Root CA");
  }
  share_authority(engine, state.cluster_authority);
  ddc::info("Installing UCP with host address " + address +
            " - If this is incorrect, please specify an alternative address with the "
            "'--host-address' flag");
  if (state.client_authority.key.empty()) {
    ddc::info("Generating UCP Client Root CA");
    state.client_authority = ddc::new_authority("UCP Client Root CA");
  }
  ddc::info("Deploying UCP Service");
  deploy_agents(engine, create_state_secret(engine, state));
  const ProxyAccess access{state.cluster_authority.certificate,
                           ddc::sign(state.cluster_authority, "ucp-tool")};
  wait_for_nodes(engine, access, state.ports, true);
  say_where_it_is(state, address, id_of(state, info));
}

int install(const ddc::Options& options) {
  const Host host = open_host();
  check_host(host, options);
  const State state = new_state(options);
  check_images(host.engine, options.value("pull"), options);
  deploy(host, state, options);
  return 0;
}

}  // namespace ucp
