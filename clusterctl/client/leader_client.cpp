#include "client/leader_client.h"

#include <algorithm>
#include <optional>

#include "base/group_mark.h"
#include "base/ids.h"
#include "base/strings.h"
#include "client/group_servers.h"
#include "client/server_trust.h"

namespace clusterctl::client {
namespace {

using std::chrono::milliseconds;

constexpr milliseconds kSearchPause{250};
constexpr milliseconds kNoticeableWait{2000};
constexpr milliseconds kElectionWait{5000};  // etcd has no majority while it elects its own leader
constexpr milliseconds kSocketWait{12000};   // enough for systemd to restart the daemon
constexpr milliseconds kProbeTimeout{2000};
constexpr milliseconds kProbeInterval{3000};
constexpr milliseconds kMissedHeartbeat{17000};

// The leader's address and credentials, as a standby's socket gives them.
struct Referral {
  Endpoint leader;
  std::string fingerprint, pass;
};

// The pass goes only to a server with the pinned authority, or stays on this machine.
std::optional<Referral> referral_in(std::string_view problem) {
  const auto document = parse_json_object(problem, "the answer");
  const auto leader = document ? get_object(*document, "leader") : document;
  if (!leader) return std::nullopt;
  const auto text = [&](std::string_view key) { return get_string(*leader, key).value_or(""); };
  const auto endpoint = parse_endpoint(text("url"));
  const auto pin = parse_fingerprint(text("fingerprint"));
  if (!endpoint || !endpoint->socket.empty() || !pin || text("pass").empty()) return std::nullopt;
  return Referral{*endpoint, *pin, one_line(text("pass"))};
}

bool is_dry_run_request(const Request& request) {
  return request.body && get_bool(*request.body, "dry_run").value_or(false);
}

bool starts_job(const Request& request) {
  const std::string& path = request.path;
  const bool continues =
      path.starts_with("/v1/jobs/") && (path.ends_with("/resume") || path.ends_with("/retry"));
  return request.method == "POST" && (path == "/v1/jobs" || continues) &&
         !is_dry_run_request(request);
}

bool is_repeatable(const Request& request) {
  return request.method == "GET" || request.headers.contains("Idempotency-Key") ||
         is_dry_run_request(request);
}

bool lacks_leader(const Error& error) {
  return error.reason == "not_leader" || error.reason == "no_majority";
}

bool refuses_pass(const Error& error) {
  return error.reason == "pass_expired" || error.reason == "wrong_pass";
}

class LeaderClient final : public RestClient {
 public:
  LeaderClient(Settings settings, LeaderSearch search)
      : settings_(std::move(settings)),
        search_(std::move(search)),
        servers_(settings_.endpoints, settings_.controllers) {
    connect_home();
  }

  Result<Response> send(const Request& original) override {
    Request request = original;
    if (starts_job(request) && in_group())
      request.headers.emplace("Idempotency-Key", random_hex(16));
    request.keep_going = [&] { return goes_on(original.keep_going, kProbeInterval); };
    const milliseconds deadline = search_.timer.now() + settings_.request_timeout;
    bool was_lost = false;
    for (;;) {
      const bool old_pass = leader_ != nullptr;
      auto answer = begin_attempt().send(request);
      if (answer) return answer;
      Error error = replaced_ ? fell_silent("connection_lost") : std::move(answer.error());
      // A leader that loses the lead during a commit cannot know whether etcd has applied it.
      if (leader_refused_ && lacks_leader(error)) error.reason = "connection_lost";
      was_lost = was_lost || error.reason == "connection_lost";
      const bool again = prepare_next_attempt(error, is_repeatable(request), old_pass, deadline,
                                              original.keep_going);
      if (!again) return fail(explained(std::move(error), was_lost, request));
    }
  }

  // A stream that has delivered something is not repeated here, since only its reader has a cursor.
  Status stream(const Request& request, const Receive& receive,
                const KeepGoing& keep_going) override {
    bool delivered = false;
    const Receive heard = [&](std::string_view piece) {
      delivered = follows_ = true;
      const bool more = receive(piece);
      heard_at_ = search_.timer.now();
      return more;
    };
    const KeepGoing watched = [&] { return goes_on(keep_going, kMissedHeartbeat); };
    const milliseconds deadline = search_.timer.now() + settings_.request_timeout;
    for (;;) {
      const bool old_pass = leader_ != nullptr;
      Status done = begin_attempt().stream(request, heard, watched);
      if (replaced_) done = fail(fell_silent("leader_changed"));
      if (done || delivered) return done;
      Error error = std::move(done.error());
      if (!prepare_next_attempt(error, true, old_pass, deadline, keep_going))
        return fail(explained(std::move(error), false, request));
    }
  }

