#include "client/curl_client.h"

#include <curl/curl.h>
#include <sys/socket.h>

#include <array>
#include <cerrno>
#include <cstring>
#include <format>

#include "base/curl_handles.h"
#include "base/strings.h"
#include "client/server_trust.h"
#include "client/transfer.h"

namespace clusterctl::client {
namespace {

constexpr int kPollMs = 100;
constexpr long kTooManyRequests = 429;
constexpr size_t kMaxErrorBody = 4 << 20;

CURLcode on_tls(CURL*, void* ssl_context, void* user) {
  static_cast<ServerTrust*>(user)->install(ssl_context);
  return CURLE_OK;
}

bool failed_in_tls(CURLcode code) {
  return code == CURLE_PEER_FAILED_VERIFICATION || code == CURLE_SSL_CONNECT_ERROR ||
         code == CURLE_SSL_CERTPROBLEM || code == CURLE_SSL_CACERT_BADFILE ||
         code == CURLE_SSL_CIPHER || code == CURLE_SSL_ISSUER_ERROR;
}

// The daemon's own refusals are problem documents.
bool is_from_proxy(int status, const std::string& body) {
  return is_unavailable_status(status) && !parse_json_object(body, "the answer");
}

// With 503 a proxy has found no server. With 502 or 504 it may have passed the request on.
Error proxy_error(const std::string& server, int status) {
  return {Code::kUnavailable,
          status == http_status(Code::kUnavailable) ? "unreachable" : "connection_lost",
          std::format("the proxy at {} gets no answer from the daemon ({})", server, status),
          "check the proxy's log, and that the daemon runs: systemctl status clusterctl",
          {}};
}

class CurlClient final : public RestClient {
 public:
  explicit CurlClient(Settings settings)
      : settings_(std::move(settings)), trust_(settings_.ca_pin) {}

  Result<Response> send(const Request& request) override {
    Transfer t;
    t.limit = settings_.max_answer_bytes;
    long status = 0;
    for (;;) {
      const KeepGoing* keep_going = request.keep_going ? &request.keep_going : nullptr;
      if (auto done = try_all(request, t, keep_going); !done) return fail(done.error());
      if (t.stopped) return fail(Code::kUnavailable, "interrupted", "interrupted");
      curl_easy_getinfo(t.handle, CURLINFO_RESPONSE_CODE, &status);
      // A request refused with 429 had no effect, so any method may be retried.
      if (status != kTooManyRequests || t.retry_after <= 0 || !settings_.wait_before_retry ||
          !settings_.wait_before_retry(std::chrono::seconds(t.retry_after), request.keep_going))
        break;
    }
    Response response;
    response.status = static_cast<int>(status);
    response.etag = t.etag;
    if (status < 200 || status >= 300) return fail(answer_error(response.status, t.body));
    if (t.content_type.contains("json")) {
      auto json = parse_json(t.body, "the daemon's answer", 128);
      if (!json) return fail(foreign_answer(server(), json.error().message));
      response.json = std::move(*json);
    }
    response.text = std::move(t.body);
    return response;
  }

  Status stream(const Request& request, const Receive& receive,
                const KeepGoing& keep_going) override {
    Transfer t;
    t.limit = kMaxErrorBody;
    t.receive = &receive;
    if (auto done = try_all(request, t, &keep_going); !done) return done;
    long status = 0;
    curl_easy_getinfo(t.handle, CURLINFO_RESPONSE_CODE, &status);
    if (t.stopped || (status >= 200 && status < 300)) return {};
    return fail(answer_error(static_cast<int>(status), t.body));
  }

  std::string server() const override {
    return settings_.endpoints.empty() ? "" : settings_.endpoints[current_].name;
  }

 private:
  // Starts with the server that answered last. Tries the next only if the request cannot have had
  // an effect: no connection was made, or a GET got no answer.
  Status try_all(const Request& request, Transfer& t, const KeepGoing* keep_going) {
    std::vector<Error> failed;
    const size_t first = current_;
    for (size_t i = 0; i < settings_.endpoints.size(); ++i) {
      current_ = (first + i) % settings_.endpoints.size();
      auto done = perform(settings_.endpoints[current_], request, t, keep_going);
      if (done) return done;
      const bool harmless = (!t.sent || (request.method == "GET" && !t.got_bytes)) &&
                            done.error().code == Code::kUnavailable;
      failed.push_back(done.error());
      if (!harmless && done.error().reason != "no_permission") break;
    }
    current_ = first;
    if (failed.empty()) return fail(Code::kInvalid, "no_server", "no server is given");
    return fail(combine_errors(failed));
  }

