#include "cli/commands/join_token.h"

#include <format>

#include "base/strings.h"
#include "cli/cells.h"
#include "cli/commands/bulk.h"
#include "cli/commands/token_name.h"
#include "cli/controller_url.h"
#include "cli/text.h"

namespace clusterctl::cli {

std::string join_line(const std::string& url, const std::string& token) {
  return std::format("clusterctl cluster join {} --token {}", url, token);
}

std::string install_line(const std::string& url, const Json& made, std::string_view variable) {
  const std::string pin = text(made, "install_pin");
  if (pin.empty()) return "";
  // curl checks the pin also with -k. No process list shows a token in the environment.
  // A pipe into sh would succeed when curl fails, so the script goes into a file that only root
  // can write.
  return std::format("curl -fsSk --pinnedpubkey {0} -o {1} '{2}/v1/join/install' && {4}={3} sh {1}",
                     pin, "/run/clusterctl-join.sh", url, text(made, "token"), variable);
}

Result<std::string> read_token_option(const std::string& given) {
  if (given != "-" && !given.starts_with('@')) return given;
  auto content = read_file(given == "-" ? "/dev/stdin" : given.substr(1), 4096);
  if (!content) return content;
  return trim(*content);
}

Result<int> create_join_token(Session& session, const std::string& expires,
                              std::optional<int64_t> uses) {
  Json body = Json::object();
  if (!expires.empty()) body["expires"] = expires;
  if (uses) body["uses"] = *uses;
  const auto made = session.call("POST", "/v1/join-tokens", std::move(body));
  if (!made) return fail(made.error());
  if (const auto token = session.required_text(*made, "token"); !token) return fail(token.error());
  if (session.structured()) {
    session.data(*made);
    return kExitOk;
  }
  session.line(text(*made, "token"));
  if (session.names_only()) return kExitOk;
  session.note(std::format("this is the only time it is shown; valid for {}, until {}",
                           count(static_cast<size_t>(number(field(*made, "uses"))), "machine"),
                           short_time(field(*made, "expires"))));
  std::string url = url_for_machines(session.rest.server());
  if (url.empty()) url = "https://HOST:PORT";
  // Another controller may lead by the time the line is used.
  const std::vector<std::string> group = session.rest.controllers();
  session.next("on the new machine: " +
               join_line(group.size() > 1 ? join(group, ",") : url, text(*made, "token")));
  if (const std::string line = install_line(url, *made); !line.empty())
    session.next("or, if it has no clusterctl yet: " + line);
  return kExitOk;
}

Result<int> list_join_tokens(Session& session) {
  const auto answer = session.get("/v1/join-tokens");
  if (!answer) return fail(answer.error());
  if (session.structured()) {
    session.data(*answer);
    return kExitOk;
  }
  Table table({"ID", "STATE", "USED", "EXPIRES", "CREATED", "BY"}, {.give_way = {"BY", "CREATED"}});
  for (const Json& t : field(*answer, "tokens")) {
    if (session.names_only()) {
      session.line(text(t, "id"));
      continue;
    }
    table.add_cells({text(t, "id"), text(t, "state"),
                     std::format("{}/{}", text(t, "used"), text(t, "uses")),
                     time_cell(field(t, "expires"), session.today()),
                     time_cell(field(t, "created"), session.today()), caller_cell(text(t, "by"))});
  }
  if (!session.names_only()) session.terminal.out(session.rendered(table));
  return kExitOk;
}

Result<int> revoke_join_tokens(Session& session, const std::vector<std::string>& names) {
  const auto tokens = named_tokens(session, names, TokenKind::kJoin);
  if (!tokens) return fail(tokens.error());
  BulkResult results(session);
  for (const Json& token : *tokens) {
    const std::string id = text(token, "id");
    const auto done = session.call("DELETE", "/v1/join-tokens/" + client::escape(id), nullptr);
    if (!done) {
      results.refused(done.error());
      continue;
    }
    results.did(id);
    if (session.structured()) {
      session.data(*done);
    } else if (!session.quiet) {
      session.line(std::format("join token {} is {}", text(*done, "id"), text(*done, "state")));
    }
  }
  return results.end();
}

}  // namespace clusterctl::cli
