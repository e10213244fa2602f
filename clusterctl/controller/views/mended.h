// Tells whether the failure of a job has been mended since, so that the status need not list it.
// One pass over all jobs serves any number of questions. An instance is not thread-safe.
#pragma once

#include <map>
#include <optional>
#include <string_view>
#include <utility>

#include "controller/state/change.h"

namespace clusterctl::controller {

class Mended {
 public:
  // `state` has to outlive it.
  explicit Mended(const State& state) : state_(state) {}

  // Returns true if each node that the job did not finish is removed, has passed such a job since,
  // or was repaired in another way. A scan is mended once each of its BMCs is scanned or removed.
  bool covers(const job::Job& failed);

 private:
  bool is_mended(const job::Job& failed, const job::NodeOutcome& outcome);
  bool succeeded_since(const job::Job& failed, std::string_view node, std::string_view kind);

  const State& state_;
  // The last success of each node in each kind of job, and under "" in any that changes nodes.
  std::optional<std::map<std::pair<std::string_view, std::string_view>, Time>> successes_;
};

}  // namespace clusterctl::controller
