#include "cli/version_check.h"

#include <format>

#include "base/strings.h"
#include "cli/session.h"
#include "cli/text.h"

namespace clusterctl::cli {
namespace {

// A daemon of the same version never gives these reasons to this client. "not_found" and "invalid"
// come from servers that send no problem document.
const std::vector<std::string> kForeign{"no_route",          "unknown_key", "method_not_allowed",
                                        "bad_answer",        "not_found",   "invalid",
                                        "unknown_parameter", "bad_json",    "unknown_kind"};

}  // namespace

Json client_version(const Session& session) {
  return {{"version", session.version},
          {"commit", session.build.commit},
          {"package", session.build.package},
          {"httplib", session.build.httplib},
          {"api", kApi}};
}

std::string version_with_build(const Json& program) {
  std::vector<std::string> parts;
  for (const char* key : {"package", "commit"}) {
    if (!text(program, key).empty()) parts.push_back(std::format("{} {}", key, text(program, key)));
  }
  return text(program, "version") + (parts.empty() ? "" : " (" + join(parts, ", ") + ")");
}

void explain_version(client::RestClient& rest, const std::string& version, Error& error) {
  if (!contains(kForeign, error.reason)) return;
  const auto answer = rest.send({"GET", "/v1/version", {}, std::nullopt, {}});
  const std::string theirs = answer ? text(answer->json, "version") : "";
  std::string more;
  if (error.reason == "bad_answer" && theirs.empty()) return;  // the error already explains it
  if (answer && theirs.empty()) {
    more = rest.server() + " is not a clusterctl daemon";
  } else if (!answer) {
    if (answer.error().code != Code::kUnavailable)
      more = std::format("is {} a clusterctl daemon?", rest.server());
  } else if (theirs != version || number(field(answer->json, "api")) != kApi) {
    more = std::format("this program is {} (API {}), the daemon {} (API {}): use the same version",
                       version, kApi, theirs, text(answer->json, "api"));
  }
  if (more.empty() || error.hint.contains(more)) return;
  error.hint += (error.hint.empty() ? "" : "; ") + more;
}

}  // namespace clusterctl::cli
