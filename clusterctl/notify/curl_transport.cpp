#include <curl/curl.h>
#include <fcntl.h>

#include <algorithm>
#include <format>
#include <map>
#include <thread>
#include <utility>

#include "base/curl_handles.h"
#include "base/strings.h"
#include "notify/answer_text.h"
#include "notify/smtp_session.h"
#include "notify/transport.h"

namespace clusterctl::notify {
namespace {

constexpr size_t kLongestAnswer = 8192;

size_t keep_answer(char* data, size_t, size_t size, void* answer) {
  auto& kept = *static_cast<std::string*>(answer);
  if (kept.size() <= kLongestAnswer) kept.append(data, size);
  return size;
}

struct Transfer {
  Post post;  // libcurl reads the body from here
  std::unique_ptr<SmtpSession> smtp;
  CurlList headers;
  std::string answer;
  char error[CURL_ERROR_SIZE] = {};
  CurlEasy easy;
  std::jthread thread;  // A mail has its own, because libcurl blocks on the server's last replies.
};

void add_line(Transfer& t, const std::string& line) {
  t.headers.reset(curl_slist_append(t.headers.release(), line.c_str()));
}

void prepare_http(CURL* h, Transfer& t) {
  for (const std::string& header : t.post.headers) add_line(t, header);
  add_line(t, "Expect:");
  curl_easy_setopt(h, CURLOPT_PROTOCOLS_STR, "http,https");
  curl_easy_setopt(h, CURLOPT_FOLLOWLOCATION, 0L);
  curl_easy_setopt(h, CURLOPT_HTTPHEADER, t.headers.get());
  curl_easy_setopt(h, CURLOPT_POST, 1L);
  curl_easy_setopt(h, CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(t.post.body.size()));
  curl_easy_setopt(h, CURLOPT_POSTFIELDS, t.post.body.c_str());
}

constexpr std::pair<CURLcode, const char*> kTransportHints[] = {
    {CURLE_LOGIN_DENIED, "check user and password_file; the provider may demand an app password"},
    {CURLE_USE_SSL_FAILED,
     "use the server's port for TLS, or set tls: false for a relay that needs no login"},
    {CURLE_PEER_FAILED_VERIFICATION,
     "use the host name in the server's certificate, and set ca_file if its CA is your own"},
    {CURLE_SSL_CONNECT_ERROR,
     "check that the URL's scheme fits its port; mail takes smtp:// for 587 and smtps:// for 465"},
    {CURLE_COULDNT_RESOLVE_HOST, "check the URL's host"},
    {CURLE_COULDNT_CONNECT, "check the URL's host and port"},
    {CURLE_OPERATION_TIMEDOUT, "check the URL's port, and whether a firewall blocks it"}};

Outcome outcome_of(const Transfer& t, CURLcode code) {
  long status = 0;
  curl_easy_getinfo(t.easy.get(), CURLINFO_RESPONSE_CODE, &status);
  Outcome out{t.post.ticket, static_cast<int>(status), ""};
  const char* moved = nullptr;
  curl_easy_getinfo(t.easy.get(), CURLINFO_REDIRECT_URL, &moved);
  if (moved) {
    out.error = std::format("redirects are not followed, so set its url to {}",
                            truncate_utf8(shown_redirect(t.post.url, moved), 200));
  } else if (!t.smtp && !out.delivered() && t.answer.size() <= kLongestAnswer) {
    const std::string reason = reason_in_answer(t.answer, t.post.url);
    if (!reason.empty()) out.error = std::format("it says \"{}\"", reason);
  }
  // A 2xx status counts as delivered even if the body was cut off.
  if (!t.smtp && (code == CURLE_OK || out.delivered())) return out;
  out.status = 0;
  out.error = one_line(t.error[0] ? t.error : curl_easy_strerror(code));
  for (const auto& [known, hint] : kTransportHints) {
    if (known == code) out.hint = hint;
  }
  return t.smtp ? t.smtp->judge(std::move(out), code) : out;
}

class CurlTransport final : public Transport {
 public:
  explicit CurlTransport(TransportOptions options)
      : options_(std::move(options)), multi_(curl_multi_init()) {}
  ~CurlTransport() override {
    for (auto& [handle, transfer] : transfers_) curl_multi_remove_handle(multi_.get(), handle);
    transfers_.clear();
    for (auto& [ticket, mail] : mails_) mail->smtp->abort();
    mails_.clear();
  }

