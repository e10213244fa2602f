// The input is what a client sends on one connection to the real server.
#include <sys/socket.h>
#include <sys/un.h>

#include <mutex>
#include <utility>

#include "base/strings.h"
#include "harness.h"
#include "http/body.h"
#include "http/engine.h"
#include "http/paging.h"
#include "http/target.h"

namespace clusterctl::fuzz {
namespace {

// The limits are small, so that short inputs reach them.
constexpr http::RequestLimits kLimits{600, 200};
constexpr size_t kLargeBody = 500;

void check_refusal(std::string_view target, const http::Response& problem) {
  require(problem.status / 100 == 4, "a refusal blames the client", problem.body);
  require_line(Json::parse(problem.body).at("detail").get<std::string>());
  http::Request refused;
  refused.target = target;
  require_line(http::loggable_path(refused));
}

class Server {
 public:
  Server() {
    const std::string path = empty_folder() / "socket";
    require(engine_.listen_unix(path, "") && engine_.start(), "the server starts");
    address_.sun_family = AF_UNIX;
    path.copy(address_.sun_path, sizeof address_.sun_path - 1);
  }

  // Returns the requests that reach the application.
  std::vector<http::Request> receive(std::string_view input) {
    const Fd client(socket(AF_UNIX, SOCK_STREAM, 0));
    require(connect(client.get(), reinterpret_cast<sockaddr*>(&address_), sizeof address_) == 0,
            "the server accepts");
    send(client.get(), input.data(), input.size(), MSG_NOSIGNAL);
    shutdown(client.get(), SHUT_WR);
    std::string answers;
    std::array<char, 4096> piece;
    while (const ssize_t n = recv(client.get(), piece.data(), piece.size(), 0)) {
      if (n < 0 && errno != EINTR) break;
      if (n > 0) answers.append(piece.data(), static_cast<size_t>(n));
    }
    while (engine_.connections(http::Transport::kUnix) > 0) std::this_thread::yield();
    require(answers.empty() || answers.starts_with("HTTP/1.1 "), "an answer is HTTP", answers);
    require(answers.find("HTTP/1.1 5") == answers.npos, "no answer blames the server", answers);
    size_t served = 0;
    for (size_t at = 0; (at = answers.find("HTTP/1.1 204", at)) != answers.npos; ++at) ++served;
    const std::lock_guard lock(mutex_);
    require(served == requests_.size(), "each request gets one answer", answers);
    return std::exchange(requests_, {});
  }

 private:
  http::Response handle(const http::Request& request) {
    const std::lock_guard lock(mutex_);
    requests_.push_back(request);
    return http::Response::no_content();
  }
  static http::BodyLimit body_limit(const http::Request& head) {
    return {head.method == "PUT" ? kLargeBody : 0};
  }

  sockaddr_un address_{};
  std::mutex mutex_;
  std::vector<http::Request> requests_;
  http::Engine engine_{{.limits = kLimits},
                       {[this](http::Request& r) { return handle(r); }, check_refusal, body_limit}};
};

void check_framing(const http::Request& request) {
  const auto length = request.headers.get("Content-Length");
  const bool chunked = request.headers.count("Transfer-Encoding") > 0;
  require(!length || !chunked, "a body has one framing");
  require(chunked || request.body.size() == (length ? std::stoull(std::string(*length)) : 0),
          "a body has its declared length");
  require(request.body.size() <= (request.method == "PUT" ? kLargeBody : kLimits.body),
          "a body is within its limit");
  for (const auto& [name, value] : request.headers.fields()) {
    require((name + value).find_first_of(std::string_view("\r\n\0", 3)) == std::string::npos,
            "a field is one line");
  }
}

void read_target(http::Request& request) {
  require_line(http::loggable_path(request));
  if (!accepted(http::parse_target(request))) return;
  for (const std::string& segment : request.segments) {
    require(
        valid_utf8(segment) && segment.find_first_of(std::string_view("/\n\0", 3)) == segment.npos,
        "a segment is plain text", segment);
  }
  for (const auto& [name, value] : request.query)
    require(valid_utf8(name) && valid_utf8(value), "a query is UTF-8");
  accepted(request.query_bool("follow"));
  accepted(http::read_page_by_id(request, 10, 100));
  const auto page = http::read_page(request, 10, 100);
  if (!accepted(page)) return;
  require(page->limit >= 1 && page->limit <= 100, "a page is within its limit");
  accepted(http::number_cursor(*page));
}

void read_like_a_handler(http::Request& request) {
  read_target(request);
  accepted(http::json_body(request));
  accepted(http::if_match(request));
  accepted(http::idempotency_key(request));
}

}  // namespace

void fuzz_one(std::string_view input) {
  // It is never destroyed, because its threads use static objects of the library.
  static auto* const server = new Server;
  for (http::Request& request : server->receive(input)) {
    check_framing(request);
    read_like_a_handler(request);
  }
}

}  // namespace clusterctl::fuzz
