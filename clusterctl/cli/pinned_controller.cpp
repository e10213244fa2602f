#include "cli/pinned_controller.h"

#include <format>

namespace clusterctl::cli {

Result<std::unique_ptr<client::RestClient>> connect_pinned(
    Session& session, const std::vector<client::Endpoint>& endpoints, const std::string& ca) {
  client::Settings settings;
  for (const client::Endpoint& endpoint : endpoints) {
    const bool tls = endpoint.url.starts_with("https://");
    if (!tls && !endpoint.local) {
      return fail(Code::kInvalid, "usage",
                  std::format("{} would send the token in the clear", endpoint.name),
                  "use the https:// address that `clusterctl cluster init` printed");
    }
    if (tls) settings.ca_pin = ca;
    if (tls && endpoints.size() > 1) settings.controllers.push_back(endpoint.url);
  }
  settings.user_agent = "clusterctl/" + session.version;
  settings.endpoints = endpoints;
  return session.connect(std::move(settings));
}

Result<Json> post(client::RestClient& rest, const std::string& path, Json body,
                  client::KeepGoing keep_going) {
  auto answer = rest.send({"POST", path, {}, std::move(body), {}, std::move(keep_going)});
  if (!answer) return fail(answer.error());
  if (answer->json.is_object()) return std::move(answer->json);
  return fail(client::foreign_answer(rest.server(), "no JSON object"));
}

}  // namespace clusterctl::cli