  void start(Post post) override {
    auto t = std::make_unique<Transfer>();
    t->post = std::move(post);
    t->easy.reset(curl_easy_init());
    if (!multi_ || !t->easy) {
      report({t->post.ticket, 0, "libcurl cannot be started"});
      return;
    }
    CURL* h = t->easy.get();
    prepare(h, *t);
    if (t->post.mail) return start_mail(std::move(t));
    prepare_http(h, *t);
    curl_multi_add_handle(multi_.get(), h);
    transfers_[h] = std::move(t);
  }

  std::vector<Outcome> wait(std::chrono::milliseconds limit) override {
    std::vector<Outcome> out;
    int running = 0;
    curl_multi_perform(multi_.get(), &running);
    collect(out);
    if (!out.empty()) return out;
    const auto ms = std::clamp<int64_t>(limit.count(), 0, 3'600'000);
    curl_multi_poll(multi_.get(), nullptr, 0, static_cast<int>(ms), nullptr);
    curl_multi_perform(multi_.get(), &running);
    collect(out);
    return out;
  }

  void wake() override { curl_multi_wakeup(multi_.get()); }

 private:
  void start_mail(std::unique_ptr<Transfer> transfer) {
    Transfer& t = *transfer;
    t.smtp = std::make_unique<SmtpSession>(
        t.post, [this, &t] { report({.ticket = t.post.ticket, .error = "", .interim = true}); });
    t.smtp->prepare(t.easy.get(), options_);
    t.thread = std::jthread([this, &t] { report(outcome_of(t, curl_easy_perform(t.easy.get()))); });
    mails_[t.post.ticket] = std::move(transfer);
  }

  void report(Outcome outcome) EXCLUDES(mutex_) {
    const MutexLock lock(mutex_);
    reported_.push_back(std::move(outcome));
    wake();
  }

  std::vector<Outcome> take_reported() EXCLUDES(mutex_) {
    const MutexLock lock(mutex_);
    return std::exchange(reported_, {});
  }

  void prepare(CURL* h, Transfer& t) const {
    curl_easy_setopt(h, CURLOPT_URL, t.post.url.c_str());
    curl_easy_setopt(h, CURLOPT_NOSIGNAL, 1L);
    curl_easy_setopt(h, CURLOPT_QUICK_EXIT, 1L);  // slow DNS must not delay shutdown
    curl_easy_setopt(h, CURLOPT_PROXY, t.post.proxy.c_str());
    if (!t.post.ca_file.empty()) curl_easy_setopt(h, CURLOPT_CAINFO, t.post.ca_file.c_str());
    curl_easy_setopt(h, CURLOPT_CONNECTTIMEOUT_MS,
                     static_cast<long>(options_.connect_timeout.count()));
    curl_easy_setopt(h, CURLOPT_TIMEOUT_MS, static_cast<long>(options_.timeout.count()));
    curl_easy_setopt(h, CURLOPT_USERAGENT, options_.user_agent.c_str());
    curl_easy_setopt(h, CURLOPT_WRITEFUNCTION, keep_answer);
    curl_easy_setopt(h, CURLOPT_WRITEDATA, &t.answer);
    curl_easy_setopt(h, CURLOPT_OPENSOCKETFUNCTION, open_private_socket);
    curl_easy_setopt(h, CURLOPT_ERRORBUFFER, t.error);
  }

  void collect(std::vector<Outcome>& out) {
    for (Outcome& outcome : take_reported()) {
      if (!outcome.interim) mails_.erase(outcome.ticket);
      out.push_back(std::move(outcome));
    }
    int left = 0;
    while (const CURLMsg* m = curl_multi_info_read(multi_.get(), &left)) {
      if (m->msg != CURLMSG_DONE) continue;
      CURL* h = m->easy_handle;
      const CURLcode code = m->data.result;
      const auto it = transfers_.find(h);
      out.push_back(outcome_of(*it->second, code));
      curl_multi_remove_handle(multi_.get(), h);
      transfers_.erase(it);
    }
  }

  const TransportOptions options_;
  CurlMulti multi_;
  std::map<CURL*, std::unique_ptr<Transfer>> transfers_;
  std::map<uint64_t, std::unique_ptr<Transfer>> mails_;  // by ticket
  Mutex mutex_;
  std::vector<Outcome> reported_ GUARDED_BY(mutex_);  // of mails, and of posts that did not start
};

}  // namespace

std::unique_ptr<Transport> make_curl_transport(TransportOptions options) {
  return std::make_unique<CurlTransport>(std::move(options));
}

}  // namespace clusterctl::notify
