#include <curl/curl.h>
#include <fcntl.h>
#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "base/curl_handles.h"
#include "base/strings.h"
#include "notify/transport.h"

namespace clusterctl::notify {
namespace {

size_t ignore_body(char*, size_t, size_t size, void*) {
  return size;
}

struct Transfer {
  Post post;            // libcurl reads the body from here
  size_t sent = 0;      // of a mail's body
  std::string refusal;  // the mail server's last reply with an error
  CurlList lines;       // the headers of a post, or the recipients of a mail
  CurlEasy easy;
  char error[CURL_ERROR_SIZE] = {};
};

size_t read_mail(char* buffer, size_t, size_t size, void* transfer) {
  Transfer& t = *static_cast<Transfer*>(transfer);
  const size_t copied = t.post.body.copy(buffer, size, t.sent);
  t.sent += copied;
  return copied;
}

size_t keep_refusal(char* line, size_t, size_t size, void* transfer) {
  if (size > 0 && (line[0] == '4' || line[0] == '5'))
    static_cast<Transfer*>(transfer)->refusal = truncate_utf8(trim(one_line({line, size})), 200);
  return size;
}

void add_line(Transfer& t, const std::string& line) {
  t.lines.reset(curl_slist_append(t.lines.release(), line.c_str()));
}

void prepare_http(CURL* h, Transfer& t) {
  for (const std::string& header : t.post.headers) add_line(t, header);
  add_line(t, "Expect:");
  curl_easy_setopt(h, CURLOPT_PROTOCOLS_STR, "http,https");
  curl_easy_setopt(h, CURLOPT_FOLLOWLOCATION, 0L);
  curl_easy_setopt(h, CURLOPT_HTTPHEADER, t.lines.get());
  curl_easy_setopt(h, CURLOPT_POST, 1L);
  curl_easy_setopt(h, CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(t.post.body.size()));
  curl_easy_setopt(h, CURLOPT_POSTFIELDS, t.post.body.c_str());
}

void prepare_mail(CURL* h, Transfer& t) {
  constexpr long kReplySeconds = 15;
  const MailSettings& mail = *t.post.mail;
  for (const std::string& recipient : mail.to) add_line(t, recipient);
  curl_easy_setopt(h, CURLOPT_PROTOCOLS_STR, "smtp,smtps");
  if (mail.tls) curl_easy_setopt(h, CURLOPT_USE_SSL, static_cast<long>(CURLUSESSL_ALL));
  if (mail.tls && !mail.user.empty()) {
    curl_easy_setopt(h, CURLOPT_USERNAME, mail.user.c_str());
    curl_easy_setopt(h, CURLOPT_PASSWORD, t.post.password.c_str());
    // libcurl would prefer Kerberos or NTLM where a server offers them, and try nothing else.
    curl_easy_setopt(h, CURLOPT_LOGIN_OPTIONS, "AUTH=PLAIN;AUTH=LOGIN");
  }
  // No receiver may inherit the connection of another, which may have no TLS.
  curl_easy_setopt(h, CURLOPT_FORBID_REUSE, 1L);
  // The limit of the transfer does not cover the wait for the reply to QUIT.
  curl_easy_setopt(h, CURLOPT_SERVER_RESPONSE_TIMEOUT, kReplySeconds);
  curl_easy_setopt(h, CURLOPT_MAIL_FROM, mail.from.c_str());
  curl_easy_setopt(h, CURLOPT_MAIL_RCPT, t.lines.get());
  curl_easy_setopt(h, CURLOPT_UPLOAD, 1L);
  curl_easy_setopt(h, CURLOPT_READFUNCTION, read_mail);
  curl_easy_setopt(h, CURLOPT_READDATA, &t);
  curl_easy_setopt(h, CURLOPT_HEADERFUNCTION, keep_refusal);
  curl_easy_setopt(h, CURLOPT_HEADERDATA, &t);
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
    out.error = fmt::format("redirects are not followed, so set its url to {}",
                            truncate_utf8(shown_redirect(t.post.url, moved), 200));
  }
  constexpr int kMailAccepted = 250;
  if (t.post.mail) out.status = code == CURLE_OK ? kMailAccepted : 0;
  // A 2xx status counts as delivered even if the body was cut off.
  if (code == CURLE_OK || out.delivered()) return out;
  out.status = 0;
  out.error = one_line(t.error[0] ? t.error : curl_easy_strerror(code));
  // The reply to a login is left out, because it may quote what was sent.
  if (!t.refusal.empty() && (code == CURLE_SEND_ERROR || code == CURLE_WEIRD_SERVER_REPLY))
    out.error = "the mail server answered " + t.refusal;
  for (const auto& [known, hint] : kTransportHints) {
    if (known == code) out.hint = hint;
  }
  return out;
}

class CurlTransport final : public Transport {
 public:
  explicit CurlTransport(TransportOptions options)
      : options_(std::move(options)), multi_(curl_multi_init()) {}
  ~CurlTransport() override {
    for (auto& [handle, transfer] : transfers_) curl_multi_remove_handle(multi_.get(), handle);
    transfers_.clear();
  }

  void start(Post post) override {
    auto t = std::make_unique<Transfer>();
    t->post = std::move(post);
    t->easy.reset(curl_easy_init());
    if (!multi_ || !t->easy) {
      failed_.push_back({t->post.ticket, 0, "libcurl cannot be started"});
      return;
    }
    CURL* h = t->easy.get();
    prepare(h, *t);
    curl_multi_add_handle(multi_.get(), h);
    transfers_[h] = std::move(t);
  }

  std::vector<Outcome> wait(std::chrono::milliseconds limit) override {
    std::vector<Outcome> out = std::move(failed_);
    failed_.clear();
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
  void prepare(CURL* h, Transfer& t) const {
    t.post.mail ? prepare_mail(h, t) : prepare_http(h, t);
    curl_easy_setopt(h, CURLOPT_URL, t.post.url.c_str());
    curl_easy_setopt(h, CURLOPT_NOSIGNAL, 1L);
    curl_easy_setopt(h, CURLOPT_QUICK_EXIT, 1L);  // slow DNS must not delay shutdown
    curl_easy_setopt(h, CURLOPT_PROXY, t.post.proxy.c_str());
    if (!t.post.ca_file.empty()) curl_easy_setopt(h, CURLOPT_CAINFO, t.post.ca_file.c_str());
    curl_easy_setopt(h, CURLOPT_CONNECTTIMEOUT_MS,
                     static_cast<long>(options_.connect_timeout.count()));
    curl_easy_setopt(h, CURLOPT_TIMEOUT_MS, static_cast<long>(options_.timeout.count()));
    curl_easy_setopt(h, CURLOPT_USERAGENT, options_.user_agent.c_str());
    curl_easy_setopt(h, CURLOPT_WRITEFUNCTION, ignore_body);
    curl_easy_setopt(h, CURLOPT_OPENSOCKETFUNCTION, open_private_socket);
    curl_easy_setopt(h, CURLOPT_ERRORBUFFER, t.error);
  }

  void collect(std::vector<Outcome>& out) {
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
  std::vector<Outcome> failed_;  // posts that could not be started
};

}  // namespace

std::unique_ptr<Transport> make_curl_transport(TransportOptions options) {
  return std::make_unique<CurlTransport>(std::move(options));
}

}  // namespace clusterctl::notify
