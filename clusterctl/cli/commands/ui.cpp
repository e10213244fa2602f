// The command `ui` leads to the daemon's web page.
#include <format>

#include "cli/browser.h"
#include "cli/session.h"
#include "cli/text.h"
#include "client/endpoint.h"

namespace clusterctl::cli {
namespace {

// Returns the address that the command line uses, or the daemon's TCP address if that is a socket.
Result<client::Endpoint> page_address(Session& session) {
  const auto about = session.get("/v1/version");
  if (!about) return fail(about.error());
  if (!about->contains("url"))
    return fail(Code::kNotFound, "no_route", "this daemon has no web page", "upgrade it");
  auto used = client::parse_endpoint(session.rest.server());
  if (!used || used->socket.empty()) return used;
  if (const std::string url = text(*about, "url"); !url.empty()) return client::parse_endpoint(url);
  return fail(Code::kConflict, "no_tcp", "the daemon has no TCP port for a browser",
              std::format("set listen.tcp to 127.0.0.1:9007 and restart it, or run `ssh -L 9007:{} "
                          "THIS_HOST` and open http://localhost:9007/, but then every user of your "
                          "machine gets your rights",
                          used->socket));
}

Result<std::string> sign_in_link(Session& session, const client::Endpoint& page) {
  const auto answer = session.call("POST", "/v1/sign-in-codes", Json());
  if (!answer) return fail(answer.error());
  const auto code = session.required_text(*answer, "code");
  if (!code) return fail(code.error());
  return std::format("{}/#/?code={}", page.url, client::escape(*code));
}

void suggest_tunnel(Session& session, const client::Endpoint& page) {
  const std::string place = client::authority_of(page.url);
  const size_t colon = place.rfind(':');
  if (!page.local || colon == std::string::npos || place.ends_with(']')) return;
  session.note(std::format("from another machine, first run: ssh -L {}:{} THIS_HOST",
                           place.substr(colon + 1), place));
}

class UiCommand final : public Command {
 public:
  UiCommand() : Command("ui", "Open the web page, signed in") {
    details =
        "Prints the page's address. On a terminal, it also starts BROWSER, or xdg-open if there\n"
        "is a display. The page gets your rights for at most 12 hours, except that it cannot\n"
        "manage tokens or controllers.";
  }
  void options(Options& o) override {
    o.flag("--no-browser", no_browser_, "only print the address");
    o.flag("--link", link_, "print a link that signs in once, within 30 seconds");
  }
  Result<int> run(Session& session) override {
    const auto page = page_address(session);
    if (!page) return fail(page.error());
    const auto url = link_ ? sign_in_link(session, *page) : Result<std::string>(page->url + "/");
    if (!url) return fail(url.error());
    if (session.structured()) {
      session.data({{"url", *url}});
      return kExitOk;
    }
    session.line(*url);
    const Browser browser(session.env);
    if (!link_ && !no_browser_ && session.terminal.can_redraw() && browser.available()) {
      const auto link = sign_in_link(session, *page);
      if (!link) return fail(link.error());
      const Status opened = browser.open(*link);
      if (opened) return kExitOk;
      session.note("warning: no browser was started: " + opened.error().line());
    }
    suggest_tunnel(session, *page);
    session.note(link_ ? "the link works once, within 30 seconds"
                       : "clusterctl ui --link prints a link that signs you in");
    return kExitOk;
  }

 private:
  bool no_browser_ = false, link_ = false;
};

}  // namespace

CommandPtr make_ui() {
  return std::make_unique<UiCommand>();
}

}  // namespace clusterctl::cli
