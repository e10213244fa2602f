// The program of all images but docker/ucp: what runs in the containers on the nodes.
#include <chrono>
#include <fstream>
#include <functional>
#include <iterator>
#include <map>
#include <string>
#include <thread>
#include <vector>

#include "ddc/http_server.h"
#include "ddc/log.h"
#include "ucp/agent.h"
#include "ucp/authority.h"
#include "ucp/controller.h"

namespace {

using Words = std::vector<std::string>;

std::string read(const std::string& path) {
  std::ifstream file(path);
  return {std::istreambuf_iterator<char>(file), {}};
}

ddc::TlsServer node_tls(ddc::ClientCertificate policy) {
  return {{read("/certs/cert.pem"), read("/certs/key.pem")}, policy, read("/certs/ca.pem")};
}

// Gives the engine of this node to those who have a certificate of the cluster.
void run_proxy(const Words&) {
  constexpr int kInside = 2376;
  const ddc::TlsServer tls = node_tls(ddc::ClientCertificate::kRequired);
  ddc::serve_streams(
      ddc::listen_tcp(kInside), [&] { return tls; },
      [](ddc::Stream& client) { ddc::relay(client, *ddc::connect_unix("/var/run/docker.sock")); });
}

// Stands for a service that nobody asks anything: it listens with TLS where the real one does.
void run_listener(const Words& ports) {
  const ddc::TlsServer tls = node_tls(ddc::ClientCertificate::kIgnored);
  std::vector<std::thread> threads;
  for (const std::string& port : ports) {
    threads.emplace_back([&tls, listener = ddc::listen_tcp(std::stoi(port))] {
      ddc::serve_http(
          listener, [&] { return tls; },
          [](ddc::Exchange& exchange) {
            exchange.answer(404, "text/plain", "This is a stand-in.\n");
          });
    });
  }
  while (true) std::this_thread::sleep_for(std::chrono::hours(1));
}

const std::map<std::string, std::function<void(const Words&)>> kPrograms{
    {"agent", [](const Words&) { ucp::run_agent(); }},
    {"reconcile", [](const Words&) { ucp::run_reconcile(); }},
    {"uninstall", [](const Words&) { ucp::run_uninstall(); }},
    {"controller", [](const Words&) { ucp::Controller().run(); }},
    {"signer", [](const Words&) { ucp::run_signer(); }},
    {"proxy", run_proxy},
    {"listen", run_listener},
};

int run(int argc, char** argv) {
  const Words words(argv + 1, argv + argc);
  const auto program = words.empty() ? kPrograms.end() : kPrograms.find(words[0]);
  if (program == kPrograms.end()) throw ddc::Fatal("this image is started by UCP itself");
  program->second(Words(words.begin() + 1, words.end()));
  return 0;
}

}  // namespace

int main(int argc, char** argv) {
  return ddc::run_tool(run, argc, argv);
}