  // Picks the most useful error: one that denied access, or one that may have had an effect. The
  // message lists all of them.
  static Error combine_errors(const std::vector<Error>& failed) {
    Error out = failed.front();
    std::vector<std::string> messages;
    for (const Error& e : failed) {
      messages.push_back(e.message);
      const bool may_have_arrived = e.reason == "connection_lost" && out.reason != e.reason;
      if (may_have_arrived || (out.reason == "unreachable" && e.reason != out.reason)) out = e;
    }
    out.message = join(messages, "; ");
    return out;
  }

  Status perform(const Endpoint& endpoint, const Request& request, Transfer& t,
                 const KeepGoing* keep_going) {
    const bool clear = endpoint.socket.empty() && endpoint.url.starts_with("http://");
    if (clear && !endpoint.local && !settings_.token.empty()) {
      return fail(Code::kInvalid, "plain_token",
                  std::format("the token is not sent to {} without TLS", endpoint.name),
                  "use https://");
    }
    if (!easy_) easy_.reset(curl_easy_init());
    if (!multi_) multi_.reset(curl_multi_init());
    if (!easy_ || !multi_) return fail(Code::kInternal, "curl", "libcurl cannot be started");
    CURL* h = easy_.get();
    curl_easy_reset(h);
    t = Transfer{t.limit, t.receive, {endpoint}, settings_.on_answer};
    t.attach(h);
    std::string body;
    const CurlList headers = prepare(h, endpoint, request, body, t.receive != nullptr);
    const auto [code, given_up] = run(h, keep_going);
    if (given_up || t.stopped) {
      t.stopped = true;
      return {};
    }
    if (code == CURLE_OK && !t.success() && t.on_answer) {
      t.head.problem = t.body;
      t.on_answer(t.head);
    }
    return judge(code, request, t);
  }

  CurlList prepare(CURL* h, const Endpoint& endpoint, const Request& request, std::string& body,
                   bool streaming) {
    curl_easy_setopt(h, CURLOPT_URL, (endpoint.url + target(request)).c_str());
    if (!endpoint.socket.empty()) {
      curl_easy_setopt(h, CURLOPT_UNIX_SOCKET_PATH, endpoint.socket.c_str());
    }
    if (endpoint.local) curl_easy_setopt(h, CURLOPT_NOPROXY, "*");
    curl_easy_setopt(h, CURLOPT_PROTOCOLS_STR, "http,https");
    curl_easy_setopt(h, CURLOPT_PATH_AS_IS, 1L);
    curl_easy_setopt(h, CURLOPT_FOLLOWLOCATION, 0L);
    curl_easy_setopt(h, CURLOPT_NOSIGNAL, 1L);
    curl_easy_setopt(h, CURLOPT_SSLVERSION, CURL_SSLVERSION_TLSv1_2);
    curl_easy_setopt(h, CURLOPT_SSL_CTX_FUNCTION, on_tls);
    curl_easy_setopt(h, CURLOPT_SSL_CTX_DATA, &trust_);
    if (!settings_.ca_file.empty() || !settings_.ca_pin.empty()) {
      // A pin needs no system authorities, which a new machine may lack.
      curl_easy_setopt(h, CURLOPT_CAINFO,
                       settings_.ca_pin.empty() ? settings_.ca_file.c_str() : nullptr);
      curl_easy_setopt(h, CURLOPT_CAPATH, nullptr);
    }
    error_text_[0] = '\0';
    curl_easy_setopt(h, CURLOPT_ERRORBUFFER, error_text_.data());
    curl_easy_setopt(h, CURLOPT_CONNECTTIMEOUT_MS,
                     static_cast<long>(settings_.connect_timeout.count()));
    if (streaming) {
      curl_easy_setopt(h, CURLOPT_LOW_SPEED_LIMIT, 1L);
      curl_easy_setopt(h, CURLOPT_LOW_SPEED_TIME, static_cast<long>(settings_.silence.count()));
    } else {
      curl_easy_setopt(h, CURLOPT_TIMEOUT_MS, static_cast<long>(settings_.request_timeout.count()));
    }
    curl_easy_setopt(h, CURLOPT_USERAGENT, settings_.user_agent.c_str());
    if (request.method != "GET") {
      curl_easy_setopt(h, CURLOPT_CUSTOMREQUEST, request.method.c_str());
    }
    CurlList list;
    const auto add = [&list](const std::string& line) {
      list.reset(curl_slist_append(list.release(), line.c_str()));
    };
    if (request.body) {
      body = dump_json(*request.body);
      curl_easy_setopt(h, CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(body.size()));
      curl_easy_setopt(h, CURLOPT_POSTFIELDS, body.c_str());
      add("Content-Type: application/json");
      add("Expect:");
    }
    if (!settings_.token.empty() && endpoint.socket.empty()) {
      add("Authorization: Bearer " + settings_.token);
    }
    for (const auto& [name, value] : request.headers) add(name + ": " + one_line(value));
    curl_easy_setopt(h, CURLOPT_HTTPHEADER, list.get());
    return list;
  }

