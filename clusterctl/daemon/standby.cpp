#include "daemon/standby.h"

#include <algorithm>
#include <cstdio>
#include <format>

#include "access/pass.h"
#include "api/standby.h"
#include "base/log.h"
#include "base/pause.h"
#include "base/strings.h"
#include "client/curl_client.h"
#include "daemon/installation.h"
#include "daemon/listeners.h"
#include "daemon/own_report.h"
#include "http/capacity.h"
#include "http/problem.h"
#include "store/sealing_keys.h"

namespace clusterctl::daemon {
namespace {

using std::chrono::steady_clock;

constexpr std::chrono::milliseconds kCopyRound{1000};
constexpr std::chrono::seconds kCompareAll{60};
constexpr std::chrono::seconds kCopyPatience{30};  // longer than a takeover

api::AuthOptions socket_only(const DaemonSetup& setup) {
  api::AuthOptions out;
  out.hosts = setup.config.hosts;
  out.group = http::find_group(socket_group(setup.config));
  out.group_roles = socket_roles(setup.config);
  out.clock = &setup.clock;
  return out;
}

class LeaderSource final : public lead::Source {
 public:
  LeaderSource(const lead::Group& group, const Clock& clock, std::stop_token stop)
      : group_(group), clock_(clock), stop_(std::move(stop)) {}

  // Returns true if that is another leader than before.
  Result<bool> turn_to(const lead::Report& leader) {
    if (client_ && leader.url == url_ && leader.term == term_) return false;
    const auto endpoint = client::parse_endpoint(leader.url);
    if (!endpoint) return fail(endpoint.error());
    client::Settings settings;
    settings.endpoints = {*endpoint};
    settings.endpoints.front().local = true;  // The controllers need no proxy to reach each other.
    settings.ca_pin = leader.fingerprint;
    settings.request_timeout = std::chrono::seconds(10);
    client_ = client::make_curl_client(std::move(settings));
    url_ = leader.url;
    term_ = leader.term;
    return true;
  }

  Result<std::string> get(std::string path,
                          std::vector<std::pair<std::string, std::string>> query) {
    const std::string self = group_.member().contact.name;
    const access::Pass pass{access::Pass::Kind::kController, self, self,
                            clock_.now() + access::kPassLifetime};
    auto answer =
        client_->send({"GET",
                       std::move(path),
                       std::move(query),
                       std::nullopt,
                       {{"Authorization", "Bearer " + access::sign_pass(pass, group_.secret())}},
                       [this] { return !stop_.stop_requested(); }});
    if (!answer) return fail(answer.error());
    return std::move(answer->text);
  }

  Result<lead::Offer> offer(bool all) override {
    const auto text = get("/v1/copies", {{"all", all ? "true" : "false"}});
    const auto json = text ? parse_json_object(*text, "the leader's answer") : fail(text.error());
    return json.transform(lead::offer_from);
  }

  Result<std::string> piece(const std::string& name, uint64_t offset) override {
    return get("/v1/copies/file", {{"name", name}, {"offset", std::to_string(offset)}});
  }

