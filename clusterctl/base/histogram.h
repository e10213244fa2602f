// A histogram of durations with fixed buckets. It is not thread-safe.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>

namespace clusterctl {

class Histogram {
 public:
  // Inclusive upper bounds of the buckets, in seconds. Longer durations appear only in count() and
  // sum().
  static constexpr std::array<double, 13> kBounds{0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05,
                                                  0.1,    0.25,  0.5,    1,     2.5,  10};

  void add(double seconds);
  // Returns the number of durations of at most kBounds[i].
  uint64_t at_most(size_t i) const;
  uint64_t count() const { return count_; }
  double sum() const { return sum_; }

 private:
  std::array<uint64_t, kBounds.size()> buckets_{};
  uint64_t count_ = 0;
  double sum_ = 0;
};

}  // namespace clusterctl
