// Looks at swarms that may be adopted, each on a thread of its own, and accepts their jobs.
// It keeps the last findings in memory; an accepted job no longer needs them. Any thread may call
// it.
#pragma once

#include <list>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <thread>

#include "base/annotations.h"
#include "controller/jobs/job_queue.h"
#include "controller/jobs/jobs.h"
#include "plan/rules/adoption_report.h"

namespace clusterctl::controller {

class Adoptions {
 public:
  explicit Adoptions(Core& core) : core_(core) {}
  ~Adoptions() { stop(); }
  Adoptions(const Adoptions&) = delete;
  Adoptions& operator=(const Adoptions&) = delete;

  // Takes the body of POST /v1/adoptions and returns at once.
  Result<Json> start(const Json& body) EXCLUDES(mutex_);
  // Returns the look and, once it has ended, what a job would make of it in the present fleet.
  Result<Json> get(const std::string& id, bool trust_notes) EXCLUDES(mutex_);
  // Commits the records, the variables and the job together, or returns the plan of a dry run.
  Result<Accepted> accept(Edit& edit, plan::Request request, const Origin& origin) EXCLUDES(mutex_);
  void stop() EXCLUDES(mutex_);

 private:
  // It runs while it has neither findings nor an error.
  struct Look {
    std::string id, address;
    Time started{};
    std::shared_ptr<const plan::SwarmFindings> findings;
    std::optional<Error> error;
  };
  struct Entry {
    Look look;
    std::jthread thread;
  };
  Result<Look> find(const std::string& id) EXCLUDES(mutex_);
  void end(const std::string& id, Result<plan::SwarmFindings> findings) EXCLUDES(mutex_);
  Result<std::shared_ptr<const plan::SwarmFindings>> fresh_findings(const plan::Request& request)
      EXCLUDES(mutex_);

  Core& core_;
  std::stop_source stop_;
  Mutex mutex_;
  std::list<Entry> entries_ GUARDED_BY(mutex_);  // oldest first
};

}  // namespace clusterctl::controller