 private:
  const lead::Group& group_;
  const Clock& clock_;
  const std::stop_token stop_;
  std::string url_;
  uint64_t term_ = 0;
  std::unique_ptr<client::RestClient> client_;
};

Status copy_sealing_keys(const DaemonConfig& config, const lead::Report& leader,
                         LeaderSource& source) {
  if (leader.keys.empty() || leader.keys == sealing_key_ids(config)) return {};
  const auto text = source.get("/v1/copies/sealing-keys", {});
  if (!text) return fail(text.error());
  // A damaged file counts as empty, so this repairs it.
  const store::SealingPlace place = sealing_place(config);
  return store::SealingKeys(place, store::read_ring(place.file).value_or(store::Ring()))
      .replace(*text);
}

// Returns the report of another controller that leads and has opened its port.
std::optional<lead::Report> report_of_leader(const lead::Roster& roster) {
  const lead::Entry* leader = roster.find(roster.leader);
  const bool open = leader && leader->report && !leader->report->fingerprint.empty();
  return open && roster.leader != roster.self ? leader->report : std::nullopt;
}

// Returns a refusal if each controller that answers has failed to take the lead. Then it does not
// help to wait for a takeover.
Status check_one_can_lead(const lead::Roster& roster) {
  const auto may_lead = [](const lead::Entry& entry) {
    return entry.report && entry.voter && entry.report->lead_trouble.empty();
  };
  const lead::Entry* own = roster.find(roster.self);
  if (!roster.majority || !own || !own->report || own->report->lead_trouble.empty()) return {};
  if (std::ranges::any_of(roster.entries, may_lead)) return {};
  return fail(Code::kUnavailable, "not_leader",
              std::format("no controller can lead, and {} reports: {}", roster.self,
                          own->report->lead_trouble),
              "`journalctl -u clusterctl` on " + roster.self + " shows the remedy");
}

}  // namespace

Standby::Standby(const DaemonSetup& setup, GroupContext group_context, const http::Router* memory)
    : setup_(setup),
      group_(*group_context.group),
      controllers_handler_(setup, group_context, nullptr, nullptr),
      auth_(socket_only(setup)),
      service_(router_, auth_),
      memory_(memory ? std::make_unique<api::Service>(*memory, auth_) : nullptr) {
  api::add_controller_routes(router_, &controllers_handler_);
}

Standby::~Standby() {
  copying_.request_stop();
  if (engine_) engine_->stop();
}

Status Standby::start() {
  const DaemonConfig& config = setup_.config;
  engine_ = std::make_unique<http::Engine>(
      http::options_for(1, 1024, http::task_limit()),
      http::Application{[this](http::Request& r) { return answer(r); }});
  if (auto ok = open_socket(*engine_, config, true); !ok) return ok;
  if (auto ok = engine_->start(); !ok) return ok;
  copying_ = std::jthread([this](const std::stop_token& stop) { keep_copying(stop); });
  std::printf("listening on unix:%s as a standby\n", config.unix_socket.c_str());
  std::fflush(stdout);
  return {};
}

http::Response Standby::answer(http::Request& request) const {
  const lead::Roster roster = group_.roster();
  const std::string_view path =
      std::string_view(request.target).substr(0, request.target.find('?'));
  const bool reads = request.method == "GET" || request.method == "HEAD";
  // The last controller can end its group even if it is unable to lead.
  const bool alone = !roster.majority || roster.entries.size() == 1;
  if (path == api::kControllersRoute || (path == api::kDisableRoute && alone))
    return service_.handle(request);
  if (roster.removed && auth_.check(request))
    return http::problem_response(lead::removed_error(roster.self));
  if (memory_ && reads && !roster.majority) {
    http::Response old = memory_->handle(request);
    // A stream of events would never bring one.
    if (!old.heartbeat) return std::move(old).with("Clusterctl-Stale", "1");
  }
  if (const Status led = check_one_can_lead(roster); !led && auth_.check(request))
    return http::problem_response(led.error());
  const auto leader = report_of_leader(roster);
  return api::answer_as_standby(
      request, auth_,
      {roster.self, roster.leader, leader ? leader->url : "", leader ? leader->fingerprint : "",
       roster.majority, group_.secret(), roster.etcd_trouble, roster.etcd_hint});
}

void Standby::keep_copying(const std::stop_token& stop) {
  const DaemonConfig& config = setup_.config;
  LeaderSource source(group_, setup_.clock, stop);
  lead::Copier copier(copied_folders(config), group_.member().dir / "backups");
  steady_clock::time_point next_comparison{}, last_success = steady_clock::now();
  for (bool hurry = true; pause_for(hurry ? kCopyRound / 20 : kCopyRound, stop);) {
    const auto leader = report_of_leader(group_.roster());
    const auto now = steady_clock::now();
    hurry = false;
    if (!leader) {
      last_success = now;
      continue;
    }
    const auto changed = source.turn_to(*leader);
    if (changed.value_or(false)) next_comparison = now;
    Status done = changed ? copy_sealing_keys(config, *leader, source) : fail(changed.error());
    const bool all = now >= next_comparison;
    if (done) done = copier.round(source, all);
    if (done && all) next_comparison = now + kCompareAll;
    if (done) last_success = now;
    hurry = done && copier.has_backlog();
    group_.edit_report([&](lead::Report& report) {
      const bool failing = !done && now - last_success > kCopyPatience;
      if (failing && report.copy_trouble.empty()) log::warn("{}", done.error().line());
      report.copy_trouble = failing ? done.error().message : "";
      report.lacks = copier.lacks();
      if (done && !hurry) report.last_call = leader->last_call;
    });
  }
}

}  // namespace clusterctl::daemon
