#include "dtr/layout.h"

#include <algorithm>
#include <cstdint>

#include "ddc/faults.h"

namespace dtr {
namespace {

using ddc::Json;

constexpr std::int64_t kSecond = 1'000'000'000;

const std::vector<Part> kParts{
    {"dtr-rethinkdb", "dtr-rethink", "database", {{"dtr-rethink", "/data"}, {"dtr-ca", "/ca"}}},
    {"dtr-scanningstore", "dtr-postgres", "part", {{"dtr-postgres", "/data"}}},
    {"dtr-registry", "dtr-registry", "part", {{"dtr-registry", "/storage"}, {"dtr-ca", "/ca"}}},
    {"dtr-notary-signer", "dtr-notary-signer", "part", {{"dtr-notary", "/data"}}},
    {"dtr-notary-server", "dtr-notary-server", "part", {{"dtr-notary", "/data"}}},
    {"dtr-garant", "dtr-garant", "part", {{"dtr-ca", "/ca"}}},
    {"dtr-api", "dtr-api", "part", {{"dtr-ca", "/ca"}}},
    {"dtr-jobrunner", "dtr-jobrunner", "part", {{"dtr-ca", "/ca"}}},
    {"dtr-nginx", "dtr-nginx", "web", {{"dtr-ca", "/ca"}}},
};

void publish(Json& made, const Ports& ports) {
  for (const auto& [inside, outside] : {std::pair{80, ports.http}, std::pair{443, ports.https}}) {
    const std::string port = std::to_string(inside) + "/tcp";
    made["ExposedPorts"][port] = Json::object();
    made["HostConfig"]["PortBindings"][port] =
        Json::array({{{"HostPort", std::to_string(outside)}}});
  }
  made["Healthcheck"] = {{"Test", {"CMD", "/node_program", "healthy"}},
                         {"Interval", 5 * kSecond},
                         {"Timeout", 10 * kSecond}};
}

}  // namespace

const std::vector<Part>& parts() {
  return kParts;
}

Json to_json(const Replica& replica) {
  return {{"id", replica.id},
          {"node", replica.node},
          {"http", replica.ports.http},
          {"https", replica.ports.https}};
}

Replica replica_of(const Json& json) {
  return {json.at("id"), json.at("node"), {json.at("http"), json.at("https")}};
}

std::string container_name(const std::string& part, const std::string& replica) {
  return part + "-" + replica;
}

Json specification(const Part& part, const Replica& replica, const std::string& storage) {
  const std::string version = own_version().text();
  Json binds = Json::array({ddc::kFaultsMount});
  for (const Volume& volume : part.volumes) {
    const bool is_storage = volume.name == std::string("dtr-registry");
    const std::string source =
        is_storage && !storage.empty() ? storage : container_name(volume.name, replica.id);
    binds.push_back(source + ":" + volume.path);
  }
  Json made{{"Image", image_name(part.image)},
            {"Cmd", Json::array({part.program})},
            {"Env", Json::array({"constraint:node==" + replica.node, "DTR_REPLICA=" + replica.id,
                                 "DTR_NODE=" + replica.node})},
            {"Labels",
             {{kVersionLabel, version},
              {kReplicaLabel, replica.id},
              {"com.docker.compose.project",
               "Docker Trusted Registry " + version + " - (Replica " + replica.id + ")"}}},
            {"HostConfig",
             {{"Binds", binds},
              {"NetworkMode", kNetwork},
              {"RestartPolicy", {{"Name", "unless-stopped"}}}}}};
  if (part.program == std::string("web")) publish(made, replica.ports);
  return made;
}

std::vector<std::string> image_names() {
  std::vector<std::string> names{image_name("dtr")};
  for (const Part& part : kParts) names.push_back(image_name(part.image));
  return names;
}

}  // namespace dtr
