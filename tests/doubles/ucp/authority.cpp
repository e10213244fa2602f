#include "ucp/authority.h"

#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <fstream>
#include <future>
#include <iterator>

#include "ddc/certificates.h"
#include "ddc/http_server.h"
#include "ucp/cluster.h"

namespace ucp {
namespace {

using ddc::Json;

constexpr int kSignerPort = 12381;
constexpr int kRotationSeconds = 90;
constexpr const char* kSignPath = "/api/v1/cfssl/sign";

std::string url_of(const std::string& address) {
  return "https://" + address + ":" + std::to_string(kSignerPort) + kSignPath;
}

std::string address_in(const Json& entry) {
  const std::string url = entry.at("URL");
  const std::size_t start = url.find("//") + 2;
  return url.substr(start, url.rfind(':') - start);
}

Json entries_of(const Json& swarm) {
  return swarm.value("/Spec/CAConfig/ExternalCAs"_json_pointer, Json::array());
}

bool has_root(const Json& swarm, const std::string& certificate) {
  return ddc::fingerprint(swarm.at("TLSInfo").at("TrustRoot")) == ddc::fingerprint(certificate);
}

void change_authority(const ddc::Engine& manager, const Json& swarm, const Json& changes) {
  Json specification = swarm.at("Spec");
  specification["CAConfig"].update(changes);
  manager.post("/swarm/update?version=" + swarm.at("Version").at("Index").dump(), specification);
}

Json entries_of_former_managers(const ddc::Engine& manager, const Json& entries) {
  const std::vector<Node> nodes = nodes_of(manager);
  Json former = Json::array();
  for (const Json& entry : entries) {
    const auto is_its = [&](const Node& node) {
      return node.manager && node.address == address_in(entry);
    };
    if (entry.at("URL") == url_of(address_in(entry)) && std::ranges::none_of(nodes, is_its))
      former.push_back(entry);
  }
  return former;
}

// A machine that still answers has left the stores in good order.
bool is_majority(const Json& entries, const Json& former) {
  if (2 * former.size() < entries.size() || former.empty()) return true;
  std::vector<std::future<Ping>> asked;
  for (const Json& entry : former)
    asked.push_back(std::async(std::launch::async, ping, address_in(entry), kSignerPort));
  std::size_t lost = 0;
  for (std::future<Ping>& answer : asked) lost += answer.get().no_host ? 1 : 0;
  return 2 * lost < entries.size();
}

std::string read_pem(const std::string& path) {
  std::ifstream file(path);
  return {std::istreambuf_iterator<char>(file), {}};
}

void sign_for_swarm(const ddc::Identity& authority, ddc::Exchange& exchange) {
  if (exchange.request().path != kSignPath || ddc::peer_name(exchange.client()).empty())
    return exchange.answer(404, "text/plain", "This is a stand-in.\n");
  const Json request = Json::parse(exchange.body());
  const Json& subject = request.at("subject");
  const Json& names = subject.at("names").at(0);
  const std::string certificate =
      ddc::sign_request(authority, request.at("certificate_request"),
                        {subject.at("CN"), names.at("OU"), names.at("O")}, request.at("hosts"));
  exchange.answer(200, "application/json",
                  Json{{"success", true}, {"result", {{"certificate", certificate}}}}.dump());
}

}  // namespace

void share_authority(const ddc::Engine& manager, const ddc::Identity& authority) {
  const Json swarm = manager.get("/swarm");
  if (has_root(swarm, authority.certificate)) return;
  change_authority(manager, swarm,
                   {{"SigningCACert", authority.certificate},
                    {"SigningCAKey", authority.key},
                    {"ExternalCAs", Json::array()}});
  for (int second = 0; second < kRotationSeconds; ++second) {
    if (has_root(manager.get("/swarm"), authority.certificate)) return;
    sleep(1);
  }
}

void update_entries(const ddc::Engine& manager, const std::string& address,
                    const std::string& authority) {
  const Json swarm = manager.get("/swarm");
  if (!has_root(swarm, authority) || swarm.value("RootRotationInProgress", false)) return;
  const Json entries = entries_of(swarm);
  const Json former = entries_of_former_managers(manager, entries);
  if (!is_majority(entries, former)) return;
  Json wanted = Json::array();
  bool is_listed = false;
  for (const Json& entry : entries) {
    is_listed = is_listed || entry.at("URL") == url_of(address);
    if (std::find(former.begin(), former.end(), entry) == former.end()) wanted.push_back(entry);
  }
  if (!is_listed)
    wanted.push_back({{"Protocol", "cfssl"}, {"URL", url_of(address)}, {"CACert", authority}});
  if (wanted != entries) change_authority(manager, swarm, {{"ExternalCAs", wanted}});
}

bool stores_have_majority(const ddc::Engine& manager) {
  const Json entries = entries_of(manager.get("/swarm"));
  return is_majority(entries, entries_of_former_managers(manager, entries));
}

void run_signer() {
  const ddc::Identity authority{read_pem("/certs/cert.pem"), read_pem("/certs/key.pem")};
  const std::string address = std::getenv("UCP_NODE_ADDRESS");
  const ddc::TlsServer tls(ddc::sign(authority, address, {address}),
                           ddc::ClientCertificate::kOptional, authority.certificate);
  ddc::serve_http(
      ddc::listen_tcp(kSignerPort), [&] { return tls; },
      [&](ddc::Exchange& exchange) { sign_for_swarm(authority, exchange); });
}

}  // namespace ucp
