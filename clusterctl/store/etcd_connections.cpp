#include "store/etcd_connections.h"

#include <curl/curl.h>

#include <algorithm>

#include "base/curl_handles.h"
#include "base/strings.h"

namespace clusterctl::store {
namespace {

size_t append_answer(char* data, size_t, size_t size, void* answer) {
  static_cast<std::string*>(answer)->append(data, size);
  return size;
}

int abort_if_unwanted(void* wanted, curl_off_t, curl_off_t, curl_off_t, curl_off_t) {
  const auto& ask = *static_cast<const EtcdClient::Wanted*>(wanted);
  return ask && !ask() ? 1 : 0;
}

CurlList request_headers() {
  CurlList list;
  // With the last one, a member that has no leader says so at once instead of waiting for one.
  for (const char* line :
       {"Content-Type: application/json", "Expect:", "Grpc-Metadata-Hasleader: true"})
    list.reset(curl_slist_append(list.release(), line));
  return list;
}

void set_lasting_options(CURL* h, const EtcdAccess& access) {
  curl_easy_setopt(h, CURLOPT_PROTOCOLS_STR, access.ca.empty() ? "http" : "https");
  curl_easy_setopt(h, CURLOPT_HTTP_VERSION, static_cast<long>(CURL_HTTP_VERSION_1_1));
  curl_easy_setopt(h, CURLOPT_PROXY, "");
  curl_easy_setopt(h, CURLOPT_NOSIGNAL, 1L);
  curl_easy_setopt(h, CURLOPT_QUICK_EXIT, 1L);  // Slow DNS must not outlast the limit.
  curl_easy_setopt(h, CURLOPT_OPENSOCKETFUNCTION, open_private_socket);
  curl_easy_setopt(h, CURLOPT_WRITEFUNCTION, append_answer);
  curl_easy_setopt(h, CURLOPT_XFERINFOFUNCTION, abort_if_unwanted);
  curl_easy_setopt(h, CURLOPT_NOPROGRESS, 0L);
  if (access.ca.empty()) return;
  curl_easy_setopt(h, CURLOPT_CAINFO, access.ca.c_str());
  // The system's authorities have no say here.
  curl_easy_setopt(h, CURLOPT_CAPATH, static_cast<const char*>(nullptr));
  if (access.certificate.empty()) return;
  curl_easy_setopt(h, CURLOPT_SSLCERT, access.certificate.c_str());
  curl_easy_setopt(h, CURLOPT_SSLKEY, access.key.c_str());
}

}  // namespace

EtcdConnections::Handle EtcdConnections::take() {
  MutexLock lock(mutex_);
  if (!idle_.empty()) {
    Handle handle = std::move(idle_.back());
    idle_.pop_back();
    return handle;
  }
  Handle handle(curl_easy_init(), curl_easy_cleanup);
  if (handle) set_lasting_options(handle.get(), access_);
  return handle;
}

Result<std::string> EtcdConnections::post(const std::string& url, const std::string& body,
                                          std::chrono::milliseconds limit,
                                          const EtcdClient::Wanted& wanted) {
  Handle handle = take();
  if (!handle) return fail(Code::kUnavailable, "no_majority", "libcurl cannot be started");
  CURL* h = handle.get();
  const CurlList headers = request_headers();
  std::string answer;
  char error[CURL_ERROR_SIZE] = {};
  curl_easy_setopt(h, CURLOPT_URL, url.c_str());
  curl_easy_setopt(h, CURLOPT_TIMEOUT_MS, std::max<long>(1, limit.count()));
  curl_easy_setopt(h, CURLOPT_HTTPHEADER, headers.get());
  curl_easy_setopt(h, CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(body.size()));
  curl_easy_setopt(h, CURLOPT_POSTFIELDS, body.c_str());
  curl_easy_setopt(h, CURLOPT_WRITEDATA, &answer);
  curl_easy_setopt(h, CURLOPT_XFERINFODATA, &wanted);
  curl_easy_setopt(h, CURLOPT_ERRORBUFFER, error);
  const CURLcode code = curl_easy_perform(h);
  curl_easy_setopt(h, CURLOPT_ERRORBUFFER, static_cast<char*>(nullptr));
  {
    MutexLock lock(mutex_);
    idle_.push_back(std::move(handle));
  }
  if (code == CURLE_OK) return answer;
  return fail(Code::kUnavailable, "no_majority",
              one_line(error[0] ? error : curl_easy_strerror(code)));
}

}  // namespace clusterctl::store
