// The HTTP connections of an EtcdClient, which stay open between calls.
// Any thread; calls at the same time get a connection each.
#pragma once

#include <chrono>
#include <memory>
#include <string>
#include <vector>

#include "base/annotations.h"
#include "store/etcd_client.h"

namespace clusterctl::store {

class EtcdConnections {
 public:
  explicit EtcdConnections(EtcdAccess access) : access_(std::move(access)) {}

  // Returns the body of the answer, whatever its status is. Without an answer it fails with
  // kUnavailable ("no_majority"), and the message gives the cause.
  Result<std::string> post(const std::string& url, const std::string& body,
                           std::chrono::milliseconds limit, const EtcdClient::Wanted& wanted);

 private:
  using Handle = std::shared_ptr<void>;  // libcurl's, which owns its connections
  Handle take();

  const EtcdAccess access_;
  Mutex mutex_;
  std::vector<Handle> idle_ GUARDED_BY(mutex_);
};

}  // namespace clusterctl::store
