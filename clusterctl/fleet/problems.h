// Collects all problems of a request, so that one refusal can report them together.
// Not thread-safe.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "base/error.h"

namespace clusterctl::fleet {

class Problems {
 public:
  // `node` names the affected node. It is empty for a problem of the whole request.
  void add(Code code, Problem problem);
  void add(const Error& error, const std::string& node = "");
  // Returns the value of `result`, or records its error and returns a default value.
  template <typename T>
  T take(Result<T> result, const std::string& node = "") {
    if (result) return std::move(*result);
    add(result.error(), node);
    return T{};
  }
  void take(const Status& status, const std::string& node = "") {
    if (!status) add(status.error(), node);
  }

  bool empty() const { return problems_.empty(); }
  const std::vector<Problem>& list() const { return problems_; }
  // Combines the problems into one Error; there must be at least one. The first of the most severe
  // problems supplies code, reason and message. Severity falls from invalid form through unknown
  // names and fleet state to placement.
  std::unexpected<Error> refuse(const std::string& what) const;

 private:
  std::vector<Problem> problems_;
  std::vector<Code> codes_;
  std::multimap<std::string, size_t> positions_;  // by node and message, to find repetitions
};

}  // namespace clusterctl::fleet
