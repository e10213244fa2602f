// Parses and matches label selectors such as "k=v,k2!=v2,k3,!k4".
// All terms must match. Pure; any thread.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"

namespace clusterctl::fleet {

class Selector {
 public:
  // Blank text selects everything.
  static Result<Selector> parse(std::string_view text);
  bool matches(const std::map<std::string, std::string>& labels) const;
  // Returns true if a label that a term names differs between the two.
  bool reads_a_change(const std::map<std::string, std::string>& before,
                      const std::map<std::string, std::string>& after) const;
  bool empty() const { return terms_.empty(); }

 private:
  enum class Op { kEquals, kDiffers, kPresent, kAbsent };
  struct Term {
    std::string key;
    Op op;
    std::string value;
  };
  std::vector<Term> terms_;
};

}  // namespace clusterctl::fleet
