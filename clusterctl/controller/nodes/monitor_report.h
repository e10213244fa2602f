// Reports from external monitors about machines that appeared or disappeared, and their queue.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "base/annotations.h"
#include "base/error.h"
#include "base/json.h"
#include "catalog/catalog.h"
#include "controller/state/audit_record.h"
#include "fleet/identity/identity.h"
#include "fleet/identity/recognize.h"

namespace clusterctl::controller {

// The outcome for one machine of a report.
struct Seen {
  std::string label;  // as reported
  std::string node;   // name of the node, or empty
  std::string id;     // id of the node, or empty
  fleet::Finding finding = fleet::Finding::kIgnored;
  std::string message;
};

struct Report {
  bool discovered = true;  // false if the machines have disappeared
  std::vector<fleet::Sighting> machines;
  std::vector<fleet::MonitorName> names;  // none, or one for each machine
  AuditEntry audit;                       // its sender
  // The thread that processes the report fills these in, under the controller's lock.
  std::vector<Seen> seen;
  Status result;
  bool processed = false;
};

// Parses the body of POST /v1/monitor/event. One malformed entry makes the whole report invalid.
Result<Report> parse_report(const Json& body, const catalog::Catalog& catalog);

// Holds the reports whose threads wait for the controller's lock. Any thread may call it.
class ReportQueue {
 public:
  void push(Report* report) EXCLUDES(mutex_) {
    MutexLock lock(mutex_);
    waiting_.push_back(report);
  }
  std::vector<Report*> take_all() EXCLUDES(mutex_) {
    MutexLock lock(mutex_);
    return std::exchange(waiting_, {});
  }

 private:
  Mutex mutex_;
  std::vector<Report*> waiting_ GUARDED_BY(mutex_);
};

}  // namespace clusterctl::controller
