#include "ddc/engine.h"

#include <atomic>
#include <future>

namespace ddc {
namespace {

constexpr const char* kSocket = "/var/run/docker.sock";

std::string message_of(const Response& response) {
  const Json body = Json::parse(response.body, nullptr, false);
  if (body.is_object() && body.contains("message")) return body["message"].get<std::string>();
  return response.body.empty() ? "HTTP status " + std::to_string(response.status) : response.body;
}

Json checked(const Response& response) {
  if (response.status / 100 != 2 && response.status != 304) {
    throw EngineError(response.status, message_of(response));
  }
  const Json body = Json::parse(response.body, nullptr, false);
  return body.is_discarded() ? Json() : body;
}

// Takes the frames apart in which the engine sends both outputs of a container, and gives them on
// as lines.
class LogLines {
 public:
  explicit LogLines(const std::function<void(const std::string&)>& line) : line_(line) {}

  void take(std::string_view part) {
    raw_ += part;
    while (raw_.size() >= kHead) {
      std::size_t size = 0;
      for (std::size_t i = 4; i < kHead; ++i) {
        size = size << 8 | static_cast<unsigned char>(raw_[i]);
      }
      if (raw_.size() < kHead + size) return;
      text_ += raw_.substr(kHead, size);
      raw_.erase(0, kHead + size);
      give();
    }
  }

 private:
  static constexpr std::size_t kHead = 8;

  void give() {
    for (std::size_t end = 0; (end = text_.find('\n')) != std::string::npos;
         text_.erase(0, end + 1)) {
      line_(text_.substr(0, end));
    }
  }

  const std::function<void(const std::string&)>& line_;
  std::string raw_;
  std::string text_;
};

}  // namespace

Response Engine::send(Call call) const {
  call.headers.insert(headers_.begin(), headers_.end());
  return ddc::send(connect_, call);
}

Json Engine::get(const std::string& target) const {
  return checked(send({.target = target}));
}

Json Engine::post(const std::string& target, const Json& body) const {
  return checked(
      send({.method = "POST", .target = target, .body = body.is_null() ? "" : body.dump()}));
}

void Engine::remove(const std::string& target) const {
  const Response response = send({.method = "DELETE", .target = target});
  if (response.status != 404) checked(response);
}

Json Engine::containers(const std::string& label) const {
  return get("/containers/json?all=1&filters=" + filters("label", label));
}

std::string Engine::create(const std::string& name, const Json& specification) const {
  remove_container(name);
  return post("/containers/create?name=" + percent_encode(name), specification).at("Id");
}

void Engine::start(const std::string& container) const {
  post("/containers/" + container + "/start", nullptr);
}

void Engine::start_all(const std::vector<std::string>& containers) const {
  constexpr std::size_t kAtOnce = 4;
  std::atomic<std::size_t> next = 0;
  std::vector<std::future<void>> starting;
  for (std::size_t i = 0; i < kAtOnce; ++i) {
    starting.push_back(std::async(std::launch::async, [&] {
      for (std::size_t at = next++; at < containers.size(); at = next++) start(containers[at]);
    }));
  }
  for (auto& one : starting) one.get();
}

void Engine::remove_container(const std::string& container) const {
  remove("/containers/" + container + "?force=1");
}

int Engine::follow(const std::string& container,
                   const std::function<void(const std::string&)>& line) const {
  LogLines lines(line);
  Call logs{.target = "/containers/" + container + "/logs?follow=1&stdout=1&stderr=1",
            .headers = headers_};
  ddc::send(connect_, logs, [&](std::string_view part) { lines.take(part); });
  return post("/containers/" + container + "/wait", nullptr).at("StatusCode");
}

std::vector<File> Engine::read_files(const std::string& container, const std::string& path) const {
  const Response response =
      send({.target = "/containers/" + container + "/archive?path=" + percent_encode(path)});
  if (response.status == 404) return {};
  checked(response);
  return read_tar(response.body);
}

void Engine::write_files(const std::string& container, const std::string& folder,
                         const std::vector<File>& files) const {
  checked(send({.method = "PUT",
                .target = "/containers/" + container + "/archive?path=" + percent_encode(folder),
                .body = write_tar(files),
                .type = "application/x-tar"}));
}

Engine local_engine() {
  return Engine([] { return connect_unix(kSocket); });
}

std::string filters(const std::string& name, const std::string& value) {
  Json fields;
  fields[name] = Json::array({value});
  return percent_encode(fields.dump());
}

}  // namespace ddc
