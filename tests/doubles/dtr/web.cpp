#include "dtr/web.h"

#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <ctime>
#include <functional>
#include <thread>

#include "ddc/certificates.h"
#include "ddc/faults.h"
#include "ddc/http_server.h"
#include "ddc/secrets.h"
#include "dtr/database.h"
#include "dtr/ucp.h"

namespace dtr {
namespace {

using ddc::Exchange;
using ddc::Json;

constexpr int kHttp = 80, kHttps = 443;
constexpr int kStartSeconds = 30;  // the original may take minutes
const std::time_t kStarted = std::time(nullptr);
constexpr const char* kJson = "application/json";
// The parts whose failure makes a replica unhealthy.
constexpr const char* kVital[] = {"dtr-rethinkdb", "dtr-registry", "dtr-garant",
                                  "dtr-notary-server", "dtr-notary-signer"};

std::string own_replica() {
  return std::getenv("DTR_REPLICA");
}

void answer_json(Exchange& exchange, int status, const Json& body) {
  exchange.answer(status, kJson, body.dump());
}

std::string trouble() {
  if (ddc::fault("dtr-unhealthy")) return "ordered by the test";
  if (std::time(nullptr) - kStarted < ddc::seconds_of("dtr-ready-after", kStartSeconds))
    return "the replica is starting";
  for (const char* part : kVital) {
    const std::string found = trouble_of(part, own_replica());
    if (!found.empty()) return found;
  }
  return "";
}

void log_out(const Ucp& ucp) {
  try {
    ask(ucp, {.method = "POST", .target = "/id/logout"});
  } catch (const std::exception& problem) {
    ddc::debug(problem.what());
  }
}

// Users of the registry are those of UCP.
bool may_enter(const Exchange& exchange) {
  const auto header = exchange.request().headers.find("Authorization");
  if (header == exchange.request().headers.end() || !header->second.starts_with("Basic ")) {
    return false;
  }
  const std::string pair = ddc::decode_base64(header->second.substr(6));
  const std::size_t colon = pair.find(':');
  if (colon == std::string::npos) return false;
  try {
    Ucp ucp = ucp_of(read_data(own_replica()).settings.at("ucp"));
    ucp.token = log_in(ucp, pair.substr(0, colon), pair.substr(colon + 1));
    std::thread(log_out, ucp).detach();
    return true;
  } catch (const std::exception&) {
    return false;
  }
}

void ping(Exchange& exchange) {
  const std::string problem = trouble();
  answer_json(exchange, problem.empty() ? 200 : 503,
              {{"Error", problem}, {"Healthy", problem.empty()}});
}

void authority(Exchange& exchange) {
  exchange.answer(200, "text/plain",
                  read_data(own_replica()).settings.at("authority").at("certificate"));
}

void login_page(Exchange& exchange) {
  exchange.answer(200, "text/html", "<!doctype html><title>Docker Trusted Registry</title>\n");
}

void nginx_status(Exchange& exchange) {
  exchange.answer(200, "text/plain", "Active connections: 1\n");
}

void cluster_status(Exchange& exchange) {
  Json health = Json::object();
  Json issues = Json::array();
  const Data data = read_data(own_replica());
  for (const Replica& replica : data.replicas) {
    const std::string problem = trouble_of("dtr-rethinkdb", replica.id);
    health[replica.id] = problem.empty() ? "OK" : problem;
    if (!problem.empty()) issues.push_back({{"description", problem}, {"replica", replica.id}});
  }
  answer_json(exchange, 200,
              {{"replica_health", health},
               {"current_issues", issues},
               {"rethink_system_tables", Json::object()}});
}

void settings(Exchange& exchange) {
  const Data data = read_data(own_replica());
  if (exchange.request().method == "POST") {
    Data changed = data;
    changed.settings["web"].update(Json::parse(exchange.body()));
    write_data(changed);
    return answer_json(exchange, 202, changed.settings.at("web"));
  }
  Json shown = data.settings.value("web", Json::object());
  shown["dtrHost"] = data.settings.value("external_url", "");
  shown["replicaID"] = own_replica();
  answer_json(exchange, 200, shown);
}

void accounts(Exchange& exchange) {
  answer_json(exchange, 200, {{"accounts", Json::array()}});
}

// A repository is made below its account, as in POST /api/v0/repositories/admin.
void repositories(Exchange& exchange) {
  Data data = read_data(own_replica());
  Json all = data.settings.value("repositories", Json::array());
  if (exchange.request().method != "POST")
    return answer_json(exchange, 200, {{"repositories", all}});
  const std::string& path = exchange.request().path;
  all.push_back({{"namespace", path.substr(path.rfind('/') + 1)},
                 {"name", Json::parse(exchange.body()).at("name")}});
  data.settings["repositories"] = all;
  write_data(data);
  answer_json(exchange, 201, all.back());
}

void registry(Exchange& exchange) {
  answer_json(exchange, 200, Json::object());
}

struct Route {
  const char* path;  // with a slash at its end: everything below it
  bool open;
  void (*answer)(Exchange&);
};
constexpr Route kRoutes[] = {
    {"/_ping", true, ping},
    {"/ca", true, authority},
    {"/login", true, login_page},
    {"/nginx_status", true, nginx_status},
    {"/api/v0/meta/cluster_status", false, cluster_status},
    {"/api/v0/meta/settings", false, settings},
    {"/api/v0/accounts/", false, accounts},
    {"/api/v0/repositories/", false, repositories},
    {"/v2/", false, registry},
};

void handle(Exchange& exchange) {
  ddc::wait_if_slow("dtr-slow");
  const std::string& path = exchange.request().path;
  const auto route = std::ranges::find_if(kRoutes, [&](const Route& one) {
    const std::string wanted = one.path;
    return wanted.ends_with('/') ? path.starts_with(wanted) : path == wanted;
  });
  if (route == std::end(kRoutes)) {
    return answer_json(exchange, 404, {{"errors", {{{"code", "NOT_FOUND"}}}}});
  }
  if (!route->open && !may_enter(exchange)) {
    return exchange.answer(
        401, kJson, R"({"errors":[{"code":"UNAUTHORIZED","message":"authentication required"}]})",
        {{"WWW-Authenticate", "Basic realm=\"Docker Trusted Registry\""},
         {"Docker-Distribution-Api-Version", "registry/2.0"}});
  }
  route->answer(exchange);
}

// The settings arrive in the database soon after the containers have started.
Data wait_for_data() {
  while (true) {
    try {
      Data data = read_data(own_replica());
      if (data.settings.contains("authority")) return data;
    } catch (const std::exception& problem) {
      ddc::debug(problem.what());
    }
    sleep(1);
  }
}

ddc::Identity identity_from(const Json& settings) {
  const Json& given = settings.at("server");
  if (!given.at("certificate").get<std::string>().empty()) {
    return {given.at("certificate"), given.at("key")};
  }
  const Json& authority = settings.at("authority");
  std::vector<std::string> names{std::getenv("DTR_NODE"), "localhost", "127.0.0.1"};
  for (const Json& name : settings.at("names")) names.push_back(name);
  return ddc::sign({authority.at("certificate"), authority.at("key")}, names.front(), names);
}

}  // namespace

void run_web() {
  std::thread([listener = ddc::listen_tcp(kHttp)] {
    ddc::serve_http(listener, {}, handle);
  }).detach();
  const ddc::Identity identity = identity_from(wait_for_data().settings);
  const ddc::Identity stranger = ddc::sign(ddc::new_authority("Some Other Root CA"), "stranger");
  ddc::serve_http(
      ddc::listen_tcp(kHttps),
      [&]() -> ddc::TlsServer {
        return {ddc::fault("dtr-wrong-authority") ? stranger : identity,
                ddc::ClientCertificate::kIgnored, ""};
      },
      handle);
}

int check_web() {
  const ddc::Connector connect = [] { return ddc::connect_tls("127.0.0.1", kHttps, {}, 10); };
  return ddc::send(connect, {.target = "/_ping"}).status == 200 ? 0 : 1;
}

}  // namespace dtr
