// Seeds for random tests. scripts/test sets CLUSTERCTL_TEST_SEED to 0 in the fast tier and to a
// new number in the full tier. Any thread may call these.
#pragma once

#include <cstdlib>

namespace clusterctl::fakes {

// The test's own seed, shifted by that of the run.
inline unsigned seed(unsigned own) {
  const char* given = std::getenv("CLUSTERCTL_TEST_SEED");
  return own + (given ? static_cast<unsigned>(std::strtoul(given, nullptr, 10)) : 0);
}

// Only a known draw is sure to contain each kind of case often enough.
inline bool seed_is_fixed() {
  return seed(0) == 0;
}

}  // namespace clusterctl::fakes
