// The commands `backup` and `restore`.
#include <unistd.h>

#include <ctime>
#include <fstream>
#include <iostream>
#include <iterator>

#include "ddc/sealed.h"
#include "ddc/secrets.h"
#include "ddc/tar.h"
#include "ucp/accounts.h"
#include "ucp/commands.h"
#include "ucp/install.h"
#include "ucp/services.h"

namespace ucp {
namespace {

constexpr const char* kVersionFile = "ucp-backup/version";
constexpr const char* kBackupFile = "/config/backup.tar";

void check_flags(const ddc::Options& options, const std::string& id) {
  if (own_version() < ddc::Version{3, 2, 0}) {
    if (options.value("id") != id) {
      throw ddc::Fatal("The ID of this UCP has to be given with --id: it is " + id);
    }
  } else if (options.value("passphrase").empty() == !options.on("no-passphrase")) {
    throw ddc::Fatal("You must specify either --passphrase or --no-passphrase");
  }
}

std::string read_archive(const ddc::Options& options) {
  if (!options.on("interactive")) return {std::istreambuf_iterator<char>(std::cin), {}};
  std::ifstream file(kBackupFile);
  if (!file) throw ddc::Fatal(std::string(kBackupFile) + " is not mounted");
  return {std::istreambuf_iterator<char>(file), {}};
}

// The controller shows the certificate of the saved manager, with that machine's names.
void put_back_certificate(const ddc::Engine& engine, const std::vector<ddc::File>& files,
                          int port) {
  constexpr int kStartSeconds = 60;
  engine.write_files("ucp-controller", "/certs",
                     {{"cert.pem", ddc::find_data(files, "cert.pem"), 0644},
                      {"key.pem", ddc::find_data(files, "key.pem")}});
  engine.post("/containers/ucp-controller/restart?t=0", nullptr);
  const std::string address = engine.get("/info").at("Swarm").at("NodeAddr");
  for (int second = 0; second < kStartSeconds && ping(address, port).status != 200; ++second)
    sleep(1);
}

// No part of a former UCP may run on any node.
void need_no_former_parts(const ddc::Engine& engine) {
  if (!engine.get("/info").at("Swarm").at("ControlAvailable")) return;
  for (const Node& node : nodes_of(engine)) {
    if (!node.ready || node.drained) continue;
    try {
      ddc::socket_stream(ddc::connect_tcp(node.address, kProxyPort));
    } catch (const std::exception&) {
      continue;
    }
    throw ddc::Fatal("UCP still runs on " + node.name + ".  Use 'uninstall-ucp' first");
  }
}

}  // namespace

int backup(const ddc::Options& options) {
  const ddc::Engine engine = ddc::local_engine();
  const State state = read_state(engine);
  check_flags(options, id_of(state, engine.get("/info")));
  const auto server = engine.read_files("ucp-controller", "/certs");
  const ddc::Json accounts = read_accounts(engine, read_access(engine));
  std::string archive =
      ddc::write_tar({{kVersionFile, own_version().text()},
                      {std::string("ucp-backup/") + kStateFile, to_json(state).dump()},
                      {std::string("ucp-backup/") + kAccountsFile, accounts.dump()},
                      {"ucp-controller-server-certs/cert.pem", ddc::find_data(server, "cert.pem")},
                      {"ucp-controller-server-certs/key.pem", ddc::find_data(server, "key.pem")},
                      {"ucp-backup/config.toml", read_configuration(engine).text}});
  const std::string passphrase = options.value("passphrase");
  if (!passphrase.empty()) archive = ddc::seal(archive, passphrase);
  const std::string file = options.value("file");
  if (file.empty()) {
    std::cout << archive << std::flush;
  } else if (!(std::ofstream("/backup/" + file) << archive << std::flush)) {
    throw ddc::Fatal("cannot write /backup/" + file);
  }
  engine.send({.method = "POST",
               .target = "/configs/create",
               .body = ddc::Json{{"Name", kBackupRecord + std::to_string(std::time(nullptr))},
                                 {"Data", ddc::encode_base64("SUCCESS")}}
                           .dump()});
  ddc::info("Backup completed successfully");
  return 0;
}

int restore(const ddc::Options& options) {
  std::string archive = read_archive(options);
  const std::string passphrase = options.value("passphrase");
  if (!passphrase.empty()) archive = ddc::unseal(archive, passphrase);
  const auto files = ddc::read_tar(archive);
  const std::string version = ddc::find_data(files, "version");
  if (version != own_version().text()) {
    throw ddc::Fatal("This is a backup of UCP '" + version + "', not of " + own_version().text());
  }
  State state = from_json(ddc::Json::parse(ddc::find_data(files, kStateFile)));
  for (const std::string& name : options.values("san")) state.names.push_back(name);
  const Host host = open_host();
  check_host(host, options);
  need_no_former_parts(host.engine);
  deploy(host, state, options);
  write_configuration(host.engine, ddc::find_data(files, "config.toml"));
  write_accounts(host.engine, read_access(host.engine),
                 ddc::Json::parse(ddc::find_data(files, kAccountsFile)));
  put_back_certificate(host.engine, files, state.ports.controller);
  return 0;
}

}  // namespace ucp
