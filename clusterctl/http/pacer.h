// Shares half a processor equally among the networks that send large requests.
// Their thousands of threads could otherwise crowd out the playbook runs. Any thread may use it.
#pragma once

#include <map>
#include <string>

#include "base/annotations.h"
#include "http/engine_options.h"

namespace clusterctl::http {

class Pacer {
 public:
  // Notes the processor time that a connection has used, and returns how long it must pause.
  std::chrono::nanoseconds pause_after(const std::string& network, std::chrono::nanoseconds used,
                                       Steady now) EXCLUDES(mutex_);

 private:
  Mutex mutex_;
  std::map<std::string, Steady> booked_until_ GUARDED_BY(mutex_);
};

}  // namespace clusterctl::http