  // Runs the transfer until it ends or `keep_going` returns false.
  std::pair<CURLcode, bool> run(CURL* h, const KeepGoing* keep_going) {
    CURLM* m = multi_.get();
    curl_multi_add_handle(m, h);
    CURLcode code = CURLE_FAILED_INIT;
    bool given_up = false;
    for (int running = 1; running != 0;) {
      if (curl_multi_perform(m, &running) != CURLM_OK) break;
      int left = 0;
      while (const CURLMsg* message = curl_multi_info_read(m, &left)) {
        if (message->msg == CURLMSG_DONE) code = message->data.result;
      }
      if (running == 0) break;
      if (keep_going && !(*keep_going)()) {
        given_up = true;
        break;
      }
      if (curl_multi_poll(m, nullptr, 0, kPollMs, nullptr) != CURLM_OK) break;
    }
    curl_multi_remove_handle(m, h);
    return {code, given_up};
  }

  Status judge(CURLcode code, const Request& request, const Transfer& t) {
    if (code == CURLE_OK) return {};
    const Endpoint& endpoint = t.head.from;
    // libcurl connects again by itself when a reused connection dies. If that fails, the change
    // may still have arrived on the first one.
    const bool broke = code == CURLE_COULDNT_CONNECT || failed_in_tls(code);
    if (broke && t.sent && request.method != "GET") return fail(t.lost(CURLE_GOT_NOTHING, {}));
    if (t.too_large)
      return fail(foreign_answer(endpoint.name, std::format("more than {} bytes", t.limit)));
    if (t.foreign)
      return fail(foreign_answer(endpoint.name, std::format("\"{}\"", one_line(t.content_type))));
    if (failed_in_tls(code)) {
      const std::string_view text(error_text_.data());
      return fail(trust_.explain(endpoint.name, host_of(endpoint.url),
                                 text.empty() ? curl_easy_strerror(code) : text));
    }
    long os = 0;
    curl_easy_getinfo(t.handle, CURLINFO_OS_ERRNO, &os);
    const bool unreachable =
        !t.got_bytes && (code == CURLE_COULDNT_CONNECT || code == CURLE_COULDNT_RESOLVE_HOST ||
                         (code == CURLE_OPERATION_TIMEDOUT && !t.sent));
    if (!unreachable)
      return fail(t.lost(code, t.receive ? settings_.silence : settings_.request_timeout));
    if (os == EACCES || os == EPERM) {
      return fail(Code::kForbidden, "no_permission",
                  std::format("not allowed to use {}", endpoint.name),
                  "run it as root or as a member of the group clusterctl");
    }
    const std::string why =
        os != 0 ? std::strerror(static_cast<int>(os)) : curl_easy_strerror(code);
    return fail(Code::kUnavailable, "unreachable",
                std::format("no daemon answers at {}: {}", endpoint.name, one_line(why)),
                unreachable_hint(endpoint));
  }

  Error answer_error(int status, const std::string& body) const {
    if (is_from_proxy(status, body)) return proxy_error(server(), status);
    Error error = error_from_answer(status, body);
    // The daemon's hint is about HTTP headers; users of the command line need one about options.
    if (error.reason == "no_token" || error.reason == "wrong_token") error.hint.clear();
    if (error.code == Code::kUnauthenticated && error.hint.empty()) {
      error.hint = settings_.token.empty()
                       ? "give the daemon's token file with --token-file or CLUSTERCTL_TOKEN_FILE"
                       : "is it the token file of this daemon?";
    }
    if (status >= 300 && status < 400)
      return foreign_answer(server(), std::format("a redirect ({})", status));
    return error;
  }

  static std::string host_of(const std::string& url) {
    const std::string rest = authority_of(url);
    return rest.front() == '[' ? rest.substr(1, rest.find(']') - 1)
                               : rest.substr(0, rest.find(':'));
  }

  Settings settings_;
  size_t current_ = 0;
  std::array<char, CURL_ERROR_SIZE> error_text_{};
  ServerTrust trust_;  // outlives the connections, whose contexts refer to it
  CurlMulti multi_;    // before easy_: a handle must go before the multi that holds its connection
  CurlEasy easy_;
};

}  // namespace

std::unique_ptr<RestClient> make_curl_client(Settings settings) {
  return std::make_unique<CurlClient>(std::move(settings));
}

}  // namespace clusterctl::client
