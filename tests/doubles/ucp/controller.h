// The web server of a manager: health, login, client bundles, and the interface of Docker Engine
// for the whole cluster.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "ddc/http_server.h"
#include "ucp/cluster.h"
#include "ucp/sessions.h"
#include "ucp/state.h"

namespace ucp {

class Controller {
 public:
  Controller();

  // Serves for ever.
  [[noreturn]] void run();

 private:
  using Answer = void (Controller::*)(ddc::Exchange&, const std::string& path);
  struct Route {
    const char* method;  // "*" for any
    const char* path;    // with a slash at its end: everything below it
    bool open;           // needs no login
    Answer answer;
  };
  static const std::vector<Route>& routes();

  void handle(ddc::Exchange& exchange);
  bool may_enter(ddc::Exchange& exchange);
  ddc::TlsServer tls() const;

  void ping(ddc::Exchange& exchange, const std::string& path);
  void authority(ddc::Exchange& exchange, const std::string& path);
  void login(ddc::Exchange& exchange, const std::string& path);
  void logout(ddc::Exchange& exchange, const std::string& path);
  void session_counts(ddc::Exchange& exchange, const std::string& path);
  void client_bundle(ddc::Exchange& exchange, const std::string& path);
  void configuration(ddc::Exchange& exchange, const std::string& path);
  void accounts(ddc::Exchange& exchange, const std::string& path);
  void nodes(ddc::Exchange& exchange, const std::string& path);
  void info(ddc::Exchange& exchange, const std::string& path);
  void version(ddc::Exchange& exchange, const std::string& path);
  void list_containers(ddc::Exchange& exchange, const std::string& path);
  void create_container(ddc::Exchange& exchange, const std::string& path);
  void on_its_node(ddc::Exchange& exchange, const std::string& path);
  void networks(ddc::Exchange& exchange, const std::string& path);
  void list_volumes(ddc::Exchange& exchange, const std::string& path);
  void volume(ddc::Exchange& exchange, const std::string& path);
  void own_engine(ddc::Exchange& exchange, const std::string& path);

  std::string local_trouble() const;
  // The node that has this container or command; `kind` is the beginning of its path.
  std::optional<Node> find_node(const std::string& kind, const std::string& thing) const;
  ddc::Engine local(int seconds = 0) const { return engine_at(address_, access_, seconds); }

  State state_;
  Sessions sessions_;
  ProxyAccess access_;
  std::string address_;
  ddc::Identity server_;
  std::string server_authority_;
  ddc::Identity stranger_;  // for the ordered fault "wrong authority"
};

}  // namespace ucp