  std::string server() const override { return (leader_ ? leader_ : home_)->server(); }
  std::vector<std::string> controllers() const override { return announced_; }

 private:
  bool in_group() const {
    std::error_code ignored;
    return group_seen_ || servers_.is_group() ||
           std::ranges::any_of(settings_.endpoints, [&](const Endpoint& one) {
             return !one.socket.empty() && fs::exists(group_mark_of(one.socket), ignored);
           });
  }

  void connect_home() {
    Settings to = settings_;
    to.endpoints = home_servers_ = servers_.all();
    to.on_answer = [this](const AnswerHead& head) {
      if (head.from.socket.empty() && head.status < 300) remember(head);
      if (!head.from.socket.empty() && !head.problem.empty()) referral_ = referral_in(head.problem);
      take(head);
    };
    home_ = search_.connect(std::move(to));
  }

  void connect_leader(const Referral& referral) {
    Settings to = settings_;
    to.endpoints = {referral.leader};
    to.token = referral.pass;
    to.ca_pin = referral.fingerprint;
    to.ca_file.clear();
    to.on_answer = [this](const AnswerHead& head) { take(head); };
    leader_ = search_.connect(std::move(to));
    fresh_pass_ = true;
  }

  void remember(const AnswerHead& head) {
    if (servers_.learn(head.from.url, head.controllers) && settings_.on_controllers)
      settings_.on_controllers(servers_.learned());
  }

  void take(const AnswerHead& head) {
    if (head.stale && search_.on_stale) search_.on_stale();
    if (is_unavailable_status(head.status)) {
      leader_refused_ = !head.controllers.empty();
      group_seen_ = group_seen_ || leader_refused_;
      return;
    }
    if (head.status == http_status(Code::kUnauthenticated)) return;
    waiting_since_ = no_majority_since_ = no_socket_since_ = std::nullopt;
    fresh_pass_ = false;
    if (head.status >= 300) return;
    const auto all = parse_endpoints(head.controllers);
    announced_.clear();
    if (head.controllers.empty() || !all) return;
    for (const Endpoint& one : *all) announced_.push_back(one.name);
    group_seen_ = group_seen_ || !head.from.socket.empty() || announced_.size() > 1;
  }

  RestClient& begin_attempt() {
    if (replaced_) leave_server();
    referral_.reset();
    leader_refused_ = false;
    heard_at_ = probed_at_ = search_.timer.now();
    return leader_ ? *leader_ : *home_;
  }

  void leave_server() {
    leader_.reset();
    if (replaced_ || home_servers_ != servers_.all()) connect_home();
    replaced_ = false;
  }

  // A frozen leader keeps its connections open. It cannot be told from a slow one, so the client
  // gives up on it only when another controller leads.
  bool goes_on(const KeepGoing& callers, milliseconds tolerated_silence) {
    if (callers && !callers()) return false;
    const milliseconds now = search_.timer.now();
    if (now - heard_at_ < tolerated_silence || now - probed_at_ < kProbeInterval) return true;
    replaced_ = leader_ ? socket_names_another() : servers_.is_group() && another_port_answers();
    probed_at_ = search_.timer.now();
    return !replaced_;
  }

  // Returns true if the server answers at all. No token is sent.
  bool probe(const Endpoint& endpoint, std::function<void(const AnswerHead&)> read = nullptr) {
    Settings to = settings_;
    to.endpoints = {endpoint};
    to.token.clear();
    to.connect_timeout = to.request_timeout = kProbeTimeout;
    to.wait_before_retry = nullptr;
    to.on_answer = std::move(read);
    return search_.connect(std::move(to))->send({"GET", "/healthz", {}, {}, {}}).has_value();
  }

  bool socket_names_another() {
    const auto socket = parse_endpoint(home_->server());
    std::optional<Referral> named;
    const auto read = [&](const AnswerHead& head) { named = referral_in(head.problem); };
    return socket && (probe(*socket, read) || (named && named->leader.name != leader_->server()));
  }

  // The silent server is asked first, since another URL may be a second name of it.
  bool another_port_answers() {
    const auto silent = parse_endpoint(home_->server());
    if (!silent || probe(*silent)) return false;
    for (const Endpoint& other : servers_.all()) {
      if (other == *silent || !other.url.starts_with("https://") || !probe(other)) continue;
      servers_.prefer(other);
      return true;
    }
    return false;
  }

