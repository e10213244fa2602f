#include "ucp/controller.h"

#include <algorithm>
#include <cstdlib>
#include <ctime>
#include <fstream>
#include <iterator>
#include <regex>

#include "ddc/certificates.h"
#include "ddc/faults.h"
#include "ddc/secrets.h"
#include "ddc/zip.h"
#include "ucp/accounts.h"
#include "ucp/authority.h"
#include "ucp/services.h"

namespace ucp {
namespace {

using ddc::Exchange;
using ddc::Json;

constexpr int kInside = 8080;
constexpr int kEngineSeconds = 20;  // an engine on a busy machine can be slow
constexpr const char* kJson = "application/json";
constexpr std::size_t kNonce = 24, kTime = 8;  // digits in a token, before its signature
constexpr std::time_t kSession = 24 * 3600;

std::string read(const std::string& path) {
  std::ifstream file(path);
  if (!file) throw ddc::Fatal(path + " is missing");
  return {std::istreambuf_iterator<char>(file), {}};
}

std::string new_token(const std::string& key) {
  std::string time(kTime + 1, '\0');
  std::snprintf(time.data(), time.size(), "%08llx",
                static_cast<unsigned long long>(std::time(nullptr)));
  time.pop_back();
  const std::string head = ddc::random_hex(kNonce) + time;
  return head + ddc::keyed_hash(key, head);
}

bool is_token(const std::string& text, const std::string& key) {
  if (text.size() <= kNonce + kTime) return false;
  const std::string head = text.substr(0, kNonce + kTime);
  if (!ddc::same(text.substr(head.size()), ddc::keyed_hash(key, head))) return false;
  return std::time(nullptr) - std::stoll(head.substr(kNonce), nullptr, 16) < kSession;
}

std::string header(const Exchange& exchange, const std::string& name) {
  const auto found = exchange.request().headers.find(name);
  return found == exchange.request().headers.end() ? "" : found->second;
}

std::string bearer(const Exchange& exchange) {
  const std::string text = header(exchange, "Authorization");
  return text.starts_with("Bearer ") ? text.substr(7) : "";
}

}  // namespace

Controller::Controller()
    : state_(from_json(Json::parse(read(std::string("/state/") + kStateFile)))),
      access_{read("/client/ca.pem"), {read("/client/cert.pem"), read("/client/key.pem")}},
      address_(std::getenv("UCP_NODE_ADDRESS")),
      server_{read("/certs/cert.pem"), read("/certs/key.pem")},
      server_authority_(read("/certs/ca.pem")),
      stranger_(ddc::sign(ddc::new_authority("Some Other Root CA"), address_, {address_})) {}

void Controller::run() {
  ddc::serve_http(
      ddc::listen_tcp(kInside), [this] { return tls(); },
      [this](Exchange& exchange) { handle(exchange); });
}

ddc::TlsServer Controller::tls() const {
  return {ddc::fault("ucp-wrong-authority") ? stranger_ : server_,
          ddc::ClientCertificate::kOptional, state_.client_authority.certificate};
}

const std::vector<Controller::Route>& Controller::routes() {
  using C = Controller;
  static const std::vector<Route> all{
      {"GET", "/_ping", true, &C::ping},
      {"GET", "/ca", true, &C::authority},
      {"POST", "/auth/login", true, &C::login},
      {"POST", "/id/logout", false, &C::logout},
      {"GET", "/standin/sessions", true, &C::session_counts},
      {"GET", "/api/clientbundle", false, &C::client_bundle},
      {"*", "/api/ucp/config-toml", false, &C::configuration},
      {"*", "/accounts", false, &C::accounts},
      {"GET", "/nodes", false, &C::nodes},
      {"GET", "/nodes/", false, &C::nodes},
      {"GET", "/info", false, &C::info},
      {"GET", "/version", false, &C::version},
      {"GET", "/containers/json", false, &C::list_containers},
      {"POST", "/containers/create", false, &C::create_container},
      {"*", "/containers/", false, &C::on_its_node},
      {"*", "/exec/", false, &C::on_its_node},
      {"POST", "/networks/", false, &C::networks},
      {"GET", "/volumes", false, &C::list_volumes},
      {"*", "/volumes/", false, &C::volume},
      {"*", "/", false, &C::own_engine},
  };
  return all;
}

void Controller::handle(Exchange& exchange) {
  static const std::regex kApiVersion("^/v[0-9]+\\.[0-9]+(?=/)");
  ddc::wait_if_slow("ucp-slow");
  const std::string path = std::regex_replace(exchange.request().path, kApiVersion, "");
  const std::string& method = exchange.request().method;
  if (path == "/_ping" && method == "HEAD") return exchange.answer(404, "text/plain", "");
  for (const Route& route : routes()) {
    const std::string wanted = route.path;
    const bool fits = wanted.ends_with('/') ? path.starts_with(wanted) : path == wanted;
    if (!fits || (route.method != method && route.method != std::string("*"))) continue;
    if (!route.open && !may_enter(exchange)) {
      return exchange.answer(401, kJson, R"({"message":"unauthorized"})");
    }
    return (this->*route.answer)(exchange, path);
  }
  exchange.answer(404, kJson, R"({"message":"page not found"})");
}

bool Controller::may_enter(Exchange& exchange) {
  if (!ddc::peer_name(exchange.client()).empty()) return true;  // of a client bundle
  const std::string token = bearer(exchange);
  return is_token(token, state_.token_key) && sessions_.use(token);
}

std::string Controller::local_trouble() const {
  const ddc::Engine engine = local(kEngineSeconds);
  for (const Json& container : engine.containers(kVersionLabel)) {
    const std::string name = container.at("Names").at(0).get<std::string>().substr(1);
    if (name != "ucp-reconcile" && container.at("State") != "running") {
      return name + " is not running";
    }
  }
  const Json swarm = engine.get("/info").at("Swarm");
  const std::string problem = swarm.value("Error", "");
  if (!problem.empty()) return "Docker Swarm Cluster: " + problem;
  if (!swarm.at("ControlAvailable")) return "this node is no swarm manager";
  return stores_have_majority(engine) ? "" : "the key-value store has no leader";
}

void Controller::ping(Exchange& exchange, const std::string&) {
  int status = 200;
  std::string text;
  if (const auto ordered = ddc::fault("ucp-unhealthy")) {
    status = std::max(500, std::atoi(ordered->c_str()));
    text = "ordered by the test";
  } else {
    try {
      text = local_trouble();
    } catch (const std::exception& problem) {
      text = problem.what();
    }
    if (!text.empty()) status = 500;
  }
  exchange.answer(status, "text/plain", text.empty() ? "OK" : text,
                  {{"Ucp-Version", own_version_text()}});
}

void Controller::authority(Exchange& exchange, const std::string&) {
  exchange.answer(200, "application/x-pem-file", server_authority_);
}

void Controller::login(Exchange& exchange, const std::string&) {
  const Json body = Json::parse(exchange.body(), nullptr, false);
  const std::string name = body.is_object() ? body.value("username", "") : "";
  const std::string password = body.is_object() ? body.value("password", "") : "";
  if (name != state_.admin ||
      !ddc::same(ddc::hash_password(password, state_.salt), state_.password_hash)) {
    return exchange.answer(401, kJson, R"({"message":"invalid username or password"})");
  }
  const std::string token = new_token(state_.token_key);
  sessions_.log_in(token);
  exchange.answer(200, kJson, Json{{"auth_token", token}}.dump());
}

void Controller::logout(Exchange& exchange, const std::string&) {
  sessions_.log_out(bearer(exchange));
  exchange.answer(204, kJson, "");
}

void Controller::session_counts(Exchange& exchange, const std::string&) {
  exchange.answer(200, kJson, sessions_.counts().dump());
}

void Controller::client_bundle(Exchange& exchange, const std::string&) {
  const ddc::Identity identity = ddc::sign(state_.client_authority, state_.admin);
  const std::string host = header(exchange, "Host");
  const std::string target = "tcp://" + host + (host.find(':') == std::string::npos ? ":443" : "");
  const std::string shell =
      "export DOCKER_TLS_VERIFY=1\nexport DOCKER_CERT_PATH=\"$(pwd)\"\nexport DOCKER_HOST=" +
      target + "\n";
  exchange.answer(
      200, "application/zip",
      ddc::write_zip(
          {{"ca.pem", server_authority_, 0644},
           {"cert.pem", identity.certificate, 0644},
           {"key.pem", identity.key, 0600},
           {"cert.pub", ddc::public_key(identity.key), 0644},
           {"env.sh", shell, 0644},
           {"env.cmd", "set DOCKER_TLS_VERIFY=1\r\nset DOCKER_HOST=" + target + "\r\n", 0644},
           {"env.ps1", "$Env:DOCKER_TLS_VERIFY = \"1\"\n$Env:DOCKER_HOST = \"" + target + "\"\n",
            0644}}));
}

void Controller::configuration(Exchange& exchange, const std::string&) {
  if (exchange.request().method == "GET") {
    return exchange.answer(200, "application/toml", read_configuration(local()).text);
  }
  write_configuration(local(), exchange.body());
  exchange.answer(200, kJson, R"({"message":"Calling node will have the config file updated"})");
}

void Controller::accounts(Exchange& exchange, const std::string&) {
  Accounts all = read_accounts(local(), access_);
  if (exchange.request().method == "POST") {
    const std::string name = Json::parse(exchange.body()).at("name");
    all.insert(name);
    write_accounts(local(), access_, all);
    return exchange.answer(201, kJson, Json{{"name", name}}.dump());
  }
  all.insert(state_.admin);
  Json list = Json::array();
  for (const std::string& name : all) list.push_back({{"name", name}});
  exchange.answer(200, kJson, Json{{"accounts", list}}.dump());
}

void Controller::info(Exchange& exchange, const std::string&) {
  Json info = local().get("/info");
  info["ServerVersion"] = "ucp/" + own_version().text();
  Json status = Json::array();
  for (const Node& node : nodes_of(local())) {
    status.push_back({" " + node.name, node.address});
    status.push_back({"  └ Status", node.ready ? "Healthy" : "Unhealthy"});
  }
  info["SystemStatus"] = status;
  exchange.answer(200, kJson, info.dump());
}

void Controller::version(Exchange& exchange, const std::string&) {
  Json version = local().get("/version");
  version["Version"] = "ucp/" + own_version().text();
  version.erase("Components");
  exchange.answer(200, kJson, version.dump());
}

void Controller::own_engine(Exchange& exchange, const std::string& path) {
  const std::string& query = exchange.request().query;
  exchange.forward(local().connector(), path + (query.empty() ? "" : "?" + query));
}

}  // namespace ucp
