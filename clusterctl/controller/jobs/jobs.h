// Answers clients that submit a job, look one up or ask why it waits.
// A refused request changes nothing. Any thread may call it.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"
#include "base/json.h"
#include "controller/state/caller.h"
#include "controller/state/change.h"
#include "controller/state/request_options.h"
#include "fleet/looked.h"
#include "job/job.h"
#include "job/locks.h"

namespace clusterctl::controller {

class Adoptions;
class Core;

// The answer to a request for work: the job, or its plan in a dry run.
struct Accepted {
  std::optional<job::Job> job;
  Json plan;
  std::vector<std::string> nodes = {};  // dry run of a resume or retry: names of the nodes it takes
  bool repeated = false;  // an earlier request with the same idempotency key created the job
  std::vector<fleet::ServiceOutlook> services = {};  // of a new job, which does not store them
};

class Jobs {
 public:
  using LastLook = std::function<std::shared_ptr<const fleet::Looked>()>;

  Jobs(Core& core, Adoptions& adoptions, LastLook looked)
      : core_(core), adoptions_(adoptions), looked_(std::move(looked)) {}

  // Takes the body of POST /v1/jobs. `key` is an idempotency key or empty. `if_match` holds
  // versions of the one node that the request names.
  Result<Accepted> create(const Json& body, const Caller& caller, const std::string& key,
                          const IfMatch& if_match = std::nullopt);

  // The functions below only read and do not take the lock.

  // `ref` is an id, an unambiguous prefix of at least 4 characters, "last" or "active".
  Result<std::shared_ptr<const job::Job>> find(std::string_view ref) const;
  // Returns what each waiting job is waiting for, by job id.
  std::map<std::string, job::Conflict> waiting(const State& now) const;
  // Returns the answer to a request whose idempotency key has already created the job `id`.
  Result<Accepted> repeated_answer(const std::string& id) const;

 private:
  Core& core_;
  Adoptions& adoptions_;
  LastLook looked_;
};

}  // namespace clusterctl::controller
