#include "http/engine.h"

#include <fmt/format.h>

#include "base/ids.h"
#include "base/log.h"
#include "http/problem.h"

namespace clusterctl::http {

Engine::Engine(EngineOptions options, Application application)
    : options_(std::move(options)),
      application_(std::move(application)),
      id_prefix_(random_hex(4)),
      writer_(options_.idle_timeout),
      hub_({options_.max_streams, options_.heartbeat, options_.write_timeout, options_.now}),
      loop_(options_, application_, hub_, queue_) {}

Engine::~Engine() {
  stop();
}

Status Engine::listen_unix(const fs::path& path, const std::string& group) {
  auto listener = Listener::unix_socket(path, group);
  if (!listener) return fail(listener.error());
  listeners_.push_back(std::move(*listener));
  return {};
}

Result<int> Engine::listen_tcp(const std::string& host, int port,
                               std::shared_ptr<const TlsServer> tls) {
  auto listener = Listener::tcp(host, port, std::move(tls));
  if (!listener) return fail(listener.error());
  const int bound = listener->port();
  listeners_.push_back(std::move(*listener));
  return bound;
}

Status Engine::start() {
  if (auto started = hub_.start(); !started) return started;
  for (int i = 0; i < options_.workers; ++i) workers_.emplace_back([this] { work(); });
  return loop_.start(std::move(listeners_));
}

void Engine::stop() {
  listeners_.clear();
  loop_.stop();
  queue_.stop();
  for (std::thread& worker : workers_) worker.join();
  workers_.clear();
  hub_.stop();
}

void Engine::wake() {
  loop_.wake();
  hub_.wake();
}

void Engine::work() {
  while (std::optional<Work> job = queue_.take()) loop_.answer(serve(std::move(*job)));
}

Answer Engine::serve(Work job) {
  RawRequest& raw = job.request;
  Request request;
  request.id = fmt::format("{}-{}", id_prefix_, requests_.fetch_add(1) + 1);
  request.method = raw.method;
  request.target = std::move(raw.target);
  request.headers = raw.headers;
  request.body = std::move(raw.body);
  request.peer = std::move(job.peer);

  Response response = call(request);
  response.headers.emplace_back("X-Request-Id", request.id);
  const bool streams = response.stream && raw.method != "HEAD";
  const uint64_t slot = streams ? hub_.reserve(request.peer) : 0;
  if (streams && slot == 0) {
    response =
        problem_response(Error{Code::kTooMany,
                               "too_many_streams",
                               fmt::format("{} streams are open already", options_.max_streams),
                               "try again",
                               {}});
    application_.format_error(request.target, response);
  }
  add_date(response);
  Answer answer;
  answer.connection = job.connection;
  if (slot != 0) {
    answer.slot = slot;
    answer.bytes = stream_head(raw, response);
    answer.stream = std::move(response.stream);
    answer.chunked = raw.minor == 1;
    answer.heartbeat = response.heartbeat;
    answer.still_allowed = std::move(response.still_allowed);
  } else {
    answer.keep_alive = raw.keep_alive;
    answer.delay = response.delay;
    ResponseWriter::Written written = writer_.write(raw, response, raw.keep_alive);
    answer.bytes = std::move(written.bytes);
    answer.body = std::move(written.body);
  }
  return answer;
}

// Libraries that a handler calls may throw. The details go to the log, not to the client.
Response Engine::call(Request& request) {
  std::string what;
  try {
    return application_.handle(request);
  } catch (const std::exception& e) {
    what = e.what();
  } catch (...) {
    what = "an exception of unknown type";
  }
  log::error("request {}: {} {}: {}", request.id, request.method, loggable_path(request), what);
  Response response = problem_response(Error{Code::kInternal, "", "", "", {}});
  application_.format_error(request.target, response);
  return response;
}

}  // namespace clusterctl::http
