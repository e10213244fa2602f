// Owns the handles of libcurl, and opens its sockets. Only rooms that link libcurl may include it.
// Any thread; a handle has one at a time.
#pragma once

#include <curl/curl.h>
#include <sys/socket.h>

#include <memory>

namespace clusterctl {

struct CurlEasyDelete {
  void operator()(CURL* handle) const { curl_easy_cleanup(handle); }
};
struct CurlMultiDelete {
  void operator()(CURLM* handle) const { curl_multi_cleanup(handle); }
};
struct CurlListDelete {
  void operator()(curl_slist* list) const { curl_slist_free_all(list); }
};
using CurlEasy = std::unique_ptr<CURL, CurlEasyDelete>;
using CurlMulti = std::unique_ptr<CURLM, CurlMultiDelete>;
using CurlList = std::unique_ptr<curl_slist, CurlListDelete>;

// The daemon sets this as CURLOPT_OPENSOCKETFUNCTION, so that playbook runs inherit no connection.
inline curl_socket_t open_private_socket(void*, curlsocktype, curl_sockaddr* address) {
  return ::socket(address->family, address->socktype | SOCK_CLOEXEC, address->protocol);
}

}  // namespace clusterctl