  Error fell_silent(std::string reason) const {
    const std::string message = server() + " stopped answering, and another controller leads";
    return {Code::kUnavailable, std::move(reason), message, "", {}};
  }

  // Returns false if the error is final. Otherwise it chooses the next server, after a pause if
  // there is no better one yet.
  bool prepare_next_attempt(const Error& error, bool repeatable, bool by_pass,
                            milliseconds deadline, const KeepGoing& keep_going) {
    const std::string& why = error.reason;
    if (lacks_leader(error)) group_seen_ = true;
    if (why == "not_leader" && referral_) {
      connect_leader(*referral_);
      return true;
    }
    const bool lost = why == "connection_lost" || why == "leader_changed";
    const bool unsent = lacks_leader(error) || why == "unreachable" || why == "tls_failed";
    const bool outdated_pass = by_pass && refuses_pass(error) && !fresh_pass_;
    if (!in_group() || !(lost || unsent || outdated_pass)) return false;
    const bool at_once = replaced_ || outdated_pass;
    const bool no_socket = !by_pass && why == "unreachable" && server().starts_with("unix:");
    leave_server();
    if (lost && !repeatable) return false;
    if (at_once) return true;
    // Each call also starts or stops its own watch, so none may be skipped.
    const bool no_leader_for_long = has_lasted(waiting_since_, true, search_.patience);
    const bool no_majority_for_long =
        has_lasted(no_majority_since_, why == "no_majority", kElectionWait);
    const bool no_socket_for_long = has_lasted(no_socket_since_, no_socket, kSocketWait);
    const bool over = no_leader_for_long || no_majority_for_long || no_socket_for_long;
    return !over && search_.timer.now() < deadline && pause(keep_going);
  }

  // Notes since when a state holds, and returns true if it has held for `limit`.
  bool has_lasted(std::optional<milliseconds>& since, bool holds, milliseconds limit) const {
    const milliseconds now = search_.timer.now();
    since = holds ? std::optional(since.value_or(now)) : std::nullopt;
    return since && now - *since >= limit;
  }

  bool pause(const KeepGoing& keep_going) {
    if ((keep_going && !keep_going()) || (search_.keep_going && !search_.keep_going()))
      return false;
    // A follower says by itself that it is reconnecting.
    if (search_.on_wait && !follows_ && has_lasted(waiting_since_, true, kNoticeableWait))
      search_.on_wait();
    search_.timer.sleep(kSearchPause);
    return true;
  }

  Error explained(Error error, bool was_lost, const Request& request) const {
    if (!in_group() || error.code != Code::kUnavailable || error.reason == "interrupted")
      return error;
    if (was_lost && request.method != "GET" && !is_dry_run_request(request)) {
      error.reason = "connection_lost";
      error.hint = "the change may have been made; check that before you repeat it";
    } else if (error.reason == "unreachable" && !server().starts_with("unix:")) {
      error.hint = "run clusterctl controller ls on one of the controllers";
    } else if (error.reason == "unreachable") {
      error.hint =
          "start it with systemctl start clusterctl, or use another controller of its group";
    }
    return error;
  }

  const Settings settings_;
  const LeaderSearch search_;
  GroupServers servers_;
  std::vector<Endpoint> home_servers_;  // the servers of home_
  std::unique_ptr<RestClient> home_;
  std::unique_ptr<RestClient> leader_;  // by a pass from the socket of home_; null: use home_
  std::optional<Referral> referral_;    // from the last answer of home_
  std::vector<std::string> announced_;
  bool group_seen_ = false;
  bool fresh_pass_ = false;      // the pass has never been accepted, so a new one would not help
  bool replaced_ = false;        // the last attempt was given up because another controller leads
  bool leader_refused_ = false;  // the last attempt got a 503 from a leader, not from a standby
  bool follows_ = false;         // a stream has delivered something
  milliseconds heard_at_{}, probed_at_{};
  // These last from request to request, so that a command waits only once.
  std::optional<milliseconds> waiting_since_, no_majority_since_, no_socket_since_;
};

}  // namespace

std::unique_ptr<RestClient> make_leader_client(Settings settings, LeaderSearch search) {
  return std::make_unique<LeaderClient>(std::move(settings), std::move(search));
}

}  // namespace clusterctl::client
