// The HTTP server, which serves an Application on Unix and TCP sockets.
// It has one thread for connections, one for streams, and a pool of workers that run the
// application. Set it up, start it and stop it from one thread.
#pragma once

#include <atomic>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "http/application.h"
#include "http/connection_loop.h"
#include "http/engine_options.h"
#include "http/listener.h"
#include "http/message.h"
#include "http/response_writer.h"
#include "http/stream_hub.h"
#include "http/work_queue.h"

namespace clusterctl::http {

class Engine {
 public:
  Engine(EngineOptions options, Application application);
  ~Engine();
  Engine(const Engine&) = delete;
  Engine& operator=(const Engine&) = delete;

  // Call these before start(); connections queue until then. listen_tcp() returns the bound port.
  Status listen_unix(const fs::path& path, const std::string& group);
  Result<int> listen_tcp(const std::string& host, int port,
                         std::shared_ptr<const TlsServer> tls = nullptr);

  Status start();
  // Refuses new connections, lets running handlers finish and ends all streams. The objects that
  // the application uses may be destroyed afterwards.
  void stop();

  size_t streams() const { return hub_.count(); }
  size_t max_streams() const { return options_.max_streams; }
  size_t connections(Transport transport) const { return loop_.count(transport); }
  // Rechecks the deadlines, for tests that advance the clock.
  void wake();

 private:
  void work();
  Answer serve(Work job);
  Response call(Request& request);

  const EngineOptions options_;
  const Application application_;
  const std::string id_prefix_;
  const ResponseWriter writer_;
  std::atomic<uint64_t> requests_{0};
  std::vector<Listener> listeners_;
  StreamHub hub_;
  WorkQueue queue_;
  ConnectionLoop loop_;
  std::vector<std::thread> workers_;
};

}  // namespace clusterctl::http
