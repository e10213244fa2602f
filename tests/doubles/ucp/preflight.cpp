#include "ucp/preflight.h"

#include <arpa/inet.h>

#include <array>
#include <cstdint>
#include <fstream>
#include <iostream>
#include <utility>

#include "ddc/faults.h"
#include "ddc/secrets.h"
#include "ucp/state.h"

namespace ucp {
namespace {

using ddc::Json;
using ddc::Version;

struct Requirement {
  Version ucp;
  Version engine;
  const char* text;
};
// Versions of UCP that are not here need what the one before them needs.
const std::vector<Requirement> kEngines{{{2, 0, 0}, {1, 12, 1}, "1.12.1 CS or 1.13.0 OSS"},
                                        {{2, 1, 0}, {1, 13, 0}, "1.13.0"},
                                        {{2, 2, 0}, {17, 6, 0}, "17.06"},
                                        {{3, 0, 0}, {17, 6, 2}, "17.06.2"},
                                        {{3, 1, 0}, {18, 9, 0}, "18.09"},
                                        {{3, 2, 0}, {19, 3, 0}, "19.03"},
                                        {{3, 3, 0}, {19, 3, 8}, "19.03.8"},
                                        {{3, 9, 0}, {25, 0, 12}, "25.0.12"}};

constexpr std::int64_t kGigabyte = 1'000'000'000;
constexpr std::int64_t kWantedMemory = 8 * kGigabyte;
constexpr int kWantedProcessors = 2;

const Requirement& requirement() {
  const Requirement* found = &kEngines.front();
  for (const Requirement& one : kEngines) {
    if (one.ucp <= own_version()) found = &one;
  }
  return *found;
}

bool is_there(const ddc::Engine& engine, const std::string& image) {
  return engine.send({.target = "/images/" + image + "/json"}).status == 200;
}

void pull(const ddc::Engine& engine, const std::string& image, const ddc::Options& options) {
  ddc::info("Pulling " + image);
  const std::size_t colon = image.rfind(':');
  const Json login{{"username", options.value("registry-username")},
                   {"password", options.value("registry-password")}};
  const ddc::Response response =
      engine.send({.method = "POST",
                   .target = "/images/create?fromImage=" + image.substr(0, colon) +
                             "&tag=" + image.substr(colon + 1),
                   .headers = {{"X-Registry-Auth", ddc::encode_base64(login.dump())}}});
  if (response.status != 200 || !is_there(engine, image)) {
    throw ddc::Fatal("unable to pull " + image + ": " +
                     response.body.substr(0, response.body.find('\n')));
  }
}

bool answers(const std::string& address, int port, bool* silent) {
  try {
    ddc::socket_stream(ddc::connect_tcp(address, port));
    return true;
  } catch (const std::exception& problem) {
    *silent = std::string(problem.what()).find("refused") == std::string::npos;
    return false;
  }
}

}  // namespace

Host open_host() {
  Host host{ddc::local_engine(), {}, {}, {}};
  const std::string trouble = "unable to get valid Docker client: unable to ping Docker daemon: ";
  try {
    if (host.engine.send({.target = "/_ping"}).status != 200) {
      throw ddc::Fatal("the daemon is not healthy");
    }
  } catch (const std::exception& problem) {
    throw ddc::Fatal(trouble + problem.what());
  }
  host.info = host.engine.get("/info");
  host.build = host.engine.get("/version").value("GitCommit", "");
  host.faults = ddc::read_faults(host.engine, image_name("ucp"));
  return host;
}

void check_engine_version(const Host& host, const std::string& engine_version) {
  const auto ordered = host.faults.find("engine-version");
  const std::string text = ordered == host.faults.end() ? engine_version : ordered->second;
  const Requirement& required = requirement();
  if (ddc::parse_version(text) >= Version{29, 0, 0} && own_version() < Version{3, 8, 11}) {
    throw ddc::Fatal("unable to get valid Docker client: the client version is too old");
  }
  if (ddc::parse_version(text) >= required.engine) {
    ddc::info("Your engine version " + text + ", build " + host.build + " (" +
              host.info.value("KernelVersion", "") + ") is compatible with UCP " +
              own_version_text());
    return;
  }
  const bool wrapped = own_version() >= Version{3, 3, 0};
  throw ddc::Fatal(
      (wrapped ? "unable to get valid Docker client: unable to verify Docker version: " : "") +
      ("Your engine version " + ddc::parse_version(text).text()) +
      (own_version() < Version{2, 1, 0} ? " OSS" : "") +
      " is too old.  UCP requires at least version " + required.text);
}

void check_minimums(const Json& info, bool force) {
  if (own_version() < Version{3, 0, 0}) force = true;
  std::string lacking;
  if (info.at("MemTotal").get<std::int64_t>() < kWantedMemory) {
    lacking = "memory.  UCP suggests a minimum of 8.00 GB";
  }
  if (info.at("NCPU").get<int>() < kWantedProcessors) {
    lacking = "CPU cores.  UCP suggests a minimum of 2";
  }
  if (lacking.empty()) return;
  const std::string text = "Your system does not have enough " + lacking;
  if (!force) throw ddc::Fatal(text + ".  Use --force-minimums to continue anyway");
  ddc::warning(text);
}

void check_images(const ddc::Engine& engine, const std::string& policy,
                  const ddc::Options& options) {
  if (policy != "always" && policy != "missing" && policy != "never") {
    throw ddc::Fatal("invalid pull policy '" + policy + "': must be always, missing or never");
  }
  for (const std::string& name : images_of(own_version())) {
    const std::string image = image_name(name);
    const bool there = is_there(engine, image);
    if (!there && policy == "never") {
      throw ddc::Fatal("The image " + image + " is missing and --pull is never");
    }
    if (!there || policy == "always") pull(engine, image, options);
  }
  ddc::info("All required images are present");
}

std::string reachable_address(const Json& info, const std::string& host_address) {
  in_addr address{};
  const std::string own = info.at("Swarm").at("NodeAddr");
  if (!own.empty()) return own;
  if (inet_pton(AF_INET, host_address.c_str(), &address) == 1) return host_address;
  // The node is the default gateway of this container.
  std::ifstream routes("/proc/net/route");
  std::string interface, target, gateway, rest;
  while (routes >> interface >> target >> gateway && std::getline(routes, rest)) {
    if (target != "00000000") continue;
    address.s_addr = static_cast<in_addr_t>(std::stoul(gateway, nullptr, 16));
    std::array<char, INET_ADDRSTRLEN> text{};
    return inet_ntop(AF_INET, &address, text.data(), text.size());
  }
  return "127.0.0.1";
}

void check_ports(const std::string& address, const std::vector<int>& ports) {
  ddc::info("Checking that required ports are available and accessible");
  std::string busy;
  std::string blocked;
  for (const int port : ports) {
    bool silent = false;
    if (answers(address, port, &silent)) busy += (busy.empty() ? "" : ", ") + std::to_string(port);
    if (silent) blocked += (blocked.empty() ? "" : ", ") + std::to_string(port);
  }
  if (!busy.empty()) {
    throw ddc::Fatal("The following required ports are already in use on your host - " + busy +
                     ".  You may specify an alternative port number to 443 with the "
                     "--controller-port argument.");
  }
  if (!blocked.empty()) {
    throw ddc::Fatal("The following required ports are blocked on your host - " + blocked);
  }
}

void check_engine_port(const std::string& address, bool force) {
  constexpr int kPlainPort = 2375;
  bool open = false;
  try {
    const ddc::Connector connect = [&] {
      return ddc::socket_stream(ddc::connect_tcp(address, kPlainPort));
    };
    open = ddc::send(connect, {.target = "/version"}).status == 200;
  } catch (const std::exception&) {
    return;  // nothing there, or no engine
  }
  if (!open) return;
  const std::string text = "Your engine listens on the unauthenticated TCP port 2375";
  if (!force) {
    throw ddc::Fatal(text + ".  Close it, or use --force-insecure-tcp to continue anyway");
  }
  ddc::warning(text);
}

std::string ask_when_missing(const ddc::Options& options, const std::string& flag,
                             const std::string& question) {
  std::string value = options.value(flag);
  if (value.empty() && options.on("interactive")) {
    std::cout << question << ": " << std::flush;
    std::getline(std::cin, value);
  }
  return value;
}

}  // namespace ucp
